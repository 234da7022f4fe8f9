import { expect, it, onTestFinished, vi } from 'vitest';
import { createReceiveWindowTuner, MAX_RECEIVE_WINDOW_BYTES } from './receive-window.ts';

it.each([
  { bytesPerMs: 100, window: 128 * 1024 },
  { bytesPerMs: 100_000, window: MAX_RECEIVE_WINDOW_BYTES },
])('the HTTP/2 window grows to $window bytes at $bytesPerMs bytes/ms', ({ bytesPerMs, window }) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const sizes: number[] = [];
  const onData = createReceiveWindowTuner({ destroyed: false, setLocalWindowSize: (bytes) => sizes.push(bytes) });
  const chunk = new Uint8Array(16_384);
  for (let count = 0; count < 1000; count++) {
    vi.advanceTimersByTime(chunk.length / bytesPerMs);
    onData(chunk);
  }
  expect(sizes.at(-1)).toBe(window);
});
