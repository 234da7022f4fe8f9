import { createRouterClient } from '@orpc/server';
import { expect, it, vi } from 'vitest';
import { formatLeaseId } from '../../../../cluster-node/shared/contract/clients/inspection.ts';
import { keyHistory } from '../../../../test/fixtures/key-history.ts';
import { leaseHandlers } from './kv-calls.ts';

const clusterId = 'c-aaaaaaaa';
const lease = formatLeaseId(7n);
const OUTDATED = { failure: { kind: 'consentOutdated' } };

/** Lease 7 has the key "shown". `preview` returns the function that revokes it with the preview's consent. */
async function withLease() {
  const store = await keyHistory();
  store.grant(7n);
  store.put('shown', 'v', 7n);
  const leases = createRouterClient(leaseHandlers(store.deps));
  const order = { clusterId, lease, confirmLease: lease, why: null };
  const preview = async () => {
    const { revocation } = await leases.get({ clusterId, lease, asKnownBy: null });
    return () => leases.revoke({ ...order, plan: revocation.plan });
  };
  return { ...store, preview, keys: () => Object.keys(store.content()) };
}

it.each([
  ['the leader', 1],
  ['a follower, if the leader is out of reach', 2],
])('revoking a lease that gained a key since the preview is refused through %s', async (_, believedLeader) => {
  const { node, put, preview, keys, audit } = await withLease();
  vi.spyOn(node, 'status').mockReturnValue({ ...node.status(), believedLeader });
  const revoke = await preview();
  put('later', 'v', 7n);
  await expect(revoke()).rejects.toMatchObject(OUTDATED);
  expect(keys()).toEqual(['later', 'shown']);
  expect(await (await preview())()).toEqual({ revision: node.machine.revision });
  expect(keys()).toEqual([]);
  expect(audit.at(-1)?.outcome).toContain('2 keys');
});

it("revoking a previewed lease is refused if a key is attached to it just before the revocation's Paxos log entry", async () => {
  const { node, put, preview, keys } = await withLease();
  const revoke = await preview();
  vi.spyOn(node, 'propose').mockImplementationOnce((...call) => {
    put('later', 'v', 7n);
    return node.propose(...call);
  });
  await expect(revoke()).rejects.toMatchObject(OUTDATED);
  expect(keys()).toEqual(['later', 'shown']);
});

it("revoking a lease is refused if the cluster's data has been replaced, as by a restore, since the preview", async () => {
  const { node, preview, keys } = await withLease();
  const revoke = await preview();
  Object.assign(node, { generation: 2 });
  await expect(revoke()).rejects.toMatchObject(OUTDATED);
  expect(keys()).toEqual(['shown']);
});

it('revoking a lease succeeds if it was only renewed, or its keys only rewritten, since the preview', async () => {
  const { node, put, preview, keys } = await withLease();
  const revoke = await preview();
  put('shown', 'newer', 7n);
  put('other');
  await node.propose({ kind: 'leaseRenew', request: [7n] });
  await revoke();
  expect(keys()).toEqual(['other']);
});
