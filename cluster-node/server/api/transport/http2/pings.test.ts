import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { BANDWIDTH_PING_PAYLOAD, Http2Pings } from './pings.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function pinged() {
  const answers: Uint8Array[] = [];
  const output = { totalBytes: 100, frame: (_: unknown, payload: Uint8Array) => void answers.push(payload) };
  const pings = new Http2Pings(output);
  pings.onPing(BANDWIDTH_PING_PAYLOAD);
  pings.onWritten();
  expect(answers).toEqual([]);
  return { answers, output, pings };
}

test('the answer to the HTTP/2 ping with which a gRPC client measures bandwidth is delayed while little data is sent', () => {
  const { answers } = pinged();
  vi.advanceTimersByTime(9999);
  expect(answers).toEqual([]);
  vi.advanceTimersByTime(1);
  expect(answers).toEqual([BANDWIDTH_PING_PAYLOAD]);
});

test('closing an HTTP/2 connection cancels the timer of a delayed ping answer', () => {
  pinged().pings.close();
  expect(vi.getTimerCount()).toBe(0);
});

test('the HTTP/2 ping with which a gRPC client measures bandwidth is answered at once if much data is sent before or after it', () => {
  const { answers, output, pings } = pinged();
  output.totalBytes += 20_000;
  pings.onWritten();
  expect(answers).toHaveLength(1);
  output.totalBytes += 20_000;
  pings.onPing(BANDWIDTH_PING_PAYLOAD);
  expect([answers.length, vi.getTimerCount()]).toEqual([2, 0]);
});

test('HTTP/2 pings that do not measure bandwidth are answered at once and in order', () => {
  const { answers, pings } = pinged();
  pings.onPing(Buffer.alloc(8));
  expect(answers).toEqual([BANDWIDTH_PING_PAYLOAD, Buffer.alloc(8)]);
});
