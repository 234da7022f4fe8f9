/** Converts between a key as people type it (`keyText`), its bytes, and the one character a byte of inspections. */
import { keyBytes, keyText } from '../../../contract/key-text.ts';

/** The contract has already checked that this is key text. */
export function bytesOf(text: string): Uint8Array {
  const bytes = keyBytes(text);
  if (bytes === null) throw new Error('this is not a valid key');
  return bytes;
}

export const rawOf = (text: string): string => Buffer.from(bytesOf(text)).toString('latin1');
export const textOfRaw = (raw: string): string => keyText(Buffer.from(raw, 'latin1'));
/** For what several keys start with, which may end within a character. */
export function textOfRawPrefix(raw: string): string {
  return textOfRaw(raw.replace(/([\xc2-\xf4]|[\xe0-\xf4][\x80-\xbf]|[\xf0-\xf4][\x80-\xbf]{2})$/, ''));
}

export const cursorOf = (raw: string | null) => raw && Buffer.from(raw, 'latin1').toString('base64');
export const rawOfCursor = (cursor: string | null) => cursor && Buffer.from(cursor, 'base64').toString('latin1');
