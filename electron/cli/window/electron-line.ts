/** Shared by the command line and the desktop application that it starts. */

/**
 * A command-line switch of the application, set if a `synod` command has started it. That command reads its reports,
 * and restarts it.
 */
export const STARTED_BY_CLI_SWITCH = 'synod-command-waits';
/** A command-line switch of the application, set if its previous start drew nothing. */
export const NO_GPU_DRIVER_SWITCH = 'synod-without-driver';

/** Lines on the application's standard output. An exit code would be lost when Electron crashes while it exits. */
export const WINDOW_STATUS_LINES = {
  drawn: 'synod:drawn',
  blank: 'synod:blank',
  quit: 'synod:quit',
} as const;

/** Without a window after this time, Synod offers the browser. It still waits for the window. */
export const WINDOW_LATE_AFTER_MS = 8000;
