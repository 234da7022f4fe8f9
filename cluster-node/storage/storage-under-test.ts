/** For tests: a storage on real files that reports when a sequence is durable. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import type { PaxosEntry } from '../shared/contract/cluster/peer.ts';
import type { DurablePaxosRecord } from '../paxos/interface.ts';
import { parseLogSegmentNumber } from './log/commands.ts';
import { openNodeStorage, type NodeStorage, type NodeStorageOptions } from './storage.ts';

const identity = { clusterId: 'c-test0001', nodeId: 'n-test0001', memberSlot: 1 };

export const smallSizes = { segmentBytes: 4096, batchBytes: 1024 };

/** A storage that reports when a sequence is durable. */
export async function open(dataDir: string, snapshotSlot = 0, options: Partial<NodeStorageOptions> = {}) {
  let durableUpTo = 0;
  let waiting: { sequence: number; resolve: () => void }[] = [];
  const stalls: boolean[] = [];
  let sequence = 0;
  const storage = await openNodeStorage({
    dataDir,
    firstStartPath: `${dataDir}-born.json`,
    identity,
    snapshotSlot,
    events: {
      onDurable: (upTo) => {
        durableUpTo = upTo;
        for (const waiter of waiting) if (waiter.sequence <= upTo) waiter.resolve();
        waiting = waiting.filter((waiter) => waiter.sequence > upTo);
      },
      onStalled: (isStalled) => stalls.push(isStalled),
      onFatal: (error) => {
        throw error;
      },
    },
    ...options,
  });
  const write = (...records: DurablePaxosRecord[]): Promise<void> => {
    storage.append(records.map((record) => ({ sequence: ++sequence, record })));
    storage.flush();
    const last = sequence;
    return new Promise((resolve) =>
      last <= durableUpTo ? resolve() : waiting.push({ sequence: last, resolve: () => resolve() }),
    );
  };
  return { storage, write, stalls };
}

export const openSmall = (dataDir: string, snapshotSlot = 0) => open(dataDir, snapshotSlot, { sizes: smallSizes });

export function entry(slot: number, ballot: number, text: string): PaxosEntry {
  const value = new Uint8Array(Buffer.from(text));
  return { slot, ballot, value, digest: crc32(value) };
}
export const accepted = (slot: number, ballot: number, text: string): DurablePaxosRecord => ({
  kind: 'accepted',
  entry: entry(slot, ballot, text),
});

export async function readAll(storage: NodeStorage, maxBytes: number): Promise<PaxosEntry[]> {
  const entries: PaxosEntry[] = [];
  for (;;) {
    const page = await storage.readEntries(entries.length + 1, maxBytes);
    if (page.length === 0) return entries;
    entries.push(...page);
  }
}

/** Offsets of the records in the first segment that hold these values. */
export function offsetsOf(path: string, ...texts: string[]): number[] {
  const file = readFileSync(path);
  return texts.map((text) => file.indexOf(text) - 64);
}

/** The offset after the last byte of the newest segment that is not zero. */
export function endOfLog(dataDir: string): number {
  return readFileSync(segmentPaths(dataDir).at(-1) as string).findLastIndex((byte) => byte !== 0) + 1;
}

export function segmentPaths(dataDir: string): string[] {
  const logDir = join(dataDir, 'log');
  return readdirSync(logDir)
    .filter((name) => parseLogSegmentNumber(name) !== null)
    .sort()
    .map((name) => join(logDir, name));
}
