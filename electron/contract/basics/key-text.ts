/**
 * Keys as text that people can read and type. Keys are bytes: printable characters are written as they are, a backslash
 * is doubled, and all other bytes (line ends, control and invisible characters, invalid UTF-8) become `\n`, `\t`, `\r`
 * or `\xNN`. So two different keys never look the same.
 */

const PLAIN = /^[ -[\]-~]*$/;
/** One character: a letter, mark, digit, punctuation, symbol or the plain space. U+FFFD looks like a lost byte. */
const PRINTABLE = /^(?!\ufffd)[\p{L}\p{M}\p{N}\p{P}\p{S} ]$/u;
const ESCAPES: Readonly<Record<string, string>> = { '\\': '\\\\', '\n': '\\n', '\t': '\\t', '\r': '\\r' };
const UNESCAPED = Object.fromEntries(Object.entries(ESCAPES).map(([character, written]) => [written, character]));
const WRITTEN = /\\x[0-9a-f]{2}|\\[\\ntr]|[^\\]+/giy;

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const encoder = new TextEncoder();

/** Such a text is its own bytes, and needs no escapes. */
export const isPlainKey = (text: string): boolean => PLAIN.test(text);

export function keyText(key: Uint8Array): string {
  const whole = decoded(key);
  if (whole !== null) return isPlainKey(whole) ? whole : Array.from(whole, writtenCharacter).join('');
  let text = '';
  for (let at = 0; at < key.length;) {
    const sequence = key.subarray(at, at + sequenceBytes(key[at] ?? 0));
    const character = decoded(sequence);
    text += character === null ? writtenByte(key[at] ?? 0) : writtenCharacter(character);
    at += character === null ? 1 : sequence.length;
  }
  return text;
}

/** Returns null when a backslash starts no known escape. */
export function keyBytes(text: string): Uint8Array<ArrayBuffer> | null {
  if (!text.includes('\\')) return encoder.encode(text);
  const parts = text.match(WRITTEN) ?? [];
  if (parts.join('').length !== text.length) return null;
  const bytes = parts.flatMap((part) =>
    /^\\x/i.test(part) ? [Number.parseInt(part.slice(2), 16)] : [...encoder.encode(UNESCAPED[part] ?? part)],
  );
  return Uint8Array.from(bytes);
}

function decoded(bytes: Uint8Array): string | null {
  try {
    return decoder.decode(bytes);
  } catch {
    return null;
  }
}

function writtenCharacter(character: string): string {
  return (
    ESCAPES[character] ??
    (PRINTABLE.test(character) ? character : Array.from(encoder.encode(character), writtenByte).join(''))
  );
}

function writtenByte(byte: number): string {
  return `\\x${byte.toString(16).padStart(2, '0')}`;
}

/** Length of the UTF-8 character that starts with this byte (RFC 3629, section 3). */
function sequenceBytes(first: number): number {
  return first < 0xc0 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
}
