/** Decodes the text files that people give Synod, whichever editor or shell saved them. */

/** A file with a password, a token or a secret key. */
export const SECRET_FILE_BYTES = 65_536;

/** Stands for bytes whose encoding is not known. A reader refuses a value that has it, and ignores it in comments. */
const UNREADABLE = '\ufffd';

/** Why a value cannot be used. null: it was decoded. */
export function encodingProblem(value: string): string | null {
  if (!value.includes(UNREADABLE)) return null;
  return 'the text is not in UTF-8, UTF-16 or Windows-1252. Save the file as UTF-8';
}

/** The text, with "\n" as line end and without byte order marks. Joined files have one before each part. */
export function decodeText(bytes: Uint8Array): string {
  return decoded(bytes)
    .replace(/\r\r?\n|\r/g, '\n')
    .replace(/^\ufeff+/gm, '');
}

function decoded(bytes: Uint8Array): string {
  // Without a byte order mark, the zeros in the first character tell: all these files begin with an ASCII character.
  const [a, b, c, d] = bytes;
  const isLittleEndian = (a === 0xff && b === 0xfe) || (a !== 0 && b === 0);
  if (isLittleEndian) return c === 0 && d === 0 ? utf32(bytes, true) : new TextDecoder('utf-16le').decode(bytes);
  if (a === 0 && b === 0) return utf32(bytes, false);
  if (a === 0 || (a === 0xfe && b === 0xff)) return new TextDecoder('utf-16be').decode(bytes);
  const text = new TextDecoder().decode(bytes);
  if (!text.includes(UNREADABLE)) return text;
  // Line by line, because two editors may have written the file.
  const western = new TextDecoder('windows-1252').decode(bytes).split('\n');
  return text
    .split('\n')
    .map((line, at) => (line.includes(UNREADABLE) && isWestern(western[at] ?? '') ? western[at] : line))
    .join('\n');
}

/** Western languages have single accents between ASCII letters. Other scripts turn into whole words of them. */
function isWestern(line: string): boolean {
  return !/[^\p{ASCII}\s]{3}/u.test(line);
}

function utf32(bytes: Uint8Array, isLittleEndian: boolean): string {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const points = Array.from({ length: bytes.length >> 2 }, (_, at) => view.getUint32(4 * at, isLittleEndian));
  return points.map((point) => (point > 0x10ffff ? UNREADABLE : String.fromCodePoint(point))).join('');
}
