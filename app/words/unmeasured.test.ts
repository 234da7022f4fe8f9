import { expect, it } from 'vitest';
import { whyNoLatency } from './unmeasured.ts';

const node = (pendingRequests: number, unsyncedRecords = 0) => ({
  queues: { undecidedSlots: 0, pendingRequests, unsyncedRecords },
});

it('a missing disk sync latency is shown as "idle" without writes, as "waiting" if log records await a sync, and as unknown if no node reports', () => {
  expect(whyNoLatency([node(10)])).toBe('idle');
  expect(whyNoLatency([node(0, 3)])).toBe('waiting');
  expect(whyNoLatency([])).toBeNull();
});
