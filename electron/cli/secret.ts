/** Reads secrets for options such as `--password-stdin`. */
import { buffer } from 'node:stream/consumers';
import { decodeText } from '../contract/text-file.ts';
import { UsageError } from './context.ts';
import { ask, inTurn, isAtTerminal } from './terminal.ts';

/** The first line of stdin. At a terminal, asks for it without echo. Throws UsageError if there is none. */
export async function secretFromStdin(option: string, question: string): Promise<string> {
  if (isAtTerminal()) {
    const answer = await inTurn(() => ask({ text: question, echo: false }));
    if (answer) return answer;
    throw new UsageError(`${option}: nothing was typed`);
  }
  const [secret = ''] = decodeText(await buffer(process.stdin)).split('\n');
  if (secret === '') throw new UsageError(`${option}: nothing came from stdin`);
  return secret;
}
