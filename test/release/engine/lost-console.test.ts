/** A cluster of the previous release: its certificates expire, and then its only console is lost. */
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type ChangeRun, runChange } from '../../../electron/contract/change-kinds.ts';
import type { CertificateRotationRequest } from '../../../electron/contract/model/certificates.ts';
import type { EngineResources } from '../../../electron/engine/engine.ts';
import { releasedBundle, hasReleased, PREVIOUS_RELEASE, PREVIOUS_VERSION } from '../../fixtures/released-bundle.ts';
import { until } from '../../fixtures/until.ts';
import { accepting, deletionOf } from '../../fixtures/engine/changes.ts';
import { admitted, type ClientFiles, copyClientFiles, swapped } from '../../fixtures/engine/client-files.ts';
import {
  buildResources,
  ended,
  snapshotWhere,
  succeeded,
  withSmallRuntime,
} from '../../fixtures/engine/engine-under-test.ts';
import { expireCertificates } from '../../fixtures/engine/expired.ts';
import { printed } from '../../fixtures/engine/printed.ts';
import { type Console, Consoles } from '../../fixtures/engine/two-consoles.ts';

const ALL = [true, true, true];
const canRun = process.platform === 'linux' && hasReleased();

describe.runIf(canRun)('a cluster of the previous release', { timeout: 240_000 }, () => {
  const consoles = new Consoles();
  let resources: EngineResources;
  let current: Console;
  let clusterId = '';
  let old: ClientFiles;

  beforeAll(async () => {
    resources = withSmallRuntime(await buildResources(consoles.dist), consoles.dist);
    const nodeBundlePath = releasedBundle(PREVIOUS_RELEASE);
    await consoles.up(resources, 3);
    current = await consoles.start({ ...resources, nodeBundlePath, nodeBundleVersion: PREVIOUS_VERSION }, [
      'a1',
      'a2',
      'a3',
    ]);
    const hostIds = current.hosts.map(({ hostId }) => hostId);
    const ports = { peerPort: 17_740, clientPort: 17_739 };
    const created = await runChange(current.client, { kind: 'clusterCreate', name: 'orders', hostIds, ...ports });
    await succeeded(current.client, created.operationId);
    clusterId = created.clusterId;
    current = await consoles.again(current, resources);
    old = await copyClientFiles(current.client, clusterId);
    await swapped(old, 'a', 'first');
  }, 240_000);
  afterAll(() => consoles.down());

  const view = async () => (await current.client.fleet.get()).clusters[0];
  const rotate = async (order: Partial<CertificateRotationRequest>, given: Omit<ChangeRun, 'request'> = {}) => {
    const request = { kind: 'certificatesRotate', clusterId, authority: false, ...order } as const;
    return ended(current.client, (await runChange(current.client, request, given)).operationId);
  };
  /** The next console knows one host when it adopts, so it cannot read the others' certificates then. */
  const loseConsole = async () => {
    await consoles.close(current.stateDir);
    current = await consoles.start(resources, ['b1']);
    const { client } = current;
    const asked = { hostIds: current.hosts.map(({ hostId }) => hostId), cluster: null, authority: null };
    const adoption = await client.clusters.adopt({
      ...asked,
      ...(await client.clusters.previewAdoption(asked)),
      authority: null,
    });
    for (const { hostId, reachability } of (await client.fleet.get()).hosts)
      if (reachability.offeredKey) await client.hosts.trustKey({ hostId, ...reachability.offeredKey });
    await snapshotWhere(client, ({ clusters }) => clusters[0]?.quorum.working === 3);
    return adoption;
  };

  it('has its expired certificates renewed, although it has not been upgraded yet', async () => {
    const { clusters } = await snapshotWhere(current.client, ({ clusters: [one] }) => one?.quorum.working === 3);
    const [cluster = { clusterId, nodes: [] }] = clusters;
    const homes = consoles.lab.hosts.map(({ home }) => home);
    await expireCertificates({ stateDir: current.stateDir, cluster, homes }, 'nodes');
    // The other two still have a quorum, on connections of before.
    process.kill(cluster.nodes[0]?.sample?.pid ?? Number.NaN, 'SIGKILL');
    await until('a refused client', async () => (await admitted(old))[0] === false);
    expect(await rotate({})).toMatchObject({ state: 'succeeded' });
    expect(await admitted(old)).toEqual(ALL);
    expect(await until('a write', () => swapped(old, 'a', 'first'))).toBe('first');
  });

  it("is read and backed up over SSH by an admin console that lacks the cluster's CA key", async () => {
    expect((await view())?.keys?.authorityKey).toBe('onlyHere');
    expect(await loseConsole()).toMatchObject({ hasKey: false });
    const { client, stateDir } = current;
    const read = await client.keys.get({ clusterId, key: 'a', asKnownBy: null, revision: null, valueBytesUpTo: 100 });
    expect(read.found?.value).toBe(btoa('first'));
    const order = { clusterId, path: join(stateDir, 'a.backup'), force: false, why: null };
    await succeeded(client, (await client.backups.take(order)).operationId);
  });

  it('gets a new CA after a typed confirmation, and still admits its existing clients', async () => {
    expect(printed((await rotate({})).failure)).toContain('rotate-certificates orders --authority');
    const mistyped = rotate({ authority: true }, accepting(deletionOf('order')));
    await expect(mistyped).rejects.toMatchObject({ data: { kind: 'notConfirmed' } });
    expect((await view())?.keys?.authorityKey).toBe('missing');
    const taken = await rotate({ authority: true }, { ...accepting(deletionOf('orders')), why: 'stolen' });
    expect(taken).toMatchObject({ state: 'succeeded' });
    expect(printed(taken)).toContain('--finish');
    expect(await current.client.audit.list({ limit: 1 })).toMatchObject([
      { title: 'Replace the CA of orders without its key', why: 'stolen' },
    ]);
    expect([await admitted(old), await admitted(await copyClientFiles(current.client, clusterId))]).toEqual([ALL, ALL]);
    const { operationId } = await runChange(
      current.client,
      { kind: 'clusterApply', cluster: 'orders' },
      { why: 'an upgrade' },
    );
    await succeeded(current.client, operationId);
    // The same command again, as after an interruption, must not end the old clients.
    expect(await rotate({ authority: true })).toMatchObject({ state: 'succeeded' });
    expect(await admitted(old)).toEqual(ALL);
  });
});

if (!canRun) it('skipped: needs Linux and the history of the repository', ({ skip }) => skip());
