import { expect, it } from 'vitest';
import type { Cost } from '../../run/costs/table.ts';
import { orderByCost } from '../../run/file-order.ts';

it('the test runner starts slow test files and those of unknown duration early, and interleaves mostly idle with CPU-heavy ones', () => {
  const busy = (wallSeconds: number): Cost => ({ cpuSeconds: wallSeconds, wallSeconds });
  const waiting = (wallSeconds: number): Cost => ({ cpuSeconds: wallSeconds / 10, wallSeconds });
  const costs: Record<string, Cost | undefined> = {
    busy10: busy(10),
    busy50: busy(50),
    waiting150: waiting(150),
    unmeasured: undefined,
    waiting200: waiting(200),
    busy100: busy(100),
  };
  const ordered = orderByCost(Object.keys(costs), (file) => costs[file]);
  expect(ordered).toEqual(['waiting200', 'busy100', 'unmeasured', 'waiting150', 'busy50', 'busy10']);
});
