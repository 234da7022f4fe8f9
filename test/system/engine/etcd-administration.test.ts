/** An etcd client enables authentication and adds a member without the console. The console keeps working. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { runChange } from '../../../electron/contract/change-kinds.ts';
import { clusterRecordSchema } from '../../../electron/engine/changes/sharing/record/cluster-record.ts';
import { AnyClient, base64, enableAuth } from '../../fixtures/etcd/any-call.ts';
import { expectDrillPassed } from '../../fixtures/measured.ts';
import { until } from '../../fixtures/until.ts';
import { accepting, INTERRUPTION } from '../../fixtures/engine/changes.ts';
import { buildResources, ended, succeeded, withSmallRuntime } from '../../fixtures/engine/engine-under-test.ts';
import { type Console, Consoles } from '../../fixtures/engine/two-consoles.ts';

const ports = { peerPort: 17_946, clientPort: 17_945 };
const own = { key: base64('a/1') };

describe.skipIf(process.platform !== 'linux')('a cluster with authentication', { timeout: 180_000 }, () => {
  const consoles = new Consoles();
  let at: Console;
  let clusterId = '';

  const hostId = (index: number) => at.hosts[index]?.hostId ?? '';
  const done = async (begun: Promise<{ operationId: string }>) => succeeded(at.client, (await begun).operationId);
  const connect = async (request: { clusterId: string; user?: string }) => {
    const { endpoints, tls } = await at.client.clusters.access(request);
    const read = (path = '') => readFileSync(path, 'utf8');
    const client = new AnyClient({
      endpoint: endpoints[0] ?? '',
      tls: { ca: read(tls?.ca), cert: read(tls?.cert), key: read(tls?.key) },
    });
    onTestFinished(() => client.close());
    return client;
  };

  beforeAll(async () => {
    const resources = withSmallRuntime(await buildResources(consoles.dist), consoles.dist);
    await consoles.up(resources, 2);
    at = await consoles.start(resources, ['d-1', 'd-2']);
    const created = await runChange(at.client, {
      kind: 'clusterCreate',
      name: 'orders',
      hostIds: [hostId(0)],
      ...ports,
    });
    await succeeded(at.client, created.operationId);
    clusterId = created.clusterId;
  }, 180_000);
  afterAll(() => consoles.down());

  it('admits the admin console, and a client certificate only if it names a user', async () => {
    const plain = await connect({ clusterId });
    await enableAuth(plain);
    await at.client.keys.put({ clusterId, key: 'a/1', value: base64('one'), seenRevision: 0, why: null });
    expect(await plain.call('kv/range', own)).toMatchObject({ code: 3 });
    expect(await (await connect({ clusterId, user: 'alice' })).call('kv/range', own)).toMatchObject({ count: '1' });
    for (const user of ['synod:console', '../ca'])
      await expect(connect({ clusterId, user })).rejects.toThrow(/validation|up to 64/);
  });

  it('passes a fault drill, whose test clients have permission to write', async () => {
    const order = {
      clusterId,
      text: 'name: mine\nsteps:\n  - until: writes\n',
      source: 'mine.yaml',
      seed: 1,
      mayStopWrites: false,
    };
    const { operationId } = await until('the drill to start', () => at.client.drills.run(order), 60_000);
    await ended(at.client, operationId);
    const report = await at.client.drills.report({ operationId });
    expectDrillPassed(report);
    expect(report.figures.writes).toBeGreaterThan(0);
  });

  it('is restored from a backup with its users, but without their login tokens', async () => {
    const old = { token: await (await connect({ clusterId })).login('alice', 'secret of alice') };
    const path = join(consoles.dist, 'orders.backup');
    await done(at.client.backups.take({ clusterId, path, force: false, why: null }));
    const restoring = runChange(at.client, {
      kind: 'clusterRestoreAsNew',
      path,
      name: 'copy',
      hostIds: [hostId(0)],
      peerPort: 17_948,
      clientPort: 17_947,
    });
    await done(restoring);
    const copy = await connect({ clusterId: (await restoring).clusterId });
    expect(await copy.call('kv/range', own, old)).toMatchObject({ code: 16 });
    expect(await copy.call('kv/range', own, { token: await copy.login('alice', 'secret of alice') })).toMatchObject({
      count: '1',
    });
  });

  it('adds a member that an etcd client has created to its stored definition, and then installs it on a host', async () => {
    const record = () =>
      clusterRecordSchema.parse(JSON.parse(readFileSync(consoles.pathAt(0, 'clusters', `${clusterId}.json`), 'utf8')));
    const view = async () => (await at.client.fleet.get()).clusters.find(({ name }) => name === 'orders');
    const root = await connect({ clusterId, user: 'root' });
    await root.must('cluster/member/add', { peerURLs: [`https://${at.hosts[1]?.address}:${ports.peerPort}`] });
    await until('the console to see it', async () => (await view())?.hasUnrecordedMembers, 60_000);
    await done(runChange(at.client, { kind: 'clusterApply', cluster: 'orders' }, accepting(INTERRUPTION)));
    const [added] = record().cluster.unmanaged ?? [];
    expect(added).toMatchObject({ name: 'node-2', ...ports });
    expect((await view())?.unfinished).toEqual([expect.stringContaining('was added by an etcd client')]);
    const change = { kind: 'add', clusterId, hostId: hostId(1), ...ports, dataFolder: null } as const;
    await done(runChange(at.client, { kind: 'membersChange', change }));
    expect(record()).toMatchObject({ cluster: { unmanaged: [] }, members: [{ name: 'node-1' }, added] });
  });
});
