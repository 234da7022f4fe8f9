import { createRouterClient } from '@orpc/server';
import { expect, it, vi } from 'vitest';
import { NodeUnavailableError } from '../../../../cluster-node/server/api/backend/backend.ts';
import { encodeAuthor } from '../../../../cluster-node/shared/contract/clients/stamp.ts';
import { keyHistory } from '../../../../test/fixtures/key-history.ts';
import { type LeaseRevocationPreview, runLeaseRevocation } from '../../../contract/keys/client-leases.ts';
import { leaseHandlers } from './kv-calls.ts';

const clusterId = 'c-aaaaaaaa';

async function leaking(count: number) {
  const store = await keyHistory();
  store.as('api.billing').grant(-1n);
  for (let id = 1; id <= count; id++) store.grant(BigInt(id));
  const leases = createRouterClient(leaseHandlers(store.deps));
  const preview = (by: string) => leases.previewRevokeBy({ clusterId, by });
  const revoke = async ({ plan }: LeaseRevocationPreview, onStep = () => true) => {
    for await (const progress of runLeaseRevocation((step) => leases.revokeBy(step), { clusterId, plan, why: 'leak' }))
      if (progress.isComplete || !onStep()) return progress;
    throw new Error('the revocation ended before it was complete');
  };
  return { ...store, preview, revoke, left: () => Array.from(store.node.machine.leases.all(), ({ id }) => id) };
}

it('revoking all leases of a client matches whole client names only, and lists every client that matches', async () => {
  const { preview } = await leaking(2);
  const api = { name: 'api at 10.0.0.7', leases: 2 };
  for (const by of ['api', api.name]) expect((await preview(by)).grantors).toEqual([api]);
  for (const by of ['ap', 'billing', '10.0.0', 'at']) expect((await preview(by)).grantors).toEqual([]);
  expect((await preview('10.0.0.7')).grantors).toEqual([api, { name: 'api.billing at 10.0.0.7', leases: 1 }]);
});

it('revoking all leases of a client can select one user at one address, among users who share a certificate', async () => {
  const { as, preview } = await leaking(0);
  as('shop', 'apps').grant(1n);
  as('mail', 'apps').grant(2n);
  expect((await preview('shop at 10.0.0.7')).grantors).toEqual([{ name: 'apps as shop at 10.0.0.7', leases: 1 }]);
});

it('revoking all leases of a client revokes those that the preview showed, and reports the leases that stay', async () => {
  const store = await leaking(5000);
  store.put('lock/7', '', 7n);
  store.put('billing', 'v', -1n);
  store.node.recordChanges = false;
  store.grant(-2n);
  store.node.recordChanges = true;
  const shown = await store.preview('api');
  expect(shown).toMatchObject({ plan: { total: 5000 }, keys: ['lock/7'] });
  expect(shown.warnings.join()).toMatch(/1 key used by locks.*1 lease whose grantor is unknown/);
  store.grant(-3n);
  const { outcome } = await store.revoke(shown);
  expect(outcome).toMatch(/Revoked 5,000 leases of api.*1 lease since the preview.*unknown/);
  expect([store.left(), store.content()]).toEqual([[-1n, -2n, -3n], { billing: 'v@-1' }]);
  expect(store.audit.at(-1)).toMatchObject({ kind: 'leaseRevoke', why: 'leak', result: 'succeeded', outcome });
});

it('revoking all leases of a client accounts for leases that ended after the preview', async () => {
  const { as, preview, revoke } = await leaking(3);
  const shown = await preview('api');
  as('api').revoke(2n);
  const { outcome } = await revoke(shown);
  expect(outcome).toBe('Revoked 2 leases of api. The preview showed 3 leases; the rest no longer exist.');
});

it('revoking all leases of a client succeeds even if a lease is renewed before every Paxos log entry', async () => {
  const { node, preview, revoke, left } = await leaking(2);
  const propose = node.propose.bind(node);
  node.propose = (...call) => propose({ kind: 'leaseRenew', request: [1n] }).then(() => propose(...call));
  expect(await revoke(await preview('api'), () => false)).toMatchObject({ revoked: 2 });
  expect(left()).toEqual([-1n]);
});

it.each(['after the preview', 'just before the entry'])('mass lease revocation spares keys added %s', async (when) => {
  const { node, as, put, preview, revoke, left, content, audit } = await leaking(4);
  put('heartbeat', 'old', 1n);
  put('moved', 'v');
  const shown = await preview('api');
  const interfere = () => {
    const other = as('shop');
    put('heartbeat', 'new', 1n);
    other.put('added', 'v', 2n);
    other.put('moved', 'v', 3n);
    other.revoke(4n);
    other.grant(4n);
    other.put('reused', 'v', 4n);
  };
  if (when === 'after the preview') interfere();
  else
    vi.spyOn(node, 'propose').mockImplementationOnce((...call) => {
      interfere();
      return node.propose(...call);
    });
  await expect(revoke(shown)).rejects.toThrow('Revoked 1 of 4 leases. Kept 2 leases to which keys were attached');
  expect(content()).toEqual({ added: 'v@2', moved: 'v@3', reused: 'v@4' });
  expect(audit.at(-1)).toMatchObject({ result: 'failed', outcome: expect.stringContaining('Kept 2 leases') });
  await revoke(await preview('api'));
  expect(left()).toEqual([-1n, 4n]);
});

it.each(['a restore', 'learning a grantor'])('mass lease revocation is re-previewed after %s', async (change) => {
  const { node, grant, preview, revoke, left } = await leaking(1);
  node.recordChanges = false;
  grant(2n);
  const shown = await preview('api');
  const { leases, appliedUpTo } = node.machine;
  const author = encodeAuthor({ address: '10.0.0.7', certificate: null, user: 'api' });
  if (change === 'a restore') Object.assign(node, { generation: 2 });
  else leases.attribute(2n, { author, grantedAt: appliedUpTo, existedAt: appliedUpTo });
  await expect(revoke(shown)).rejects.toMatchObject({ failure: { kind: 'consentOutdated' } });
  expect(left()).toEqual([-1n, 1n, 2n]);
});

it('revoking all leases of a client stops with an error if the leader does not yet know the owner of a lease that the preview showed', async () => {
  const shown = await (await leaking(2)).preview('api');
  const leader = await leaking(1);
  leader.node.recordChanges = false;
  leader.grant(2n);
  await expect(leader.revoke(shown)).rejects.toThrow('Revoked 1 of 2 leases. The leader does not know yet');
});

it('revoking all leases of a client works while the cluster refuses writes for lack of space', async () => {
  const { node, grant, preview, revoke, left } = await leaking(2);
  await node.propose({ kind: 'admin', request: { verb: 'alarm activate', alarm: { memberId: '1', type: 1 } } });
  grant(3n);
  expect(await revoke(await preview('api'))).toMatchObject({ revoked: 2 });
  expect(left()).toEqual([-1n]);
});

it('revoking all leases of a client says how far it got when the cluster loses its majority', async () => {
  const { node, preview, revoke, audit } = await leaking(5000);
  const fail = () => Boolean((node.failure = new NodeUnavailableError('timeout', true)));
  await expect(revoke(await preview('api'), fail)).rejects.toThrow('Revoked 4,096 of 5,000 leases.');
  expect(audit.at(-1)).toMatchObject({ result: 'unknown' });
});

it('revoking all leases of a client reports the number revoked as a lower bound if the response to a batch was lost', async () => {
  const { node, deps, preview, left } = await leaking(5000);
  const nodesFor: typeof deps.nodesFor = async (asked) => ({
    ...(await deps.nodesFor(asked)),
    isWorking: () => true,
  });
  const leases = createRouterClient(leaseHandlers({ ...deps, nodesFor }));
  const { plan } = await preview('api');
  vi.spyOn(node, 'propose').mockImplementationOnce(async (...call) => {
    await node.propose(...call);
    throw new NodeUnavailableError('timeout', true);
  });
  let outcome = '';
  for await (const progress of runLeaseRevocation((step) => leases.revokeBy(step), { clusterId, plan, why: null }))
    outcome = progress.outcome;
  expect(outcome).toBe(
    'Revoked at least 904 leases of api. The preview showed 5,000 leases; the rest no longer exist.',
  );
  expect(left()).toEqual([-1n]);
});

it('revoking all leases of a client does not report that nothing was changed when a later batch fails', async () => {
  const { node, preview, revoke, left, audit } = await leaking(5000);
  const revocation = revoke(await preview('api'), () => {
    node.failure = new NodeUnavailableError('noLeader', false);
    return true;
  });
  await expect(revocation).rejects.toThrow(/Revoked 4,096 of 5,000 leases.*This batch revoked no leases/);
  expect(JSON.stringify(audit.at(-1))).not.toContain('Nothing was changed');
  expect(left()).toHaveLength(905);
});
