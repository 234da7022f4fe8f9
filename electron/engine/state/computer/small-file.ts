/** Reads the small files that people name, so that a large one, given by mistake, costs neither memory nor time. */
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';

const REASONS: Readonly<Record<string, string>> = {
  ENOENT: 'there is no such file',
  ENOTDIR: 'there is no such file',
  EACCES: 'permission to read it is denied',
  EISDIR: 'it is a directory',
  EFTYPE: 'this is not a regular file',
};

/** The message omits the path, because the operator may have passed a secret in place of a file name. */
export class FileNotRead extends Error {
  /** The system's error code. `EFBIG`: the file is too large. `EFTYPE`: it is a pipe or a device. */
  readonly code: string;

  constructor(code = '', reason = REASONS[code] ?? `it cannot be read (${code})`) {
    super(reason);
    this.code = code;
  }
}

export const fileTooLargeError = (maxBytes: number) =>
  new FileNotRead('EFBIG', `it is too large: the limit is ${maxBytes.toLocaleString('en-US')} bytes`);

/** `allowsPipe`: also a pipe or a device, for which it waits without a limit. Throws FileNotRead. */
export async function readSmallFile(path: string, maxBytes: number, { allowsPipe = false } = {}): Promise<Buffer> {
  try {
    const found = await stat(path);
    if (found.isDirectory()) throw new FileNotRead('EISDIR');
    if (!found.isFile() && !allowsPipe) throw new FileNotRead('EFTYPE');
    if (found.size > maxBytes) throw fileTooLargeError(maxBytes);
    // Pipes, devices and the files of /proc do not tell their size.
    return await readSmallStream(createReadStream(path), maxBytes);
  } catch (error) {
    throw error instanceof FileNotRead ? error : new FileNotRead((error as NodeJS.ErrnoException).code);
  }
}

/** Throws FileNotRead `EFBIG`, and the stream's errors. */
export async function readSmallStream(stream: AsyncIterable<Buffer>, maxBytes: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of stream) {
    bytes += chunk.length;
    if (bytes > maxBytes) throw fileTooLargeError(maxBytes);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
