/** A downgrade of the nodes, which needs a confirmation of its own. */
import * as z from 'zod';

/** A version without its build suffix: 1.2.3. */
const version = z.string().regex(/^\d+\.\d+\.\d+$/);

export const downgradeSchema = z.object({ from: version, to: version });
export type Downgrade = z.infer<typeof downgradeSchema>;

/** A call's input: the preview's `downgrade`, once the operator has confirmed it. */
export const acceptedDowngradeSchema = downgradeSchema.optional();

const versionOf = (release: string) => /^\d+\.\d+\.\d+/.exec(release)?.[0] ?? null;
const compare = (a: string, b: string) => a.localeCompare(b, 'en', { numeric: true });

/** Negative if `a` has the lower version. 0 for builds of one version, and if a name has no version. */
export function compareReleases(a: string, b: string): number {
  const [first, second] = [versionOf(a), versionOf(b)];
  return first === null || second === null ? 0 : compare(first, second);
}

/** The downgrade, if any, from the `present` releases to `release`. Another build of the same version is not one. */
export function downgradeTo(release: string, present: readonly string[]): Downgrade | undefined {
  const to = versionOf(release);
  const from = present
    .flatMap((one) => versionOf(one) ?? [])
    .toSorted(compare)
    .at(-1);
  return to !== null && from !== undefined && compare(to, from) < 0 ? { from, to } : undefined;
}

export function describeDowngrade({ from, to }: Downgrade): string {
  return `This is a downgrade from Synod ${from} to ${to}, because this console is older than the nodes. Synod ${to} may be unable to read their data.`;
}
