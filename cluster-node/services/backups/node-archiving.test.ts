import { expect, test, vi } from 'vitest';
import type { LogPoint } from '../../shared/contract/services/archiving.ts';
import { type ArchiverDeps, createArchiver, prepareFinalSegment } from './node-archiving.ts';

const GENERATION = 'c-test0001';
const LOCATION = '/backups';
const APPLIED = { slot: 20, revision: 21, checksum: 2020 };
/** The job that would write the segment is a separate process. */
const SENT = 'a segment is sent';

/** A node whose checksum after slot N is 101 N. Another node has reported that the archive ends at `end`. */
function nodeThatHeard(end: Pick<LogPoint, 'slot' | 'checksum'>, more: Partial<ArchiverDeps> = {}) {
  const failures: string[] = [];
  const standing = { leads: false, isAble: true };
  const checksumAt = (slot: number) => (slot <= APPLIED.slot ? 101 * slot : null);
  const deps: ArchiverDeps = {
    self: { memberSlot: 1, name: 'node-1' },
    duties: () => ({ revision: 0, location: LOCATION }),
    peers: () => [],
    tell: () => undefined,
    onFailure: (text) => failures.push(text),
    nowUnixMs: () => 3_600_000,
    sentUnixMs: () => 0,
    cut: async () => ({ ...APPLIED, untilUnixMs: 3_600_000 }),
    applied: async () => APPLIED,
    isAgreed: () => true,
    standing: () => ({ ...standing, appliedUpTo: APPLIED.slot }),
    log: { firstSlot: 1, bytesBetween: () => 100, readEntries: async () => [] },
    keep: () => undefined,
    keptBytes: () => 0,
    spareBytes: async () => 2 ** 30,
    history: {
      generationId: GENERATION,
      log: () => ({ appliedUpTo: APPLIED.slot, checksumAt }),
      catchUp: async () => undefined,
      find: () => Promise.reject(new Error('the destination is listed')),
    },
    prepare: () => Promise.reject(new Error(SENT)),
    ...more,
  };
  const archiver = createArchiver(deps);
  const log = { ...end, revision: 1, untilUnixMs: 1000, historyId: GENERATION };
  const listed = { atUnixMs: 3_600_000, sentUnixMs: 0 };
  const progress = { backup: { ...log, slot: 5 }, log, location: LOCATION, version: 1, listed, misses: 0 };
  archiver.hear(2, { ...standing, revision: 0, progress, sentUnixMs: 0, firstSlot: 1, isBusy: false, failure: null });
  return { deps, archiver, failures };
}

const FORKED = 'of a history that this cluster does not have';

test.for([
  ["ends in this node's log", { slot: 10, checksum: 1010 }, SENT],
  ['has another checksum at its end', { slot: 10, checksum: 7 }, FORKED],
  ["ends after this node's log", { slot: 21 }, FORKED],
] as const)("a node extends only its own cluster's log archive; given one that %s", async ([, end, outcome]) => {
  const { archiver, failures } = nodeThatHeard(end);
  await archiver.tick();
  expect(failures).toEqual([expect.stringContaining(outcome)]);
});

test('a stopping node appends nothing to a log archive whose checksum contradicts its own log', async () => {
  const { deps, archiver } = nodeThatHeard({ slot: 10, checksum: 7 });
  await expect(prepareFinalSegment(deps, archiver)()).rejects.toThrow(FORKED);
});

test("a stopping node archives a last log segment that reaches from the archive's end to the last slot that it has applied", async () => {
  const bytesBetween = vi.fn(() => 100);
  const log = { firstSlot: 1, bytesBetween, readEntries: async () => [] };
  const { deps, archiver } = nodeThatHeard({ slot: 10, checksum: 1010 }, { log });
  await expect(prepareFinalSegment(deps, archiver)()).rejects.toThrow(SENT);
  expect(bytesBetween).toHaveBeenLastCalledWith(11, APPLIED.slot);
});

test.for([
  [true, false, SENT],
  [false, true, SENT],
  [false, false, 'nothing'],
] as const)('with its log confirmed before (%s) or at (%s) a stop, a node archives: %s', async ([was, is, outcome]) => {
  let isAgreed: boolean = was;
  const { deps, archiver } = nodeThatHeard({ slot: 10, checksum: 1010 }, { isAgreed: () => isAgreed });
  const sendTail = prepareFinalSegment(deps, archiver);
  isAgreed = is;
  const reason = await sendTail().catch(({ message }: Error) => message);
  expect(reason === SENT ? SENT : 'nothing').toBe(outcome);
});
