import { expect, it } from 'vitest';
import { resultOf, resultTable } from '../../../bench/clients/results.ts';

const row = { name: 'list', work: 'a list', wanted: 1.2, figure: 'figure' };
const of = (cluster: string, value: number, figure = 'figure') => ({ scenario: 'list', figure, cluster, value });
const samples = [of('etcd', 9, 'CPU'), of('synod', 1, 'CPU'), of('etcd', 1000), of('synod', 4000)];

it('gives a ratio above 1 where Synod is better, for rates and for times', () => {
  expect(resultOf({ ...row, unit: 'a second' }, samples).ratio).toBe(4);
  expect(resultOf({ ...row, unit: 'ms' }, samples).ratio).toBe(0.25);
});

it('shows no ratio where etcd was not measured', () => {
  const alone = resultOf({ ...row, unit: 'ms' }, [of('synod', 4000)]);
  expect(resultTable([alone])).toContain('| `list` | a list, ms | - | 4,000 | - | 1.2 |\n');
});
