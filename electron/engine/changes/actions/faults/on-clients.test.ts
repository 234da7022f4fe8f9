import { expect, it } from 'vitest';
import { clusterStatusOf } from '../../../monitoring/status/cluster-status.ts';
import type { MemberStatus } from '../../../monitoring/status/member-status.ts';
import { observedExample } from '../../../monitoring/status/observed-under-test.ts';
import type { FaultAccess } from '../fault-port.ts';
import { clientAddressesSeenBy } from './on-clients.ts';

const holder = clusterStatusOf(observedExample({ voters: 3 })).members[0] as MemberStatus;
const agents = {
  stateOf: (hostId: string) => (hostId === holder.hostId ? { kind: 'ready' } : null),
  call: async (_hostId: string, _call: string, { towards }: { towards: string }) => ({
    sources: towards === 'known.example' ? ['192.0.2.1'] : [],
  }),
};
const seenAt = (address: string) =>
  clientAddressesSeenBy({ agents } as unknown as FaultAccess, holder, {
    hostId: 'h-00000009',
    name: 'db9',
    address,
    port: 22,
  });

it("injecting a fault on the traffic from a client machine is refused if the node's host cannot resolve that machine's name", async () => {
  expect(await seenAt('192.0.2.9')).toEqual(['192.0.2.9']);
  expect(await seenAt('known.example')).toEqual(['known.example']);
  await expect(seenAt('unknown.example')).rejects.toThrow('cannot resolve db9 (unknown.example)');
});
