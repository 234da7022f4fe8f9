/**
 * The format of a backup: one file with its own description and digest.
 *
 *   "SYNODBK1"
 *   a snapshot as nodes have it on disk (storage/snapshot-file.ts)
 *   the manifest, JSON in UTF-8
 *   length of the manifest u32 (little-endian), SHA-256 of everything before it, "SYNODEND"
 *
 * The manifest is at the end, because its content is only known then. A file without a valid end is not a backup.
 */

export const BACKUP_MAGIC = 'SYNODBK1';
export const BACKUP_END_MAGIC = 'SYNODEND';
export const MANIFEST_LENGTH_BYTES = 4;

/** The manifest, followed by its length. */
export function encodeBackupManifest(manifest: object): Uint8Array {
  const text = new TextEncoder().encode(JSON.stringify(manifest));
  const bytes = new Uint8Array(text.length + MANIFEST_LENGTH_BYTES);
  bytes.set(text);
  new DataView(bytes.buffer).setUint32(text.length, text.length, true);
  return bytes;
}
