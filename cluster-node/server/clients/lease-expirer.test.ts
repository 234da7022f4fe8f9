import { expect, test } from 'vitest';
import type { LeaseTable } from '../../kv/leases.ts';
import { KeyValueMachine } from '../../kv/machine.ts';
import { ClientMeter } from '../../monitoring/metrics/clients/client-meter.ts';
import { parseMemberCall } from '../../shared/contract/calls/member-call.ts';
import { LeaseExpirer } from './lease-expirer.ts';

/** When the leader proposes to end a lease of 15 s that is never renewed, and how many overloads were announced. */
function expiry(overloaded: 'leader' | 'follower', untilMs: number) {
  const machine = new KeyValueMachine();
  (machine.leases as LeaseTable).grant({ id: 1n, ttl: 15, renewedAt: 1 });
  const seen = { atMs: 0, announcements: 0 };
  let nowMs = 0;
  const port = { machine, meter: new ClientMeter(), propose: () => new Promise<never>(() => (seen.atMs = nowMs)) };
  const wardenOf = (leads: boolean): LeaseExpirer =>
    new LeaseExpirer(port, {
      ballot: () => 1,
      leads: () => leads,
      tellPeers: (sent) => {
        const call = parseMemberCall({ kind: 'memberCall', json: JSON.stringify(sent) });
        if (call === null || !('leaseGrace' in call)) return;
        seen.announcements += 1;
        nodes[leads ? 'follower' : 'leader'].hear(call);
      },
    });
  const nodes = { leader: wardenOf(true), follower: wardenOf(false) };
  for (; nowMs <= 40_000; nowMs += 50) {
    if (nowMs <= untilMs) nodes[overloaded].onOverload();
    nodes.leader.tick(nowMs);
    nodes.follower.tick(nowMs);
  }
  return seen;
}

test.each(['leader', 'follower'] as const)('an overloaded %s delays the expiry of a lease, within bounds', (role) => {
  expect(expiry(role, -1)).toEqual({ atMs: 15_000, announcements: 0 });
  expect(expiry(role, 5000)).toEqual({ atMs: 15_000, announcements: 21 });
  expect(expiry(role, 16_000).atMs).toBe(21_000);
  expect(expiry(role, Infinity).atMs).toBe(25_000);
});
