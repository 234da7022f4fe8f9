/** Two consoles each recover one cluster on a different host. The operator follows the status, and etcdctl checks. */
import { execFile, spawn } from 'node:child_process';
import { cpSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { LAB_ROOT_VARIABLE } from '../../../cluster-node/shared/contract/host/host-layout.ts';
import { runChange } from '../../../electron/contract/change-kinds.ts';
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import type { EngineResources } from '../../../electron/engine/engine.ts';
import { labRootFor } from '../../../electron/engine/hosts/lab/lab-place.ts';
import { LAB_HOST_VARIABLE, labLayout } from '../../../electron/engine/hosts/lab/lab-state.ts';
import { accepting, deletionOf, INTERRUPTION } from '../../fixtures/engine/changes.ts';
import {
  buildResources,
  cleanUp,
  type EngineUnderTest,
  makeStateDir,
  snapshotWhere,
  startEngine,
  succeeded,
  withSmallRuntime,
} from '../../fixtures/engine/engine-under-test.ts';
import { LabAddresses } from '../../fixtures/engine/lab-addresses.ts';
import { beginRecovery } from '../../fixtures/engine/recovery.ts';
import { trusted } from '../../fixtures/engine/two-consoles.ts';
import { ETCDCTL, hasEtcdctl } from '../../fixtures/etcd/real-etcd.ts';
import { freePorts } from '../../fixtures/free-ports.ts';
import { slowTimeouts } from '../../fixtures/light.ts';
import { until } from '../../fixtures/until.ts';

const HOSTS = ['host-1', 'host-2', 'host-3'] as const;
type Host = (typeof HOSTS)[number];

const runs = process.platform === 'linux' && hasEtcdctl;

describe.skipIf(!runs)('two diverged recoveries of the same cluster (needs etcdctl)', { timeout: 300_000 }, () => {
  const [annDir, bobDir] = [makeStateDir(), makeStateDir()];
  const addresses = new LabAddresses(annDir);
  const lab = labLayout(labRootFor(annDir));
  const [name, passphrase] = ['orders', 'a long passphrase'];
  const logins = new Map<string, { address: string; port: number }>();
  let resources: EngineResources;
  let desk: EngineUnderTest;
  let clusterId = '';
  let endpoints: string[] = [];
  let tlsOptions: string[] = [];

  const etcdctl = (host: Host, ...words: string[]) =>
    promisify(execFile)(ETCDCTL, [`--endpoints=${endpoints[HOSTS.indexOf(host)]}`, ...tlsOptions, ...words]);
  const put = (host: Host, key: string) => until(`a put of ${key}`, () => etcdctl(host, 'put', key, 'v'), 60_000);
  const keysOn = async (host: Host) =>
    (await until('a read', () => etcdctl(host, 'get', 'k/', '--prefix', '--keys-only'))).stdout.match(/\S+/g);
  const clusterWhere = async (holds: (cluster: ClusterView) => boolean) =>
    (await snapshotWhere(desk.client, ({ clusters }) => clusters.some(holds))).clusters[0] as ClusterView;
  const hostIdOf = async (host?: string) =>
    (await desk.client.fleet.get()).hosts.find((one) => one.name === host)?.hostId ?? '';
  const done = async (begun: Promise<{ operationId: string }>) => succeeded(desk.client, (await begun).operationId);

  /** Closes the console, leaves only these hosts on, and opens a console. */
  async function moveTo(stateDir: string, hosts: readonly Host[]): Promise<void> {
    await desk.engine.close();
    for (const host of HOSTS) await addresses.cutPower(host);
    for (const host of hosts) {
      await addresses.answersAt(host, logins.get(host)?.address ?? '', logins.get(host));
      const nodes = join(lab.home(host), '.synod/nodes');
      const env = { [LAB_ROOT_VARIABLE]: labRootFor(annDir), [LAB_HOST_VARIABLE]: host };
      const words = [resources.nodeBundlePath, 'supervise', '--node-dir', join(nodes, readdirSync(nodes)[0] ?? '')];
      spawn(process.execPath, words, { stdio: 'ignore', env, detached: true }).unref();
    }
    desk = await startEngine(stateDir, resources, slowTimeouts);
  }

  beforeAll(async () => {
    const dist = join(annDir, 'dist');
    resources = withSmallRuntime(await buildResources(dist), dist);
    desk = await startEngine(annDir, resources, slowTimeouts);
    const { client } = desk;
    await done(client.lab.up({ hosts: HOSTS.length }));
    // This process serves SSH for the hosts, so that they can be lost one by one.
    for (const { hostId, name: host, address } of (await client.fleet.get()).hosts) {
      logins.set(host, await addresses.answersAt(host, address));
      await runChange(client, { kind: 'hostChange', hostId, ...logins.get(host) });
    }
    const { hosts } = await client.fleet.get();
    const [peerPort = null, clientPort = null] = await freePorts(2);
    const request = { name, hostIds: hosts.map(({ hostId }) => hostId), peerPort, clientPort };
    clusterId = (await done(runChange(client, { kind: 'clusterCreate', ...request }))).clusterId ?? '';
    const { tls, ...access } = await client.clusters.access({ clusterId });
    endpoints = access.endpoints;
    tlsOptions = Object.entries({ cacert: tls?.ca, cert: tls?.cert, key: tls?.key }).map(([option, file = '']) => {
      cpSync(file, join(dist, option));
      return `--${option}=${join(dist, option)}`;
    });
    await put('host-1', 'k/before');
    for (const host of HOSTS) await keysOn(host);

    const { sealed } = await client.clusters.exportKeys({ clusterId, passphrase });
    await desk.engine.close();
    desk = await startEngine(bobDir, resources, slowTimeouts);
    for (const { name: host, address, port, user, auth } of hosts)
      await trusted(desk.client, { name: host, address, port, user, auth });
    await desk.client.clusters.importKeys({ sealed, passphrase });
    const asked = { hostIds: [await hostIdOf('host-1')], cluster: null, authority: null };
    await desk.client.clusters.adopt({ ...asked, digest: (await desk.client.clusters.previewAdoption(asked)).digest });
  }, 180_000);
  afterAll(async () => {
    await desk.engine.close().catch(() => undefined);
    addresses.close();
    await cleanUp(annDir);
    rmSync(bobDir, { recursive: true, force: true });
  });

  it('are reduced to one cluster, and a saved file restores the writes of the discarded one', async () => {
    for (const [stateDir, host] of [
      [annDir, 'host-1'],
      [bobDir, 'host-2'],
    ] as const) {
      await moveTo(stateDir, [host]);
      await clusterWhere(({ hasLostMajority }) => hasLostMajority === true);
      await done(beginRecovery(desk.client, { clusterId, name }));
      await put(host, `k/on-${host}`);
    }
    await moveTo(annDir, HOSTS);
    for (const host of ['host-1', 'host-2'] as const) await put(host, `k/later-on-${host}`);

    const { remedies = [] } = await clusterWhere(
      (view) => view.remedies?.some(({ kind }) => kind === 'keepClusterOnHost') === true,
    );
    const hostId = await hostIdOf(remedies.find(({ kind }) => kind === 'keepClusterOnHost')?.host);
    const confirmed = accepting(deletionOf(name));
    const { outcome } = await done(runChange(desk.client, { kind: 'clusterKeep', clusterId, hostId }, confirmed));
    await put('host-2', 'k/afterwards');
    expect(await keysOn('host-2')).toEqual(['k/afterwards', 'k/before', 'k/later-on-host-2', 'k/on-host-2']);
    await expect(etcdctl('host-1', '--command-timeout=2s', 'put', 'k/never', 'v')).rejects.toThrow('deadline');

    // The first cluster's remaining node is replaced as the status advises, by the other console.
    await desk.engine.close();
    desk = await startEngine(bobDir, resources, slowTimeouts);
    const isOnFirst = ({ kind, host }: (typeof remedies)[number]) => kind === 'replaceNode' && host === 'host-1';
    const { leaving } = await clusterWhere((view) => view.remedies?.some(isOnFirst) === true);
    const { nodeId = '' } = leaving.find((one) => one.name === 'node-1') ?? {};
    const place = { hostId: await hostIdOf('host-1'), peerPort: null, clientPort: null, dataFolder: null };
    const change = { kind: 'replace', clusterId, nodeId, ...place } as const;
    await done(
      runChange(desk.client, { kind: 'membersChange', change }, accepting(INTERRUPTION, deletionOf('node-1'))),
    );

    const source = { kind: 'backup', path: /saved to (\S+\.backup)/.exec(outcome ?? '')?.[1] ?? '' } as const;
    await done(runChange(desk.client, { kind: 'clusterRestore', clusterId, source }, confirmed));
    expect(await keysOn('host-2')).toEqual(['k/before', 'k/later-on-host-1', 'k/on-host-1']);
  });
});
