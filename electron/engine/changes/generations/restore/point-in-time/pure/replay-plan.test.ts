import { expect, test } from 'vitest';
import { withPreForkFiles } from '../../../../../../../cluster-node/shared/contract/services/histories.ts';
import type { ArchivedSegment } from '../../../../../../../cluster-node/shared/contract/services/segments.ts';
import type { RestoreTarget } from '../../../../../../../cluster-node/shared/contract/services/replay.ts';
import { type ArchiveContents, planReplayTo } from './replay-plan.ts';

const [FIRST, SECOND] = ['c-abcd1234', 'c-abcd1234/2/500'];
const RAISED = 1000;
const revisionOf = (slot: number, generationId: string) => slot + (generationId === FIRST ? 0 : RAISED);

/** Times are in minutes, and each slot makes a revision. */
const backup = (minute: number, slot: number, generationId = FIRST) => ({
  name: `backup at ${minute}`,
  createdAtUnixMs: minute * 60_000,
  slot,
  revision: revisionOf(slot, generationId),
  generationId,
});
const segment = (minute: number, [firstSlot, lastSlot]: [number, number], generationId = FIRST): ArchivedSegment => ({
  generationId,
  firstSlot,
  lastSlot,
  revision: revisionOf(lastSlot, generationId),
  untilUnixMs: minute * 60_000,
});
const time = (minute: number) => ({ kind: 'time', atUnixMs: minute * 60_000 }) as const;
const revision = (number: number) => ({ kind: 'revision', revision: number }) as const;
const latest = { kind: 'latest' } as const;

/** The store was away from minute 4 to 6, and a restore came after minute 8. */
const store = {
  backups: [backup(1, 10), backup(2.5, 25), backup(6, 60), backup(10, 30, SECOND)],
  pieces: [
    segment(2, [5, 20]),
    segment(3, [21, 30]),
    segment(4, [31, 40]),
    segment(7, [55, 70]),
    segment(8, [71, 70]),
    segment(11, [31, 40], SECOND),
  ],
};

function route(target: RestoreTarget, all: ArchiveContents = store, usable = all) {
  const found = planReplayTo(target, { all, usable });
  return found.kind === 'route'
    ? [found.backup.name, ...found.pieces.map(({ lastSlot }) => lastSlot)]
    : [found.kind, found.before?.revision, found.after?.revision];
}

test.for<[RestoreTarget, unknown[]]>([
  [revision(10), ['backup at 1']],
  [revision(20), ['backup at 1', 20]],
  [revision(21), ['backup at 1', 20, 30]],
  [revision(25), ['backup at 1', 20, 30]],
  [revision(60), ['backup at 6']],
  [revision(35), ['backup at 2.5', 30, 40]],
  [revision(1031), ['backup at 10', 40]],
  [time(1.5), ['backup at 1', 20]],
  [time(1.9), ['backup at 1', 20, 30]],
  [time(4), ['backup at 2.5', 30, 40]],
  [time(7.5), ['backup at 6', 70]],
  [time(10.5), ['backup at 10', 40]],
  [latest, ['backup at 10', 40]],
  [revision(9), ['beforeFirst', undefined, 10]],
  [time(0.5), ['beforeFirst', undefined, 10]],
  [revision(57), ['logMissing', 40, 60]],
  [time(5), ['logMissing', 40, 60]],
  [revision(71), ['newGeneration', 70, 1030]],
  [time(9), ['newGeneration', 70, 1030]],
  [revision(1041), ['afterLast', 1040, undefined]],
  [time(12), ['afterLast', 1040, undefined]],
])('a point-in-time restore to %j uses the backup and log segments %j', ([target, expected]) => {
  expect(route(target)).toEqual(expected);
});

/** After minute 4, the nodes returned to slot 20 of `store`. Their backup at minute 6 began a new history. */
function forkedStore({ isShared }: { isShared: boolean }): ArchiveContents {
  const generationId = `${FIRST}/1/360000`;
  const point = (minute: number, slot: number) => ({
    slot,
    revision: slot,
    untilUnixMs: minute * 60_000,
    historyId: FIRST,
  });
  const fork = { generationId: FIRST, shared: isShared ? point(2, 20) : null, discarded: point(4, 40) };
  return withPreForkFiles({
    backups: [backup(1, 10), backup(2.5, 25), { ...backup(6, 28), generationId, fork }],
    pieces: [...store.pieces.slice(0, 3), { ...segment(7, [21, 33]), generationId }],
  });
}

test.for<[RestoreTarget, unknown[]]>([
  [latest, ['backup at 6', 33]],
  [revision(15), ['backup at 1', 20]],
  [revision(26), ['backup at 1', 20, 33]],
  [revision(30), ['backup at 6', 33]],
  [revision(35), ['backup at 2.5', 30, 40]],
  [time(3.5), ['backup at 2.5', 30, 40]],
  [time(5), ['backup at 1', 20, 33]],
])('after the history has forked, a point-in-time restore to %j replays %j', ([target, expected]) => {
  expect(route(target, forkedStore({ isShared: true }))).toEqual(expected);
});

test('a point-in-time restore does not take a revision that the current timeline has not archived from a timeline that was discarded', () => {
  expect(route(revision(26), forkedStore({ isShared: false }))).toEqual(['discarded', undefined, 28]);
});

test('a point-in-time restore falls back from a damaged backup to an older one, as far as the archived log segments reach', () => {
  const usable = { ...store, backups: store.backups.slice(0, 1) };
  expect(route(revision(35), store, usable)).toEqual(['backup at 1', 20, 30, 40]);
  expect(route(revision(65), store, usable)).toEqual(['logMissing', 40, undefined]);
});

test('a restore to the latest point in time is refused if the last archived log segment is damaged, instead of ending earlier', () => {
  expect(route(latest, store, { ...store, pieces: store.pieces.slice(0, -1) })).toEqual([
    'logMissing',
    1030,
    undefined,
  ]);
});

test('after a split brain, a point-in-time restore follows the recovered cluster, not the lost majority that kept writing beside it', () => {
  const both = { ...store, pieces: [...store.pieces, segment(12, [71, 80])] };
  expect([route(time(10.5), both), route(latest, both)]).toEqual([
    ['backup at 10', 40],
    ['backup at 10', 40],
  ]);
});

test('a restore to the latest point in time ignores the timeline of an earlier restore that was abandoned', () => {
  const abandoned = { ...store, pieces: [...store.pieces.slice(0, -1), segment(12, [71, 80])] };
  expect(route(latest, abandoned)).toEqual(['backup at 6', 70, 80]);
});

test('a backup from an earlier release can be restored only to its own revision', () => {
  const old = { backups: [{ name: 'old', createdAtUnixMs: 0, revision: 7 }], pieces: [] };
  expect([route(revision(7), old), route(latest, old), route(time(1), old)]).toEqual([
    ['old'],
    ['old'],
    ['noLog', 7, undefined],
  ]);
});

test('a backup that is dated in the future neither cuts short a point-in-time restore nor hides a gap in the archived log', () => {
  const backups = [backup(1, 10), backup(70, 15)];
  const pieces = [segment(2, [11, 20]), segment(20, [21, 30]), segment(50, [31, 40])];
  expect(route(time(45), { backups, pieces })).toEqual(['backup at 1', 20, 30, 40]);
  expect(route(time(45), { backups, pieces: [...pieces.slice(0, 2), segment(50, [36, 40])] })[0]).toBe('logMissing');
});
