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

it("an alarm is raised while the host's interfaces lack the node's IP address, and stays as it is while that cannot be determined", () => {
  expect(alarmsAfter([true, null, false, null, true])).toEqual([false, false, true, true, false]);
});

it("no missing-address alarm is raised for a node's IP address that its host never had", () => {
  expect(alarmsAfter([false, false])).toEqual([false, false]);
});

it('the check whether the host has an IP address says yes for loopback, no for a foreign address, and unknown for a host name', async () => {
  expect(await Promise.all(['127.0.0.1', '203.0.113.77', 'db1'].map(hostHasAddress))).toEqual([true, false, null]);
});
