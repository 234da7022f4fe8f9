/** The running hash over a store's changes. Nodes compare it, so its input must never change. */
import { logCrc32 } from '../storage/log/checksum.ts';
import type { VersionRef, VersionStore } from './versions.ts';

const frame = new Uint8Array(32);
const numbers = new DataView(frame.buffer);

/** The hash after one more change. `pair` is what was put or deleted. */
export function hashAfterChange(
  hash: number,
  versions: VersionStore,
  of: { change: VersionRef; pair: VersionRef },
): number {
  const { change, pair } = of;
  const keyBytes = versions.keyBytes(pair);
  const valueBytes = versions.valueBytes(pair);
  numbers.setFloat64(0, versions.revision(change), true);
  numbers.setFloat64(8, versions.createRevision(pair), true);
  numbers.setBigInt64(16, versions.lease(pair), true);
  numbers.setUint32(24, keyBytes * 2 + (change === pair ? 1 : 0), true);
  numbers.setUint32(28, valueBytes, true);
  const seed = logCrc32(frame, { start: 0, end: frame.length, seed: hash });
  const start = versions.keyOffset(pair);
  return logCrc32(versions.slabs.of(pair).bytes, { start, end: start + keyBytes + valueBytes, seed });
}
