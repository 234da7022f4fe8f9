/** A skipped test fails the run, because a missing program must not look like a pass. Set this variable to 1 to allow skips. */
export const ALLOW_SKIPS = 'SYNOD_ALLOW_SKIPS';
