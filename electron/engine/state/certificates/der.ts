/** Takes DER apart and keeps the exact bytes, which libraries for certificates hide. */

export const TAG = { integer: 2, octets: 4, oid: 6, sequence: 0x30 } as const;

export interface Der {
  readonly tag: number;
  readonly content: Buffer;
}

/** The values that follow each other in these bytes. Throws RangeError if they are not DER. */
export function valuesIn(bytes: Buffer): Der[] {
  const values: Der[] = [];
  for (let at = 0; at < bytes.length; ) {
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

/** An absent value has none. Throws RangeError. */
export function partsOf(value: Der | undefined): Der[] {
  return value === undefined ? [] : valuesIn(value.content);
}

/** Such as "2.5.29.30". Empty: the value is no object identifier. */
export function oidOf(value: Der | undefined): string {
  if (value?.tag !== TAG.oid) return '';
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
export function numberOf(value: Der | undefined): number | undefined {
  return value?.content.reduce((sum, byte) => sum * 256 + byte, 0);
}
