/**
 * A cluster is restored in place while its console is killed, and while its nodes cannot start. Clients keep their
 * certificates.
 * Other cases are in test/system/simulation/core/stories/restore.ts.
 */
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { PutRequest } from '../../../cluster-node/shared/contract/etcd/rpc.ts';
import { previewChange, runChange } from '../../../electron/contract/change-kinds.ts';
import type { RestoreSource } from '../../../electron/contract/changes/restore.ts';
import type { EngineResources } from '../../../electron/engine/engine.ts';
import { EtcdClient } from '../../../electron/engine/hosts/etcd/client.ts';
import { slowTimeouts } from '../../fixtures/light.ts';
import { until } from '../../fixtures/until.ts';
import { accepting, deletionOf } from '../../fixtures/engine/changes.ts';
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
import { LabAddresses } from '../../fixtures/engine/lab-addresses.ts';

const BACKED_UP = { 'k/changed': 'old', 'k/deleted': 'old', 'k/same': 'old' };

describe.skipIf(process.platform !== 'linux')('restoring a backup over a live cluster', { timeout: 240_000 }, () => {
  const stateDir = makeStateDir();
  const addresses = new LabAddresses(stateDir);
  const path = join(stateDir, 'night.backup');
  const backup = { kind: 'backup', path } as const;
  const before = { kind: 'setAside', generation: null } as const;
  let resources: EngineResources;
  let under: EngineUnderTest;
  let clusterId = '';
  /** One for each node, with the files from before the first restore. */
  let clients: [EtcdClient, ...EtcdClient[]];
  let nodeDirs: string[] = [];
  /** Granted before the backup, with the key `held`. */
  let lease = 0n;

  beforeAll(async () => {
    const dist = join(stateDir, 'dist');
    resources = withSmallRuntime(await buildResources(dist), dist);
    under = await startEngine(stateDir, resources, slowTimeouts);
    const { client } = under;
    await succeeded(client, (await client.lab.up({ hosts: 3 })).operationId);
    const { hosts } = await client.fleet.get();
    const request = { name: 'orders', hostIds: hosts.map(({ hostId }) => hostId), peerPort: null, clientPort: null };
    clusterId =
      (await succeeded(client, (await runChange(client, { kind: 'clusterCreate', ...request })).operationId))
        .clusterId ?? '';
    const { endpoints, tls: files } = await client.clusters.access({ clusterId });
    const read = (file = '') => readFileSync(file, 'utf8');
    const tls = { ca: read(files?.ca), cert: read(files?.cert), key: read(files?.key) };
    clients = endpoints.map((endpoint) => new EtcdClient({ endpoint, tls })) as typeof clients;
    nodeDirs = (await client.lab.status()).hosts.map(({ home }) => {
      return join(home, '.synod/nodes', readdirSync(join(home, '.synod/nodes'))[0] ?? '');
    });
    for (const [key, value] of Object.entries(BACKED_UP)) await put(key, value);
    lease = await clients[0].grantLease(3600);
    const held = PutRequest.create({ key: Buffer.from('held'), lease });
    await clients[0].txn({ compare: [], success: [{ request: { $case: 'requestPut', value: held } }], failure: [] });
    await succeeded(client, (await client.backups.take({ clusterId, path, force: false, why: null })).operationId);
  });
  afterAll(async () => {
    for (const client of clients) client.close();
    await under.engine.close();
    await cleanUp(stateDir);
  });

  /** Returns the revision. */
  const put = async (key: string, value: string) =>
    Number((await until(`a put of ${key}`, () => clients[0].put(key, value))).header?.revision);
  const keysAt = async (client: EtcdClient) => {
    const { kvs, header } = await until('a read', () =>
      client.range({ key: Buffer.from('k/'), rangeEnd: Buffer.from('k0') }),
    );
    const pairs = kvs.map(({ key, value }) => [Buffer.from(key).toString(), Buffer.from(value).toString()] as const);
    return { keys: Object.fromEntries(pairs), revision: Number(header?.revision) };
  };
  const expectServed = async (keys: object, { above }: { above: number }) => {
    for (const client of clients) {
      const found = await keysAt(client);
      expect(found.keys).toEqual(keys);
      expect(found.revision).toBeGreaterThan(above);
    }
  };
  const expectLeaseLeftToExpire = async () => {
    for (const client of clients) expect(await client.renewLease(lease)).toBe(false);
    expect((await clients[0].get('held'))?.lease).toBe(lease);
    expect(await clients[0].renewLease(await clients[0].grantLease(60))).toBe(true);
  };
  const begin = (source: RestoreSource, confirmName = 'orders') =>
    runChange(under.client, { kind: 'clusterRestore', clusterId, source }, accepting(deletionOf(confirmName)));
  const restore = async (source: RestoreSource) => succeeded(under.client, (await begin(source)).operationId);
  const killedAt = async (step: string) => {
    await under.engine.close();
    await killAtStep({ stateDir, resources, work: ['restoreInPlace', 'orders', path] }, step);
    under = await startEngine(stateDir, resources);
  };
  const MISTAKEN = { 'k/added': 'new', 'k/added too': 'new', 'k/changed': 'new', 'k/same': 'old' };

  it('counts the keys that would change, and refuses a wrong cluster name, and a rollback if no pre-restore data was kept', async () => {
    for (const [key, value] of Object.entries(MISTAKEN)) await put(key, value);
    await clients[0].deleteRange({ key: Buffer.from('k/deleted') });
    expect(await previewChange(under.client, { kind: 'clusterRestore', clusterId, source: backup })).toMatchObject({
      keys: { added: 1, changed: 1, removed: 2, unchanged: 2 },
      refusals: [],
      warnings: [],
    });
    await expect(begin(backup, 'order')).rejects.toMatchObject({ data: { kind: 'notConfirmed' } });
    await expect(begin(before)).rejects.toMatchObject({ data: { kind: 'nothingSetAside' } });
  });

  it('has the same result when it is killed and run again', async () => {
    const seen = await put('k/same', 'old');
    await killedAt('Verify');
    await until('a read', () => clients[0].get('k/same'));
    await expect(clients[0].put('k/early', 'new')).rejects.toMatchObject({ kind: 'unavailable' });
    renameSync(path, `${path}.away`);
    await restore(backup);
    renameSync(`${path}.away`, path);
    await put('k/meanwhile', 'new');
    await expectServed({ ...BACKED_UP, 'k/meanwhile': 'new' }, { above: seen });
    await expect(clients[0].range({ key: Buffer.from('k/same'), revision: BigInt(seen) })).rejects.toThrow('compacted');
    expect(await previewChange(under.client, { kind: 'clusterApply', cluster: clusterId })).toMatchObject({
      changes: 0,
    });
    expect(readdirSync(join(stateDir, 'clusters', clusterId)).filter((name) => name.startsWith('seed'))).toEqual([]);
    await expectLeaseLeftToExpire();
  });

  const previewRollback = () => previewChange(under.client, { kind: 'clusterRestore', clusterId, source: before });

  it('counts the keys that rolling the restore back would change, and leaves no file behind', async () => {
    await put('k/since', 'new');
    const files = () => readdirSync(join(stateDir, 'clusters', clusterId));
    const filesBefore = files();
    expect(await previewRollback()).toMatchObject({
      keys: { added: 2, changed: 1, removed: 3, unchanged: 2 },
      facts: expect.arrayContaining([expect.stringMatching(/^6 keys would change/)]),
    });
    expect(files()).toEqual(filesBefore);
  });

  it('says why the keys that a rollback would change cannot be counted if the kept pre-restore data is damaged', async () => {
    const { generations } = await under.client.restores.setAside({ clusterId });
    const folders = generations.flatMap(({ copies }) =>
      copies.flatMap((copy) => [join(copy.path, 'log'), join(copy.path, 'snapshots')]),
    );
    for (const folder of folders) renameSync(folder, `${folder}.away`);
    onTestFinished(() => {
      for (const folder of folders) renameSync(`${folder}.away`, folder);
    });
    expect(await previewRollback()).toMatchObject({
      keys: null,
      facts: expect.arrayContaining([expect.stringMatching(/would change is unknown\. .* are damaged/)]),
    });
  });

  it('restores nodes that cannot start', async () => {
    const seen = await put('k/same', 'old');
    await addresses.cutPower('host-1');
    await addresses.cutPower('host-2');
    await addresses.cutPower('host-3');

    rmSync(join(nodeDirs[0] ?? '', 'data/superblock'));
    writeFileSync(join(nodeDirs[1] ?? '', 'config.json'), '{"damaged');
    await under.engine.close();
    under = await startEngine(stateDir, resources);
    const { steps } = await restore(backup);
    await expectServed(BACKED_UP, { above: seen });
    expect(steps.map(({ detail }) => detail)).toContainEqual(expect.stringContaining('in a snapshot of node-'));
  });

  it('keeps the old data aside until a confirmed deletion, which spares the current data', async () => {
    const { generations } = await under.client.restores.setAside({ clusterId });
    const paths = generations.flatMap(({ copies }) => copies.map((copy) => copy.path));
    expect(generations.at(-1)).toMatchObject({ generation: 1, copies: { length: 3 } });
    expect(paths.filter(existsSync)).toEqual(paths);
    const request = { kind: 'setAsideDelete', clusterId } as const;
    const confirmed = accepting(deletionOf('orders'));
    const unseen = await runChange(under.client, { ...request, generations: [1] }, confirmed);
    expect((await ended(under.client, unseen.operationId)).failure?.kind).toBe('consentOutdated');
    await succeeded(under.client, (await runChange(under.client, request, confirmed)).operationId);
    expect(paths.filter(existsSync)).toEqual([]);
    for (const dir of nodeDirs) expect(readdirSync(join(dir, 'data'))).toContain('superblock');
  });
});
