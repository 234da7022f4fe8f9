/**
 * Changes to clusters in system mode, where root owns the files and nodes run as another user: a new CA, a move to
 * another disk, restores, packet faults that outlive their console, and a host that loses power.
 */
import { readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { Random } from '../../../cluster-node/shared/basics/random.ts';
import { type ChangeRequestOf, previewChange, runChange } from '../../../electron/contract/change-kinds.ts';
import type { MembershipChange } from '../../../electron/contract/changes/members.ts';
import type { NodeView } from '../../../electron/contract/model/model.ts';
import type { EngineResources } from '../../../electron/engine/engine.ts';
import { EtcdClient } from '../../../electron/engine/hosts/etcd/client.ts';
import { crashSeed } from '../../fixtures/crash/patience.ts';
import { acceptAndRun, accepting, deletionOf, INTERRUPTION, LOCKOUT } from '../../fixtures/engine/changes.ts';
import {
  changeMembers,
  type EngineUnderTest,
  makeStateDir,
  snapshotWhere,
  startEngine,
  succeeded,
} from '../../fixtures/engine/engine-under-test.ts';
import { slowTimeouts } from '../../fixtures/light.ts';
import type { LabHost } from '../../lab/host.ts';
import { type Lab, startLab } from '../../lab/lab.ts';
import { labObstacle } from '../../lab/obstacle.ts';
import { addLabHost, buildLightResources } from '../../fixtures/hosts/lab-fleet.ts';
import { handshakes, packetRound, tracesOn } from './packet-round.ts';

const obstacle = labObstacle();

describe.skipIf(obstacle !== null)(`a system-wide cluster (skipped: ${obstacle})`, { timeout: 400_000 }, () => {
  const stateDir = makeStateDir();
  const path = join(stateDir, 'orders.backup');
  let lab: Lab;
  /** The hosts of the cluster at its creation. */
  let first: LabHost[];
  let resources: EngineResources;
  let under: EngineUnderTest;
  let hostIds: string[];
  let clusterId = '';

  beforeAll(async () => {
    lab = await startLab({ hosts: 4 });
    resources = await buildLightResources(join(stateDir, 'dist'));
    under = await startEngine(stateDir, resources, slowTimeouts);
    hostIds = await Promise.all(
      lab.hosts.map((host) => addLabHost(under.client, host, { name: `db${host.number}`, user: 'root' })),
    );
    first = lab.hosts.slice(0, 3);
    const started = await runChange(under.client, {
      kind: 'clusterCreate',
      ...place('orders'),
      peerPort: 2380,
      clientPort: 2379,
    });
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
    hostIds: hostIds.slice(0, 3),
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

  const hostId = (number: number) => hostIds[number - 1] ?? '';
  const clusterOf = async (id: string) => {
    const found = (await under.client.fleet.get()).clusters.find((one) => one.clusterId === id);
    if (found === undefined) throw new Error(`there is no cluster ${id}`);
    return found;
  };
  const nodeOn = async (id: string, number: number) => {
    const { nodes, leaving } = await clusterOf(id);
    return [...nodes, ...leaving].find((node) => node.hostId === hostId(number))?.nodeId ?? '';
  };
  const done = async (change: MembershipChange) =>
    succeeded(under.client, (await changeMembers(under.client, change)).operationId);
  const nothingToDo = async (id: string) =>
    expect(await previewChange(under.client, { kind: 'clusterApply', cluster: id })).toMatchObject({
      changes: 0,
      refusals: [],
    });
  const valuesOf = (id: string) => Promise.all([0, 1, 2].map(async (at) => (await valueOf(id, at))?.[0]));

  it('gets a new CA, and its private keys stay readable only by root and the node', async () => {
    const client = await clientOf(clusterId);
    await client.put('k', 'kept');
    const request = { kind: 'certificatesRotate', clusterId, authority: true, finish: true } as const;
    await succeeded(under.client, (await runChange(under.client, request, accepting(LOCKOUT))).operationId);
    await expect(client.get('k')).rejects.toThrow('cannot connect');
    client.close();
    for (const at of [0, 1, 2]) expect(await valueOf(clusterId, at)).toEqual(['kept', expect.anything()]);
    for (const host of first)
      expect(await host.root('stat -c "%U:%G %a" /etc/synod/nodes/*/tls/peer.key')).toBe('root:synod 640\n');
    expect(await previewChange(under.client, { kind: 'clusterApply', cluster: clusterId })).toMatchObject({
      changes: 0,
      warnings: [],
    });
  });

  it("moves a node's data to the system disk and back, with the same owner and mode", async () => {
    const nodeId = await nodeOn(clusterId, 1);
    const host = lab.host(1);
    const before = await host.root('stat -c "%U:%G %a" /srv/data/synod/*/data');
    await done({ kind: 'move', clusterId, nodeId, dataFolder: null });
    expect(await host.root('ls -A /srv/data | grep -v lost+found || true')).toBe('');
    expect(await host.root(`stat -c "%U:%G %a" /var/lib/synod/*/data`)).toBe(before);
    await nothingToDo(clusterId);
    await done({ kind: 'move', clusterId, nodeId, dataFolder: '/srv/data' });
    await nothingToDo(clusterId);
    expect(await valuesOf(clusterId)).toEqual(['kept', 'kept', 'kept']);
  });

  it('is backed up over SSH without the CA key, and restored as a new cluster that can add a node', async () => {
    const kept = await valueOf(clusterId, 0);
    const key = join(stateDir, 'clusters', clusterId, 'ca.key');
    renameSync(key, `${key}.away`);
    await succeeded(
      under.client,
      (await under.client.backups.take({ clusterId, path, force: false, why: null })).operationId,
    );
    renameSync(`${key}.away`, key);
    // The data disks of the lab's hosts have no room for two.
    const elsewhere = { hostIds: [hostId(1)], peerPort: 12_380, clientPort: 12_379, dataFolders: {} };
    const started = await runChange(under.client, {
      kind: 'clusterRestoreAsNew',
      ...place('copy'),
      ...elsewhere,
      path,
    });
    await succeeded(under.client, started.operationId);
    const id = started.clusterId;
    await done({ kind: 'add', clusterId: id, hostId: hostId(2), dataFolder: null, peerPort: null, clientPort: null });
    for (const at of [0, 1]) expect(await valueOf(id, at)).toEqual(kept);
    const config = await lab.host(2).root(`cat /etc/synod/nodes/${await nodeOn(id, 2)}/config.json`);
    expect(JSON.parse(config)).toMatchObject({ joining: { peerPort: 12_380 } });
    expect(config).not.toContain('seed');
    await nothingToDo(id);
    for (const host of first) expect(await host.root('find /var/lib/synod /srv/data -name "seed*"')).toBe('');
  });

  it('is restored from a backup in place, and rolled back to the kept pre-restore data, which root owns', async () => {
    const { fleet } = under.client;
    const id = (await fleet.get()).clusters.find(({ name }) => name === 'copy')?.clusterId ?? '';
    const confirmed = async (request: ChangeRequestOf<'clusterRestore' | 'setAsideDelete'>) =>
      succeeded(under.client, (await runChange(under.client, request, accepting(deletionOf('copy')))).operationId);
    const onBoth = async (script: string) =>
      (await Promise.all([1, 2].map((at) => lab.host(at).root(script)))).join('');
    const client = await clientOf(id);
    await client.put('k', 'later');
    client.close();
    await confirmed({ kind: 'clusterRestore', clusterId: id, source: { kind: 'backup', path } });
    for (const at of [0, 1]) expect((await valueOf(id, at))?.[0]).toBe('kept');
    expect(await onBoth('find /var/lib/synod/n-* ! -user synod')).toBe('');
    await onBoth('cd /var/lib/synod/*/data/generation-1 && chown root:root . superseded');
    const source = { kind: 'setAside', generation: null } as const;
    await confirmed({ kind: 'clusterRestore', clusterId: id, source });
    for (const at of [0, 1]) expect((await valueOf(id, at))?.[0]).toBe('later');
    await confirmed({ kind: 'setAsideDelete', clusterId: id });
    expect(await onBoth('find /var/lib/synod -name "generation-*"')).toBe('');
    await nothingToDo(id);
  });

  it("has its node's configuration hidden from another cluster's node on the same host", async () => {
    const seen = await lab
      .host(1)
      .root("for pid in $(systemctl show -P MainPID 'synod-*'); do ls /proc/$pid/root/etc/synod/nodes | wc -l; done");
    expect(seen).toBe('1\n1\n');
  });

  it('writes backups to a directory that was mounted later, without being reconfigured', async () => {
    const { client } = under;
    // The data disks have no room for backups.
    const copy = {
      clusterId: (await client.fleet.get()).clusters.find(({ name }) => name === 'copy')?.clusterId ?? '',
    };
    const onAll = (script: string) => Promise.all(first.map((host) => host.root(script)));
    const tested = async () => (await succeeded(client, (await client.backups.test(copy)).operationId)).outcome;
    const store = { kind: 'folder', path: '/mnt/share' } as const;
    const { outcome } = await succeeded(
      client,
      (await runChange(client, { kind: 'backupSettings', ...copy, store })).operationId,
    );
    expect(outcome).toContain('Warning: /mnt/share cannot be read on');
    // The sender's sandbox must let it give the group to what it creates.
    await onAll('groupadd -g 4000 backups && usermod -aG backups synod');
    await onAll('mkdir /mnt/share && mount -t tmpfs -o gid=4000,mode=770 share /mnt/share');
    await expect(tested()).rejects.toThrow('not shared');
    const files = await onAll("find /mnt/share -name '*.backup' -printf '%m %g\\n'");
    expect(new Set(files.join('\n').match(/.+/g))).toEqual(new Set(['640 backups']));
    await onAll('groupdel backups');
  });

  it('can have a packet filter fault injected that resets only the client connections from one host, and only on its own port', async () => {
    const { fleet } = under.client;
    const copy = (await fleet.get()).clusters.find(({ name }) => name === 'copy');
    const aim = { clusterId: copy?.clusterId ?? '', nodeIds: [copy?.nodes[0]?.nodeId ?? ''], clients: ['db2'] };
    const fault = { kind: 'resetClients', ...aim, ttlMs: 600_000 } as const;
    await succeeded(under.client, (await runChange(under.client, fault, accepting(INTERRUPTION))).operationId);
    const ports = [12_379, 12_380, 2379].map((port) => ({ host: lab.host(1).address, port }));
    const seen = await Promise.all([2, 3].map((from) => handshakes(lab.host(from), ports, 20_000)));
    expect(seen.flat()).toEqual(['ECONNREFUSED', 'ok', 'ok', 'ok', 'ok', 'ok']);
    const destroy = { kind: 'clusterDestroy', clusterId: aim.clusterId } as const;
    // The previous test has left the backup destination unreadable, so no last backup is possible.
    await succeeded(under.client, (await acceptAndRun(under.client, destroy)).operationId);
    expect(await tracesOn(lab.host(1))).toBe('');
  });

  it(`has injected packet filter faults that expire although the console, its host agents and nodes are killed (seed ${crashSeed})`, async () => {
    await under.engine.close();
    onTestFinished(async () => void (under = await startEngine(stateDir, resources)), 60_000);
    const ports = first.flatMap(({ address: host }) => [2379, 2380].map((port) => ({ host, port })));
    const site = { hosts: first, stateDir, resources, cluster: 'orders', ports };
    await packetRound(site, 'drop packets: follower', new Random(crashSeed));
  });

  it("replaces a powered-off host's node, which is harmless on its return and is then cleaned up", async () => {
    const host = lab.host(2);
    const nodeId = await nodeOn(clusterId, 2);
    await host.cut();
    const isUnheard = (node: NodeView) => node.nodeId === nodeId && node.condition === 'unknown';
    // Only then it is sure that the two others have a leader: theirs may have been the one without power.
    await snapshotWhere(
      under.client,
      ({ clusters: [cluster] }) => cluster?.quorum.working === 2 && cluster.nodes.some(isUnheard),
    );
    const change = { clusterId, nodeId, hostId: hostId(4), dataFolder: '/srv/data', peerPort: null, clientPort: null };
    const operation = await done({ kind: 'replace', ...change });
    expect(operation.outcome).toMatch(/node-4 on db4 has replaced node-2 as a voter.*db2 was not cleaned up/);
    expect((await clusterOf(clusterId)).unfinished.join(' ')).toContain('node-2 on db2 was removed');
    await nothingToDo(clusterId);
    await host.boot();
    // It runs, and is not ready: nobody lets it take part.
    expect(await host.root('systemctl list-units --no-legend "synod-*"')).toMatch(/loaded activating|loaded active/);
    await snapshotWhere(under.client, ({ hosts }) => hosts[1]?.reachability.state === 'reachable');
    expect((await clusterOf(clusterId)).quorum).toMatchObject({ voters: 3, working: 3 });
    expect(await valuesOf(clusterId)).toEqual(['kept', 'kept', 'kept']);
    const cleaned = await done({ kind: 'remove', clusterId, nodeId });
    expect(cleaned.outcome).toMatch(/deleted from db2\. db2 matches its state before/);
    expect((await clusterOf(clusterId)).leaving).toEqual([]);
  });
});
