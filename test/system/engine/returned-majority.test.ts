/**
 * Two of three hosts are lost, and come back late in a recovery or after it. A client of each node checks the result.
 * The earlier stages are in test/system/simulation/core/stories/recovery.ts.
 */
import { spawn } from 'node:child_process';
import { globSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { LAB_ROOT_VARIABLE } from '../../../cluster-node/shared/contract/host/host-layout.ts';
import { previewChange, runChange } from '../../../electron/contract/change-kinds.ts';
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import type { EngineResources } from '../../../electron/engine/engine.ts';
import { EtcdClient } from '../../../electron/engine/hosts/etcd/client.ts';
import { labRootFor } from '../../../electron/engine/hosts/lab/lab-place.ts';
import { LAB_HOST_VARIABLE } from '../../../electron/engine/hosts/lab/lab-state.ts';
import { freePorts } from '../../fixtures/free-ports.ts';
import { slowTimeouts } from '../../fixtures/light.ts';
import { until } from '../../fixtures/until.ts';
import { accepting, deletionOf, INTERRUPTION } from '../../fixtures/engine/changes.ts';
import {
  buildResources,
  cleanUp,
  type EngineUnderTest,
  ended,
  makeStateDir,
  snapshotWhere,
  startEngine,
  succeeded,
  withSmallRuntime,
} from '../../fixtures/engine/engine-under-test.ts';
import { killAtStep } from '../../fixtures/engine/kill-engine.ts';
import { LabAddresses } from '../../fixtures/engine/lab-addresses.ts';
import { beginRecovery } from '../../fixtures/engine/recovery.ts';

const LOST = ['host-2', 'host-3'];

describe.skipIf(process.platform !== 'linux')('a lost majority of nodes that comes back', { timeout: 240_000 }, () => {
  const stateDir = makeStateDir();
  const addresses = new LabAddresses(stateDir);
  const name = 'orders';
  const logins = new Map<string, { address: string; port: number }>();
  const nodeDirs = new Map<string, string>();
  let resources: EngineResources;
  let under: EngineUnderTest;
  let clusterId = '';
  let first: EtcdClient;
  let second: EtcdClient;

  beforeAll(async () => {
    const dist = join(stateDir, 'dist');
    resources = withSmallRuntime(await buildResources(dist), dist);
    under = await startEngine(stateDir, resources, slowTimeouts);
    const { client } = under;
    await succeeded(client, (await client.lab.up({ hosts: 3 })).operationId);
    const { hosts } = await client.fleet.get();
    // This process serves SSH for the hosts, so that they can be lost one by one.
    for (const { hostId, name: host, address } of hosts) {
      logins.set(host, await addresses.answersAt(host, address));
      await runChange(client, { kind: 'hostChange', hostId, ...logins.get(host) });
    }
    const [peerPort = null, clientPort = null] = await freePorts(2);
    const request = { name, hostIds: hosts.map(({ hostId }) => hostId), peerPort, clientPort };
    clusterId =
      (await succeeded(client, (await runChange(client, { kind: 'clusterCreate', ...request })).operationId))
        .clusterId ?? '';
    const { endpoints, tls: files } = await client.clusters.access({ clusterId });
    const read = (file = '') => readFileSync(file, 'utf8');
    const tls = { ca: read(files?.ca), cert: read(files?.cert), key: read(files?.key) };
    [first, second] = endpoints.map((endpoint) => new EtcdClient({ endpoint, tls })) as [EtcdClient, EtcdClient];
    for (const { name: host, home } of (await client.lab.status()).hosts)
      nodeDirs.set(host, join(home, '.synod/nodes', readdirSync(join(home, '.synod/nodes'))[0] ?? ''));
  });
  afterAll(async () => {
    for (const client of [first, second]) client?.close();
    await under.engine.close().catch(() => undefined);
    addresses.close();
    await cleanUp(stateDir);
  });

  const clusterWhere = async (holds: (cluster: ClusterView) => boolean) =>
    (await snapshotWhere(under.client, ({ clusters }) => clusters.some(holds))).clusters[0] as ClusterView;
  const answerAgain = async (hosts: readonly string[]) => {
    for (const host of hosts) await addresses.answersAt(host, logins.get(host)?.address ?? '', logins.get(host));
  };
  /** As a boot does, without any console. */
  const startNodes = (hosts = LOST) => {
    for (const host of hosts) {
      const env = { [LAB_ROOT_VARIABLE]: labRootFor(stateDir), [LAB_HOST_VARIABLE]: host };
      const words = [resources.nodeBundlePath, 'supervise', '--node-dir', nodeDirs.get(host) ?? ''];
      spawn(process.execPath, words, { stdio: 'ignore', env, detached: true }).unref();
    }
  };
  const loseMajority = async () => {
    await under.engine.close();
    for (const host of LOST) await addresses.cutPower(host);
    // A recovery is refused while the survivor still follows a leader.
    await until('node-1 to notice the loss', async () => (await first.status()).leader === 0n);
  };
  const put = (client: EtcdClient, key: string) => until(`a put of ${key}`, () => client.put(key, 'acknowledged'));
  const expectAt = (client: EtcdClient, key: string) => until(`${key} to be there`, () => client.get(key));
  const abandon = async () =>
    ended(
      under.client,
      (await runChange(under.client, { kind: 'abandon', clusterId }, accepting(INTERRUPTION))).operationId,
    );

  it('keeps serving if the disaster recovery was interrupted, and that recovery can then only be abandoned', async () => {
    await loseMajority();
    await killAtStep({ stateDir, resources, work: ['recover', name] }, 'Start node');
    under = await startEngine(stateDir, resources);
    const { hostId = '' } = (await under.client.fleet.get()).hosts[1] ?? {};
    await expect(under.client.hosts.remove({ hostId, isGone: true, confirmName: 'host-2' })).rejects.toMatchObject({
      data: { kind: 'unfinishedChange' },
    });
    await under.engine.close();
    // Its supervisor may run already. It starts only once.
    startNodes(['host-1']);
    await until('node-1 to answer a read', () => first.get('x').then(() => true));
    await expect(first.put('never', 'acknowledged')).rejects.toMatchObject({ kind: 'unavailable' });
    // This is the read of `etcdctl endpoint health`.
    await expect(first.get('health')).rejects.toThrow('writes are refused until');
    await answerAgain(LOST);
    startNodes();
    await put(second, 'beside the recovery');
    await until('node-1 to hear the others', () =>
      first.get('x').then(
        () => false,
        () => true,
      ),
    );
    await expect(first.put('never', 'acknowledged')).rejects.toMatchObject({ kind: 'unavailable' });
    // It also waits after a restart at which the others are silent.
    await until('its note', () => globSync('**/former-quorum.json', { cwd: nodeDirs.get('host-1') }).length > 0);
    for (const host of logins.keys()) await addresses.cutPower(host);
    await answerAgain([...logins.keys()]);
    startNodes(['host-1']);
    await until('node-1 to lead', async () => (await first.status()).leader !== 0n);
    await expect(first.put('never', 'acknowledged')).rejects.toMatchObject({ kind: 'unavailable' });
    startNodes();
    await put(second, 'after the second return');
    under = await startEngine(stateDir, resources);
    await snapshotWhere(under.client, ({ hosts }) => hosts.every(({ sampledAtUnixMs }) => sampledAtUnixMs !== null));
    const { refusals, remedies } = await previewChange(under.client, { kind: 'clusterRecover', clusterId });
    expect([refusals, remedies]).toMatchObject([
      [expect.stringContaining('The lost majority has returned')],
      [{ kind: 'abandonChange' }],
    ]);
    await second.put('after the look', 'acknowledged');
    expect((await abandon()).state).toBe('succeeded');
    await expectAt(first, 'beside the recovery');
    await clusterWhere(({ health, unfinished }) => health.level === 'ok' && unfinished.length === 0);
  });

  it('causes a warning while it is unreachable after a disaster recovery, and the writes that it accepted since can be saved', async () => {
    await loseMajority();
    under = await startEngine(stateDir, resources);
    await succeeded(under.client, (await beginRecovery(under.client, { clusterId, name })).operationId);
    // A sample from before the test write may still say that puts are refused.
    const { health } = await clusterWhere((view) => view.quorum.working === 1 && view.health.level !== 'bad');
    expect(health).toMatchObject({
      level: 'warn',
      detail: expect.stringContaining('node-2 and node-3 may still serve'),
    });

    const early = { clusterId, path: join(stateDir, 'early.backup'), generation: 1, force: false, why: null };
    const { outcome } = await succeeded(under.client, (await under.client.backups.take(early)).operationId);
    expect(outcome).toContain('host-2 and host-3 did not respond, and may have later writes');

    // Without the survivor, nothing tells the former members.
    await under.engine.close();
    await addresses.cutPower('host-1');
    startNodes();
    await put(second, 'after the recovery');
    await answerAgain([...logins.keys()]);
    under = await startEngine(stateDir, resources);
    await clusterWhere(
      ({ unfinished }) => unfinished.filter((text) => text.includes('permanently stopped')).length === 2,
    );
    const { generations } = await under.client.restores.setAside({ clusterId });
    expect(generations.map(({ copies }) => copies.map(({ node, isFormer }) => [node, isFormer]))).toEqual([
      [
        ['node-1', undefined],
        ['node-2', true],
        ['node-3', true],
      ],
    ]);
    const path = join(stateDir, 'former.backup');
    const order = { clusterId, path, generation: 1, force: false, why: null };
    await succeeded(under.client, (await under.client.backups.take(order)).operationId);
    const source = { kind: 'backup', path } as const;
    const restore = await runChange(
      under.client,
      { kind: 'clusterRestore', clusterId, source },
      accepting(deletionOf(name)),
    );
    await succeeded(under.client, restore.operationId);
    await expectAt(first, 'after the recovery');
  });
});
