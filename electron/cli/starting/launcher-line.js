/** The pipe between the launcher and the command. The command sends only its exit code, if its process stays. */

export const LAUNCHER_PIPE_FD = 3;

/** Set if there is such a pipe: `own` if the command has its own process group, else `shared`. */
export const LAUNCHER_VARIABLE = 'SYNOD_LAUNCHER';

/** What has happened to the launcher, as one character. */
export const LAUNCHER_EVENTS = { interrupted: 'i', suspended: 's', continued: 'c' };
