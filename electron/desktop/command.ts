/** `synod start` or `synod demo`, if one of them has started the application. */
import { writeSync } from 'node:fs';
import { app } from 'electron';
import { REPORTS, STARTED_BY_COMMAND } from '../cli/electron-line.ts';

export const isStartedByCommand = app.commandLine.hasSwitch(STARTED_BY_COMMAND);

export function reportToCommand(what: keyof typeof REPORTS): void {
  try {
    if (isStartedByCommand) writeSync(1, `${REPORTS[what]}\n`);
  } catch {
    // The command was killed. The window works without it.
  }
}
