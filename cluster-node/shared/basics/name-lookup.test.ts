import { EventEmitter } from 'node:events';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { shareLookups, startConnectTimeout } from './name-lookup.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function resolver() {
  const server = { delayMs: 5000, address: '192.0.2.1' as string | null, asked: 0 };
  const names = shareLookups(async () => {
    server.asked++;
    await new Promise((resolve) => setTimeout(resolve, server.delayMs));
    if (server.address === null) throw new Error('no such name');
    return [{ address: server.address, family: 4 }];
  });
  /** The answer, if it comes within the time. */
  const within = async (ms: number) => {
    let answer: unknown = 'pending';
    names.lookup('db1', {}, (error, address) => (answer = error?.message ?? address));
    await vi.advanceTimersByTimeAsync(ms);
    return answer;
  };
  return { server, within };
}

test('connection attempts that time out share one slow DNS lookup, and the next gets its answer', async () => {
  const { server, within } = resolver();
  expect([await within(2000), await within(2000), await within(2000)]).toEqual(['pending', 'pending', '192.0.2.1']);
  expect(server.asked).toBe(1);
  expect(await within(250)).toBe('192.0.2.1');
});

test('a prompt DNS answer overrides the cached one, and a cached answer is dropped after a failure or a minute', async () => {
  const { server, within } = resolver();
  await within(5000);
  Object.assign(server, { delayMs: 10, address: '192.0.2.2' });
  expect(await within(10)).toBe('192.0.2.2');
  server.address = null;
  expect(await within(10)).toBe('no such name');
  Object.assign(server, { delayMs: 5000, address: '192.0.2.3' });
  expect(await within(4000)).toBe('pending');
  await vi.advanceTimersByTimeAsync(62_000);
  expect(await within(4000)).toBe('pending');
});

test('the connect timeout begins after the DNS lookup, and a lookup that hangs times out too', async () => {
  const ends: boolean[] = [];
  const [slow, hung] = [0, 1].map(() => Object.assign(new EventEmitter(), { connecting: true }));
  for (const socket of [slow, hung])
    if (socket) startConnectTimeout(socket, 2000, (isUnresolved) => ends.push(isUnresolved));
  await vi.advanceTimersByTimeAsync(10_000);
  slow?.emit('connectionAttempt');
  await vi.advanceTimersByTimeAsync(1900);
  expect(ends).toEqual([]);
  await vi.advanceTimersByTimeAsync(200);
  expect(ends).toEqual([false]);
  await vi.advanceTimersByTimeAsync(120_000);
  expect(ends).toEqual([false, true]);
});
