import { expect, test, vi } from 'vitest';
import {
  revokeClientLeasesCall,
  type RevokeClientLeasesRequest,
} from '../../../../shared/contract/clients/console-writes.ts';
import { encodeAuthor } from '../../../../shared/contract/clients/stamp.ts';
import { decodeCommand, type KvOperation } from '../../../../kv/command.ts';
import { etcdErrors } from '../../../../kv/errors.ts';
import { callOf, LoneNode, put, settle } from '../../../clients/port-under-test.ts';
import { NodeUnavailableError } from '../../backend/backend.ts';
import { revokeClientLeasesMethod } from './revoke-client-leases.ts';

function grant(ID: bigint, certificate = 'batch'): KvOperation {
  const grantor = encodeAuthor({ address: '10.0.0.7', certificate, user: null });
  return { kind: 'leaseGrant', request: { ID, TTL: 60n }, grantor };
}

/** The preview has shown the leases 1 and 2 of the client "batch". Lease 1 has a key, and lease 3 is another client's. */
async function previewed() {
  const node = await LoneNode.start();
  for (const write of [grant(1n), grant(3n, 'other'), put('shown', '', 1n), grant(2n)]) await node.write(write);
  const { appliedUpTo: grantedUpTo, revision: attachedUpTo } = node.machine;
  const [, method] = revokeClientLeasesMethod(node.port);
  const revoke = async (changed: Partial<RevokeClientLeasesRequest> = {}, call = callOf()) => {
    const request = { by: 'batch', generation: 1, grantedUpTo, attachedUpTo, total: 2, unattributed: 0, ...changed };
    const answer = (await method(Buffer.from(JSON.stringify(request)), call)) as Buffer;
    return revokeClientLeasesCall.answer.parse(JSON.parse(answer.toString()));
  };
  return {
    node,
    revoke,
    left: () => Array.from(node.machine.leases.all(), ({ id }) => id).sort((a, b) => Number(a - b)),
  };
}

test("revoking all leases of a client ends those that the operator's preview has listed, and no others", async () => {
  const { node, revoke, left } = await previewed();
  await node.write(grant(4n));
  const counts = { isOutdated: false, spared: 0, remaining: 1, unattributed: 0 };
  expect(await revoke({}, callOf('root'))).toEqual({ ...counts, revoked: 2, isComplete: false });
  expect(decodeCommand(node.values.at(-1) as Uint8Array).user).toBe('root');
  expect(await revoke()).toEqual({ ...counts, revoked: 0, isComplete: true });
  expect(left()).toEqual([3n, 4n]);
});

test("revoking all leases of a client spares a lease that has gained a key since the operator's preview", async () => {
  const { node, revoke, left } = await previewed();
  await node.write(put('new', '', 2n));
  expect(await revoke()).toMatchObject({ revoked: 1, spared: 1 });
  expect(left()).toEqual([2n, 3n]);
});

test("revoking all leases of a client ends a lease that gained a key after the operator's preview if that key was deleted again", async () => {
  const { node, revoke } = await previewed();
  for (const lease of [2n, 0n]) await node.write(put('new', '', lease));
  expect(await revoke()).toMatchObject({ revoked: 2, spared: 0 });
});

test.for<[string, KvOperation[], bigint[]]>([
  ['gains a key', [put('new', '', 2n)], [2n, 3n]],
  ['is granted anew', [{ kind: 'leaseRevoke', request: { ID: 2n } }, grant(2n)], [2n, 3n]],
  ['is renewed', [{ kind: 'leaseRenew', request: [2n] }], [3n]],
])("revoking a client's leases rechecks a lease that %s in an undecided slot", async ([, writes, expected]) => {
  const { node, revoke, left } = await previewed();
  node.holdDisk();
  for (const write of writes) void node.write(write);
  const revoked = revoke();
  await settle();
  node.releaseDisk();
  expect(await revoked).toMatchObject({ revoked: 3 - expected.length });
  expect(left()).toEqual(expected);
});

test.for<[string, Partial<RevokeClientLeasesRequest>]>([
  ['of another generation', { generation: 2 }],
  ['that showed fewer leases', { total: 1 }],
])('revoking all leases of a client ends none if it is based on a preview %s', async ([, changed]) => {
  const { revoke, left } = await previewed();
  expect(await revoke(changed)).toMatchObject({ revoked: 0, isOutdated: true, isComplete: true });
  expect(left()).toEqual([1n, 2n, 3n]);
});

test('revoking all leases of a client ends none if the caller has disconnected', async () => {
  const { node, revoke, left } = await previewed();
  await expect(revoke({}, callOf(undefined, 'cancelled'))).rejects.toThrow('timed out');
  await node.write(put('other'));
  expect(left()).toEqual([1n, 2n, 3n]);
});

test('only a leader that a quorum has confirmed revokes all leases of a client, and it reports a state machine error', async () => {
  const { node, revoke, left } = await previewed();
  vi.spyOn(node.port, 'readBarrier').mockRejectedValueOnce(new NodeUnavailableError('noLeader', false));
  await expect(revoke()).rejects.toThrow(etcdErrors.noLeader.message);
  vi.spyOn(node.port, 'status').mockReturnValueOnce({ ...node.port.status(), believedLeader: 2 });
  await expect(revoke()).rejects.toThrow(etcdErrors.notLeader.message);
  vi.spyOn(node.port, 'propose').mockResolvedValueOnce({ kind: 'error', error: etcdErrors.noSpace });
  await expect(revoke()).rejects.toThrow(etcdErrors.noSpace.message);
  expect(left()).toEqual([1n, 2n, 3n]);
});
