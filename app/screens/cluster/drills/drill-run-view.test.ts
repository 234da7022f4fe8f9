import { expect, it } from 'vitest';
import { countStepsLeft } from './drill-run-view.tsx';

it.each([
  [2, ['pending', 'pending']],
  [3, ['succeeded', 'running', 'pending', 'pending']],
  [2, ['succeeded', 'failed', 'pending', 'pending', 'running', 'pending']],
] as const)('counts only the %i steps that will still run of %j', (left, states) => {
  expect(countStepsLeft(states.map((state) => ({ state })))).toBe(left);
});
