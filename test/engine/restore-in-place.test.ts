/** One cluster is restored in place again and again, while it is sick or its console is killed. Its clients never get new files. */
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { PutRequest } from '../../cluster-node/contract/etcd/rpc.ts';
import type { RestoreSource } from '../../electron/contract/restore.ts';
import type { EngineResources } from '../../electron/engine/engine.ts';
import { EtcdClient } from '../../electron/engine/etcd/client.ts';
import { slowTimeouts } from '../fixtures/light.ts';
import { until } from '../fixtures/until.ts';
import {
  buildResources,
  cleanUp,
  type EngineUnderTest,
  ended,
  makeStateDir,
  startEngine,
  succeeded,
  withSmallRuntime,
} from './engine-under-test.ts';
import { killAtStep } from './kill-engine.ts';
import { LabAddresses } from './lab-addresses.ts';
import { nodeExitCodes } from '../../cluster-node/contract/exit-codes.ts';
import { beginRecovery } from './recovery.ts';

const BACKED_UP = { 'k/changed': 'old', 'k/deleted': 'old', 'k/same': 'old' };

describe.skipIf(process.platform !== 'linux')('a restore in place', { timeout: 240_000 }, () => {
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
  let third: { address: string; port: number };
  /** Granted before the backup, with the key `held`. */
  let lease = 0n;

  beforeAll(async () => {
    const dist = join(stateDir, 'dist');
    resources = withSmallRuntime(await buildResources(dist), dist);
    under = await startEngine(stateDir, resources, slowTimeouts);
    const { client } = under;
    await succeeded(client, (await client.lab.up({ hosts: 3 })).operationId);
    const { hosts } = await client.fleet.get();
    // This process serves SSH for the third host, so that it can lose its power alone.
    third = await addresses.answersAt('host-3', hosts[2]?.address ?? '');
    await client.hosts.change({ hostId: hosts[2]?.hostId ?? '', ...third });
    const request = { name: 'orders', hostIds: hosts.map(({ hostId }) => hostId), peerPort: null, clientPort: null };
    clusterId = (await succeeded(client, (await client.clusters.create(request)).operationId)).clusterId ?? '';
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
    addresses.close();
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
  const expectServed = async (keys: object, { above, at = clients }: { above: number; at?: EtcdClient[] }) => {
    for (const client of at) {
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
    under.client.restores.run({ clusterId, source, confirmName, why: null });
  const restore = async (source: RestoreSource) => succeeded(under.client, (await begin(source)).operationId);
  const apply = async () =>
    succeeded(under.client, (await under.client.clusters.apply({ name: 'orders', plan: null, why: null })).operationId);
  const abandon = async () =>
    succeeded(under.client, (await under.client.actions.run({ kind: 'abandon', clusterId })).operationId);
  const killedAt = async (step: string, file = path) => {
    await under.engine.close();
    await killAtStep({ stateDir, resources, work: ['restoreInPlace', 'orders', file] }, step);
    under = await startEngine(stateDir, resources);
  };
  const MISTAKEN = { 'k/added': 'new', 'k/added too': 'new', 'k/changed': 'new', 'k/same': 'old' };

  it('says what would change, and refuses another name and a way back that is not there', async () => {
    for (const [key, value] of Object.entries(MISTAKEN)) await put(key, value);
    await clients[0].deleteRange({ key: Buffer.from('k/deleted') });
    expect(await under.client.restores.preview({ clusterId, source: backup })).toMatchObject({
      keys: { added: 1, changed: 1, removed: 2, unchanged: 2 },
      refusals: [],
      warnings: [],
    });
    await expect(begin(backup, 'order')).rejects.toMatchObject({ data: { kind: 'notConfirmed' } });
    await expect(begin(before)).rejects.toMatchObject({ data: { kind: 'nothingSetAside' } });
  });

  it('lets no node start on the data that it has superseded, and refuses other commands', async () => {
    await killedAt('Begin the generation');
    const config = join(nodeDirs[0] ?? '', 'config.json');
    const { status } = spawnSync(process.execPath, [resources.nodeBundlePath, 'run', '--config', config], {
      timeout: 60_000,
    });
    expect(status).toBe(nodeExitCodes.superseded);
    const { clusters, actions, fleet } = under.client;
    const remedies = [{ kind: 'continueChange', command: { kind: 'restore', file: path } }, { kind: 'abandonChange' }];
    const nodeId = (await fleet.get()).clusters[0]?.nodes[0]?.nodeId ?? '';
    for (const other of [
      () => clusters.rotateCertificates({ clusterId, authority: false, hold: false, why: null }),
      () => clusters.restart({ clusterId, why: null }),
      () => actions.run({ kind: 'nodeStart', clusterId, nodeId }),
      () => begin(before),
      apply,
    ])
      await expect(other()).rejects.toMatchObject({ data: { remedies } });
    await abandon();
    await expectServed(MISTAKEN, { above: 1 });
    expect(await clients[0].renewLease(lease)).toBe(true);
  });

  it('puts the data back when it is abandoned after the data was set aside', async () => {
    await killedAt('Start node');
    await abandon();
    await expectServed(MISTAKEN, { above: 1 });
    expect(await under.client.clusters.plan({ clusterId })).toMatchObject({ changes: 0, refusals: [] });
    expect(await under.client.restores.setAside({ clusterId })).toMatchObject({ generations: [] });
  });

  it('ends like one run when it is killed and run again, and so does going back', async () => {
    const seen = await put('k/same', 'old');
    await killedAt('Verify');
    await put('k/meanwhile', 'new');
    const refused = under.client.actions.run({ kind: 'abandon', clusterId });
    const failure = await refused.then(
      async ({ operationId }) => (await ended(under.client, operationId)).failure,
      (error: { data: unknown }) => error.data,
    );
    expect(failure).toMatchObject({ kind: 'refused', remedies: [{ kind: 'continueChange' }] });
    renameSync(path, `${path}.away`);
    await restore(backup);
    renameSync(`${path}.away`, path);
    await expectServed({ ...BACKED_UP, 'k/meanwhile': 'new' }, { above: seen });
    await expect(clients[0].range({ key: Buffer.from('k/same'), revision: BigInt(seen) })).rejects.toThrow('compacted');
    expect(await under.client.clusters.plan({ clusterId })).toMatchObject({ changes: 0 });
    expect(readdirSync(join(stateDir, 'clusters', clusterId)).filter((name) => name.startsWith('seed'))).toEqual([]);
    await expectLeaseLeftToExpire();
    const later = await put('k/later', 'new');
    await killedAt('Verify', '');
    await put('k/same', 'old');
    await restore(before);
    await expectServed(MISTAKEN, { above: later });
    await expectLeaseLeftToExpire();
  });

  it('restores nodes that cannot start', async () => {
    const seen = await put('k/same', 'old');
    await addresses.cutPower('host-1');
    await addresses.cutPower('host-2');
    await addresses.cutPower('host-3');
    await addresses.answersAt('host-3', third.address, third);
    rmSync(join(nodeDirs[0] ?? '', 'data/superblock'));
    writeFileSync(join(nodeDirs[1] ?? '', 'config.json'), '{"damaged');
    await under.engine.close();
    under = await startEngine(stateDir, resources);
    const { steps } = await restore(backup);
    await expectServed(BACKED_UP, { above: seen });
    expect(steps.map(({ detail }) => detail)).toContainEqual(expect.stringContaining('in a snapshot of node-'));
  });

  it('goes on without a host that is away, whose node follows with the next apply', async () => {
    const seen = await put('k/later', 'new');
    await addresses.cutPower('host-3');
    const { outcome, remedies } = await restore(backup);
    expect(outcome).toContain('host-3 did not answer');
    expect(remedies).toContainEqual({ kind: 'applyPlan', cluster: 'orders' });
    await expectServed(BACKED_UP, { above: seen, at: clients.slice(0, 2) });
    const since = await put('k/since', 'new');
    await addresses.answersAt('host-3', third.address, third);
    await until('the apply', async () => {
      const { operationId } = await under.client.clusters.apply({ name: 'orders', plan: null, why: null });
      return (await ended(under.client, operationId)).state === 'succeeded';
    });
    await expectServed({ ...BACKED_UP, 'k/since': 'new' }, { above: since - 1 });
  });

  it('keeps leases through a recovery that loses nothing, and does not revive those from before the restore', async () => {
    const since = await clients[0].grantLease(3600);
    for (const host of ['host-1', 'host-2', 'host-3']) await addresses.cutPower(host);
    await addresses.answersAt('host-3', third.address, third);
    await until('an account without loss', async () => {
      const { account, nodes } = await under.client.recoveries.preview({ clusterId });
      return account?.isComplete && nodes.every(({ survives }) => survives);
    });
    await succeeded(under.client, (await beginRecovery(under.client, { clusterId, name: 'orders' })).operationId);
    await expectServed({ ...BACKED_UP, 'k/since': 'new' }, { above: 1 });
    expect(await clients[0].renewLease(since)).toBe(true);
    await expectLeaseLeftToExpire();
  });

  it('deletes what was set aside, and nothing else', async () => {
    const { generations } = await under.client.restores.setAside({ clusterId });
    const paths = generations.flatMap(({ copies }) => copies.map((copy) => copy.path));
    expect(generations.at(-1)).toMatchObject({ generation: 1, copies: { length: 3 } });
    expect(paths.filter(existsSync)).toEqual(paths);
    const order = { clusterId, confirmName: 'orders', why: null };
    const unseen = await under.client.restores.deleteSetAside({ ...order, generations: [1] });
    expect((await ended(under.client, unseen.operationId)).failure?.kind).toBe('consentOutdated');
    await succeeded(under.client, (await under.client.restores.deleteSetAside(order)).operationId);
    expect(paths.filter(existsSync)).toEqual([]);
    for (const dir of nodeDirs) expect(readdirSync(join(dir, 'data'))).toContain('superblock');
  });
});
