/** Formats the bytes of a value for reading. */

/** Formats of a value. The first possible one is the default. */
export type ValueDisplayFormat = 'json' | 'text' | 'hex';

export function bytesOfBase64(base64: string): Uint8Array<ArrayBuffer> {
  const text = atob(base64);
  const bytes = new Uint8Array(text.length);
  // `Uint8Array.from` takes many times as long.
  for (let at = 0; at < text.length; at++) bytes[at] = text.charCodeAt(at);
  return bytes;
}

export function base64OfBytes(bytes: Uint8Array): string {
  const chunks: string[] = [];
  // In chunks, because browsers limit the number of arguments of a call. Spreading them takes many times as long.
  for (let at = 0; at < bytes.length; at += 8192)
    chunks.push(Reflect.apply(String.fromCharCode, null, bytes.subarray(at, at + 8192)));
  return btoa(chunks.join(''));
}

/** null: not text. `isCut`: the value continues, so its last character may be incomplete. */
export function decodeIfText(bytes: Uint8Array, isCut = false): string | null {
  try {
    const text = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes, { stream: isCut });
    // oxlint-disable-next-line no-control-regex -- values with control characters are not text
    return /[\0-\x08\x0b\x0c\x0e-\x1f]/.test(text) ? null : text;
  } catch {
    return null;
  }
}

/** Indenting grows with the square of the depth. */
const MAX_LEVELS = 64;
const MAX_INDENTED = 8_000_000;

const jsonTokens = /"(?:[^"\\]|\\.)*"|[{}[\],:]|[^\s{}[\],:"]+/g;

/**
 * Indents JSON. null: not an object or array, or too deep. The text is not parsed and written again, so long numbers, repeated names
 * and the order stay unchanged.
 */
export function prettyJson(text: string): string | null {
  if (!/^\s*[{[]/.test(text) || !isJson(text)) return null;
  let out = '';
  let depth = 0;
  const line = () => `\n${'  '.repeat(depth)}`;
  const tokens = text.match(jsonTokens) ?? [];
  for (const [at, token] of tokens.entries()) {
    const isEmpty = /[{[]/.test(tokens[at - 1] ?? '') && (token === '}' || token === ']');
    if (token === '}' || token === ']') {
      depth--;
      out += isEmpty ? token : line() + token;
    } else {
      if (/^[{[]$/.test(tokens[at - 1] ?? '')) out += line();
      out += token === ':' ? ': ' : token;
      if (token === ',') out += line();
      if (token === '{' || token === '[') depth++;
    }
    if (depth > MAX_LEVELS || out.length > MAX_INDENTED) return null;
  }
  return out;
}

export function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

const LINE_BYTES = 16;

/** Like `hexdump -C`: offset, bytes and printable characters. */
export function hexDump(bytes: Uint8Array): string {
  const lines: string[] = [];
  for (let at = 0; at < bytes.length; at += LINE_BYTES) {
    const part = Array.from(bytes.subarray(at, at + LINE_BYTES));
    const hex = part.map((byte) => byte.toString(16).padStart(2, '0')).join(' ');
    const text = part.map((byte) => (byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : '·')).join('');
    lines.push(`${at.toString(16).padStart(8, '0')}  ${hex.padEnd(LINE_BYTES * 3)} ${text}`);
  }
  return lines.join('\n');
}
