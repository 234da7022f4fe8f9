/** Reports to the `synod start` or `synod demo` command, if one of them has started the application. */
import { writeSync } from 'node:fs';
import { app } from 'electron';
import { WINDOW_STATUS_LINES, STARTED_BY_CLI_SWITCH } from '../cli/window/electron-line.ts';

export const isStartedByCli = app.commandLine.hasSwitch(STARTED_BY_CLI_SWITCH);

export function reportWindowStateToCli(what: keyof typeof WINDOW_STATUS_LINES): void {
  try {
    if (isStartedByCli) writeSync(1, `${WINDOW_STATUS_LINES[what]}\n`);
  } catch {
    // The command was killed. The window works without it.
  }
}
