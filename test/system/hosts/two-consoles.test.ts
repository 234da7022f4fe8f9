/** Two state directories, and two clusters that share a host. The second console has adopted only one of them. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runChange } from '../../../electron/contract/change-kinds.ts';
import { localUserAtHost } from '../../../electron/engine/state/computer/own-user.ts';
import { acceptAndRun, accepting, deletionOf, INTERRUPTION } from '../../fixtures/engine/changes.ts';
import {
  type Client,
  type EngineUnderTest,
  ended,
  makeStateDir,
  snapshotWhere,
  startEngine,
  succeeded,
} from '../../fixtures/engine/engine-under-test.ts';
import { addLabHost, buildLightResources } from '../../fixtures/hosts/lab-fleet.ts';
import { slowTimeouts } from '../../fixtures/light.ts';
import { type Lab, startLab } from '../../lab/lab.ts';
import { labObstacle } from '../../lab/obstacle.ts';

const obstacle = labObstacle();
const QUOTA = 64 * 2 ** 20;

describe.skipIf(obstacle !== null)(`a second admin console (skipped: ${obstacle})`, { timeout: 400_000 }, () => {
  const folder = makeStateDir();
  const engines: EngineUnderTest[] = [];
  let lab: Lab;
  let ann: Client;
  let bob: Client;
  let clusterId = '';

  const fleetAt = (client: Client) => client.fleet.get({ follow: null });
  const hostAt = async (client: Client, name: string) =>
    (await client.fleet.get()).hosts.find((host) => host.name === name)?.hostId ?? '';
  const done = async (begun: Promise<{ operationId: string }>) => succeeded(ann, (await begun).operationId);

  async function nodeAtAnn(cluster: string, host: string) {
    const { clusterId: id = '', nodes = [] } = (await fleetAt(ann)).clusters.find(({ name }) => name === cluster) ?? {};
    const hostId = await hostAt(ann, host);
    return { clusterId: id, nodeId: nodes.find((node) => node.hostId === hostId)?.nodeId ?? '' };
  }

  /** Returns the failure, after making sure that the host has not rebooted. */
  async function refusedReboot(): Promise<string | undefined> {
    const startOfInit = () => lab.hosts[3]!.root("cut -d' ' -f22 /proc/1/stat");
    const before = await startOfInit();
    const order = { hostIds: [await hostAt(bob, 'b4')], waitMs: 10_000, allowsDegraded: true };
    const { state, failure } = await ended(bob, (await runChange(bob, { kind: 'hostReboot', ...order })).operationId);
    expect([state, await startOfInit()]).toEqual(['failed', before]);
    return failure?.message;
  }

  beforeAll(async () => {
    lab = await startLab({ hosts: 4 });
    const resources = await buildLightResources(join(folder, 'dist'));
    const open = async (prefix: string) => {
      const under = await startEngine(join(folder, prefix), resources, slowTimeouts);
      engines.push(under);
      for (const host of lab.hosts) await addLabHost(under.client, host, { name: prefix + host.number, user: 'ops' });
      return under.client;
    };
    [ann, bob] = [await open('a'), await open('b')];
    const create = async (name: string, hosts: string[], clientPort: number) => {
      const hostIds = await Promise.all(hosts.map((host) => hostAt(ann, host)));
      return done(
        runChange(ann, { kind: 'clusterCreate', name, hostIds, place: 'system', clientPort, peerPort: clientPort + 1 }),
      );
    };
    clusterId = (await create('orders', ['a1', 'a2', 'a3'], 2379)).clusterId ?? '';
    await create('shop', ['a2', 'a3', 'a4'], 12_379);
    const asked = { hostIds: [await hostAt(bob, 'b1')], cluster: 'orders', authority: null };
    await bob.clusters.adopt({ ...asked, digest: (await bob.clusters.previewAdoption(asked)).digest });
  }, 15 * 60_000);

  afterAll(async () => {
    for (const { engine } of engines) await engine.close();
    await lab.down();
    rmSync(folder, { recursive: true, force: true });
  });

  it("shows the first console's node replacement, alert silence, changed setting and node stop, with their authors", async () => {
    const place = { hostId: await hostAt(ann, 'a4'), dataFolder: null, peerPort: null, clientPort: null };
    const change = { kind: 'replace', ...(await nodeAtAnn('orders', 'a3')), ...place } as const;
    await done(
      runChange(ann, { kind: 'membersChange', change }, { ...accepting(deletionOf('node-3')), why: 'old disk' }),
    );
    const silence = { kind: 'silence', hostId: null, forMs: 20 * 86_400_000 } as const;
    await done(runChange(ann, { kind: 'alertSettings', clusterId, changes: [silence] }, { why: 'holidays' }));
    const timeouts = { heartbeatMs: 200, electionTimeoutMs: 800 };
    await ann.clusters.configure({ clusterId, ...timeouts, settings: { quotaBytes: QUOTA } });
    await done(acceptAndRun(ann, { kind: 'clusterApply', cluster: 'orders' }, 'more room'));
    await done(
      runChange(
        ann,
        { kind: 'nodeStop', ...(await nodeAtAnn('orders', 'a1')) },
        { ...accepting(INTERRUPTION), why: 'new fan' },
      ),
    );

    // Nothing tells it to ask the hosts.
    const { clusters } = await snapshotWhere(bob, ({ clusters: [one] }) => one?.nodes[0]?.stoppedBy !== undefined);
    const hostIds = await Promise.all(['b1', 'b2', 'b4'].map((name) => hostAt(bob, name)));
    const author = { who: localUserAtHost(), signature: 'signed' };
    expect(clusters).toMatchObject([
      {
        nodes: hostIds.map((hostId) => ({ hostId })),
        settings: { quotaBytes: QUOTA },
        alerts: { silences: [{ host: null }] },
        unfinished: [],
      },
    ]);
    expect(clusters[0]?.nodes[0]?.stoppedBy).toMatchObject({ ...author, why: 'new fan' });
    const explained = (await bob.audit.list({ limit: 100 })).filter(({ why }) => why !== null).reverse();
    expect(explained).toMatchObject(
      ['old disk', 'holidays', 'more room', 'new fan'].map((why) => ({ ...author, why, result: 'succeeded' })),
    );
  });

  it('refuses a host reboot that would lose the quorum because the first console has moved a node there', async () => {
    expect(await refusedReboot()).toMatch(/orders.*quorum/);
  });

  it('refuses a host reboot that would lose the quorum of a cluster that only the other console manages', async () => {
    await done(runChange(ann, { kind: 'nodeStart', ...(await nodeAtAnn('orders', 'a1')) }));
    await done(runChange(ann, { kind: 'nodeStop', ...(await nodeAtAnn('shop', 'a3')) }, accepting(INTERRUPTION)));
    await snapshotWhere(bob, ({ clusters: [one] }) => one?.health.level === 'ok');
    expect(await refusedReboot()).toMatch(/shop.*quorum/);
  });
});
