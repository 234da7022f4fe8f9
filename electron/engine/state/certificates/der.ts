/** Takes DER apart and keeps the exact bytes, which libraries for certificates hide. */

export const DER_TAG = { integer: 2, octets: 4, oid: 6, sequence: 0x30 } as const;

export interface DerValue {
  readonly tag: number;
  readonly content: Buffer;
}

/** The values that follow each other in these bytes. Throws RangeError if they are not DER. */
export function parseDerValues(bytes: Buffer): DerValue[] {
  const values: DerValue[] = [];
  for (let at = 0; at < bytes.length;) {
    const first = bytes.readUInt8(at + 1);
    const isLong = first >= 0x80;
    const length = isLong ? bytes.readUIntBE(at + 2, first - 0x80) : first;
    const start = at + 2 + (isLong ? first - 0x80 : 0);
    const isPadded = isLong && (length < 0x80 || bytes[at + 2] === 0);
    if (isPadded || start + length > bytes.length) throw new RangeError('a length is not in DER');
    values.push({ tag: bytes.readUInt8(at), content: bytes.subarray(start, start + length) });
    at = start + length;
  }
  return values;
}

/** The first value, without what follows it, such as a newline or padding. An indefinite length (BER) keeps all bytes. */
export function withoutTrailingBytes(bytes: Buffer): Buffer {
  const first = bytes.readUInt8(1);
  if (first === 0x80) return bytes;
  return bytes.subarray(0, first < 0x80 ? 2 + first : 2 + first - 0x80 + bytes.readUIntBE(2, first - 0x80));
}

/** An absent value has no children. Throws RangeError. */
export function derChildren(value: DerValue | undefined): DerValue[] {
  return value === undefined ? [] : parseDerValues(value.content);
}

/** Such as "2.5.29.30". Empty: the value is not an object identifier. */
export function oidOf(value: DerValue | undefined): string {
  if (value?.tag !== DER_TAG.oid) return '';
  const numbers: number[] = [];
  let number = 0;
  for (const byte of value.content) {
    number = number * 128 + (byte & 0x7f);
    if (byte >= 0x80) continue;
    numbers.push(number);
    number = 0;
  }
  const [both = 0, ...rest] = numbers;
  const top = Math.min(2, Math.floor(both / 40));
  return [top, both - 40 * top, ...rest].join('.');
}

/** Without a sign. undefined: the value is absent. */
export function derInteger(value: DerValue | undefined): number | undefined {
  return value?.content.reduce((sum, byte) => sum * 256 + byte, 0);
}
