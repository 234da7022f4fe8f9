import { expect, test, vi } from 'vitest';
import {
  type RevokeIfUnchangedRequest,
  revokeIfUnchangedCall,
} from '../../../../shared/contract/clients/console-writes.ts';
import { decodeCommand } from '../../../../kv/command.ts';
import { etcdErrors } from '../../../../kv/errors.ts';
import { callOf, LoneNode, put, settle } from '../../../clients/port-under-test.ts';
import { NodeUnavailableError } from '../../backend/backend.ts';
import { revokeIfUnchangedMethod } from './revoke-if-unchanged.ts';

/** The preview has shown lease 1 with one key. */
async function previewed() {
  const node = await LoneNode.start();
  await node.write({ kind: 'leaseGrant', request: { ID: 1n, TTL: 60n } });
  await node.write(put('shown', '', 1n));
  const preview = { lease: '0000000000000001', generation: 1, attachedUpTo: node.machine.revision, mayForward: false };
  const [, method] = revokeIfUnchangedMethod(node.port);
  const revoke = async (changed: Partial<RevokeIfUnchangedRequest> = {}, call = callOf()) => {
    const answer = (await method(Buffer.from(JSON.stringify({ ...preview, ...changed })), call)) as Buffer;
    return revokeIfUnchangedCall.answer.parse(JSON.parse(answer.toString())).revision;
  };
  const follow = () => vi.spyOn(node.port, 'status').mockReturnValueOnce({ ...node.port.status(), believedLeader: 2 });
  return { node, revoke, follow };
}

test("revoking a lease on condition that it has gained no key is logged in the caller's name, and fails for a lease that is gone", async () => {
  const { node, revoke } = await previewed();
  expect(await revoke({}, callOf('root'))).toBe(3);
  expect(decodeCommand(node.values.at(-1) as Uint8Array).user).toBe('root');
  expect(node.valueOf('shown')).toBeNull();
  await expect(revoke()).rejects.toThrow(etcdErrors.leaseNotFound.message);
});

test('revoking a lease on condition that it has gained no key spares a lease that gains one in an earlier, undecided slot', async () => {
  const { node, revoke } = await previewed();
  node.holdDisk();
  void node.write(put('new', 'kept', 1n));
  const revoked = revoke();
  await settle();
  node.releaseDisk();
  expect([await revoked, node.valueOf('new')]).toEqual([null, 'kept']);
});

test('a follower forwards a request to revoke a lease that has gained no key only if the request allows that, and checks the keys first', async () => {
  const { node, revoke, follow } = await previewed();
  follow();
  await expect(revoke()).rejects.toThrow(etcdErrors.notLeader.message);
  await node.write(put('new', 'kept', 1n));
  const status = follow();
  expect(await revoke({ mayForward: true })).toBeNull();
  status.mockRestore();
  follow();
  const reserve = vi.spyOn(node.loop, 'reserve');
  expect(await revoke({ mayForward: true, attachedUpTo: node.machine.revision })).toBe(4);
  expect(reserve).not.toHaveBeenCalled();
});

test('revoking a lease on condition that it has gained no key does nothing if the cluster was restored since, has no leader, or the call is cancelled', async () => {
  const { node, revoke } = await previewed();
  expect(await revoke({ generation: 2 })).toBeNull();
  vi.spyOn(node.port, 'readBarrier').mockRejectedValueOnce(new NodeUnavailableError('noLeader', false));
  await expect(revoke()).rejects.toThrow(etcdErrors.noLeader.message);
  await expect(revoke({}, callOf(undefined, 'cancelled'))).rejects.toThrow('timed out');
  await node.write(put('other'));
  expect(node.valueOf('shown')).toBe('');
});
