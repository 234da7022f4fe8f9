/** Reads secrets for options such as `--password-stdin`. */
import { decodeText, SECRET_FILE_BYTES } from '../contract/text-file.ts';
import { UsageError } from './context.ts';
import { ask, inTurn, isAtTerminal } from './terminal.ts';
import { readBytes } from './text-input.ts';

/** The first line of stdin. At a terminal, asks for it without echo. Throws UsageError if there is none. */
export async function secretFromStdin(option: string, question: string): Promise<string> {
  return (await readingsOfSecret(option, question)).secret;
}

/** `undecoded`: as earlier releases read it, which took all bytes for UTF-8 and kept a byte order mark. */
export async function readingsOfSecret(
  option: string,
  question: string,
): Promise<{ secret: string; undecoded?: string }> {
  if (isAtTerminal()) {
    const secret = await inTurn(() => ask({ text: question, echo: false }));
    if (secret) return { secret };
    throw new UsageError(`${option}: nothing was typed`);
  }
  const bytes = await readBytes('-', SECRET_FILE_BYTES, `the input of ${option}`);
  const [secret = ''] = decodeText(bytes).split('\n');
  if (secret === '') throw new UsageError(`${option}: nothing came from stdin`);
  const [undecoded = ''] = String(bytes).split(/\r?\n/);
  return undecoded === secret ? { secret } : { secret, undecoded };
}
