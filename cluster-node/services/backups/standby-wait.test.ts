import { expect, test } from 'vitest';
import { createStandbyWait, STANDBY_WAIT_MS } from './standby-wait.ts';

function source() {
  let stored: true | null = null;
  const node = { hasCalled: false, hasQuorum: true, nowMs: 0 };
  const start = () => {
    node.hasCalled = false;
    return createStandbyWait({
      note: { readSync: () => stored, write: async (value) => void (stored = value) },
      hasStandbyCalled: () => node.hasCalled,
      hasQuorum: () => node.hasQuorum,
      nowMs: () => node.nowMs,
    });
  };
  const waits = start();
  expect(waits(), 'a cluster without a standby').toBe(false);
  node.hasCalled = true;
  expect(waits()).toBe(false);
  return { node, start };
}

test('a restarted node of a cluster that has a standby delays its backup uploads until the standby makes contact, in case it has taken over', () => {
  const { node, start } = source();
  const waits = start();
  expect(waits()).toBe(true);
  node.hasCalled = true;
  expect(waits()).toBe(false);
});

test('backup uploads stop waiting for a silent standby cluster some time after a quorum exists, and do not wait again at later starts', () => {
  const { node, start } = source();
  const waits = start();
  node.hasQuorum = false;
  waits();
  Object.assign(node, { hasQuorum: true, nowMs: 10 * STANDBY_WAIT_MS });
  expect(waits()).toBe(true);
  node.nowMs += STANDBY_WAIT_MS;
  expect([waits(), start()()]).toEqual([false, false]);
});
