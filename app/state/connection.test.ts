import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { keepEngineConnected, engineConnectionStore, recordEngineHeartbeat } from './connection.ts';

class StandInSocket extends EventTarget {
  static last: StandInSocket;
  readyState = 0;
  constructor() {
    super();
    StandInSocket.last = this;
  }
  send(): void {}
  close(): void {}
}

beforeEach(() => {
  vi.useFakeTimers();
  vi.stubGlobal('window', new EventTarget());
  vi.stubGlobal('location', new URL('http://127.0.0.1/'));
  vi.stubGlobal('localStorage', { getItem: () => 'secret' });
  vi.stubGlobal('WebSocket', StandInSocket);
});
afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

it('the UI marks its backend connection as silent after 3 s without a heartbeat, and as online at the next heartbeat', () => {
  keepEngineConnected();
  StandInSocket.last.dispatchEvent(new Event('open'));
  for (let second = 0; second < 5; second += 1) {
    vi.advanceTimersByTime(1000);
    recordEngineHeartbeat();
  }
  expect(engineConnectionStore.get().state).toBe('online');
  const spokeAtUnixMs = Date.now();
  vi.advanceTimersByTime(3000);
  expect(engineConnectionStore.get()).toMatchObject({ state: 'silent', sinceUnixMs: spokeAtUnixMs });
  expect(engineConnectionStore.get().client).not.toBeNull();
  recordEngineHeartbeat();
  expect(engineConnectionStore.get().state).toBe('online');
  StandInSocket.last.dispatchEvent(new Event('close'));
  vi.advanceTimersByTime(100);
  expect(engineConnectionStore.get().state).toBe('lost');
});

it('the UI replaces a socket to its backend that receives nothing for two minutes, although the socket is still open', () => {
  keepEngineConnected();
  const first = StandInSocket.last;
  first.dispatchEvent(new Event('open'));
  vi.advanceTimersByTime(119_000);
  expect(StandInSocket.last).toBe(first);
  vi.advanceTimersByTime(2000);
  expect(StandInSocket.last).not.toBe(first);
  StandInSocket.last.dispatchEvent(new Event('open'));
  first.dispatchEvent(new Event('close'));
  expect(engineConnectionStore.get().state).toBe('online');
});
