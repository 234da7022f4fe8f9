/** A cluster of three that an engine has created on lab hosts, for clients that go through an expiry, a restore and a recovery. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { runChange } from '../../../electron/contract/change-kinds.ts';
import type { SettingsChange } from '../../../electron/contract/model/settings.ts';
import { accepting, deletionOf, INTERRUPTION } from '../../fixtures/engine/changes.ts';
import {
  buildResources,
  cleanUp,
  makeStateDir,
  startEngine,
  succeeded,
  withSmallRuntime,
} from '../../fixtures/engine/engine-under-test.ts';
import { expireCertificates } from '../../fixtures/engine/expired.ts';
import { LabAddresses } from '../../fixtures/engine/lab-addresses.ts';
import { beginRecovery } from '../../fixtures/engine/recovery.ts';
import { slowTimeouts } from '../../fixtures/light.ts';
import { until } from '../../fixtures/until.ts';
import { AnyClient } from '../../fixtures/etcd/any-call.ts';

const NAME = 'orders';
const MORTAL = ['host-2', 'host-3'];

export type ManagedCluster = Awaited<ReturnType<typeof createManagedCluster>>;

export async function createManagedCluster(settings: SettingsChange = {}) {
  const stateDir = makeStateDir();
  const dist = join(stateDir, 'dist');
  const { engine, client } = await startEngine(
    stateDir,
    withSmallRuntime(await buildResources(dist), dist),
    slowTimeouts,
  );
  const addresses = new LabAddresses(stateDir);
  const done = async (started: Promise<{ operationId: string }>) => succeeded(client, (await started).operationId);
  const close = async () => {
    await engine.close();
    addresses.close();
    await cleanUp(stateDir);
  };
  const create = async () => {
    await done(client.lab.up({ hosts: 3 }));
    const { hosts } = await client.fleet.get();
    // This process serves SSH for two hosts, so that they can lose their power.
    for (const { hostId, name, address } of hosts.filter((host) => MORTAL.includes(host.name)))
      await runChange(client, { kind: 'hostChange', hostId, ...(await addresses.answersAt(name, address)) });
    const hostIds = hosts.map(({ hostId }) => hostId);
    return done(
      runChange(client, { kind: 'clusterCreate', name: NAME, hostIds, peerPort: null, clientPort: null, settings }),
    );
  };
  const created = await create().catch((error: unknown) => close().then(() => Promise.reject(error)));
  const clusterId = created.clusterId ?? '';
  const { endpoints, tls } = await client.clusters.access({ clusterId });
  const read = (path = '') => readFileSync(path, 'utf8');
  const path = join(stateDir, 'night.backup');
  const nodes = async () => (await client.fleet.get()).clusters[0]?.nodes ?? [];
  const leader = () => until('a leader', async () => (await nodes()).find(({ condition }) => condition === 'leader'));
  return {
    close,
    client,
    clusterId,
    /** What clients are given once, by the names of docs/clients/clients.md. */
    files: { 'ca.pem': read(tls?.ca), 'client.pem': read(tls?.cert), 'client.key': read(tls?.key) },
    /** "address:port". The leader is first, so clients that use one node at a time lose theirs with it. */
    async endpoints(): Promise<string[]> {
      const { nodeId } = await leader();
      const at = (await nodes()).findIndex((node) => node.nodeId === nodeId);
      const all = endpoints.map((endpoint) => new URL(endpoint).host);
      return [...all.slice(at), ...all.slice(0, at)];
    },
    async connectAs(user: string): Promise<AnyClient> {
      const { tls: files } = await client.clusters.access({ clusterId, user });
      return new AnyClient({
        endpoint: endpoints[0] ?? '',
        tls: { ca: read(files?.ca), cert: read(files?.cert), key: read(files?.key) },
      });
    },
    /** It stays down until `heal`. */
    killLeader: async () =>
      done(
        runChange(
          client,
          { kind: 'kill', clusterId, nodeIds: [(await leader()).nodeId], ttlMs: 300_000 },
          accepting(INTERRUPTION),
        ),
      ),
    heal: () => done(runChange(client, { kind: 'healAll', clusterId }, accepting(INTERRUPTION))),
    /** The nodes' certificates expire, and all connections end, as they would one by one. */
    async expire(): Promise<void> {
      const running = await until('all nodes', async () => {
        const all = await nodes();
        return all.every(({ sample }) => sample !== null) && all;
      });
      const homes = (await client.lab.status()).hosts.map(({ home }) => home);
      await expireCertificates({ stateDir, cluster: { clusterId, nodes: running }, homes }, 'nodes');
      for (const { sample } of running) if (sample !== null) process.kill(sample.pid, 'SIGKILL');
    },
    renew: () => done(runChange(client, { kind: 'certificatesRotate', clusterId, authority: false })),
    backUp: () => done(client.backups.take({ clusterId, path, force: true, why: null })),
    restore: () =>
      done(
        runChange(
          client,
          { kind: 'clusterRestore', clusterId, source: { kind: 'backup', path } },
          accepting(deletionOf(NAME)),
        ),
      ),
    async loseMajorityAndRecover(): Promise<void> {
      for (const host of MORTAL) await addresses.cutPower(host);
      // The last samples of the dead nodes still name a leader, and a recovery is refused while any node does.
      await until('no sign of a leader', async () => (await nodes()).every(({ sample }) => !sample?.believedLeader));
      await done(until('a recovery', () => beginRecovery(client, { clusterId, name: NAME })));
    },
  };
}
