/** What `etcdctl snapshot save` wrote from a node of an earlier release: Synod's own snapshot, followed by zeros. */
import {
  snapshotLength,
  snapshotRevisionIn,
  snapshotSlotIn,
} from '../../../cluster-node/shared/contract/cluster/snapshot-preamble.ts';
import type { ReadableFile } from '../../../cluster-node/shared/formats/bolt-reader.ts';
import type { SavedSnapshot } from '../../contract/changes/backup.ts';

/** Covers the snapshot's headers. */
const HEAD_BYTES = 2 << 20;

export function isPaddedSnapshot(head: Buffer): boolean {
  return snapshotSlotIn(head) !== null;
}

/** Throws if the file is damaged. */
export function readPaddedSnapshot(file: ReadableFile): Omit<SavedSnapshot, 'snapshotSha256'> {
  const head = file.read(0, HEAD_BYTES);
  const [slot, revision] = [snapshotSlotIn(head), snapshotRevisionIn(head)];
  if (slot === null || revision === null) throw new Error('its header is damaged');
  return { format: 'synod', slot, revision, auth: null, snapshotBytes: snapshotLength(file.read) };
}
