/** A refusal tells the client that nothing was written, which may be false for a call that makes several proposals. */
import { expect, test, vi } from 'vitest';
import { NodeUnavailableError } from '../../../cluster-node/server/api/backend/backend.ts';
import type { GrpcCall } from '../../../cluster-node/server/api/identity/identified-call.ts';
import { revokeClientLeasesMethod } from '../../../cluster-node/server/api/services/lease/revoke-client-leases.ts';
import { LockQueue } from '../../../cluster-node/server/api/services/lock/lock-queue.ts';
import { encodeAuthor } from '../../../cluster-node/shared/contract/clients/stamp.ts';
import { SingleMachinePort } from '../../fixtures/etcd/single-machine-port.ts';

const caller = { isPatient: true, user: () => undefined, author: () => '' };
const slowDisk = new NodeUnavailableError('slowDisk', false);
const RETRY = 'there is no connection available';
const UNKNOWN = 'etcdserver: request timed out';

test.for([
  { lease: 0n, recovers: false, keys: 1, message: UNKNOWN },
  { lease: 0n, recovers: true, keys: 0, message: RETRY },
  { lease: 1n, recovers: false, keys: 1, message: RETRY },
])(
  'a failed Lock call is retriable unless it leaves a key behind forever (lease $lease, recovers $recovers)',
  async (row) => {
    const port = new SingleMachinePort();
    await port.propose({ kind: 'leaseGrant', request: { ID: 1n, TTL: 60n } });
    const queue = new LockQueue(port, caller);
    const name = Buffer.from('jobs');
    const { signal } = new AbortController();
    const holder = await queue.enter({ name, lease: 0n }, signal);
    const placed = Promise.withResolvers<void>();
    const waiter = queue.enter({ name, lease: row.lease }, signal, placed.resolve);
    await placed.promise;
    vi.spyOn(port, 'readBarrier').mockImplementation(() => {
      if (!row.recovers) port.failure = slowDisk;
      return Promise.reject(slowDisk);
    });
    await Promise.all([expect(waiter).rejects.toThrow(row.message), queue.leave(holder)]);
    expect(port.machine.keyCount).toBe(row.keys);
  },
);

test("revoking a client's leases reports partial success, not a refusal, if a later batch fails", async () => {
  const port = new SingleMachinePort();
  const propose = port.propose.bind(port);
  const grantor = encodeAuthor({ address: '10.0.0.7', certificate: 'batch', user: null });
  for (const ID of [1n, 2n]) await propose({ kind: 'leaseGrant', request: { ID, TTL: 60n }, grantor });
  vi.spyOn(port, 'propose')
    .mockRejectedValue(slowDisk)
    .mockImplementationOnce((...batch) => propose({ kind: 'leaseRenew', request: [2n] }).then(() => propose(...batch)));
  const [, revoke] = revokeClientLeasesMethod(port);
  const request = Buffer.from(
    JSON.stringify({ by: 'batch', generation: 1, grantedUpTo: 2, attachedUpTo: 1, total: 2, unattributed: 0 }),
  );
  const response = await revoke(request, { caller, counted: {}, timeoutMs: 1000 } as unknown as GrpcCall);
  expect(JSON.parse((response as Buffer).toString())).toMatchObject({ revoked: 2, remaining: 0, isComplete: false });
  expect(port.machine.leases.size).toBe(0);
});
