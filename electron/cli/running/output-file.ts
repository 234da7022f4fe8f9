/** Writes the file that an option such as `--out` names. It appears whole or not at all, even after Ctrl-C. */
import { errorReason } from '../../engine/state/computer/error-text.ts';
import { type WholeFileOptions, writeWholeFile } from '../../engine/state/computer/whole-file.ts';
import { raceWithAbort } from '../../shared/or-aborted.ts';
import { CommandFailure, Interrupted, UsageError } from '../printing/errors.ts';
import { resolveLocalPath } from '../starting/local-path.ts';
import { printRawData } from '../printing/output.ts';
import { formatRerunCommand } from '../printing/rerun-command.ts';
import { markCommandInterrupted, onFirstInterrupt } from '../starting/signals.ts';
import { assumedIdentity } from '../starting/state-owner.ts';

type Write = (data: string | Uint8Array) => Promise<void>;

/** `fill` is called only if the file can be created. Throws UsageError for a wrong path, CommandFailure for a failed write. */
export async function saveOutputFile<T>(
  name: string,
  fill: (write: Write) => Promise<T>,
  options: Omit<WholeFileOptions, 'toError'> = {},
): Promise<T> {
  if (name.endsWith('/')) throw new UsageError(`cannot write ${name}: specify a file, not a directory`);
  // The owner of the state directory may not open root's pipe again.
  if (name === '/dev/stdout' && options.ifExists === 'overwrite' && assumedIdentity() !== null)
    return await fill((data) => printRawData(Buffer.from(data)));
  const pressed = new AbortController();
  const stopListening = onFirstInterrupt(() => {
    markCommandInterrupted();
    const nextStep = `To start again: ${formatRerunCommand({})}`;
    pressed.abort(new Interrupted('The export was stopped. No file was written.', nextStep));
  });
  const toError = (cause: unknown) => outputFileError(name, cause);
  return await writeWholeFile(resolveLocalPath(name), { ...options, toError }, (file) => {
    const write: Write = (data) => file.writeFile(data).catch((cause: unknown) => Promise.reject(toError(cause)));
    return raceWithAbort(fill(write), pressed.signal);
  }).finally(stopListening);
}

/** `otherwise`: what else the user can do about a file that exists. */
export function outputFileError(name: string, cause: unknown, otherwise = ''): Error {
  const { code, path } = cause as NodeJS.ErrnoException;
  if (code === 'EEXIST') return new UsageError(`${name} already exists. Choose another name${otherwise}`);
  if (path !== undefined)
    return new UsageError(
      `cannot write ${name}: ${code === 'ENOENT' ? 'there is no such directory' : errorReason(cause)}`,
    );
  return new CommandFailure({
    kind: 'cannotWrite',
    message: `Cannot write ${name}: ${errorReason(cause)}.`,
    nextStep: 'Free some space or choose another path, then run the command again.',
  });
}
