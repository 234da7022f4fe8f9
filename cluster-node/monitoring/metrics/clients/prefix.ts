/** A key's prefix: its first two folders, such as "/registry/pods/". A folder that ends beyond the 64th byte does not count. */
const SLASH = 0x2f;
const FOLDERS = 2;
const MAX_BYTES = 64;
const CACHED = 1024;

function prefixLength(key: Uint8Array): number {
  const end = Math.min(key.length, MAX_BYTES);
  let length = 0;
  // A leading slash does not count as the end of a folder.
  for (let at = 1, folders = 0; at < end && folders < FOLDERS; at++) {
    if (key[at] !== SLASH) continue;
    length = at + 1;
    folders += 1;
  }
  return length;
}

/** Decoding a text costs more than all the rest of counting a call. */
const cache = Array.from({ length: CACHED }, () => ({ bytes: Buffer.alloc(0), text: '' }));

export function prefixOfKey(key: Uint8Array): string {
  const length = prefixLength(key);
  let hash = 0;
  for (let at = 0; at < length; at++) hash = (hash * 31 + (key[at] ?? 0)) & (CACHED - 1);
  const known = cache[hash];
  let isSame = known?.bytes.length === length;
  for (let at = 0; isSame && at < length; at++) isSame = known?.bytes[at] === key[at];
  if (isSame && known) return known.text;
  const bytes = Buffer.alloc(length);
  bytes.set(key.subarray(0, length));
  const text = bytes.toString();
  cache[hash] = { bytes, text };
  return text;
}
