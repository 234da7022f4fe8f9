/** A cluster's health reflects what clients experience: a broken port, refused clients and unreachable hosts. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { runChange } from '../../../electron/contract/change-kinds.ts';
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import type { EngineResources } from '../../../electron/engine/engine.ts';
import { probeOutagesOf } from '../../../electron/engine/monitoring/health/broken-paths.ts';
import {
  clientApiLeafRequest,
  createCertificateAuthority,
  issueCertificate,
} from '../../../electron/engine/state/certificates/certificates.ts';
import { FleetStore } from '../../../electron/engine/state/store/store.ts';
import { AnyClient, base64, enableAuth } from '../../fixtures/etcd/any-call.ts';
import { accepting, INTERRUPTION } from '../../fixtures/engine/changes.ts';
import { buildResources, snapshotWhere, succeeded, withSmallRuntime } from '../../fixtures/engine/engine-under-test.ts';
import { type Console, Consoles } from '../../fixtures/engine/two-consoles.ts';

const ports = { peerPort: 17_912, clientPort: 17_911 };

describe.skipIf(process.platform !== 'linux')('the reported health of client service', { timeout: 180_000 }, () => {
  const consoles = new Consoles();
  let resources: EngineResources;
  let at: Console;
  let clusterId = '';

  const viewWhere = async (holds: (view: ClusterView) => boolean) =>
    (await snapshotWhere(at.client, ({ clusters }) => clusters.some(holds))).clusters[0] as ClusterView;
  const pathsThatAre = (state: string) => (view: ClusterView) =>
    view.clients?.paths.filter((path) => path.state === state).length;
  const allWork = () => viewWhere((view) => pathsThatAre('ok')(view) === 9 && view.health.level === 'ok');

  /** Puts again and again until the test ends. */
  const keepPutting = async (user?: string) => {
    const { endpoints, tls } = await at.client.clusters.access({ clusterId, ...(user && { user }) });
    const read = (path = '') => readFileSync(path, 'utf8');
    const to = { endpoint: endpoints[0] ?? '', tls: { ca: read(tls?.ca), cert: read(tls?.cert), key: read(tls?.key) } };
    const client = new AnyClient(to);
    const put = () => client.call('kv/put', { key: base64('a/1') }).catch(() => null);
    await put();
    const timer = setInterval(() => void put(), 200);
    onTestFinished(() => {
      clearInterval(timer);
      client.close();
    });
    return client;
  };

  beforeAll(async () => {
    resources = withSmallRuntime(await buildResources(consoles.dist), consoles.dist);
    await consoles.up(resources, 3);
    at = await consoles.start(resources, ['d-1', 'd-2', 'd-3']);
    const hostIds = at.hosts.map(({ hostId }) => hostId);
    const created = await runChange(at.client, { kind: 'clusterCreate', name: 'orders', hostIds, ...ports });
    clusterId = created.clusterId;
    const levels = new Set<string>();
    await viewWhere(({ health, lifecycle }) => levels.add(health.level).has('bad') || lifecycle === 'provisioned');
    expect(levels).not.toContain('bad');
    await succeeded(at.client, created.operationId);
  }, 180_000);
  afterAll(() => consoles.down());

  it("does not count Synod's own health probes as clients", async () => {
    const { nodes } = await allWork();
    for (const { sample } of nodes)
      expect([sample?.clients?.failedMsAgo, sample?.serving?.servedMsAgo]).toEqual([null, null]);
  });

  it('reports a broken client port, even after restarts, until the operator dismisses it', async () => {
    const [first, , last] = (await allWork()).nodes;
    const files = ['client.pem', 'client.key'].map((name) =>
      consoles.pathAt(2, 'nodes', last?.nodeId ?? '', 'tls', name),
    );
    const before = files.map((path) => readFileSync(path, 'utf8'));
    const install = (texts: readonly string[]) =>
      files.forEach((path, index) => writeFileSync(path, texts[index] ?? ''));
    const foreign = await createCertificateAuthority('c-aaaaaaaa', Date.now());
    const { certificate, key } = await issueCertificate(
      foreign,
      clientApiLeafRequest('n-aaaaaaaa', last?.address ?? ''),
      Date.now(),
    );
    install([certificate, key]);
    // Neither this node nor the next console has seen the path work in its own life.
    const action = { kind: 'nodeKill', clusterId, nodeId: first?.nodeId ?? '' } as const;
    await viewWhere((view) => Boolean(pathsThatAre('untrusted')(view)));
    await succeeded(at.client, (await runChange(at.client, action, accepting(INTERRUPTION))).operationId);
    at = await consoles.again(at, resources);

    const broken = await viewWhere((view) => pathsThatAre('untrusted')(view) === 3);
    expect(broken.health).toMatchObject({
      level: 'warn',
      headline: expect.stringMatching(/^Some clients cannot connect/),
    });
    expect(broken.clients?.findings).toEqual([{ kind: 'untrusted', memberSlots: [3], seenBy: [0, 1, 2] }]);
    expect(broken.nodes[2]?.sample?.clients?.total.refusedHandshakes).toEqual({});

    expect((await at.client.probes.unwatch({ clusterId })).paths).toHaveLength(3);
    await viewWhere((view) => pathsThatAre('notWatched')(view) === 3 && view.health.level === 'ok');
    install(before);
    await allWork();

    await consoles.close(at.stateDir);
    const store = new FleetStore({ path: join(at.stateDir, 'fleet.db'), clock: Date.now });
    const kept = probeOutagesOf(store, clusterId);
    store.close();
    expect(kept).toContainEqual(expect.objectContaining({ memberSlot: 3, state: 'untrusted' }));
    at = await consoles.again(at, resources);
  });

  it('shows an outage when authentication refuses all clients, and a partial outage once one client is served', async () => {
    await enableAuth(await keepPutting());
    const refused = await viewWhere(({ health }) => health.level === 'bad');
    expect(refused.health.headline).toMatch(/^Clients are refused/);
    expect(refused.clients?.findings).toMatchObject([
      { kind: 'unauthenticated', client: 'operator at 127.0.0.1', memberSlots: [1], seenBy: [] },
    ]);
    expect(pathsThatAre('ok')(refused)).toBe(9);

    await keepPutting('alice');
    await viewWhere(
      ({ health }) => health.headline === 'Some clients are refused: operator at 127.0.0.1 is locked out.',
    );
  });

  it("relies on peers' reports for nodes whose hosts the console cannot log in to", async () => {
    const path = join(at.stateDir, 'known_hosts');
    await consoles.close(at.stateDir);
    writeFileSync(path, `${readFileSync(path, 'utf8').split('\n')[0]}\n`);
    at = await consoles.again(at, resources);
    const view = await viewWhere(({ quorum, clients }) => quorum.working === 3 && clients?.state === 'served');
    expect(view.nodes.map(({ isVouchedFor }) => isVouchedFor)).toEqual([undefined, true, true]);
    expect(view.health).toMatchObject({ level: 'warn', headline: expect.stringMatching(/^Ready for writes, but /) });
  });
});
