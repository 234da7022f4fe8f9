/** Decodes the text files that people give Synod, whichever editor or shell saved them. */

/** A file with a password, a token or a secret key. */
export const MAX_SECRET_FILE_BYTES = 65_536;
/** The maximum size of a block. It exceeds the size of any value that a cluster accepts. */
const MAX_BLOCK_BYTES = 32 * 2 ** 20;

/** The replacement character for bytes that could not be decoded. Parsers reject it in values, and ignore it in comments. */
const UNREADABLE = '\ufffd';

/** Why a value cannot be used. null: it was decoded. */
export function encodingProblem(value: string): string | null {
  if (!value.includes(UNREADABLE)) return null;
  return 'the text is not in UTF-8, UTF-16 or Windows-1252. Save the file as UTF-8';
}

/** Decodes the text, converts line ends to "\n", and removes all byte order marks: concatenated files have several. */
export function decodeText(bytes: Uint8Array): string {
  return normalized(decoded(bytes, encodingOf(bytes)));
}

/** false: `decodeText` guesses or loses some of the characters. */
export function isUnicodeText(bytes: Uint8Array): boolean {
  return encodingOf(bytes).unitBytes > 1 || !new TextDecoder().decode(bytes).includes(UNREADABLE);
}

/** Converts the chunks of a stream that begins with `head` to UTF-8. Only the ASCII characters are reliable. */
export function utf8ConverterFor(head: Uint8Array): (chunk: Uint8Array) => Uint8Array {
  const { unitBytes, isLittleEndian } = encodingOf(head);
  if (unitBytes === 1) return (chunk) => chunk;
  const decoder = new TextDecoder(isLittleEndian ? 'utf-16le' : 'utf-16be');
  // Read as UTF-16, the ASCII of UTF-32 has zeros between the letters.
  return (chunk) => new TextEncoder().encode(decoder.decode(chunk, { stream: true }).replaceAll('\0', ''));
}

/** A file that can be read more than once. */
export interface FileSource {
  readonly size: number;
  read(offset: number, length: number): Promise<Uint8Array>;
}

export function fileSourceOfBlob(blob: Blob): FileSource {
  return {
    size: blob.size,
    read: async (offset, length) => new Uint8Array(await blob.slice(offset, offset + length).arrayBuffer()),
  };
}

/** Like `decodeText`, for large files. Each block begins at an ASCII character, so no character or line end is split. */
export async function* decodeTextChunks(file: FileSource, blockBytes = 64 * 1024): AsyncGenerator<string, void> {
  const encoding = encodingOf(await file.read(0, 4));
  for (let offset = 0, length = blockBytes; offset < file.size;) {
    const bytes = await file.read(offset, length);
    if (bytes.length === 0) return;
    const end =
      bytes.length < length ? bytes.length : lastAsciiAt(bytes, encoding) || (length < MAX_BLOCK_BYTES ? 0 : length);
    if (end > 0) yield normalized(decoded(bytes.subarray(0, end), encoding));
    offset += end;
    length = end > 0 ? blockBytes : 2 * length;
  }
}

/** The offset of the last printable ASCII character, or 0. */
function lastAsciiAt(bytes: Uint8Array, { unitBytes, isLittleEndian }: Encoding): number {
  const lowByte = isLittleEndian ? 0 : unitBytes - 1;
  for (let at = bytes.length - unitBytes; at > 0; at -= unitBytes) {
    const code = bytes[at + lowByte] ?? 0;
    if (code < 0x20 || code > 0x7e) continue;
    if (bytes.subarray(at, at + unitBytes).every((byte, index) => index === lowByte || byte === 0)) return at;
  }
  return 0;
}

function normalized(text: string): string {
  return text.replace(/\r\r?\n|\r/g, '\n').replace(/^\ufeff+/gm, '');
}

interface Encoding {
  readonly unitBytes: 1 | 2 | 4;
  readonly isLittleEndian: boolean;
}

/** Without a byte order mark, the zeros in the first character reveal the encoding: that character is always ASCII. */
function encodingOf([a, b, c, d]: Uint8Array): Encoding {
  const isLittleEndian = (a === 0xff && b === 0xfe) || (a !== 0 && b === 0);
  if (isLittleEndian) return { unitBytes: c === 0 && d === 0 ? 4 : 2, isLittleEndian };
  if (a === 0 && b === 0) return { unitBytes: 4, isLittleEndian };
  return { unitBytes: a === 0 || (a === 0xfe && b === 0xff) ? 2 : 1, isLittleEndian };
}

function decoded(bytes: Uint8Array, { unitBytes, isLittleEndian }: Encoding): string {
  if (unitBytes === 4) return utf32(bytes, isLittleEndian);
  if (unitBytes === 2) return new TextDecoder(isLittleEndian ? 'utf-16le' : 'utf-16be').decode(bytes);
  const text = new TextDecoder().decode(bytes);
  if (!text.includes(UNREADABLE)) return text;
  // Fall back to Windows-1252 line by line, because two editors may have written the file in different encodings.
  const western = new TextDecoder('windows-1252').decode(bytes).split('\n');
  return text
    .split('\n')
    .map((line, at) => (line.includes(UNREADABLE) && isWestern(western[at] ?? '') ? western[at] : line))
    .join('\n');
}

/** Western text has isolated accented letters among ASCII. Other scripts, decoded as Windows-1252, yield long non-ASCII runs. */
function isWestern(line: string): boolean {
  return !/[^\p{ASCII}\s]{3}/u.test(line);
}

function utf32(bytes: Uint8Array, isLittleEndian: boolean): string {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const points = Array.from({ length: bytes.length >> 2 }, (_, at) => view.getUint32(4 * at, isLittleEndian));
  return points.map((point) => (point > 0x10ffff ? UNREADABLE : String.fromCodePoint(point))).join('');
}
