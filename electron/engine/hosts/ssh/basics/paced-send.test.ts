import { Writable } from 'node:stream';
import { expect, it, onTestFinished, vi } from 'vitest';
import { sendPaced } from './paced-send.ts';

it.each([
  { kbit: 256, roundTripMs: 20 },
  { kbit: 1000, roundTripMs: 200 },
  { kbit: 10_000, roundTripMs: 600 },
  { kbit: 100_000, roundTripMs: 1 },
])('an upload fills a $kbit kbit/s, $roundTripMs ms link but queues little', async ({ kbit, roundTripMs }) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const bytesPerMs = kbit / 8;
  const minute = Array<Buffer>(60).fill(Buffer.alloc(1000 * bytesPerMs));
  let [freeAtMs, longestQueueMs, arrived] = [0, 0, 0];
  const to = new Writable({
    write({ length }: Buffer, _encoding, done) {
      freeAtMs = Math.max(freeAtMs, performance.now()) + length / bytesPerMs;
      longestQueueMs = Math.max(longestQueueMs, freeAtMs - performance.now());
      done();
    },
  });
  void sendPaced(minute, {
    to,
    confirm: () => new Promise((resolve) => setTimeout(resolve, freeAtMs - performance.now() + roundTripMs)),
    onArrived: (bytes) => (arrived = bytes),
  });
  await vi.advanceTimersByTimeAsync(30_000);
  expect(arrived).toBeLessThanOrEqual(30_000 * bytesPerMs);
  await vi.advanceTimersByTimeAsync(36_000);
  expect(arrived).toBe(60_000 * bytesPerMs);
  expect(longestQueueMs).toBeLessThan(2500);
});
