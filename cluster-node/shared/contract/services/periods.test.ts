import { expect, it } from 'vitest';
import { segmentChainAfter, restorableRangesOf } from './periods.ts';

const [FIRST, SECOND] = ['c-test0001', 'c-test0001/2/17'];
const backup = (slot: number, generationId = FIRST) => ({ generationId, slot, revision: slot, createdAtUnixMs: slot });
const segment = (firstSlot: number, lastSlot: number, more = {}) => ({
  generationId: FIRST,
  firstSlot,
  lastSlot,
  revision: lastSlot,
  untilUnixMs: lastSlot,
  ...more,
});

function shown(...given: Parameters<typeof restorableRangesOf>) {
  const { periods, gaps } = restorableRangesOf(...given);
  return [
    ...periods.map(({ from, to }) => `${from.atUnixMs}..${to.atUnixMs}`),
    ...gaps.map(({ cause, from, to }) => `${cause} ${from.atUnixMs}..${to?.atUnixMs ?? ''}`),
  ];
}

it('a backup can be rolled forward through the archived log segments that overlap it and each other, up to the first gap', () => {
  const row = [segment(5, 20), segment(15, 30), segment(31, 30, { untilUnixMs: 35 })];
  const others = [segment(1, 4), segment(16, 20), segment(32, 40), segment(31, 50, { generationId: SECOND })];
  expect(segmentChainAfter(backup(10), [...row.toReversed(), ...others])).toEqual(row);
  expect(segmentChainAfter({ revision: 10, createdAtUnixMs: 10 }, row)).toEqual([]);
});

it('all backups that the archived log connects form one period for point-in-time restore', () => {
  expect(shown([backup(25), backup(10), backup(2)], [segment(11, 20), segment(21, 30)])).toEqual(['10..30']);
  expect(shown([backup(10), { ...backup(20), createdAtUnixMs: 99 }], [segment(11, 20)])).toEqual(['10..99']);
  expect(shown([backup(10), backup(20)], [])).toEqual([]);
  expect(shown([], [segment(1, 20)])).toEqual([]);
});

it('missing archived log segments are reported as a gap in point-in-time restore, which the next backup closes', () => {
  const segments = [segment(11, 20), segment(31, 40), segment(41, 50)];
  expect(shown([backup(10)], segments)).toEqual(['10..20', 'logMissing 20..']);
  expect(shown([backup(10), backup(35)], segments)).toEqual(['10..20', '35..50', 'logMissing 20..35']);
});

it('a period for point-in-time restore never spans two clusters, or a restore or recovery of one cluster', () => {
  const segments = [
    segment(11, 20),
    segment(21, 30, { generationId: SECOND }),
    segment(2, 3, { generationId: 'c-other001' }),
  ];
  const backups = [backup(20, SECOND), backup(10), backup(1, 'c-other001')];
  expect(shown(backups, segments)).toEqual(['1..3', '10..20', '20..30', 'newGeneration 20..20']);
});
