import { QueryObserver } from '@tanstack/react-query';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { engineCalls, queryClient } from './calls.ts';
import { keepEngineConnected } from './connection.ts';

class SilentSocket extends EventTarget {
  static last: SilentSocket;
  readonly readyState = 1;
  constructor() {
    super();
    SilentSocket.last = this;
  }
  send(): void {}
}

async function happens(event: 'open' | 'close'): Promise<void> {
  SilentSocket.last.dispatchEvent(new Event(event));
  await vi.advanceTimersByTimeAsync(300);
}

beforeEach(async () => {
  vi.useFakeTimers();
  vi.stubGlobal('window', new EventTarget());
  vi.stubGlobal('location', new URL('http://127.0.0.1/'));
  vi.stubGlobal('localStorage', { getItem: () => 'secret' });
  vi.stubGlobal('WebSocket', SilentSocket);
  keepEngineConnected();
  await happens('open');
});
afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

it("a UI request in flight fails with a clear message when the connection to the console's backend is lost", async () => {
  const failed = engineCalls.drills.delete.call({ name: 'mine' }).catch((error: unknown) => error);
  await vi.advanceTimersByTimeAsync(100);
  await happens('close');
  expect(String(await failed)).toMatch(/lost the connection to its engine during this request/);
});

it("the UI retries only its failed queries when it reconnects to the console's backend", async () => {
  const failing = vi.fn<() => Promise<number>>().mockRejectedValue(new Error('no connection'));
  const answered = vi.fn<() => Promise<number>>().mockResolvedValue(1);
  await happens('close');
  const stops = [failing, answered].map((queryFn, at) =>
    new QueryObserver(queryClient, { queryKey: [at], queryFn }).subscribe(() => {}),
  );
  await vi.advanceTimersByTimeAsync(100);
  await happens('open');
  expect([failing.mock.calls.length, answered.mock.calls.length]).toEqual([2, 1]);
  for (const stop of stops) stop();
});
