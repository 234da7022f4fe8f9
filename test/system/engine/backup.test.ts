/** A cluster is backed up under write load, and restored into a new cluster with the same keys and revisions. */
import { execFile } from 'node:child_process';
import { copyFileSync, existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { DemoCluster } from '../../../electron/cli/demo/endpoints.ts';
import { DemoWriter } from '../../../electron/cli/demo/writer.ts';
import { previewChange, runChange } from '../../../electron/contract/change-kinds.ts';
import type { BackupContent } from '../../../electron/contract/changes/backup.ts';
import type { EngineResources } from '../../../electron/engine/engine.ts';
import { EtcdClient } from '../../../electron/engine/hosts/etcd/client.ts';
import { ETCDCTL, hasEtcdctl } from '../../fixtures/etcd/real-etcd.ts';
import { slowTimeouts } from '../../fixtures/light.ts';
import { accepting, INTERRUPTION } from '../../fixtures/engine/changes.ts';
import {
  buildResources,
  cleanUp,
  type EngineUnderTest,
  ended,
  makeStateDir,
  startEngine,
  succeeded,
  withSmallRuntime,
} from '../../fixtures/engine/engine-under-test.ts';
import { killAtStep } from '../../fixtures/engine/kill-engine.ts';
import { printed } from '../../fixtures/engine/printed.ts';

const everything = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };

describe.skipIf(process.platform !== 'linux')('backup and restore', { timeout: 240_000 }, () => {
  const stateDir = makeStateDir();
  const file = join(stateDir, 'orders.backup');
  const clients: EtcdClient[] = [];
  let resources: EngineResources;
  let under: EngineUnderTest;
  let clusterId = '';
  let hostIds: string[] = [];
  let manifest: BackupContent;

  beforeAll(async () => {
    const dist = join(stateDir, 'dist');
    resources = withSmallRuntime(await buildResources(dist), dist);
    under = await startEngine(stateDir, resources, slowTimeouts);
    const { operationId } = await under.client.lab.createTrialCluster({ nodes: 3 });
    clusterId = (await succeeded(under.client, operationId)).clusterId ?? '';
    hostIds = (await under.client.fleet.get()).hosts.map((host) => host.hostId);
  });
  afterAll(async () => {
    for (const client of clients) client.close();
    await under.engine.close();
    await cleanUp(stateDir);
  });

  /** One client a node. */
  const clientsOf = async (id: string) => {
    const { endpoints, tls } = await under.client.clusters.access({ clusterId: id });
    const read = (path: string | undefined) => readFileSync(path ?? '', 'utf8');
    const keys = { ca: read(tls?.ca), cert: read(tls?.cert), key: read(tls?.key) };
    const made = endpoints.map((endpoint) => new EtcdClient({ endpoint, tls: keys }));
    clients.push(...made);
    return made;
  };
  const take = (force = false) => under.client.backups.take({ clusterId, path: file, force, why: 'a test' });
  const restore = (path: string, name: string) =>
    runChange(under.client, { kind: 'clusterRestoreAsNew', path, name, hostIds, peerPort: null, clientPort: null });
  /** All pairs as they were at a revision, with create and mod revision, version and lease. */
  const pairsAt = async (client: EtcdClient, revision: number) =>
    (await client.range({ ...everything, revision: BigInt(revision) })).kvs.map((pair) => ({
      ...pair,
      key: Buffer.from(pair.key).toString('utf8'),
      value: Buffer.from(pair.value).toString('utf8'),
    }));
  const damaged = (at: number) => {
    const path = join(stateDir, 'damaged.backup');
    const bytes = readFileSync(file);
    const place = at < 0 ? bytes.length + at : at;
    bytes[place] = (bytes[place] ?? 0) ^ 1;
    writeFileSync(path, bytes);
    return path;
  };

  it('a backup taken under write load contains every write acknowledged before it', async () => {
    const [client] = await clientsOf(clusterId);
    if (!client) throw new Error('there is no client');
    for (let round = 0; round < 3; round++)
      for (let key = 0; key < 40; key++) await client.put(`a/${key}`, `${round}-${'x'.repeat(2000)}`);
    await client.deleteRange({ key: Buffer.from('a/7') });
    await client.put('a/7', 'again');
    const demo = await DemoCluster.connect(under.client);
    const writer = new DemoWriter(demo.nodes.map((node) => node.client));
    writer.start(3);
    await writer.progress(100, 20_000);
    const before = new Map(writer.acknowledged);
    const operation = await succeeded(under.client, (await take()).operationId);
    await writer.progress(20, 20_000);
    await writer.stop();
    demo.close();
    manifest = await under.client.backups.verify({ path: file });
    expect(operation.outcome).toContain(`revision ${manifest.revision} (slot ${manifest.slot})`);
    expect(manifest).toMatchObject({ clusterId, clusterName: 'demo' });
    expect(statSync(file).mode & 0o777).toBe(0o600);
    const pairs = new Map((await pairsAt(client, manifest.revision)).map(({ key, value }) => [key, value]));
    for (const [key, value] of before) expect(pairs.get(key)).toBe(value);
    expect(await under.client.audit.list({ limit: 1 })).toMatchObject([{ kind: 'clusterBackup', why: 'a test' }]);
  });

  it('a backup overwrites a file only when forced, and leaves no partial file', async () => {
    await expect(take()).rejects.toMatchObject({ data: { kind: 'fileExists' } });
    const was = readFileSync(file);
    copyFileSync(file, `${file}.kept`);
    // As an engine leaves it that is killed on the way.
    const cutOff = join(stateDir, 'other.backup.0123abcd.part');
    writeFileSync(cutOff, was.subarray(0, was.length / 2));
    const { outcome } = await succeeded(under.client, (await take(true)).operationId);
    expect(outcome).toContain(`The same directory contains unfinished backups: ${cutOff} (`);
    rmSync(cutOff);
    expect(readFileSync(file).equals(was)).toBe(false);
    const listed = async () =>
      (await under.client.backups.list({ clusterId })).map(({ isCutOff }) => isCutOff === true);
    expect(await listed()).toEqual([false]);
    writeFileSync(file, was.subarray(0, 100));
    expect(await listed()).toEqual([true]);
    copyFileSync(`${file}.kept`, file);
    expect(readdirSync(stateDir).filter((name) => name.endsWith('.part'))).toEqual([]);
  });

  it('a backup with one flipped bit is refused before any cluster is created', async () => {
    for (const at of [0, 100, 70_000, -100, -20, -1]) {
      const path = damaged(at);
      await expect(under.client.backups.verify({ path }), `bit at ${at}`).rejects.toMatchObject({
        data: { kind: 'badBackup' },
      });
      await expect(restore(path, 'copy')).rejects.toMatchObject({ data: { kind: 'badBackup' } });
    }
    expect((await under.client.fleet.get()).clusters.map((cluster) => cluster.name)).toEqual(['demo']);
  });

  it('an interrupted restore into a new cluster resumes, and keeps all keys and revisions', async () => {
    await under.engine.close();
    await killAtStep({ stateDir, resources, work: ['restore', 'copy', file] }, 'Start node');
    under = await startEngine(stateDir, resources, slowTimeouts);
    const started = await restore(file, 'copy');
    expect(started.manifest).toEqual(manifest);
    const operation = await succeeded(under.client, started.operationId);
    expect(operation.outcome).toMatch(/copy is serving on 3 nodes/);
    const [from] = await clientsOf(clusterId);
    const restored = await clientsOf(started.clusterId);
    if (!from) throw new Error('there is no client');
    const wanted = await pairsAt(from, manifest.revision);
    const earlier = await pairsAt(from, 60);
    expect(wanted.length).toBeGreaterThan(140);
    for (const to of restored) {
      expect(await pairsAt(to, manifest.revision)).toEqual(wanted);
      expect(await pairsAt(to, 60)).toEqual(earlier);
    }
    const put = await restored[0]?.put('a/new', 'x');
    expect(Number(put?.header?.revision)).toBeGreaterThan(manifest.revision);
    expect(put?.header?.clusterId).not.toBe((await from.put('a/other', 'y')).header?.clusterId);
    expect(await previewChange(under.client, { kind: 'clusterApply', cluster: started.clusterId })).toMatchObject({
      changes: 0,
      warnings: [],
    });
    expect(existsSync(join(stateDir, 'clusters', started.clusterId, 'seed.snapshot'))).toBe(false);
    for (const { home } of (await under.client.lab.status()).hosts)
      for (const node of readdirSync(join(home, '.synod/nodes')))
        expect(readdirSync(join(home, '.synod/nodes', node))).not.toContain('seed.snapshot');
    const again = await ended(
      under.client,
      (await runChange(under.client, { kind: 'clusterRestart', clusterId: started.clusterId })).operationId,
    );
    expect(again.state).toBe('succeeded');
    expect(await pairsAt(restored[1] as EtcdClient, manifest.revision)).toEqual(wanted);
  });

  it.skipIf(!hasEtcdctl)('a snapshot saved by etcdctl is restored with a raised revision (needs etcdctl)', async () => {
    const { endpoints, tls } = await under.client.clusters.access({ clusterId });
    const path = join(stateDir, 'nightly.db');
    const access = [`--endpoints=${endpoints[0]}`, `--cacert=${tls?.ca}`, `--cert=${tls?.cert}`, `--key=${tls?.key}`];
    await promisify(execFile)(ETCDCTL, [...access, 'snapshot', 'save', path]);
    const place = { name: 'raised', hostIds: hostIds.slice(0, 1), peerPort: null, clientPort: null };
    const started = await runChange(under.client, { kind: 'clusterRestoreAsNew', ...place, path, revisionBump: 5e9 });
    expect(started.manifest).toMatchObject({ format: 'etcd' });
    await succeeded(under.client, started.operationId);
    const { revision } = started.manifest;
    const [from] = await clientsOf(clusterId);
    for (const to of await clientsOf(started.clusterId)) {
      expect(await pairsAt(to, revision + 5e9)).toEqual(await pairsAt(from as EtcdClient, revision));
      await expect(pairsAt(to, revision)).rejects.toThrow('compacted');
    }
    expect(await previewChange(under.client, { kind: 'clusterApply', cluster: started.clusterId })).toMatchObject({
      changes: 0,
    });
  });

  it('the last surviving node can be backed up with the option that the error suggests', async () => {
    const nodes = (await under.client.fleet.get()).clusters.find((one) => one.clusterId === clusterId)?.nodes ?? [];
    const [left, ...gone] = nodes;
    for (const { nodeId } of gone)
      await succeeded(
        under.client,
        (await runChange(under.client, { kind: 'nodeStop', clusterId, nodeId }, accepting(INTERRUPTION))).operationId,
      );
    const advice = `--as-known-by ${left?.name}`;
    const { failure } = await ended(under.client, (await take(true)).operationId);
    expect(failure).toMatchObject({ kind: 'backupFailed' });
    expect(printed(failure)).toContain(advice);
    const removing = { kind: 'remove', clusterId, nodeId: gone[0]?.nodeId ?? '' } as const;
    expect(printed(await previewChange(under.client, { kind: 'membersChange', change: removing }))).toContain(advice);
    const rescued = join(stateDir, 'rescued.backup');
    const order = { clusterId, path: rescued, force: false, asKnownBy: left?.nodeId ?? '', why: null };
    const { outcome } = await succeeded(under.client, (await under.client.backups.take(order)).operationId);
    expect(outcome).toContain('later changes may be missing');
    expect((await under.client.backups.verify({ path: rescued })).revision).toBeGreaterThan(manifest.revision);
  });
});
