import { expect, it } from 'vitest';
import { unmeasured } from './unmeasured.ts';

const node = (pendingRequests: number, unsyncedRecords = 0) => ({
  queues: { undecidedSlots: 0, pendingRequests, unsyncedRecords },
});

it('is idle only if nothing waits, and unknown if no node reports', () => {
  expect(unmeasured([node(10)])).toBe('idle');
  expect(unmeasured([node(0, 3)])).toBe('waiting');
  expect(unmeasured([])).toBeNull();
});
