/**
 * Tests that the lock is held as long as its operation runs, even if a host hangs. The hosts only store until when
 * they are locked.
 */
import pino from 'pino';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { StoredHost, StoredMember } from '../../../state/store/records.ts';
import type { FleetStore } from '../../../state/store/store.ts';
import type { HostRecordReply, LockAndClusterRecord, MemberHost } from './ask-host.ts';
import { HostLocks } from './host-locks.ts';
import { backgroundForTest } from '../../../state/operations/background-under-test.ts';

const TTL_SECONDS = 90;
const free: LockAndClusterRecord = { lock: 'free', leftSeconds: 0, owner: null, recordText: null };
const hosts = ['db1', 'db2', 'db3'].map(
  (name, at): MemberHost => ({
    cluster: { clusterId: 'c-0000test', name: 'orders', place: 'home' },
    member: { nodeId: `n-000000${at}0` } as StoredMember,
    host: { name } as StoredHost,
  }),
);

let lockedUntilMs: Map<string, number>;
let hanging: Set<string>;
let locks: HostLocks;

beforeEach(() => {
  vi.useFakeTimers();
  lockedUntilMs = new Map();
  hanging = new Set();
  locks = new HostLocks({
    ask: async ({ host: { name } }, what): Promise<HostRecordReply> => {
      if (hanging.has(name)) await new Promise((resolve) => setTimeout(resolve, TTL_SECONDS * 1000));
      if (what.startsWith('release')) lockedUntilMs.delete(name);
      else lockedUntilMs.set(name, Date.now() + TTL_SECONDS * 1000);
      return what.startsWith('take')
        ? { done: 'taken', made: [], kept: free }
        : { done: 'renewed', made: [], kept: null };
    },
    lock: { lines: '', ttlSeconds: TTL_SECONDS },
    store: { getMember: () => ({}) } as unknown as FleetStore,
    log: pino({ level: 'silent' }),
    background: backgroundForTest(),
    mayVanish: false,
    onLost: (failure) => expect.fail(failure.message),
  });
});
afterEach(() => vi.useRealTimers());

const secondsLeft = (name: string) => ((lockedUntilMs.get(name) ?? 0) - Date.now()) / 1000;

it('an admin operation renews its lock on one host while another host is slow to grant the lock', async () => {
  hanging.add('db3');
  const taking = locks.take(hosts);
  await vi.advanceTimersByTimeAsync((TTL_SECONDS - 1) * 1000);
  expect(['db1', 'db2'].map(secondsLeft).every((left) => left > TTL_SECONDS / 2)).toBe(true);
  await vi.advanceTimersByTimeAsync(1000);
  expect((await taking).said).toHaveLength(3);
});

it('an admin operation renews its lock on the other hosts while one host hangs', async () => {
  await locks.take(hosts);
  hanging.add('db2');
  await vi.advanceTimersByTimeAsync(TTL_SECONDS * 1.2 * 1000);
  expect(['db1', 'db3'].map(secondsLeft).every((left) => left > TTL_SECONDS / 2)).toBe(true);
});

it('an admin operation no longer renews its lock on the hosts once it has released it', async () => {
  await locks.take(hosts);
  await locks.release();
  await vi.advanceTimersByTimeAsync(TTL_SECONDS * 1000);
  expect(lockedUntilMs.size).toBe(0);
});
