import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { failOnce, intercept, systemError, temporaryDisk } from '../../test/fixtures/temporary-disk.ts';
import { InjectedDiskError } from './disk-gate.ts';
import { LogClosedError } from './errors.ts';
import { SYNC_MARK_FILE, logSegmentPath } from './log/commands.ts';
import { LogEntryIndex } from './log/entry-index.ts';
import { decodeSyncMark, newSyncMark } from './log/mark.ts';
import { emptyLogPosition } from './log/log-under-test.ts';
import { LogDriver } from './log-driver.ts';
import { accepted, smallSizes } from './storage-under-test.ts';

const HOUR_MS = 3_600_000;
const codeOf = (error: unknown) => (error as NodeJS.ErrnoException).code;

function start() {
  const dataDir = temporaryDisk();
  const at = (file: string) => join(dataDir, file);
  mkdirSync(at('log'));
  writeFileSync(at(logSegmentPath(1)), Buffer.alloc(smallSizes.segmentBytes));
  writeFileSync(at(SYNC_MARK_FILE), newSyncMark(0));
  const events: string[] = [];
  const durations: number[] = [];
  const driver = new LogDriver({
    dataDir,
    ...smallSizes,
    position: emptyLogPosition(0),
    index: new LogEntryIndex(),
    events: {
      onDurable: (upTo, tookMs) => {
        events.push(`durable ${upTo}`);
        durations.push(tookMs);
      },
      onStalled: (isStalled, error) => events.push(isStalled ? `stalled ${codeOf(error)}` : 'resumed'),
      onFatal: (error) => events.push(`fatal ${codeOf(error)}`),
    },
  });
  onTestFinished(() => driver.close());
  const append = (slot: number, bytes = 1) =>
    driver.append([{ sequence: slot, record: accepted(slot, 10, 'x'.repeat(bytes)) }]);
  return {
    driver,
    events,
    durations,
    at,
    append,
    write: (slot: number, bytes = 1) => {
      append(slot, bytes);
      driver.flush();
    },
    seen: (event: string) => expect.poll(() => events, { interval: 5 }).toContain(event),
    mark: () => decodeSyncMark(readFileSync(at(SYNC_MARK_FILE)), 0)?.upTo,
    /** Whether the driver would report a pending write in an hour, and then with the right duration. */
    isPending: (sinceMs: number) => {
      const nowMs = performance.now();
      const ms = driver.writingForMs(nowMs + HOUR_MS);
      expect(ms === 0 || (ms >= HOUR_MS && ms <= HOUR_MS + nowMs - sinceMs), `${ms} ms`).toBe(true);
      return ms > 0;
    },
  };
}

test('a log write is reported as durable once, and the log then records by itself how far it is synced, both in the segment and in a marker file', async () => {
  const { driver, write, events, mark, at, durations, isPending } = start();
  const sinceMs = performance.now();
  write(1);
  isPending(sinceMs);
  await expect.poll(() => mark() === 3 && !driver.planner.needsSyncRecord).toBe(true);
  expect([events, driver.lastWrite?.file, isPending(sinceMs)]).toEqual([['durable 1'], logSegmentPath(1), false]);
  expect(durations[0]).toBeGreaterThan(0);
  writeFileSync(at(SYNC_MARK_FILE), newSyncMark(0));
  driver.onMarkReplaced(0);
  await expect.poll(mark).toBe(3);
});

test('the log appends its sync confirmation record only after 200 ms without writes, but updates its sync marker file while writes keep coming', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const { driver, write, events, mark } = start();
  const until = async (isReached: () => boolean) => {
    while (!isReached()) await nextTurn();
  };
  const heads = vi.spyOn(driver.planner, 'recordSynced');
  for (const slot of [1, 2, 3]) {
    write(slot);
    await until(() => events.includes(`durable ${slot}`));
    vi.advanceTimersByTime(199);
  }
  await until(() => (mark() ?? 0) >= 4);
  expect(heads).not.toHaveBeenCalled();
  const { lastWrite } = driver;
  vi.advanceTimersByTime(1);
  await until(() => driver.lastWrite !== lastWrite);
  expect(events).toEqual(['durable 1', 'durable 2', 'durable 3']);
});

test('closing the log writes the appended records and the marker of how far it is synced, and nothing is written afterwards', async () => {
  const { driver, append, write, events, mark } = start();
  append(1);
  await driver.until(() => true);
  await driver.close();
  write(2);
  await nextTurn();
  expect([events, mark()]).toEqual([['durable 1'], 3]);
});

test.for(['awaitPendingWrite', 'flush'] as const)(
  'a background log write is reported as durable only after the call %s, and the next write without another call',
  async (call) => {
    const { driver, append, events, seen, at } = start();
    append(1);
    driver.flush(false);
    append(2);
    driver.flush(false);
    await expect.poll(() => driver.writingForMs(performance.now() + 1)).toBe(0);
    await nextTurn();
    expect([events, readFileSync(at(logSegmentPath(1))).includes('SYNR')]).toEqual([[], true]);
    driver[call]();
    await seen('durable 2');
  },
);

test('a log write with an injected delay stays pending and not durable meanwhile, and its reported duration includes the delay', async () => {
  const { driver, write, events, seen, isPending, durations } = start();
  const { promise, resolve } = Promise.withResolvers<void>();
  const remove = driver.gate.add(() => promise);
  const sinceMs = performance.now();
  write(1);
  const heldFromMs = performance.now();
  await nextTurn();
  expect([events, isPending(sinceMs), driver.gate.isOpen]).toEqual([[], true, false]);
  const heldMs = performance.now() - heldFromMs;
  remove();
  resolve();
  await seen('durable 1');
  expect(durations[0]).toBeGreaterThan(heldMs);
  expect(durations[0]).toBeLessThan(performance.now() - sinceMs);
  await expect.poll(() => isPending(sinceMs)).toBe(false);
  expect(driver.gate.isOpen).toBe(true);
});

test('a log write that fails for lack of disk space or file descriptors is retried, and each cause is reported once', async () => {
  const { driver, write, events, seen, isPending, at } = start();
  const codes = ['ENOSPC', 'EDQUOT', 'EMFILE'];
  driver.gate.add(async () => {
    if (codes.length > 0) throw systemError(codes.shift() as string);
  });
  const sinceMs = performance.now();
  write(1);
  await nextTurn();
  expect([codes.length, isPending(sinceMs)]).toEqual([2, false]);
  await seen('stalled EMFILE');
  expect(isPending(sinceMs) || events.includes('durable 1')).toBe(true);
  await seen('durable 1');
  expect(events).toEqual(['stalled ENOSPC', 'resumed', 'stalled EMFILE', 'resumed', 'durable 1']);
  expect(readFileSync(at(logSegmentPath(1))).includes('SYNR')).toBe(true);
});

test('a log write that fails with a disk error is never retried or reported as durable', async () => {
  const { driver, write, events, seen, mark } = start();
  const remove = driver.gate.add(() => Promise.reject(new InjectedDiskError('EIO', 'f-1')));
  write(1);
  await seen('fatal EIO');
  remove();
  write(2);
  await driver.close();
  expect([events, mark()]).toEqual([['fatal EIO'], 0]);
});

test('a failed fsync of the preallocated next log segment stops the writes to the current segment too', async () => {
  const { driver, write, events, seen, at } = start();
  void failOnce('fsync', logSegmentPath(2), 'EIO');
  write(1, 1500);
  await seen('fatal EIO');
  write(2);
  await driver.close();
  expect([events, existsSync(at(logSegmentPath(2)))]).toEqual([['durable 1', 'fatal EIO'], false]);
});

test('a lack of disk space for the next log segment stalls the log only once a write needs that segment', async () => {
  const { write, events, seen, isPending } = start();
  const sinceMs = performance.now();
  let attempts = 0;
  const free = intercept('writeBuffer', logSegmentPath(2), () => {
    attempts++;
    return Promise.reject(systemError('ENOSPC'));
  });
  write(1, 3000);
  await expect.poll(() => attempts).toBeGreaterThan(1);
  expect(events).toEqual(['durable 1']);
  write(2, 3000);
  await seen('stalled ENOSPC');
  expect(isPending(sinceMs)).toBe(true);
  free();
  await seen('durable 2');
  expect(events).toEqual(['durable 1', 'stalled ENOSPC', 'resumed', 'durable 2']);
});

test('closing the log on a full disk stops retrying, and rejects the callers that wait for their writes', async () => {
  const { driver, write, events } = start();
  driver.gate.add(() => Promise.reject(systemError('ENOSPC')));
  write(1);
  const waiting = driver.until(() => driver.planner.durableUpTo > 0).catch((error: unknown) => error);
  await driver.close();
  expect([await waiting, events]).toEqual([expect.any(LogClosedError), []]);
});

test('the log writer recreates a deleted segment file and reports it once, but does not recreate a deleted sync marker file', async () => {
  const { driver, write, seen, at } = start();
  for (const file of [logSegmentPath(1), SYNC_MARK_FILE]) rmSync(at(file));
  let attempts = 0;
  intercept('openFileHandle', SYNC_MARK_FILE, (real, args) => {
    attempts++;
    return real(...args);
  });
  write(1);
  await seen('durable 1');
  await expect.poll(() => attempts).toBeGreaterThan(1);
  expect([driver.takeMissingSegments(), driver.takeMissingSegments(), existsSync(at(SYNC_MARK_FILE))]).toEqual([
    [logSegmentPath(1)],
    [],
    false,
  ]);
});
