import { isDeepStrictEqual } from 'node:util';
import { expect, test } from 'vitest';
import type { PaxosEntry } from '../../shared/contract/cluster/peer.ts';
import { SYNC_MARK_FILE, logSegmentPath, parseLogSegmentNumber } from './commands.ts';
import { History, LogUnderTest, randomFrom, SEGMENT_BYTES } from './log-under-test.ts';
import type { RecoveredLog } from './scan.ts';
import { checkSealedSegments, recoverUnsealedLog } from './sealed.ts';

/** Nothing acknowledged is forgotten or wrong: it is there, or it is reported as faulty. */
function expectNothingForgotten(log: LogUnderTest, recovered: RecoveredLog): void {
  expect(recovered.promised).toBeGreaterThanOrEqual(log.promised);
  expect(log.forgottenIn(recovered)).toEqual([]);
}

function grow(seed: number, steps: number): { log: LogUnderTest; history: History; random: (below: number) => number } {
  const random = randomFrom(seed);
  const log = new LogUnderTest();
  const history = new History(random);
  for (let step = 0; step < steps; step++) {
    history.step(log);
    if (random(3) > 0) log.run();
    if (random(10) === 0) log.planner.recordSynced();
  }
  return { log, history, random };
}

test('a log that was stopped cleanly is recovered whole, across segments', () => {
  for (let seed = 1; seed <= 30; seed++) {
    const { log } = grow(seed, 200);
    log.stop();
    const recovered = log.recover();
    expect(recovered).toMatchObject({ amnesia: null, damages: [], faulty: [], droppedBytes: 0 });
    expect(recovered).toMatchObject({ decidedUpTo: log.decidedUpTo });
    expectNothingForgotten(log, recovered);
    expect(recovered.position.segment).toBeGreaterThan(3);
  }
});

test('repeated crashes with torn writes lose no acknowledged log record', () => {
  for (let seed = 1; seed <= 60; seed++) {
    const { log, history, random } = grow(seed, 20);
    for (let life = 0; life < 6; life++) {
      for (let step = random(40); step >= 0; step--) {
        history.step(log);
        if (random(2) === 0) log.run();
        if (random(6) === 0) log.planner.recordSynced();
      }
      const write = log.run(1 + random(3));
      if (write?.kind === 'write') {
        // Sectors reach the disk in any order.
        const file = log.files.get(write.file) as Uint8Array;
        for (let at = 0; at < write.bytes.length; at += 64)
          if (random(2) === 0) file.set(write.bytes.subarray(at, at + 64), write.offset + at);
      }
      const recovered = log.recover();
      expect(recovered.amnesia, `seed ${seed}`).toBeNull();
      expect(recovered.faulty).toEqual([]);
      expectNothingForgotten(log, recovered);
      for (const entry of recovered.accepted) log.accepted.set(entry.slot, entry);
      log.restart(recovered);
      history.resume(recovered);
    }
  }
});

test('damage to synced log records is never silent: recovery reports corrupt slots, or that the node may have forgotten its votes', () => {
  const verdicts = { sound: 0, faulty: 0, amnesiac: 0 };
  for (let seed = 1; seed <= 400; seed++) {
    const { log, random } = grow(seed, 60 + (seed % 50));
    log.stop();
    for (let damages = 1 + random(3); damages > 0; damages--) damage(log, random);
    const recovered = log.recover();
    if (recovered.amnesia !== null) {
      verdicts.amnesiac += 1;
      continue;
    }
    expect(recovered.damages.length).toBeGreaterThan(0);
    verdicts[recovered.faulty.length > 0 ? 'faulty' : 'sound'] += 1;
    expectNothingForgotten(log, recovered);
  }
  expect(verdicts.faulty).toBeGreaterThan(100);
  expect(verdicts.sound).toBeGreaterThan(20);
  expect(verdicts.amnesiac).toBeLessThan(120);
});

test('a start that skips old, fully decided log segments recovers every Paxos vote, and later finds the same damage as a full scan', () => {
  const seen = { skipped: 0, damaged: 0, refused: 0 };
  for (let seed = 1; seed <= 200; seed++) {
    const { log, random } = grow(seed, 120);
    log.stop();
    const { promised, decidedUpTo, accepted, position } = log.recover();
    for (let damages = random(3); damages > 0; damages--) damage(log, random);
    const snapshotSlot = position.acceptedUpTo - random(100);
    const found = recoverUnsealedLog(...log.onDisk(), snapshotSlot);
    seen[found === null ? 'refused' : 'skipped'] += 1;
    if (found === null) continue;
    const whole = log.recover();
    const about = `seed ${seed}`;
    expect(whole.amnesia, about).toBeNull();
    expect(found.log, about).toMatchObject({ promised, decidedUpTo, faulty: [], settle: whole.settle });
    expect(isDeepStrictEqual(found.log.accepted, accepted), about).toBe(true);
    expect({ ...found.log.position, segments: [] }, about).toEqual({ ...position, segments: [] });
    for (const [at, { acceptedUpTo }] of position.segments.entries())
      expect(found.log.position.segments[at]?.acceptedUpTo, about).toBeGreaterThanOrEqual(acceptedUpTo);
    const placesAbove = (slot: number, { index }: RecoveredLog) =>
      JSON.stringify([...log.accepted.keys()].map((each) => each > slot && index.find(each)));
    expect(placesAbove(snapshotSlot, found.log), about).toBe(placesAbove(snapshotSlot, whole));
    const steps = checkSealedSegments(found.sealed, found.log.index);
    let step = steps.next();
    while (!step.done) step = steps.next(log.files.get(logSegmentPath(step.value ?? 0)) ?? null);
    expect(step.value, about).toEqual(whole.damages.filter(({ kind }) => kind !== 'shortSegment'));
    expect(placesAbove(0, found.log), about).toBe(placesAbove(0, whole));
    if (step.value.length > 0) seen.damaged += 1;
  }
  expect(Math.min(...Object.values(seen))).toBeGreaterThan(20);
});

/** Flips, zeroes or misdirects bytes in the used part of the log, or removes a whole segment. */
function damage(log: LogUnderTest, random: (below: number) => number): void {
  const files = [...log.files.keys()].filter((file) => file !== SYNC_MARK_FILE);
  const name = files[random(files.length)] as string;
  const file = log.files.get(name) as Uint8Array;
  const used = file.findLastIndex((byte) => byte !== 0) + 1;
  if (used < 9) return damage(log, random);
  const at = 8 + random(used - 8);
  switch (random(5)) {
    case 0:
      file[at] = (file[at] as number) ^ (1 << random(8));
      return;
    case 1:
      return void file.fill(0, at & ~7, Math.min(used, at + 1 + random(600)));
    case 2: {
      const other = log.files.get(files[random(files.length)] as string) as Uint8Array;
      const from = random(SEGMENT_BYTES - 600) & ~7;
      return file.set(other.slice(from, from + 100 + random(500)), Math.min(at & ~7, SEGMENT_BYTES - 600));
    }
    case 3:
      for (let byte = at; byte < Math.min(used, at + 64); byte++) file[byte] = random(256);
      return;
    default:
      if (random(4) === 0 && parseLogSegmentNumber(name.slice(4)) !== 1) log.files.delete(name);
      else file[at] = (file[at] as number) ^ 0xff;
  }
}

test('corrupt log slots that are rewritten are intact after the next start', () => {
  const { log } = grow(7, 80);
  log.stop();
  const place = log.index.find(log.decidedUpTo) as { segment: number; offset: number };
  (log.files.get(logSegmentPath(place.segment)) as Uint8Array).fill(0xaa, place.offset + 8, place.offset + 40);
  const first = log.recover();
  const { ballot } = log.accepted.get(log.decidedUpTo) as PaxosEntry;
  expect(first).toMatchObject({ decidedUpTo: log.decidedUpTo - 1, faulty: [{ slot: log.decidedUpTo, ballot }] });
  expect(first.damages).toMatchObject([{ kind: 'bitRot', offset: place.offset }]);
  log.restart(first);
  for (const { slot } of first.faulty) {
    const entry = log.accepted.get(slot);
    if (entry) log.append({ kind: 'accepted', entry });
  }
  log.append({ kind: 'decided', upTo: log.decidedUpTo });
  log.stop();
  const second = log.recover();
  expect(second).toMatchObject({ amnesia: null, faulty: [], decidedUpTo: log.decidedUpTo });
  expectNothingForgotten(log, second);
});

test('trimming the log removes whole segments, keeps every Paxos vote, and survives a crash at any point', () => {
  for (let seed = 1; seed <= 40; seed++) {
    const { log, history, random } = grow(seed, 150);
    log.stop();
    const before = log.files.size;
    const snapshotSlot = Math.max(1, history.decidedUpTo - random(20));
    log.planner.trim({ snapshotSlot, keepFrom: snapshotSlot - 10 });
    log.run(1 + random(3));
    const crashed = log.recover();
    expect(crashed).toMatchObject({ amnesia: null, faulty: [] });
    expectNothingForgotten(log, crashed);
    log.restart(crashed);
    log.planner.trim({ snapshotSlot, keepFrom: snapshotSlot - 10 });
    log.stop();
    expect(log.files.size).toBeLessThan(before);
    const recovered = log.recover();
    expect(recovered).toMatchObject({ amnesia: null, faulty: [], baseSlot: snapshotSlot, damages: [] });
    expect(recovered.promised).toBeGreaterThanOrEqual(log.promised);
    expectNothingForgotten(log, recovered);
    expect(recovered.index.find(Math.max(1, snapshotSlot - 10))).not.toBeNull();
  }
});

test("installing a peer's snapshot advances the log past the slots that it lacks", () => {
  const { log } = grow(3, 50);
  log.stop();
  log.planner.installSnapshot(100_000);
  log.run();
  const value = new Uint8Array([1]);
  log.append({ kind: 'accepted', entry: { slot: 100_001, ballot: 9_000_000, value, digest: 0xa505df1b } });
  log.append({ kind: 'decided', upTo: 100_001 });
  log.stop();
  expect([...log.files.keys()].sort()).toHaveLength(3);
  const recovered = log.recover();
  expect(recovered).toMatchObject({ amnesia: null, faulty: [], baseSlot: 100_000, decidedUpTo: 100_001 });
  expect(recovered.index.firstSlot).toBe(100_001);
});

test('log recovery reports that the node may have forgotten its Paxos votes if the last segment is missing or zeroed', () => {
  const { log } = grow(5, 80);
  log.stop();
  const last = log.recover().position.segment;
  const name = logSegmentPath(last);
  const whole = (log.files.get(name) as Uint8Array).slice();
  log.files.delete(name);
  expect(log.recover().amnesia).toMatch(/was on disk once, but the log ends before record/);
  log.files.set(name, whole.slice().fill(0, 8));
  expect(log.recover().amnesia).toMatch(/was on disk once/);
  log.files.set(name, whole);
  expect(log.recover().amnesia).toBeNull();
});

test('the marker of how far the log is synced is written again if its file was replaced during the write', () => {
  const { log } = grow(1, 20);
  log.stop();
  const older = { file: log.files.get(SYNC_MARK_FILE)?.slice() as Uint8Array, upTo: log.planner.syncedUpTo };
  log.append({ kind: 'promised', ballot: 1 << 30 });
  log.stop();
  log.files.set(SYNC_MARK_FILE, older.file);
  log.planner.onMarkReplaced(older.upTo);
  log.stop();
  expect(log.recover().position.mark.upTo).toBe(log.planner.syncedUpTo);
});
