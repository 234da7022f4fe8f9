/** Replaces a few bytes of a large file, without changing its size. Applying a patch twice changes nothing more. */
import { closeSync, openSync, writeSync } from 'node:fs';

export interface FilePatch {
  readonly offset: number;
  readonly bytes: Buffer;
}

/** Changes each chunk in place. `fromByte`: the offset of the first chunk in the file. */
export async function* patchedChunks(
  chunks: AsyncIterable<Buffer>,
  patches: readonly FilePatch[],
  fromByte: number,
): AsyncGenerator<Buffer> {
  let at = fromByte;
  for await (const chunk of chunks) {
    for (const { offset, bytes } of patches)
      if (offset < at + chunk.length && at < offset + bytes.length)
        bytes.copy(chunk, Math.max(offset - at, 0), Math.max(at - offset, 0));
    at += chunk.length;
    yield chunk;
  }
}

export function patchFileSync(path: string, patches: readonly FilePatch[]): void {
  const file = openSync(path, 'r+');
  try {
    for (const { offset, bytes } of patches) writeSync(file, bytes, 0, bytes.length, offset);
  } finally {
    closeSync(file);
  }
}
