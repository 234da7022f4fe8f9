/** Reports to the `synod start` or `synod demo` command, if one of them has started the application. */
import { writeSync } from 'node:fs';
import { app } from 'electron';
import { WINDOW_REPORTS, STARTED_BY_COMMAND_SWITCH } from '../cli/electron-line.ts';

export const isStartedByCommand = app.commandLine.hasSwitch(STARTED_BY_COMMAND_SWITCH);

export function reportToCommand(what: keyof typeof WINDOW_REPORTS): void {
  try {
    if (isStartedByCommand) writeSync(1, `${WINDOW_REPORTS[what]}\n`);
  } catch {
    // The command was killed. The window works without it.
  }
}
