/** Converts between a key as users type it (`keyText`), its bytes, and the inspection API's one character per byte. */
import { keyBytes, keyText } from '../../../contract/basics/key-text.ts';

/** The contract has already checked that this is key text. */
export function keyTextToBytes(text: string): Uint8Array {
  const bytes = keyBytes(text);
  if (bytes === null) throw new Error('this is not a valid key');
  return bytes;
}

export const toRawKey = (text: string): string => Buffer.from(keyTextToBytes(text)).toString('latin1');
export const rawKeyToText = (raw: string): string => keyText(Buffer.from(raw, 'latin1'));
/** For a common prefix of several keys, which may end in the middle of a character. */
export function rawPrefixToText(raw: string): string {
  return rawKeyToText(raw.replace(/([\xc2-\xf4]|[\xe0-\xf4][\x80-\xbf]|[\xf0-\xf4][\x80-\xbf]{2})$/, ''));
}

export const encodeKeyCursor = (raw: string | null) => raw && Buffer.from(raw, 'latin1').toString('base64');
export const decodeKeyCursor = (cursor: string | null) => cursor && Buffer.from(cursor, 'base64').toString('latin1');
