import { expect, it } from 'vitest';
import { seriesValueAt } from '../live/rows.ts';
import { trimBeforeCreation } from './trim-before-creation.ts';
import { findDataGaps } from './gaps.ts';
import { recorded } from './recording-under-test.ts';
import { leaderTermsIn } from './leader-terms.ts';

const seconds = (one: { fromUnixMs: number; toUnixMs: number }) => `${one.fromUnixMs / 1000}-${one.toUnixMs / 1000}`;

it.each([
  ['1.1....1..', []],
  ['1........1', ['0-9']],
  ['........11........', ['0-8', '9-17']],
])('a chart with the samples %s (a dot is a missing one) has the gaps %j', (a, gaps) => {
  expect(findDataGaps(recorded({ a }), (row) => seriesValueAt(row, 'a') !== null).map(seconds)).toEqual(gaps);
});

it.each([
  ['1..........11', '4..........44', ['1 0-12']],
  ['1..........11', '4..........55', ['1 0-1', '1 11-12']],
  ['11..22', '44..55', ['1 0-4', '2 4-5']],
  ['110011', '44..44', ['1 0-2', '0 2-4', '1 4-5']],
  ['0..........00', '.............', ['0 0-1', '0 11-12']],
])('the sampled leaders %s with the ballots %s give the leader terms %j', (leader, ballot, reigns) => {
  const { rows } = recorded({ 'c-1/leader': leader, 'c-1/ballot': ballot });
  expect(leaderTermsIn(rows, 'c-1').map((one) => `${one.value.leader} ${seconds(one)}`)).toEqual(reigns);
});

it('a chart of a new cluster starts at its first sample, while a chart of an older cluster shows the time before it as a gap', () => {
  const recording = recorded({ a: '........111' });
  expect([2000, -86_400_000].map((createdAt) => seconds(trimBeforeCreation(recording, createdAt, 'a')))).toEqual([
    '8-10',
    '0-10',
  ]);
});
