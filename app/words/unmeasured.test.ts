import { expect, it } from 'vitest';
import { whyNoLatency } from './unmeasured.ts';

const node = (pendingRequests: number, unsyncedRecords = 0) => ({
  queues: { undecidedSlots: 0, pendingRequests, unsyncedRecords },
});

it('a missing latency is shown as idle, as waiting if records are unsynced, or else as unknown', () => {
  expect(whyNoLatency([node(10)])).toBe('idle');
  expect(whyNoLatency([node(0, 3)])).toBe('waiting');
  expect(whyNoLatency([])).toBeNull();
});
