import { expect, it } from 'vitest';
import type { Operation } from '../../contract/model/model.ts';
import { describeProgress } from './progress.ts';

it('the progress display has one line for each step, however many hosts it runs on', () => {
  const steps = [
    ['Connect', 'db1', 'succeeded', 'as ops'],
    ['Connect', 'db2', 'succeeded', 'as ops'],
    ['Certificates', 'db1', 'unchanged', null],
    ['Runtime', 'db1', 'succeeded', null],
    ['Runtime', 'db2', 'running', '40 %'],
    ['Start node', 'db1', 'pending', null],
  ].map(([step, host, state, detail]) => ({ step, host, state, detail }));
  expect(describeProgress({ title: 'Create orders', startedAtUnixMs: 0, steps } as Operation, 3000)).toEqual([
    'Create orders (3 s)',
    '✓ Connect (db1, db2)',
    '… Runtime (db2): 40 %',
  ]);
});
