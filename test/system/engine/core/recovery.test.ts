/**
 * A cluster of the previous release loses two of three hosts. It is recovered, with interruptions, and its former
 * members come back. Later it loses its majority again. One client, which keeps its endpoints and certificates, checks
 * each step.
 * Other cases are in test/system/simulation/core/stories/recovery.ts.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { nodeExitCodes } from '../../../../cluster-node/shared/contract/common/exit-codes.ts';
import { hostPaths } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import { DemoCluster, type DemoNode } from '../../../../electron/cli/demo/endpoints.ts';
import { DEMO_KEY_PREFIX, DemoWriter } from '../../../../electron/cli/demo/writer.ts';
import { recoveryHints } from '../../../../electron/cli/printing/stopped.ts';
import { previewChange, runChange } from '../../../../electron/contract/change-kinds.ts';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import type { EngineResources } from '../../../../electron/engine/engine.ts';
import { labUp } from '../../../../electron/engine/hosts/lab/lab.ts';
import { labRootFor } from '../../../../electron/engine/hosts/lab/lab-place.ts';
import type { LabState } from '../../../../electron/engine/hosts/lab/lab-state.ts';
import { slowTimeouts } from '../../../fixtures/light.ts';
import { hasReleased, PREVIOUS_RELEASE, PREVIOUS_VERSION, releasedBundle } from '../../../fixtures/released-bundle.ts';
import { until } from '../../../fixtures/until.ts';
import { accepting, deletionOf, INTERRUPTION } from '../../../fixtures/engine/changes.ts';
import {
  buildResources,
  cleanUp,
  type EngineUnderTest,
  ended,
  makeStateDir,
  snapshotWhere,
  startEngine,
  succeeded,
  withSmallRuntime,
} from '../../../fixtures/engine/engine-under-test.ts';
import { expireCertificates } from '../../../fixtures/engine/expired.ts';
import { killAtStep } from '../../../fixtures/engine/kill-engine.ts';
import { LabAddresses } from '../../../fixtures/engine/lab-addresses.ts';
import { beginRecovery } from '../../../fixtures/engine/recovery.ts';
import { trusted } from '../../../fixtures/engine/two-consoles.ts';

const runs = process.platform === 'linux' && hasReleased();

describe.skipIf(!runs)('disaster recovery (skipped without Linux and released commits)', { timeout: 240_000 }, () => {
  const [stateDir, labDir] = [makeStateDir(), makeStateDir()];
  const addresses = new LabAddresses(labDir);
  const sshPorts = new Map<string, number>();
  const byHand: ChildProcess[] = [];
  const name = 'orders';
  let resources: EngineResources;
  let earlierBundle = '';
  let lab: LabState;
  let under: EngineUnderTest;
  let clusterId = '';
  let clients: DemoCluster;
  let survivor: DemoNode;
  let acknowledged: ReadonlyMap<string, string>;

  const answerAgain = async (host: string) => {
    const address = lab.hosts.find((one) => one.name === host)?.address ?? '';
    const at = await addresses.answersAt(host, address, { port: sshPorts.get(host) ?? 0 });
    sshPorts.set(host, at.port);
    return at;
  };
  const clusterWhere = async (holds: (cluster: ClusterView) => boolean) =>
    (await snapshotWhere(under.client, ({ clusters }) => clusters.some(holds))).clusters[0] as ClusterView;
  const placeOf = (host: number, nodeId: string) => hostPaths('home', lab.hosts[host - 1]?.home ?? '').node(nodeId);
  const runByHand = (bundle: string, config: string) => {
    const child = spawn(process.execPath, [bundle, 'run', '--config', config], { stdio: 'ignore' });
    byHand.push(child);
    return child;
  };
  const exitCodeOf = async (child: ChildProcess) => child.exitCode ?? ((await once(child, 'exit'))[0] as number);
  const expectAllWrites = async () => {
    const found = new Map<string, string>();
    for await (const { key, value } of survivor.client.listPrefix(DEMO_KEY_PREFIX))
      found.set(Buffer.from(key).toString(), Buffer.from(value).toString());
    expect([...acknowledged].filter(([key, value]) => found.get(key) !== value)).toEqual([]);
  };

  beforeAll(async () => {
    const dist = join(labDir, 'dist');
    resources = withSmallRuntime(await buildResources(dist), dist);
    earlierBundle = releasedBundle(PREVIOUS_RELEASE);
    const server = { execPath: process.execPath, script: resources.labServerPath ?? '' };
    lab = await labUp({ root: labRootFor(labDir), hosts: 3, server });
    under = await startEngine(
      stateDir,
      { ...resources, nodeBundlePath: earlierBundle, nodeBundleVersion: PREVIOUS_VERSION },
      slowTimeouts,
    );
    const login = { user: lab.user, auth: { kind: 'key', path: lab.clientKeyPath } } as const;
    const hostIds: string[] = [];
    for (const host of lab.hosts)
      hostIds.push(
        (await trusted(under.client, { name: host.name, ...login, ...(await answerAgain(host.name)) })).hostId,
      );
    const created = await runChange(under.client, {
      kind: 'clusterCreate',
      name,
      hostIds,
      peerPort: null,
      clientPort: null,
    });
    await succeeded(under.client, created.operationId);
    clusterId = created.clusterId;
    clients = await DemoCluster.connect(under.client);
    survivor = clients.nodes[0] as DemoNode;
    const writer = new DemoWriter(clients.nodes.map(({ client }) => client)).start(4);
    await writer.progress(200, 60_000);
    await writer.stop();
    acknowledged = writer.acknowledged;
    await expectAllWrites();
    await under.engine.close();
    under = await startEngine(stateDir, resources);
  }, 120_000);
  afterAll(async () => {
    for (const child of byHand) child.kill('SIGKILL');
    clients?.close();
    // A failed test may have left it closed.
    await under.engine.close().catch(() => undefined);
    addresses.close();
    await cleanUp(labDir);
    await cleanUp(stateDir);
  });

  it('is refused if the console has only lost SSH access to two hosts', async () => {
    addresses.close((host) => host !== 'host-1');
    const { refusals } = await previewChange(under.client, { kind: 'clusterRecover', clusterId });
    expect(refusals.join()).toMatch(/has a quorum|is not lost/);
    const request = { kind: 'clusterRecover' as const, clusterId, survivors: [survivor.nodeId] };
    const { operationId } = await runChange(under.client, request, accepting(deletionOf(name)));
    const { failure } = await ended(under.client, operationId);
    expect(failure?.message).toMatch(/has a quorum|is not lost/);
  });

  it('is advised by the status, and can use the memory of a running node whose log was deleted', async () => {
    for (const host of ['host-2', 'host-3']) await addresses.cutPower(host);
    const cluster = await clusterWhere(({ hasLostMajority }) => hasLostMajority === true);
    expect(recoveryHints(cluster, []).join()).toContain('cluster recover orders');
    const revision = cluster.nodes[0]?.sample?.revision;
    const { nodes, account, warnings } = await previewChange(under.client, { kind: 'clusterRecover', clusterId });
    expect(nodes.map(({ disk, survives }) => [disk, survives])).toEqual([
      ['read', true],
      ['away', false],
      ['away', false],
    ]);
    expect(account).toMatchObject({ isComplete: false, lostSlots: 0, emptySlots: 0 });
    expect(warnings.join()).toMatch(/can form a quorum/);

    const { dataDir } = placeOf(1, survivor.nodeId);
    const hasSnapshot = () => readdirSync(join(dataDir, 'snapshots')).length > 0;
    expect(hasSnapshot()).toBe(false);
    rmSync(join(dataDir, 'log'), { recursive: true });
    const without = await previewChange(under.client, { kind: 'clusterRecover', clusterId });
    // A node that notices the loss saves its state itself, as a snapshot. That can happen before the disk is read.
    expect(without.runs[0]).toMatch(hasSnapshot() ? /^(Save the state of|Stop) node-1/ : /^Save the state of node-1/);
    expect(without.account?.entries[0]?.text).toContain(`revision ${revision},`);
  });

  it('keeps every write, although the admin console is killed while it builds the snapshot and while it starts the node', async () => {
    const before = (await survivor.client.range({ key: Uint8Array.of(1), serializable: true })).header;
    await under.engine.close();
    for (const step of ['Build the snapshot', 'Start node'])
      await killAtStep({ stateDir, resources, work: ['recover', name] }, step);
    under = await startEngine(stateDir, resources);
    const { preview, operationId } = await beginRecovery(under.client, { clusterId, name });
    expect(preview.title).toBe('Recover orders');
    await succeeded(under.client, operationId);
    const { header } = await until('a write', () => survivor.client.put('after', 'recovery'));
    await expectAllWrites();
    expect(header?.clusterId).toBe(before?.clusterId);
    expect(header?.revision).toBeGreaterThan((before?.revision ?? 0n) + 1_000_000_000n);
    expect(header?.raftTerm).toBeGreaterThan(10n ** 12n);
    expect(readdirSync(join(placeOf(1, survivor.nodeId).dataDir, 'generation-1'))).toContain('superblock');
    const cluster = await clusterWhere(({ quorum }) => quorum.working === 1);
    expect(cluster.unfinished.join()).toMatch(/node-2 on host-2 is a former member that has not been reached/);
  });

  it('permanently stops lost members that come back afterwards and cannot reach a recovered node', async () => {
    const act = async (kind: 'nodeStop' | 'nodeStart') =>
      succeeded(
        under.client,
        (await runChange(under.client, { kind, clusterId, nodeId: survivor.nodeId }, accepting(INTERRUPTION)))
          .operationId,
      );
    await act('nodeStop');
    const [, second, third] = clients.nodes as [DemoNode, DemoNode, DemoNode];
    const start = ({ memberSlot, nodeId }: DemoNode) => runByHand(earlierBundle, placeOf(memberSlot, nodeId).config);
    const running = [start(second), start(third)];
    // What the preview warned of.
    await until('the former members serve', () => second.client.put('beside', 'the recovered cluster'));
    expect(await second.client.get('after')).toBeNull();
    // A node that was started by hand has no supervisor through which a console could stop it.
    await Promise.all(running.map((child) => (child.kill(), once(child, 'exit'))));
    const nodeDir = placeOf(2, second.nodeId).configDir;
    byHand.push(spawn(process.execPath, [earlierBundle, 'supervise', '--node-dir', nodeDir], { stdio: 'ignore' }));
    // With or without the key: alone, it may not know that its last write was decided.
    await until('node-2 answers', () => second.client.range({ key: Buffer.from('beside'), serializable: true }));

    await under.engine.close();
    for (const host of ['host-2', 'host-3']) await answerAgain(host);
    // As after a recovery by another console.
    const { config } = placeOf(3, third.nodeId);
    const own = readFileSync(config, 'utf8');
    const generation = { number: 2, startedAtUnixMs: 1, nextMemberSlot: 4 };
    writeFileSync(config, JSON.stringify({ ...(JSON.parse(own) as object), generation }, null, 2));
    under = await startEngine(stateDir, resources);
    await clusterWhere(({ unfinished }) => /node-3 on host-3 was not stopped: .* two clusters/.test(unfinished.join()));
    await under.engine.close();
    writeFileSync(config, own);
    under = await startEngine(stateDir, resources);
    await clusterWhere(
      ({ unfinished }) => unfinished.filter((text) => text.includes('permanently stopped')).length === 2,
    );
    await expect(second.client.get('beside', { serializable: true })).rejects.toBeInstanceOf(Error);
    expect(await exitCodeOf(start(third))).toBe(nodeExitCodes.superseded);
    expect(existsSync(join(placeOf(3, third.nodeId).dataDir, 'log'))).toBe(true);
    await act('nodeStart');
    await until('node-1 answers', () => survivor.client.get('after'));
    expect(await survivor.client.get('beside')).toBeNull();
  });

  it('allows a lost member to be replaced with a new node', async () => {
    const { nodeId, hostId } = clients.nodes[1] as DemoNode;
    const node = { hostId, dataFolder: null, peerPort: null, clientPort: null };
    const change = { kind: 'replace', clusterId, nodeId, ...node } as const;
    const { operationId } = await runChange(
      under.client,
      { kind: 'membersChange', change },
      accepting(deletionOf('node-2')),
    );
    await succeeded(under.client, operationId);
    const { nodes } = await clusterWhere(({ quorum }) => quorum.working === 2);
    expect(nodes.map((one) => one.name)).toEqual(['node-1', 'node-4']);
    expect(await until('node-4 answers', () => clients.nodes[1]?.client.get('after'))).not.toBeNull();
  });

  it('works from a node that cannot start because its certificate has expired, and a lost member that returns then exits by itself', async () => {
    const cluster = await clusterWhere(() => true);
    const [, lost] = cluster.nodes;
    const lease = await survivor.client.grantLease(3600);
    const lastWriteAtUnixMs = Date.now();
    await survivor.client.put('second', 'generation');
    for (const host of ['host-2', 'host-1']) await addresses.cutPower(host);
    const { dataDir } = placeOf(1, survivor.nodeId);
    rmSync(join(dataDir, 'superblock'));
    await answerAgain('host-1');
    await under.engine.close();
    await expireCertificates({ stateDir, cluster, homes: [lab.hosts[0]?.home ?? ''] }, 'nodes');
    under = await startEngine(stateDir, resources);
    const { remedies } = await previewChange(under.client, { kind: 'clusterRecover', clusterId });
    expect(remedies).toEqual([{ kind: 'rotateCertificates', cluster: name }]);
    const renewal = await runChange(under.client, { kind: 'certificatesRotate', clusterId, authority: false });
    await succeeded(under.client, renewal.operationId);
    const { preview, operationId } = await beginRecovery(under.client, { clusterId, name });
    expect(preview.nodes.map(({ name: node, survives }) => [node, survives])).toEqual([
      ['node-1', true],
      ['node-3', false],
      ['node-4', false],
    ]);
    expect(preview.nodes[0]?.found).toContain('its superblock is lost');
    expect(preview.account?.knownUntilUnixMs).toBeLessThan(lastWriteAtUnixMs + 2000);
    await succeeded(under.client, operationId);
    expect(await until('a read', () => survivor.client.get('second'))).not.toBeNull();
    expect(await survivor.client.renewLease(lease)).toBe(false);
    await expectAllWrites();

    const place = placeOf(2, lost?.nodeId ?? '');
    expect(await exitCodeOf(runByHand(resources.nodeBundlePath, place.config))).toBe(nodeExitCodes.superseded);
    expect(readFileSync(join(place.dataDir, 'superseded'), 'utf8')).toContain(`${clusterId}/4/`);
    expect(await exitCodeOf(runByHand(resources.nodeBundlePath, place.config))).toBe(nodeExitCodes.superseded);
  });
});
