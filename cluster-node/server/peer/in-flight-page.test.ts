import { expect, onTestFinished, test, vi } from 'vitest';
import type { PeerMessage } from '../../shared/contract/cluster/peer.ts';
import { InFlightLogPage } from './in-flight-page.ts';

test('while a batch of catch-up entries is in flight to a slow peer, its resend and new accepts wait until the peer answers a later heartbeat', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const link = new InFlightLogPage();
  const admits = (message: Partial<PeerMessage>) => link.admits(message as PeerMessage, 150_000);
  const both = () => [admits({ kind: 'accept' }), admits({ kind: 'catchUpEntries', fromSlot: 30 })];
  expect(both()).toEqual([true, true]);
  for (const sequence of [7, 8]) admits({ kind: 'heartbeat', sequence });
  expect(both()).toEqual([true, false]);
  vi.advanceTimersByTime(1500);
  link.onHeartbeatReply(6);
  expect(both()).toEqual([false, false]);
  link.onHeartbeatReply(7);
  vi.advanceTimersByTime(1500);
  expect(both()).toEqual([true, true]);
  admits({ kind: 'heartbeat', sequence: 9 });
  expect(admits({ kind: 'catchUpEntries', fromSlot: 31 })).toBe(true);
});
