import { expect, it } from 'vitest';
import type { Operation } from '../../electron/contract/model/model.ts';
import { countFailuresAfter } from './results.ts';

const operation = (endedAtUnixMs: number | null, state: Operation['state']) => ({ endedAtUnixMs, state }) as Operation;

it("the console's count of unseen failures includes operations that failed or have an unknown outcome since the user last looked", () => {
  const since = [
    operation(null, 'running'),
    operation(9, 'succeeded'),
    operation(8, 'failed'),
    operation(7, 'unknown'),
  ];
  expect(countFailuresAfter([...since, operation(5, 'failed')], 5)).toBe(2);
});
