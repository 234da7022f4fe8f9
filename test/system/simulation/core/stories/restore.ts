import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect } from 'vitest';
import { VERIFY_KEY_PREFIX } from '../../../../../cluster-node/shared/contract/clients/key-selection.ts';
import { PutRequest } from '../../../../../cluster-node/shared/contract/etcd/rpc.ts';
import { until } from '../../../../fixtures/until.ts';
import type { Desk } from '../../../../simulation/fleet/stories/desk.ts';
import type { Stage } from '../../../../simulation/fleet/stories/stage.ts';
import { COMMITTED, expectNothingToApply, saying, story } from '../../../../simulation/fleet/stories/story.ts';

const before = { kind: 'setAside', generation: null } as const;

/** The backup has `k` as "old", and `held` with a lease. Then `k` becomes "new", at the revision `seen`. */
async function backUp(ann: Desk, stage: Stage) {
  const path = join(stage.folder, 'night.backup');
  await stage.put(1, 'k', 'old');
  const lease = await stage.client(1).grantLease(3600);
  const value = PutRequest.create({ key: Buffer.from('held'), lease });
  await stage.client(1).txn({ compare: [], success: [{ request: { $case: 'requestPut', value } }], failure: [] });
  await ann.done(ann.calls.backups.take({ clusterId: ann.clusterId, path, force: false, why: null }));
  return { backup: { kind: 'backup', path } as const, lease, seen: await stage.put(1, 'k') };
}

async function expectServed(stage: Stage, value: string, { above = 1, at = [1, 2, 3] } = {}) {
  for (const host of at) {
    expect(await stage.get(host, 'k')).toBe(value);
    expect((await stage.client(host).status()).header?.revision).toBeGreaterThan(above);
  }
}

async function expectLeftToExpire(stage: Stage, lease: bigint) {
  for (const host of [1, 2, 3]) expect(await stage.renews(host, lease)).toBe(false);
  expect((await stage.client(1).get('held'))?.lease).toBe(lease);
  expect(await stage.renews(1, await stage.client(1).grantLease(60))).toBe(true);
}

describe('a restore in place', () => {
  story('refuses to resume over its own later writes after most hosts were wiped', async (ann, stage) => {
    const { backup } = await backUp(ann, stage);
    await ann.killedBefore(COMMITTED, ann.restore(backup));
    await stage.put(3, 'k', 'later');
    stage.empty(1, 2);
    await ann.reopen();
    expect(await ann.failure(ann.restore(backup))).toMatchObject({
      kind: 'refused',
      remedies: [{ kind: 'recoverCluster' }],
    });
    await ann.done(ann.recover());
    await expectServed(stage, 'later', { at: [3] });
  });

  story('refuses to resume on wiped hosts while the only disk with its writes is unreachable', async (ann, stage) => {
    const { backup } = await backUp(ann, stage);
    await ann.killedBefore(COMMITTED, ann.restore(backup));
    await stage.put(3, 'k', 'later');
    // The other two may have acknowledged it before this disk had it.
    await sleep(1000);
    stage.empty(1, 2);
    stage.powerOff(3);
    await ann.reopen();
    expect(await ann.failure(ann.restore(backup))).toMatchObject({
      remedies: [{ kind: 'recoverCluster' }, { kind: 'checkHosts', hosts: ['host-3'] }],
    });
    stage.powerOn(3);
    await ann.reopen();
    await ann.done(ann.recover());
    await expectServed(stage, 'later', { at: [3] });
  });

  story('resumes without one wiped host, whose node can then be replaced', async (ann, stage) => {
    const { backup } = await backUp(ann, stage);
    await ann.killedBefore(COMMITTED, ann.restore(backup));
    await stage.put(3, 'k', 'later');
    stage.empty(1);
    await ann.reopen();
    const { remedies } = await ann.done(ann.restore(backup));
    expect(remedies).toContainEqual({ kind: 'replaceNode', cluster: 'main', node: 'node-1', host: 'host-1' });
    expect(stage.nodes.running()).toHaveLength(2);
    const [{ nodeId }, hostId] = [await ann.nodeOn(1), ann.hostId(1)];
    await ann.done(
      ann.changeMembers(
        {
          kind: 'replace',
          clusterId: ann.clusterId,
          nodeId,
          hostId,
          dataFolder: null,
          peerPort: null,
          clientPort: null,
        },
        'node-1',
      ),
    );
    await ann.whole();
    await expectNothingToApply(ann);
    await expectServed(stage, 'later');
  });

  story('resumes on hosts that were wiped before it began', async (ann, stage) => {
    const { backup } = await backUp(ann, stage);
    stage.empty(1, 2, 3);
    await ann.reopen();
    await ann.killedAt('Begin the generation', ann.restore(backup));
    await ann.done(ann.restore(backup));
    await expectServed(stage, 'old');
  });

  story('warns that it starts a node that was stopped on purpose', async (ann, stage) => {
    const { backup } = await backUp(ann, stage);
    await ann.done(ann.act('nodeStop', 2));
    const { warnings } = await ann.preview({ kind: 'clusterRestore', clusterId: ann.clusterId, source: backup });
    expect(warnings).toEqual([saying('node-2 was stopped on purpose')]);
  });

  story('can be undone from the one remaining disk, after a recovery has finished it', async (ann, stage) => {
    const { clusterId } = ann;
    await ann.killedAt('Begin the generation', ann.restore((await backUp(ann, stage)).backup));
    stage.empty(1, 2);
    await ann.reopen();
    expect((await ann.previewRecovery()).warnings).toContainEqual(saying('the interrupted restore'));
    expect(await ann.failure(ann.recover())).toMatchObject({ kind: 'lossNotAccepted' });
    await ann.done(ann.recover({ acceptLoss: true }));
    await expectServed(stage, 'old');
    const { warnings } = await ann.preview({ kind: 'clusterRestore', clusterId, source: before });
    expect(warnings).toEqual([saying('Only 1 of its 3 nodes can be read')]);
    await ann.done(ann.restore(before));
    await expectServed(stage, 'new');
  });

  story('that is interrupted lets no node start on superseded data, and blocks other changes', async (ann, stage) => {
    const { backup, lease } = await backUp(ann, stage);
    const { nodeId } = await ann.nodeOn(1);
    await ann.killedAt('Begin the generation', ann.restore(backup));
    await expect(stage.host(1).services.start(nodeId)).rejects.toMatchObject({
      callError: { exitReason: 'superseded' },
    });
    const remedies = [
      { kind: 'continueChange', command: { kind: 'restore', file: backup.path } },
      { kind: 'abandonChange' },
    ];
    for (const other of [
      () => ann.rotate(),
      () => ann.restart(),
      () => ann.act('nodeStart', 1),
      () => ann.restore(before),
      () => ann.apply(),
    ])
      await expect(other()).rejects.toMatchObject({ data: { remedies } });
    await ann.done(ann.abandon());
    await expectServed(stage, 'new');
    expect(await stage.renews(1, lease)).toBe(true);
  });

  story('that is interrupted blocks backups until it is abandoned', async (ann, stage) => {
    await ann.killedAt('Verify', ann.restore((await backUp(ann, stage)).backup));
    const request = { clusterId: ann.clusterId, path: join(stage.folder, 'later.backup'), force: false, why: null };
    expect(await ann.failure(ann.calls.backups.take(request))).toMatchObject({
      kind: 'unfinishedChange',
      remedies: [{ kind: 'continueChange' }, { kind: 'abandonChange' }],
    });
    await ann.done(ann.abandon());
    await ann.done(ann.calls.backups.take(request));
  });

  story('puts the data back when it is abandoned after the data was set aside', async (ann, stage) => {
    await ann.killedAt('Start node', ann.restore((await backUp(ann, stage)).backup));
    await ann.done(ann.abandon());
    await expectServed(stage, 'new');
    await expectNothingToApply(ann);
    expect(await ann.calls.restores.setAside({ clusterId: ann.clusterId })).toMatchObject({ generations: [] });
  });

  story('refuses writes until it commits, and cannot be abandoned afterwards', async (ann, stage) => {
    const { backup } = await backUp(ann, stage);
    await ann.killedBefore('Check the hosts again', ann.restore(backup));
    const advised = async () => (await ann.view()).change?.remedies?.map(({ kind }) => kind);
    const refusals = async () => (await ann.preview({ kind: 'abandon', clusterId: ann.clusterId })).refusals;
    await ann.view(({ health }) => health.headline.startsWith('Puts are refused'));
    for (const key of ['k', `${VERIFY_KEY_PREFIX}1`])
      await expect(stage.client(1).put(key, 'early')).rejects.toMatchObject({ kind: 'unavailable' });
    expect([await advised(), await refusals()]).toEqual([['continueChange', 'abandonChange'], []]);
    await ann.killedBefore(COMMITTED, ann.restore(backup));
    await stage.put(1, 'k', 'later');
    expect(await until('a refusal', async () => (await refusals())[0])).toContain('cannot be abandoned');
    await ann.done(ann.restore(backup));
    await expectServed(stage, 'later');
  });

  story('is rolled back only once, even if the rollback is killed and run again', async (ann, stage) => {
    const { backup, lease } = await backUp(ann, stage);
    await ann.done(ann.restore(backup));
    const later = await stage.put(1, 'later');
    await ann.killedBefore(COMMITTED, ann.restore(before));
    await stage.put(1, 'meanwhile');
    await ann.done(ann.restore(before));
    await expectServed(stage, 'new', { above: later });
    expect([await stage.get(1, 'later'), await stage.get(1, 'meanwhile')]).toEqual([null, 'new']);
    await expectLeftToExpire(stage, lease);
  });

  story('completes without an unreachable host, whose node is restored by the next apply', async (ann, stage) => {
    const { backup, seen } = await backUp(ann, stage);
    stage.powerOff(3);
    await ann.reopen();
    const { outcome, remedies } = await ann.done(ann.restore(backup));
    expect(outcome).toContain('host-3 did not respond');
    expect(remedies).toContainEqual({ kind: 'applyPlan', cluster: 'main' });
    await expectServed(stage, 'old', { above: seen, at: [1, 2] });
    const since = await stage.put(1, 'since');
    stage.powerOn(3);
    await until('the apply', () => ann.done(ann.apply()));
    await expectServed(stage, 'old', { above: since - 1 });
    expect(await stage.get(3, 'since')).toBe('new');
  });

  story('keeps later leases through a lossless recovery, and does not revive earlier ones', async (ann, stage) => {
    const { backup, lease } = await backUp(ann, stage);
    await ann.done(ann.restore(backup));
    const since = await stage.client(1).grantLease(3600);
    // The nodes end as at a loss of power, and nothing starts them.
    for (const host of [1, 2, 3]) stage.host(host).services.powerOff();
    await ann.reopen();
    expect(await ann.previewRecovery()).toMatchObject({
      account: { isComplete: true },
      nodes: [1, 2, 3].map(() => ({ survives: true })),
    });
    await ann.done(ann.recover());
    await expectServed(stage, 'old');
    expect(await stage.renews(1, since)).toBe(true);
    await expectLeftToExpire(stage, lease);
  });
});

describe('a restore as a new cluster', () => {
  story('resumes after kills with the same command, or by an apply without the backup file', async (ann, stage) => {
    const { path } = (await backUp(ann, stage)).backup;
    const hostIds = [1, 2, 3].map((host) => ann.hostId(host));
    const order = {
      kind: 'clusterRestoreAsNew' as const,
      path,
      name: 'late',
      hostIds,
      peerPort: 3380,
      clientPort: 3379,
    };
    for (const step of ['Configuration', 'Start node']) await ann.killedAt(step, ann.run(order));
    renameSync(path, `${path}.away`);
    const { clusterId = '' } = (await ann.calls.fleet.get()).clusters.find(({ name }) => name === 'late') ?? {};
    await ann.done(ann.run({ kind: 'clusterApply', cluster: 'late' }));
    const restored = stage.nodes.running().filter(({ node }) => node.config.clusterId === clusterId);
    expect(restored.map((process) => process.valueOf('k'))).toEqual(['old', 'old', 'old']);
  });
});
