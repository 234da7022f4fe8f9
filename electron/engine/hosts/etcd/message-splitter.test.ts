import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { messagesIn } from './message-splitter.ts';

const texts = ['first', '', 'a longer third', ''];
const whole = Buffer.concat(texts.flatMap((text) => [Buffer.of(0, 0, 0, 0, text.length), Buffer.from(text)]));

function split(bytes: Buffer, size: number): Promise<string[]> {
  const chunks = Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) =>
    bytes.subarray(at * size, (at + 1) * size),
  );
  return Readable.from(messagesIn(Readable.from(chunks)))
    .map(String)
    .toArray();
}

it('finds the same messages in chunks of any size', async () => {
  for (let size = 1; size <= whole.length; size++) expect(await split(whole, size)).toEqual(texts);
});

it('refuses a message that is cut off, compressed or too long', async () => {
  await expect(split(whole.subarray(0, 7), 3)).rejects.toThrow('cut off');
  for (const header of [Buffer.of(1, 0, 0, 0, 0), Buffer.of(0, 1, 0, 0, 0)])
    await expect(split(header, 2)).rejects.toThrow('not a valid message');
});
