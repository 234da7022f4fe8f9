import { expect, it } from 'vitest';
import { HostAddressMonitor, hostHasAddress } from './address-monitor.ts';

function alarmsAfter(polls: readonly (boolean | null)[]): boolean[] {
  let isRaised = false;
  const watch = new HostAddressMonitor([], { raise: () => (isRaised = true), clear: () => (isRaised = false) });
  return polls.map((isOwn) => {
    watch.take('10.0.0.1', isOwn);
    // The address on its other card stays.
    watch.take('10.1.0.1', true);
    return isRaised;
  });
}

it("an alarm is raised while the host lacks the node's address, and is unchanged while that is unknown", () => {
  expect(alarmsAfter([true, null, false, null, true])).toEqual([false, false, true, true, false]);
});

it('no alarm is raised for an address that the host never had', () => {
  expect(alarmsAfter([false, false])).toEqual([false, false]);
});

it('the host has its loopback address but not a foreign one, and the answer for a name is unknown', async () => {
  expect(await Promise.all(['127.0.0.1', '203.0.113.77', 'db1'].map(hostHasAddress))).toEqual([true, false, null]);
});
