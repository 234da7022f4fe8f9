/** A hash over all keys as they were at one revision: equal on all nodes, however much of the history each has swept away. */
import { crc32 } from 'node:zlib';
import type { MvccStore } from './store.ts';
import { NO_VERSION } from './versions.ts';

const KEYS_AT_ONCE = 2000;
const BYTES_AT_ONCE = 4 * 1024 * 1024;

/**
 * Yields regularly, so that the node can do other work. `revision` ranges from compactedUpTo to the current revision.
 */
export function* hashKeys(store: MvccStore, revision: number): Generator<void, number, void> {
  const view = store.openView();
  const { versions } = view;
  const numbers = new Float64Array(3);
  let hash = 0;
  let keysLeft = KEYS_AT_ONCE;
  let bytesLeft = BYTES_AT_ONCE;
  try {
    const next = view.walk();
    for (let at = next(); at !== null; at = next()) {
      if (--keysLeft < 0 || bytesLeft < 0) {
        yield;
        keysLeft = KEYS_AT_ONCE;
        bytesLeft = BYTES_AT_ONCE;
      }
      const ref = versions.at(at.value, revision);
      if (ref === NO_VERSION || versions.isDeletion(ref)) continue;
      numbers.set([versions.revision(ref), versions.createRevision(ref), versions.keyBytes(ref)]);
      bytesLeft -= versions.valueBytes(ref);
      hash = crc32(versions.keyAndValue(ref), crc32(new Uint8Array(numbers.buffer), hash));
    }
    return hash;
  } finally {
    view.close();
  }
}
