/**
 * On real hosts with systemd, where files are root's and nodes run as another user: a new authority, a backup, and a cluster restored
 * from it beside the one that it came from. Last, faults in the kernel that outlive their console.
 */
import { readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { Random } from '../../cluster-node/basics/random.ts';
import type { EngineResources } from '../../electron/engine/engine.ts';
import { EtcdClient } from '../../electron/engine/etcd/client.ts';
import { crashSeed } from '../crash/patience.ts';
import { type EngineUnderTest, makeStateDir, startEngine, succeeded } from '../engine/engine-under-test.ts';
import { slowTimeouts } from '../fixtures/light.ts';
import { type Lab, startLab } from '../lab/lab.ts';
import { labObstacle } from '../lab/obstacle.ts';
import { buildLightResources } from './lab-fleet.ts';
import { handshakes, packetRound, tracesOn } from './packet-round.ts';

const obstacle = labObstacle();

describe.skipIf(obstacle !== null)(`certificates and backups (skipped: ${obstacle})`, { timeout: 400_000 }, () => {
  const stateDir = makeStateDir();
  const path = join(stateDir, 'orders.backup');
  let lab: Lab;
  let resources: EngineResources;
  let under: EngineUnderTest;
  let hostIds: string[];
  let clusterId = '';

  beforeAll(async () => {
    lab = await startLab({ hosts: 3 });
    resources = await buildLightResources(join(stateDir, 'dist'));
    under = await startEngine(stateDir, resources, slowTimeouts);
    hostIds = await Promise.all(
      lab.hosts.map(async ({ address, sshPort: port, keyPath }, at) => {
        const auth = { kind: 'key' as const, path: keyPath };
        const { hostId, reachability } = await under.client.hosts.add({
          name: `db${at + 1}`,
          address,
          port,
          user: 'root',
          auth,
        });
        await under.client.hosts.trustKey({ hostId, fingerprint: reachability.offeredKey?.fingerprint ?? '' });
        return hostId;
      }),
    );
    const started = await under.client.clusters.create({ ...place('orders'), peerPort: 2380, clientPort: 2379 });
    clusterId = started.clusterId;
    await succeeded(under.client, started.operationId);
  }, 15 * 60_000);
  afterAll(async () => {
    await under.engine.close();
    await lab.down();
    rmSync(stateDir, { recursive: true, force: true });
  });

  const place = (name: string) => ({
    name,
    hostIds,
    place: 'system' as const,
    dataFolders: Object.fromEntries(hostIds.map((hostId) => [hostId, '/srv/data'])),
  });
  const clientOf = async (id: string, at = 0) => {
    const { endpoints, tls } = await under.client.clusters.access({ clusterId: id });
    const read = (file: string | undefined) => readFileSync(file ?? '', 'utf8');
    return new EtcdClient({
      endpoint: endpoints[at] ?? '',
      tls: { ca: read(tls?.ca), cert: read(tls?.cert), key: read(tls?.key) },
    });
  };
  const valueOf = async (id: string, at: number) => {
    const client = await clientOf(id, at);
    const pair = await client.get('k');
    client.close();
    return pair && [Buffer.from(pair.value).toString(), pair.modRevision];
  };

  it('are replaced with their authority, and stay readable for the node alone', async () => {
    const client = await clientOf(clusterId);
    await client.put('k', 'kept');
    const order = { clusterId, authority: true, hold: false, why: null };
    await succeeded(under.client, (await under.client.clusters.rotateCertificates(order)).operationId);
    await expect(client.get('k')).rejects.toThrow('cannot connect');
    client.close();
    for (const at of [0, 1, 2]) expect(await valueOf(clusterId, at)).toEqual(['kept', expect.anything()]);
    for (const host of lab.hosts)
      expect(await host.root('stat -c "%U:%G %a" /etc/synod/nodes/*/tls/peer.key')).toBe('root:synod 640\n');
    expect(await under.client.clusters.plan({ clusterId })).toMatchObject({ changes: 0, warnings: [] });
  });

  it('are backed up through SSH without the key, and restored into a cluster beside it', async () => {
    const kept = await valueOf(clusterId, 0);
    const key = join(stateDir, 'clusters', clusterId, 'ca.key');
    renameSync(key, `${key}.away`);
    await succeeded(
      under.client,
      (await under.client.backups.take({ clusterId, path, force: false, why: null })).operationId,
    );
    renameSync(`${key}.away`, key);
    // The data disks of the lab's hosts have no room for two.
    const elsewhere = { peerPort: 12_380, clientPort: 12_379, dataFolders: {} };
    const started = await under.client.backups.restore({ ...place('copy'), ...elsewhere, path });
    await succeeded(under.client, started.operationId);
    for (const at of [0, 1, 2]) expect(await valueOf(started.clusterId, at)).toEqual(kept);
    expect(await under.client.clusters.plan({ clusterId: started.clusterId })).toMatchObject({ changes: 0 });
    for (const host of lab.hosts) expect(await host.root('find /var/lib/synod /srv/data -name "seed*"')).toBe('');
  });

  it('are hidden from the node of the other cluster', async () => {
    const seen = await lab
      .host(1)
      .root("for pid in $(systemctl show -P MainPID 'synod-*'); do ls /proc/$pid/root/etc/synod/nodes | wc -l; done");
    expect(seen).toBe('1\n1\n');
  });

  it('go to the folder as the host has mounted it now, without an apply', async () => {
    const { client } = under;
    // The data disks have no room for backups.
    const copy = {
      clusterId: (await client.fleet.get()).clusters.find(({ name }) => name === 'copy')?.clusterId ?? '',
    };
    const onAll = (script: string) => Promise.all(lab.hosts.map((host) => host.root(script)));
    const tested = async () => (await succeeded(client, (await client.backups.test(copy)).operationId)).outcome;
    await onAll('install -d -o synod /mnt/share');
    const store = { kind: 'folder', path: '/mnt/share' } as const;
    await succeeded(client, (await client.backups.configure({ ...copy, store, why: null })).operationId);
    expect(await tested()).toContain('own disk');
    await onAll('mount -t tmpfs share /mnt/share');
    expect(await tested()).not.toContain('own disk');
    expect((await onAll('ls /mnt/share')).join()).toContain('.backup.json');
  });

  it('have rules in the kernel that refuse the clients of one host at one cluster', async () => {
    const { actions, fleet } = under.client;
    const copy = (await fleet.get()).clusters.find(({ name }) => name === 'copy');
    const aim = { clusterId: copy?.clusterId ?? '', nodeIds: [copy?.nodes[0]?.nodeId ?? ''], clients: ['db2'] };
    await succeeded(under.client, (await actions.run({ kind: 'resetClients', ...aim, ttlMs: 600_000 })).operationId);
    const ports = [12_379, 12_380, 2379].map((port) => ({ host: lab.host(1).address, port }));
    const seen = await Promise.all([2, 3].map((from) => handshakes(lab.host(from), ports, 20_000)));
    expect(seen.flat()).toEqual(['ECONNREFUSED', 'ok', 'ok', 'ok', 'ok', 'ok']);
    const destroy = { kind: 'clusterDestroy', clusterId: aim.clusterId, confirmName: 'copy' } as const;
    await succeeded(under.client, (await actions.run(destroy)).operationId);
    expect(await tracesOn(lab.host(1))).toBe('');
  });

  it(`have rules that expire although console, agents and nodes are killed (seed ${crashSeed})`, async () => {
    await under.engine.close();
    onTestFinished(async () => void (under = await startEngine(stateDir, resources)), 60_000);
    const ports = lab.hosts.flatMap(({ address: host }) => [2379, 2380].map((port) => ({ host, port })));
    const site = { hosts: lab.hosts, stateDir, resources, cluster: 'orders', ports };
    await packetRound(site, 'drop packets: follower', new Random(crashSeed));
  });
});
