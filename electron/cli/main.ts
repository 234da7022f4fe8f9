/** The `synod` command. It uses the same engine and contract as the console. */
import { CommanderError, type OutputConfiguration } from 'commander';
import { installValidationMessages } from '../../cluster-node/shared/contract/common/validation-messages.ts';
import { withActualCommandName } from './printing/rerun-command.ts';
import { CommandFailure, Declined, Interrupted, planExitCodes, UsageError } from './printing/errors.ts';
import { toCliFailure, printFailure } from './printing/failure.ts';
import { printNote } from './printing/result.ts';
import type { GlobalOptions } from './starting/global-options.ts';
import { commandPathOf, normalizeCommand } from './parsing/spellings.ts';
import { commandLineSuggestion } from './parsing/suggestions.ts';
import { connectToLauncher, detachIfEngineShared, waitUntilResumed } from './starting/launcher.ts';
import { splitLines } from './printing/lines.ts';
import { flushOutput, tolerateClosedOutput, stdoutClosedSignal, print, printJson } from './printing/output.ts';
import { printHeldNotes, printProse } from './printing/report.ts';
import { exitAsInterrupted, handleLauncherCtrlC, wasInterrupted } from './starting/signals.ts';
import { assumedIdentity } from './starting/state-owner.ts';
import { formatUsageError } from './parsing/wrong-use.ts';
import { createUsualProgram } from './usual-commands.ts';

/** Set by the build from package.json. */
declare const __SYNOD_VERSION__: string;

const output: OutputConfiguration = {
  writeOut: (text) => (isJson() ? (helpText += text) : print(splitLines(text))),
  writeErr: (text) => printProse(splitLines(text), 'stderr'),
  outputError: (text, write) => write(formatUsageError(text)),
};
const program =
  createUsualProgram(process.argv.slice(2), __SYNOD_VERSION__, output) ??
  (await import('./program.ts')).createCliProgram(__SYNOD_VERSION__, output);
let helpText = '';
/** `cluster plan` and `cluster apply` have their own exit codes. */
let isPlan = false;

installValidationMessages();
tolerateClosedOutput();
connectToLauncher(handleLauncherCtrlC);

try {
  // Node has replaced the bytes that are not UTF-8. The message does not repeat the argument, which may be a secret.
  if (process.argv.slice(2).some((word) => word.includes('\ufffd')))
    throw new UsageError('an argument is not UTF-8. In a key, write a byte as \\xNN. Pipe a value to "kv put".');
  const line = normalizeCommand(program, process.argv.slice(2));
  isPlan = ['cluster plan', 'cluster apply'].includes(commandPathOf(line.command).join(' '));
  const suggestion = commandLineSuggestion(program, line);
  if (suggestion !== null) line.command.error(suggestion);
  // Commands that are printed for the user to repeat are made from these words.
  process.argv.splice(2, Infinity, ...line.words);
  await program.parseAsync(process.argv);
} catch (error) {
  process.exitCode = report(error);
  const assumed = assumedIdentity();
  if (assumed !== null)
    printNote(
      `This command ran as user ${assumed.user}, who owns the state directory, and not with the rights of root.`,
    );
}
printHeldNotes();
if (helpText !== '') printJson({ ok: true, text: helpText.trimEnd() });
await waitUntilResumed();
await flushOutput();
if (wasInterrupted()) exitAsInterrupted();
else detachIfEngineShared(Number(process.exitCode ?? 0));

/** If the command line cannot be parsed, no options are set, so the arguments are searched. */
function isJson(): boolean {
  return program.opts<GlobalOptions>().json ?? process.argv.includes('--json');
}

/** Returns the exit code. */
function report(error: unknown): number {
  const wrongUse = isPlan ? planExitCodes.wrongUse : 2;
  const refuse = (kind: 'usage' | 'interrupted', text: string, details: readonly string[] = []): void => {
    const message = withActualCommandName(text);
    const nextStep = kind === 'usage' ? 'Correct the command, then run it again.' : 'Run the command again.';
    const { failure } = new CommandFailure({ kind, message: [message, ...details].join('\n'), nextStep });
    if (isJson()) printJson({ ok: false, error: failure });
    // Commander has already printed its errors.
    if (!(error instanceof CommanderError)) printNote(`synod: ${message}`, ...details.map((line) => `  ${line}`));
  };
  if (error instanceof CommanderError) {
    if (error.exitCode === 0) return 0;
    refuse('usage', error.code === 'commander.help' ? 'A command is missing.' : error.message.replace(/^error: /, ''));
    return wrongUse;
  }
  if (wasInterrupted() && !(error instanceof Interrupted)) {
    refuse('interrupted', 'Interrupted.');
    return 1;
  }
  if (error instanceof UsageError) {
    refuse('usage', error.message, error.details);
    return error instanceof Declined ? 2 : wrongUse;
  }
  if (stdoutClosedSignal.aborted && error === stdoutClosedSignal.reason) return Number(process.exitCode ?? 0);
  const failure = toCliFailure(error);
  if (isJson()) printJson({ ok: false, error: failure });
  printFailure(failure);
  // Input that the contract rejects was typed wrongly.
  if (failure.kind === 'badInput') return wrongUse;
  return isPlan && failure.kind === 'planRefused' ? planExitCodes.refused : 1;
}
