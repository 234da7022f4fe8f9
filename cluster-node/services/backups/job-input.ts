/** The input of a job or of the sender: one line, followed by raw bytes. */
import { FILE_END_MARKER, MultiFileStreamReader, fileStreamPartHeader } from '../../shared/formats/file-stream.ts';
import type { ByteChunks } from './store.ts';

export async function splitOffFirstLine(
  input: AsyncIterable<Buffer>,
): Promise<{ line: string; rest: AsyncIterable<Buffer> }> {
  const chunks = input[Symbol.asyncIterator]();
  let head = Buffer.alloc(0);
  while (!head.includes('\n')) {
    const next = await chunks.next();
    if (next.done) throw new Error('no job came from standard input');
    head = Buffer.concat([head, next.value]);
  }
  const end = head.indexOf('\n');
  async function* rest() {
    yield head.subarray(end + 1);
    yield* { [Symbol.asyncIterator]: () => chunks };
  }
  return { line: head.toString('utf8', 0, end), rest: rest() };
}

/** Marks the end of the bytes, so that the receiver notices if their sender dies. */
export async function* withEndMarker(bytes: ByteChunks): AsyncIterable<Uint8Array> {
  for await (const chunk of bytes) if (chunk.length > 0) yield* [fileStreamPartHeader(chunk.length), chunk];
  yield FILE_END_MARKER;
}

/** Inverse of `withEndMarker`. Throws if the end is missing. */
export async function* readToEndMarker(input: ByteChunks): AsyncIterable<Uint8Array> {
  const reader = new MultiFileStreamReader();
  for await (const chunk of input)
    for (const bytes of reader.add(chunk)) {
      if (bytes === null) return;
      yield bytes;
    }
  throw new Error('the data from the node is incomplete');
}
