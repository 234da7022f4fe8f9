/** Revoking the leases of a client takes many batches, so one batch must not visit all of them. */
import { expect, test, vi } from 'vitest';
import type { GrpcCall } from '../../../cluster-node/server/api/identity/identified-call.ts';
import { revokeClientLeasesMethod } from '../../../cluster-node/server/api/services/lease/revoke-client-leases.ts';
import { encodeAuthor } from '../../../cluster-node/shared/contract/clients/stamp.ts';
import { SingleMachinePort } from '../../fixtures/etcd/single-machine-port.ts';

const LEASES = 6000;
const caller = { isPatient: true, user: () => undefined, author: () => '' };

test.for([
  { when: 'the client has stopped', grantedUpTo: LEASES, total: LEASES, unattributed: 5, revoked: 4096, visits: 4097 },
  { when: 'the client keeps granting', grantedUpTo: 5000, total: 5000, unattributed: 0, revoked: 4096, visits: 4097 },
  { when: 'more grantors are known', grantedUpTo: LEASES, total: 5995, unattributed: 5, revoked: 0, visits: LEASES },
])('a revoke batch scans $visits leases if $when', async ({ grantedUpTo, total, unattributed, revoked, visits }) => {
  const port = new SingleMachinePort();
  const grantor = encodeAuthor({ address: '10.0.0.7', certificate: 'batch', user: null });
  for (let ID = 1n; ID <= LEASES; ID++) await port.propose({ kind: 'leaseGrant', request: { ID, TTL: 60n }, grantor });
  const leases = [...port.machine.leases.all()];
  const visit = vi.fn((lease: (typeof leases)[number]) => lease);
  vi.spyOn(port.machine.leases, 'all').mockImplementationOnce(function* () {
    for (const lease of leases) yield visit(lease);
    return undefined;
  });
  const [, revoke] = revokeClientLeasesMethod(port);
  const previewed = { generation: port.generation, attachedUpTo: port.machine.revision };
  const request = Buffer.from(JSON.stringify({ by: 'batch', grantedUpTo, total, unattributed, ...previewed }));
  await revoke(request, { caller, counted: {}, timeoutMs: 1000 } as unknown as GrpcCall);
  expect(port.machine.leases.size).toBe(LEASES - revoked);
  expect(visit).toHaveBeenCalledTimes(visits);
});
