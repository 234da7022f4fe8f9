/** A downgrade of the nodes, which needs a confirmation of its own. */
import type { Risk } from './risks.ts';

const versionOf = (release: string) => /^\d+\.\d+\.\d+/.exec(release)?.[0] ?? null;
const compare = (a: string, b: string) => a.localeCompare(b, 'en', { numeric: true });

/** Negative if `a` has the lower version. 0 for builds of one version, and if a name has no version. */
export function compareReleases(a: string, b: string): number {
  const [first, second] = [versionOf(a), versionOf(b)];
  return first === null || second === null ? 0 : compare(first, second);
}

/** The risk, if any, of going from the `present` releases to `release`. Another build of the same version is not one. */
export function downgradeRisks(release: string, present: readonly string[]): Risk[] {
  const to = versionOf(release);
  const from = present
    .flatMap((one) => versionOf(one) ?? [])
    .toSorted(compare)
    .at(-1);
  if (to === null || from === undefined || compare(to, from) >= 0) return [];
  const text = `This is a downgrade from Synod ${from} to ${to}, because this console is older than the nodes. Synod ${to} may be unable to read their data.`;
  return [{ kind: 'downgrade', text, subject: from }];
}
