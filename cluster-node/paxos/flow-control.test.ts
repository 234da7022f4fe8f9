import { expect, it } from 'vitest';
import { coreParts } from '../programs/simulator/under-test/core-parts.ts';
import { range } from '../programs/simulator/under-test/lone-core.ts';
import { PeerResponseSizeLimiter } from './answer-sizes.ts';
import { SendWindow } from './send-window.ts';

const LIMITS = { maxBatchBytes: 65_536, heartbeatMs: 50 };

it.for([
  { latencyMs: 0, inTimeMs: 100 },
  { latencyMs: 80, inTimeMs: 130 },
  { latencyMs: 900, inTimeMs: 200 },
])(
  'a catch-up response doubles if the next is requested within $inTimeMs ms at a latency of $latencyMs ms',
  ({ latencyMs, inTimeMs }) => {
    const { peers, hear } = coreParts();
    hear(2).latencyMs = latencyMs;
    const sizes = new PeerResponseSizeLimiter({ ...LIMITS, peers }, 2);
    const kibibytes = (fromSlot: number, nowMs: number) => sizes.next(2, fromSlot, nowMs) / 1024;
    expect(range(1, 5).map((slot) => kibibytes(slot, slot * inTimeMs))).toEqual([16, 32, 64, 128, 128]);
    // The first request is late, and the others repeat it.
    expect(range(1, 6).map(() => kibibytes(6, 6 * inTimeMs + 1))).toEqual([64, 32, 16, 8, 4, 4]);
  },
);

it('the window of unacknowledged data sent to a peer is resized only if it was at least half full, and is halved after a lost message', () => {
  const window = new SendWindow(LIMITS);
  for (const [bytes, atMs, tookMs, room] of [
    [8191, 0, 0, 16_384],
    [8192, 0, 100, 32_768],
    [16_384, 100, 100, 65_536],
    [32_768, 200, 101, 32_768],
  ] as const) {
    window.onAnswered(window.send(bytes, atMs), atMs + tookMs);
    expect(window.roomBytes).toBe(room);
  }
  window.send(16_384, 400);
  expect(window.roomBytes).toBe(0);
  window.onLost(500);
  expect(window.roomBytes).toBe(16_384);
});
