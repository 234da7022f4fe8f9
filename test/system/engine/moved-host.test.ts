/**
 * Hosts of a cluster get other addresses, with real host keys, sockets and certificates.
 * Its other branches are in test/system/simulation/core/stories/moved-host.ts.
 */
import { X509Certificate } from 'node:crypto';
import { appendFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { previewChange, runChange } from '../../../electron/contract/change-kinds.ts';
import { DemoCluster } from '../../../electron/cli/demo/endpoints.ts';
import type { EngineResources } from '../../../electron/engine/engine.ts';
import { labRootFor } from '../../../electron/engine/hosts/lab/lab-place.ts';
import { endLabProcesses } from '../../../electron/engine/hosts/lab/lab-processes.ts';
import { labLayout, readLabState } from '../../../electron/engine/hosts/lab/lab-state.ts';
import { slowTimeouts } from '../../fixtures/light.ts';
import { expectShortGap } from '../../fixtures/measured.ts';
import {
  buildResources,
  changeMembers,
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
import { memberList, servingAddresses } from './member-list.ts';
import { trusted } from '../../fixtures/engine/two-consoles.ts';
import { whileJudged, whileWriting } from './under-load.ts';

describe.skipIf(process.platform !== 'linux')("changing a host's address", { timeout: 240_000 }, () => {
  const stateDir = makeStateDir();
  const addresses = new LabAddresses(stateDir);
  let resources: EngineResources;
  let under: EngineUnderTest;
  const secondDir = makeStateDir();
  let second: EngineUnderTest;
  let clusterId = '';

  beforeAll(async () => {
    const dist = join(stateDir, 'dist');
    resources = withSmallRuntime(await buildResources(dist), dist);
    under = await startEngine(stateDir, resources, slowTimeouts);
    second = await startEngine(secondDir, resources);
    const { client } = under;
    await succeeded(client, (await client.lab.up({ hosts: 3 })).operationId);
    const { hosts } = await client.fleet.get();
    // No other test's lab has these addresses.
    for (const [at, { hostId, name }] of hosts.entries())
      await runChange(client, {
        kind: 'hostChange',
        hostId,
        ...(await addresses.answersAt(name, `127.66.1.${at + 1}`)),
      });
    const request = { name: 'orders', hostIds: hosts.map(({ hostId }) => hostId), peerPort: null, clientPort: null };
    clusterId =
      (await succeeded(client, (await runChange(client, { kind: 'clusterCreate', ...request })).operationId))
        .clusterId ?? '';
  });
  afterAll(async () => {
    await under.engine.close();
    await second.engine.close();
    addresses.close();
    await cleanUp(stateDir);
    await cleanUp(secondDir);
  });

  const hostNamed = async (name: string) => {
    const host = (await under.client.fleet.get()).hosts.find((one) => one.name === name);
    if (host === undefined) throw new Error(`there is no ${name}`);
    return host;
  };
  const clusterNow = async () => {
    const [cluster] = (await under.client.fleet.get()).clusters;
    if (cluster === undefined) throw new Error('there is no cluster');
    return cluster;
  };
  const move = async (name: string, to: { address: string; port: number }) => {
    const { hostId } = await hostNamed(name);
    const { operationIds, waiting } = await runChange(under.client, { kind: 'hostChange', hostId, ...to });
    expect(waiting).toEqual([]);
    return succeeded(under.client, operationIds[0] ?? '');
  };

  /** Clients write through nodes that stay where they are. */
  const underLoad = async (moving: string, work: () => Promise<void>) => {
    const { hostId } = await hostNamed(moving);
    const demo = await DemoCluster.connect(under.client);
    const staying = demo.nodes.filter((node) => node.hostId !== hostId);
    const { acknowledged, gapMs } = await whileJudged(demo, () => whileWriting(staying, work));
    demo.close();
    const after = await DemoCluster.connect(under.client);
    expect(await after.lost(acknowledged, 20_000)).toEqual([]);
    after.close();
    expectShortGap(gapMs);
  };

  const membersByEachNode = () => servingAddresses(under, clusterId);

  it.for([
    ['', false],
    [', also one that is known there', true],
  ] as const)('is refused if another machine answers at the new address%s', async ([, isKnown]) => {
    const { hostId, address } = await hostNamed('host-3');
    const to = await addresses.answersAt('host-3', '127.66.0.9', { keyOf: 'host-1' });
    const { knownHosts, hostKey } = labLayout(labRootFor(stateDir));
    const key = readFileSync(`${hostKey('host-1')}.pub`, 'utf8');
    if (isKnown) appendFileSync(knownHosts, `[${to.address}]:${to.port} ${key}`);
    const changing = runChange(under.client, { kind: 'hostChange', hostId, ...to });
    await expect(changing).rejects.toMatchObject({
      data: { kind: 'refused', message: expect.stringContaining('A machine other than host-3 responds at 127.66.0.9') },
    });
    expect((await hostNamed('host-3')).address).toBe(address);
  });

  const switchOff = async () => {
    // In this order, or the engine starts new agents while the old ones are ended.
    addresses.close();
    await endLabProcesses(labRootFor(stateDir), 0);
  };

  /** Takes over the cluster from host-3, or what became of it. */
  const adopt = async () => {
    const hosts = (await second.client.fleet.get()).hosts.filter(({ name }) => name === 'host-3');
    const asked = { hostIds: hosts.map(({ hostId }) => hostId), cluster: null, authority: null };
    const { digest, newHosts } = await second.client.clusters.previewAdoption(asked);
    expect(newHosts).toEqual([]);
    return second.client.clusters.adopt({ ...asked, digest });
  };
  const placesOf = async ({ client }: EngineUnderTest) =>
    (await client.fleet.get()).hosts.map(({ name, address, port }) => ({ name, address, port }));

  it('(set-up) a second console starts managing the cluster, and finds no differences from its definition', async () => {
    const path = labLayout(labRootFor(stateDir)).clientKey;
    for (const { name, address, port, user } of (await under.client.fleet.get()).hosts)
      await trusted(second.client, { name, address, port, user, auth: { kind: 'key', path } });
    expect(await adopt()).toMatchObject({ standing: 'same', differences: [] });
  });

  it('accepts the old address of another host that has also moved', async () => {
    const [one, two, three] = await Promise.all(['host-1', 'host-2', 'host-3'].map(hostNamed));
    if (!one || !two || !three) throw new Error('the lab has three hosts');
    await switchOff();
    await addresses.answersAt('host-1', two.address, two);
    await addresses.answersAt('host-2', one.address, one);
    await addresses.answersAt('host-3', three.address, three);
    const toTwo = { kind: 'hostChange', hostId: one.hostId, address: two.address, port: two.port } as const;
    expect(await previewChange(under.client, toTwo)).toMatchObject({
      refusals: [],
      warnings: expect.arrayContaining([expect.stringContaining(`host-2 is also registered at ${two.address},`)]),
    });
    const { host: moved, operationIds } = await runChange(under.client, toTwo);
    expect(moved.reachability.state).toBe('reachable');
    expect(await ended(under.client, operationIds[0] ?? '')).toMatchObject({
      state: 'failed',
      failure: { kind: 'hostsLeft', message: expect.stringContaining('host-2 does not respond') },
    });
    // What answers there is not taken for it.
    const { host } = await under.client.hosts.check({ hostId: two.hostId });
    expect(host.reachability.failure).toMatchObject({ kind: 'hostKeyChanged' });
    await move('host-2', { address: one.address, port: one.port });
    expect((await membersByEachNode()).toSorted()).toEqual([one.address, two.address, three.address].toSorted());
    expect(await previewChange(under.client, { kind: 'clusterApply', cluster: clusterId })).toMatchObject({
      changes: 0,
      refusals: [],
    });
  });

  it('is picked up by a second console as soon as it reads the cluster definition stored on the hosts', async () => {
    await second.client.fleet.get({ follow: null });
    expect(await placesOf(second)).toEqual(await placesOf(under));
    const { members, differences } = await adopt();
    expect(differences).toEqual([]);
    expect(members.map(({ state }) => state)).toEqual(['seen', 'seen', 'seen']);
  });

  it('leaves every node with a certificate for its current address', async () => {
    const { hosts } = (await readLabState(labRootFor(stateDir))) ?? { hosts: [] };
    const { nodes } = await clusterNow();
    for (const { name, home } of hosts) {
      const { hostId, address } = await hostNamed(name);
      const nodeId = nodes.find((node) => node.hostId === hostId)?.nodeId ?? '';
      const text = readFileSync(join(home, '.synod/nodes', nodeId, 'tls/client.pem'), 'utf8');
      expect(new X509Certificate(text).checkIP(address)).toBe(address);
    }
  });

  it('can advertise addresses other than the listening one, even if the console is killed midway', async () => {
    const { name, nodes, heartbeatMs, electionTimeoutMs } = await clusterNow();
    const { hostId, address } = await hostNamed('host-3');
    const { peerPort = 0, clientPort = 0 } = nodes.find((node) => node.hostId === hostId) ?? {};
    const to = { peerAddress: '127.66.4.1', listenPeer: '127.66.4.2', clientAddress: '127.66.4.3' };
    await addresses.serveAt('127.66.4.9', peerPort, (socket) => socket.end('another program'));
    expect(
      (await previewChange(under.client, { kind: 'hostChange', hostId, ...to, peerAddress: '127.66.4.9' })).refusals,
    ).toEqual(Array.from({ length: 2 }, () => expect.stringContaining(`cannot reach 127.66.4.9 port ${peerPort}`)));
    await addresses.translate(to.peerAddress, to.listenPeer, peerPort);
    const settings = { tlsSans: ['lb.example.test'] };
    await under.client.clusters.configure({ clusterId, heartbeatMs, electionTimeoutMs, settings });
    await underLoad('host-3', async () => {
      await under.engine.close();
      await killAtStep({ stateDir, resources, work: ['move', 'host-3', JSON.stringify(to)] }, 'Catch up');
      under = await startEngine(stateDir, resources);
      await succeeded(
        under.client,
        (await runChange(under.client, { kind: 'clusterApply', cluster: name })).operationId,
      );
    });
    expect((await hostNamed('host-3')).address).toBe(address);
    expect(await previewChange(under.client, { kind: 'clusterApply', cluster: clusterId })).toMatchObject({
      changes: 0,
      refusals: [],
    });
    const { endpoints, tls } = await under.client.clusters.access({ clusterId });
    const urls = { peerURLs: [`https://127.66.4.1:${peerPort}`], clientURLs: [`https://127.66.4.3:${clientPort}`] };
    expect(endpoints).toContain(urls.clientURLs[0]);
    for (const endpoint of endpoints)
      expect(await memberList(endpoint, tls, 'lb.example.test')).toContainEqual(expect.objectContaining(urls));
  });

  it('leaves no pending configuration change on the other hosts once the moved node is removed', async () => {
    const { hostId } = await hostNamed('host-3');
    const { nodeId = '' } = (await clusterNow()).nodes.find((node) => node.hostId === hostId) ?? {};
    const change = { kind: 'remove', clusterId, nodeId } as const;
    await succeeded(under.client, (await changeMembers(under.client, change)).operationId);
    expect(await previewChange(under.client, { kind: 'clusterApply', cluster: clusterId })).toMatchObject({
      changes: 0,
      refusals: [],
    });
  });
});
