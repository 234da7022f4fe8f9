/** The first revision of a generation. Pure. */
import type { SeedFile } from '../../install/plan/desired.ts';

/**
 * Clients must never see a revision twice, so the first revision is `bump` above both the seed's revision and the
 * `highest` revision that clients are known to have seen.
 */
export function bumpSeedRevision(
  made: { readonly seed: Omit<SeedFile, 'revisionBump'>; readonly revision: number },
  { highest, bump }: { highest: number; bump: number },
): { seed: SeedFile; revision: number } {
  const revision = Math.max(highest, made.revision) + bump;
  return { revision, seed: { ...made.seed, revisionBump: revision - made.revision } };
}
