import { expect, it } from 'vitest';
import { median, rowsOf, tableOf } from '../../../bench/node/figures.ts';

it('the median is the middle value, or the mean of the two middle values', () => {
  expect([median([3, 1, 2]), median([4, 1, 3, 2]), median([5])]).toEqual([2, 2.5, 5]);
});

it('a benchmark row has the ratio of the two medians, or no ratio if one is missing', () => {
  const of = (cluster: string, value: number, figure = 'a second') => ({ scenario: 'puts', figure, cluster, value });
  const rows = rowsOf([of('etcd', 100), of('synod', 150), of('etcd', 200), of('synod', 450), of('synod', 1, 'alone')]);
  expect(rows.map(({ figure, ratio }) => [figure, ratio])).toEqual([
    ['a second', 2],
    ['alone', null],
  ]);
  expect(rows[0]?.values['synod']).toEqual({ median: 300, min: 150, max: 450 });
  expect(tableOf(rows)).toContain('2.00');
});
