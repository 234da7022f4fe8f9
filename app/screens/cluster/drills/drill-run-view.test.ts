import { expect, it } from 'vitest';
import { countStepsLeft } from './drill-run-view.tsx';

it.each([
  [2, ['pending', 'pending']],
  [3, ['succeeded', 'running', 'pending', 'pending']],
  [2, ['succeeded', 'failed', 'pending', 'pending', 'running', 'pending']],
] as const)('a drill has %i steps left to run if its steps have the states %j', (left, states) => {
  expect(countStepsLeft(states.map((state) => ({ state })))).toBe(left);
});
