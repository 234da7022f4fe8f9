/** Opens a file that a command reads several times without holding it in memory. */
import { randomUUID } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { type FileHandle, open, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { FileSource } from '../../contract/basics/text-file.ts';
import { FileNotRead, fileTooLargeError } from '../../engine/state/computer/small-file.ts';
import { UsageError } from '../printing/errors.ts';

/** `maxBytes` limits a pipe, whose size is not known in advance. Throws UsageError. */
export async function openLargeInput(path: string, maxBytes: number): Promise<FileSource & AsyncDisposable> {
  try {
    const file = (await stat(path)).isFile() ? await open(path) : await spool(path, maxBytes);
    return {
      size: (await file.stat()).size,
      async read(position, length) {
        const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(length), { position });
        return buffer.subarray(0, bytesRead);
      },
      [Symbol.asyncDispose]: () => file.close(),
    };
  } catch (error) {
    const { message } = error instanceof FileNotRead ? error : new FileNotRead((error as NodeJS.ErrnoException).code);
    throw new UsageError(`cannot read ${path}: ${message}`);
  }
}

/** The copy is unlinked before it gets any data, so a killed command leaves no secrets behind. */
async function spool(pipe: string, maxBytes: number): Promise<FileHandle> {
  const path = join(tmpdir(), `synod-${randomUUID()}`);
  const notCopied = ({ code }: NodeJS.ErrnoException): never => {
    throw new FileNotRead(code, `it cannot be copied to ${tmpdir()} (${code}). Specify a regular file instead`);
  };
  const copy = await open(path, 'wx+', 0o600).catch(notCopied);
  try {
    await rm(path);
    let bytes = 0;
    for await (const chunk of createReadStream(pipe) as AsyncIterable<Buffer>) {
      bytes += chunk.length;
      if (bytes > maxBytes) throw fileTooLargeError(maxBytes);
      await copy.writeFile(chunk).catch(notCopied);
    }
    return copy;
  } catch (error) {
    await copy.close();
    throw error;
  }
}
