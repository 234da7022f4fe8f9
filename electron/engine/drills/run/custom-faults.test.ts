import { expect, it } from 'vitest';
import type { HostCommandFault } from '../../monitoring/faults/command-holder.ts';
import { clusterStatusOf } from '../../monitoring/status/cluster-status.ts';
import { observedExample } from '../../monitoring/status/observed-under-test.ts';
import { CustomFaults } from './custom-faults.ts';
import { drilledClusterOf } from './running.ts';

it('a chaos drill treats a user-scripted fault as over only once its undo command is confirmed and its node was seen to stop', async () => {
  const before = clusterStatusOf(observedExample({ voters: 3 }));
  const followed = { held: { run: { code: 0, said: '' }, failedUndo: null, undoneMsAgo: null } as HostCommandFault };
  const commands = { inject: async () => followed, poll: async () => null };
  const own = new CustomFaults({ commands, store: { getHost: () => null } });
  const { clusterId, nodes } = drilledClusterOf(before);
  const move = { run: 'off', undo: 'on', on: 'admin', hostId: 'admin', clusterId, ttlMs: 1000, stops: nodes.slice(2) };
  await own.begin({ kind: 'command', ...move }, before, new AbortController().signal);
  expect(own.unsettled(before)).toBeNull();
  own.release();
  expect(own.unsettled(before)).toBe('the undo of "off" on admin is not confirmed');
  followed.held = { ...followed.held, undoneMsAgo: 0 };
  expect(own.unsettled(before)).toBe('"off" on admin did not stop node-3');
  expect(own.unsettled(clusterStatusOf(observedExample({ voters: 3, change: { 3: { sample: false } } })))).toBeNull();
});

it.each([
  [false, false, 'notInjected'],
  [false, true, undefined],
  [true, false, undefined],
])('a fault counts as not injected only if its node stays down (up %s, then %s)', async (before, after, verdict) => {
  const commands = { inject: async () => ({ held: { run: { code: 0 }, undoneMsAgo: null } }) };
  const faults = new CustomFaults({ commands, store: { getHost: () => null } } as never);
  const node = { nodeId: 'n', name: 'node-1', hostId: 'h' };
  const status = (alive: boolean) => ({ members: [{ ...node, alive }] }) as never;
  const move = { run: 'a', undo: 'b', hostId: 'h', ttlMs: 1000, stops: [node] };
  await faults.begin(move as never, status(before), new AbortController().signal);
  expect(faults.withoutTarget(status(after))?.verdict).toBe(verdict);
});
