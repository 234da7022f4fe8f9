/** Finds markers in bytes, also if they are compressed or encoded. It uses none of the product's readers. */
import { gunzipSync } from 'node:zlib';

const GZIP_MAGIC = Buffer.of(0x1f, 0x8b, 0x08);

/** What a marker stands for. `client`: the name of a user or certificate. */
export type MarkerKind = 'secret' | 'value' | 'key' | 'address' | 'client';

/** The letters that base64 gives the marker wherever it begins, without those that depend on its neighbours. */
function base64Forms(bytes: Buffer): string[] {
  return [0, 1, 2].flatMap((skipped) => {
    const whole = bytes.subarray(skipped, bytes.length - ((bytes.length - skipped) % 3));
    return [whole.toString('base64'), whole.toString('base64url')];
  });
}

function formsOf(marker: string): Buffer[] {
  const bytes = Buffer.from(marker);
  const texts = [marker, encodeURIComponent(marker), bytes.toString('hex'), [...bytes].join(), ...base64Forms(bytes)];
  return [...texts.map((text) => Buffer.from(text)), Buffer.from(marker, 'utf16le')];
}

/** Returns each marker that the content holds, with the text around its first occurrence. */
export function findMarkers(content: Buffer | string, markers: Iterable<string>): Map<string, string> {
  const given = Buffer.from(content);
  const bytes = given.subarray(0, GZIP_MAGIC.length).equals(GZIP_MAGIC) ? gunzipSync(given) : given;
  const found = new Map<string, string>();
  for (const marker of markers) {
    const at = formsOf(marker)
      .map((form) => bytes.indexOf(form))
      .find((index) => index >= 0);
    if (at !== undefined) found.set(marker, bytes.toString('latin1', Math.max(0, at - 120), at + 80));
  }
  return found;
}
