/**
 * The commands that people and scripts run most often. Loading and registering all commands takes longer than one of these,
 * so each gets a program of its own. The build puts this file and its imports into one chunk (build/first-chunk.ts).
 */
import type { Command, OutputConfiguration } from 'commander';
import { incidentCommands } from './commands/incident.ts';
import { hostCommands } from './commands/host.ts';
import { keyCommands } from './commands/kv.ts';
import { keyChangeCommands } from './commands/kv-changes.ts';
import { leaseCommands } from './commands/lease.ts';
import { statusCommands } from './commands/status.ts';
import { normalizeCommand } from './parsing/spellings.ts';
import { createProgramWith } from './program-frame.ts';
// These commands load it later, but nearly always. The socket's code stays out, because it loads `http` and `crypto`.
import './starting/engine.ts';

export const usualCommands = [
  statusCommands,
  keyCommands,
  keyChangeCommands,
  leaseCommands,
  hostCommands,
  incidentCommands,
]
  .flat()
  .filter((entry) => 'path' in entry);

/** null: the words need the whole program, because they name another command, or are wrong and may need a suggestion. */
export function createUsualProgram(
  words: readonly string[],
  version: string,
  output: OutputConfiguration,
): Command | null {
  const line = ` ${words.join(' ')} `;
  const named = usualCommands.filter(({ path }) => line.includes(` ${path} `));
  if (named.length === 0) return null;
  const program = createProgramWith(() => named, version, output);
  const { command, rest } = normalizeCommand(program, words);
  const operands = [...rest, '-'].findIndex((word) => word.startsWith('-'));
  const mayBeAnother = command.parent === program && operands > command.registeredArguments.length;
  return command.commands.length > 0 || mayBeAnother ? null : program;
}
