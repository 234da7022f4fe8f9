/** Reads a text file that a command names. */
import { createReadStream } from 'node:fs';
import { decodeText } from '../contract/text-file.ts';
import { UsageError } from './context.ts';
import { localPath } from './local-path.ts';

/** `given`: a path, or "-" for standard input. `what`: such as "a drill file". Throws UsageError. */
export async function readText(
  given: string,
  { what, maxCharacters }: { what: string; maxCharacters: number },
): Promise<{ text: string; source: string }> {
  const source = given === '-' ? 'standard input' : given;
  // No encoding takes more than four bytes for a character.
  const maxBytes = 4 * maxCharacters;
  let bytes = Buffer.alloc(0);
  try {
    const stream: AsyncIterable<Buffer> = given === '-' ? process.stdin : createReadStream(localPath(given));
    for await (const chunk of stream) {
      bytes = Buffer.concat([bytes, chunk]);
      if (bytes.length > maxBytes) break;
    }
  } catch (error) {
    throw new UsageError(`cannot read ${source}: ${(error as Error).message}`);
  }
  const text = decodeText(bytes);
  if (text.length <= maxCharacters && bytes.length <= maxBytes) return { text, source };
  throw new UsageError(`cannot read ${source}: ${what} must not exceed ${maxCharacters / 1000} kB`);
}
