import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { record } from '../../test/fixtures/power-cut/recording.ts';
import { temporaryDisk } from '../../test/fixtures/temporary-disk.ts';
import { checkFirstStartRecord, readFirstStartRecord } from './first-start.ts';
import { createZeroedFile } from './files.ts';
import { logSegmentPath } from './log/commands.ts';
import { logDamageAlarms } from './log/damage.ts';
import { logChecksumSaltOf } from './log/record.ts';
import { readLogEntry } from './log/scan.ts';
import { openLog } from './open-log.ts';
import { accepted, entry, open, smallSizes } from './storage-under-test.ts';
import { readSuperblock } from './superblock.ts';

let root: string;
let dataDir: string;
let firstStartPath: string;
beforeEach(() => {
  root = temporaryDisk();
  // Not side by side, or the sync for one would cover the other.
  dataDir = join(root, 'volume/synod/data');
  firstStartPath = join(root, 'node/born.json');
  mkdirSync(join(root, 'node'));
});

const start = () => open(dataDir, 0, { firstStartPath, sizes: smallSizes });
/** Two of these fill a segment. */
const textOf = (slot: number) => `value ${slot} `.padEnd(1400, '.');
const vote = (slot: number) => accepted(slot, 1024 + slot, textOf(slot));

/** What a start reads, without the cost of a thread. null: it would be a first start. Throws if it would be refused. */
async function recover() {
  const superblock = await readSuperblock(join(dataDir, 'superblock'));
  const firstStart = await readFirstStartRecord(firstStartPath);
  if (firstStart !== null) checkFirstStartRecord(firstStart, dataDir, superblock);
  if (superblock === null) return null;
  return (await openLog(dataDir, { salt: logChecksumSaltOf(superblock.incarnation), snapshotSlot: 0, ...smallSizes }))
    .log;
}

interface Acknowledged {
  readonly upTo: number;
  readonly baseSlot?: number;
  readonly mark?: number;
}

/** A power cut loses no vote, and is never mistaken for a damaged disk. */
async function expectVotes({ upTo, baseSlot = 0, mark = 0 }: Acknowledged): Promise<void> {
  const log = await recover();
  if (log === null) throw new Error('the data directory is empty');
  expect([...logDamageAlarms(log.damages), ...log.faulty]).toEqual([]);
  expect(log.promised).toBeGreaterThanOrEqual(upTo && 1024 + upTo);
  expect(log.baseSlot).toBeGreaterThanOrEqual(baseSlot);
  expect(log.position.mark.upTo).toBeGreaterThanOrEqual(mark);
  for (let slot = log.baseSlot + 1; slot <= upTo; slot++) {
    const place = log.index.find(slot);
    const found =
      place &&
      readLogEntry(readFileSync(join(dataDir, logSegmentPath(place.segment))), place.offset, log.position.salt);
    expect(found?.digest, `slot ${slot}`).toBe(entry(slot, 0, textOf(slot)).digest);
  }
}

async function writeSlots(upTo: number, acknowledge?: (state: Acknowledged) => void): Promise<void> {
  const { storage, write } = await start();
  const found = storage.recovered.accepted.at(-1)?.slot ?? storage.recovered.decidedUpTo;
  // A node answers from what it has recovered, without writing it again.
  acknowledge?.({ upTo: found });
  for (let slot = found + 1; slot <= upTo; slot++) {
    await write(vote(slot), { kind: 'decided', upTo: slot - 1 });
    acknowledge?.({ upTo: slot });
  }
  await storage.close();
  acknowledge?.({ upTo, mark: storage.syncedUpTo });
}

const firstStart = async () => (await start()).storage.close();

test("a power cut during a node's first start leaves either its complete identity on disk, or a node that counts as never started", async () => {
  const run = await record(root, { upTo: 0 }, firstStart);
  await run.cutEverywhere(recover);
  await run.cutAtEnd(expectVotes);
  await run.cutAtEnd(async () => expect(await readFirstStartRecord(firstStartPath)).not.toBeNull());
});

test("a node's first start can be repeated after a kill, and its data then survives a power cut", async () => {
  const run = await record(root, { upTo: 0 }, firstStart);
  for await (const restart of run.restarts(firstStart)) {
    await restart.cutEverywhere(recover);
    await restart.cutAtEnd(expectVotes);
  }
});

test('acknowledged Paxos votes and the marker of how far the log is synced survive a power cut, also while new segments are created', async () => {
  await writeSlots(0);
  const run = await record<Acknowledged>(root, { upTo: 0 }, (acknowledge) => writeSlots(5, acknowledge));
  expect(existsSync(join(dataDir, logSegmentPath(3)))).toBe(true);
  await run.cutEverywhere(expectVotes);
});

test("a node's start makes durable the log data that a killed process has left in the page cache", async () => {
  await writeSlots(0);
  const run = await record<Acknowledged>(root, { upTo: 0 }, (acknowledge) => writeSlots(1, acknowledge));
  for await (const restart of run.restarts((acknowledge) => writeSlots(3, acknowledge)))
    await restart.cutEverywhere(expectVotes);
});

test('a power cut while old log segments are deleted leaves no gap in the log, even if the next start has to finish the deletion', async () => {
  await writeSlots(9);
  const run = await record<Acknowledged>(root, { upTo: 9 }, async (acknowledge) => {
    const { storage } = await start();
    await storage.trimBelow(7, 0);
    acknowledge({ upTo: 9, baseSlot: 7 });
    await storage.close();
  });
  expect([3, 4].map((segment) => existsSync(join(dataDir, logSegmentPath(segment))))).toEqual([false, true]);
  await run.cutEverywhere(expectVotes);
  for await (const restart of run.restarts(recover)) await restart.cutEverywhere(expectVotes);
});

test('a data directory that was deleted under a running node survives a power cut once the node has written it again', async () => {
  await writeSlots(3);
  const run = await record(root, false, async (acknowledge) => {
    const { storage } = await start();
    rmSync(dataDir, { recursive: true });
    await storage.files.rewriteSmallFiles();
    await storage.dropOldLog({ segment: storage.startNewLog([entry(3, 1027, textOf(3))]), slot: 2 });
    acknowledge(true);
    await storage.close();
  });
  await run.cutEverywhere(async (isRewritten) => {
    if (isRewritten) return expectVotes({ upTo: 3, baseSlot: 2 });
    // Until then the node may refuse to start, but it must not start without its promise.
    const promised = await recover().then(
      (log) => log?.promised,
      (error: Error) => error.name,
    );
    expect([1027, 'DataDamagedError']).toContain(promised);
  });
});

test('a new log segment file is synced in small portions, so that one large fsync does not delay log writes', async () => {
  const run = await record(root, null, () => createZeroedFile(join(root, 'segment'), 3 << 20));
  expect(run.maxUnsyncedBytes).toBe(1 << 20);
});
