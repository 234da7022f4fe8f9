/** Reads the small files and secrets that a command is given. Each function throws UsageError. */
import { MAX_CERTIFICATE_FILE_BYTES, certificateFileText } from '../../contract/changes/cas.ts';
import { decodeText, MAX_SECRET_FILE_BYTES } from '../../contract/basics/text-file.ts';
import { readCertificates } from '../../engine/state/certificates/ca-files.ts';
import { readSmallFile, readSmallStream } from '../../engine/state/computer/small-file.ts';
import { failureOf } from '../../engine/state/failures/failure.ts';
import { UsageError } from '../printing/errors.ts';
import { resolveLocalPath } from '../starting/local-path.ts';
import { askUser, withPromptLock, isAtTerminal } from '../starting/terminal.ts';

const sourceOf = (given: string) => (given === '-' ? 'standard input' : given);

/** `given`: a path, or "-" for standard input. `source`: its name in messages. */
export function readInputBytes(given: string, maxBytes: number, source = sourceOf(given)): Promise<Buffer> {
  const reading =
    given === '-'
      ? readSmallStream(process.stdin, maxBytes)
      : readSmallFile(resolveLocalPath(given), maxBytes, { allowsPipe: true });
  return reading.catch(({ message }: Error) => {
    throw new UsageError(`cannot read ${source}: ${message}`);
  });
}

/** `what`: such as "a drill file". */
export async function readTextInput(
  given: string,
  { what, maxCharacters }: { what: string; maxCharacters: number },
): Promise<{ text: string; source: string }> {
  const source = sourceOf(given);
  // No encoding takes more than four bytes for a character.
  const text = decodeText(await readInputBytes(given, 4 * maxCharacters));
  if (text.length <= maxCharacters) return { text, source };
  throw new UsageError(`cannot read ${source}: ${what} must not exceed ${maxCharacters / 1000} kB`);
}

/** A message does not repeat the path, which may be the secret itself by mistake. */
export async function readSecretFile(given: string, option: string): Promise<string> {
  return decodeText(await readInputBytes(given, MAX_SECRET_FILE_BYTES, `the file for ${option}`));
}

/** The first line of stdin. At a terminal, asks for it without echo. Throws UsageError if there is none. */
export async function secretFromStdin(option: string, question: string): Promise<string> {
  return (await readSecretInput(option, question)).secret;
}

/** Like `secretFromStdin`, with the bytes that were piped. */
export async function readSecretInput(option: string, question: string): Promise<{ secret: string; bytes?: Buffer }> {
  if (isAtTerminal()) {
    const secret = await withPromptLock(() => askUser({ text: question, echo: false }));
    if (secret) return { secret };
    throw new UsageError(`${option}: nothing was typed`);
  }
  const bytes = await readInputBytes('-', MAX_SECRET_FILE_BYTES, `the input for ${option}`);
  const [secret = ''] = decodeText(bytes).split('\n');
  if (secret === '') throw new UsageError(`${option}: stdin was empty`);
  return { secret, bytes };
}

/** A file with certificates or a key, as the engine takes it. */
export async function readCertificateFile(name: string): Promise<string> {
  return certificateFileText(await readInputBytes(name, MAX_CERTIFICATE_FILE_BYTES));
}

export function readCertificateFiles(names: readonly string[]): Promise<string[]> {
  return Promise.all(names.map(readCertificateFile));
}

/** Only the certificates of a file, as PEM. */
export async function readCaCertificateFile(name: string): Promise<string> {
  const found = await readCertificates([await readCertificateFile(name)]).catch((error: unknown) => {
    const { message, nextStep } = failureOf(error);
    throw new UsageError(`${name}: ${message} ${nextStep}`);
  });
  return found.join('');
}
