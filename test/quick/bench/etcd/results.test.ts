import { expect, it } from 'vitest';
import { markdownOf, type Measurement } from '../../../bench/etcd/results.ts';

/** null is a round that failed. */
function table(values: Record<'Synod' | 'etcd', (number | null)[]>, isHigherBetter = true): string {
  const measurements = Object.entries(values).flatMap(([contestant, rounds]) =>
    rounds.map((value, at): Measurement => {
      const common = { contestant, round: at + 1, rows: ['puts'], seconds: 1 };
      return value === null ? { ...common, figures: {}, error: 'no leader' } : { ...common, figures: { value } };
    }),
  );
  const row = { name: 'puts', figure: 'value', description: 'puts', isHigherBetter, workload: async () => ({}) };
  return markdownOf({ machine: 'm', scale: 1, contestants: ['Synod', 'etcd'], measurements }, [row]);
}

it('the table of the benchmark against etcd shows medians and paired ratios with a confidence interval, above 1 if Synod is better', () => {
  const values = { Synod: [9000, 2000, 1000], etcd: [3000, 400, 500] };
  expect(table(values)).toContain('| 2,000 | 500 | 3.00 (2.00–5.00) |');
  expect(table(values, false)).toContain('| 0.33 (0.20–0.50) |');
});

it('the table of the benchmark against etcd marks results with failed rounds, and gives the error', () => {
  const text = table({ Synod: [5, null], etcd: [null, null] });
  expect(text).toContain('| 5 (1 of 2 rounds) | unknown | unknown |');
  expect(text).toContain('Failed: puts on Synod in round 2: no leader');
});
