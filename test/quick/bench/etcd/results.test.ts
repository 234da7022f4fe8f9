import { expect, it } from 'vitest';
import { type Contestant, markdownOf, type Measurement } from '../../../bench/etcd/results.ts';

/** null is a round that failed. */
function table(values: Record<'synod' | 'etcd', (number | null)[]>, isHigherBetter = true): string {
  const measurements = Object.entries(values).flatMap(([contestant, rounds]) =>
    rounds.map((value, at): Measurement => {
      const common = { contestant: contestant as Contestant, round: at + 1, rows: ['puts'], seconds: 1 };
      return value === null ? { ...common, figures: {}, error: 'no leader' } : { ...common, figures: { value } };
    }),
  );
  const row = { name: 'puts', figure: 'value', description: 'puts', isHigherBetter, workload: async () => ({}) };
  return markdownOf({ machine: 'm', scale: 1, titles: { synod: 'Synod', etcd: 'etcd' }, measurements }, [row]);
}

it('shows medians and ranges, with a ratio above 1 where Synod is better', () => {
  const values = { synod: [9000, 2000, 1000], etcd: [500, 400, 600] };
  expect(table(values)).toContain('| 2,000 (1,000–9,000) | 500 (400–600) | 4.00 |');
  expect(table(values, false)).toContain('| 0.25 |');
});

it('shows which figures are unknown or lack rounds, and why', () => {
  const text = table({ synod: [5, null], etcd: [null, null] });
  expect(text).toContain('| 5 (1 of 2 rounds) | unknown | unknown |');
  expect(text).toContain('Failed: puts on Synod in round 2: no leader');
});
