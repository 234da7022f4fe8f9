/** A skipped test fails the run, because a missing program must not look like a pass. These are the exceptions. */

/** With this variable set to 1, every skip is allowed. */
export const ALLOW_SKIPS = 'SYNOD_ALLOW_SKIPS';

/** A test gives one of these to `skip`. No installation would help against them. */
export const allowedSkips = {
  otherChromium: 'the pictures differ, but are of another Chromium: take them again with SYNOD_PICTURES=rewrite',
  constantElections: 'this machine is too busy: the nodes held elections all the time',
} as const;

export const isAllowedSkip = (reason: string): boolean => Object.values<string>(allowedSkips).includes(reason);
