/** Reads the small files that a command names. Each function throws UsageError. */
import { decodeText, SECRET_FILE_BYTES } from '../contract/text-file.ts';
import { readSmallFile, readSmallStream } from '../engine/computer/small-file.ts';
import { UsageError } from './context.ts';
import { localPath } from './local-path.ts';

const sourceOf = (given: string) => (given === '-' ? 'standard input' : given);

/** `given`: a path, or "-" for standard input. `source`: its name in messages. */
export function readBytes(given: string, maxBytes: number, source = sourceOf(given)): Promise<Buffer> {
  const reading =
    given === '-'
      ? readSmallStream(process.stdin, maxBytes)
      : readSmallFile(localPath(given), maxBytes, { allowsPipe: true });
  return reading.catch(({ message }: Error) => {
    throw new UsageError(`cannot read ${source}: ${message}`);
  });
}

/** `what`: such as "a drill file". */
export async function readText(
  given: string,
  { what, maxCharacters }: { what: string; maxCharacters: number },
): Promise<{ text: string; source: string }> {
  const source = sourceOf(given);
  // No encoding takes more than four bytes for a character.
  const text = decodeText(await readBytes(given, 4 * maxCharacters));
  if (text.length <= maxCharacters) return { text, source };
  throw new UsageError(`cannot read ${source}: ${what} must not exceed ${maxCharacters / 1000} kB`);
}

/** A message does not repeat the path, which may be the secret itself by mistake. */
export async function readSecretFile(given: string, option: string): Promise<string> {
  return decodeText(await readBytes(given, SECRET_FILE_BYTES, `the file of ${option}`));
}
