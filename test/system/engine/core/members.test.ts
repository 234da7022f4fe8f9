/**
 * Members are added, removed, replaced and moved to another directory under write load, also when the engine is killed
 * midway. No acknowledged write is lost. Other cases are in test/system/simulation/core/stories/members.ts.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { DemoCluster } from '../../../../electron/cli/demo/endpoints.ts';
import { previewChange, runChange } from '../../../../electron/contract/change-kinds.ts';
import type { MembershipChange } from '../../../../electron/contract/changes/members.ts';
import type { ClusterView } from '../../../../electron/contract/model/model.ts';
import type { EngineResources } from '../../../../electron/engine/engine.ts';
import { FleetStore } from '../../../../electron/engine/state/store/store.ts';
import { expectShortGap } from '../../../fixtures/measured.ts';
import { accepting, deletionOf, destroyCluster, INTERRUPTION } from '../../../fixtures/engine/changes.ts';
import {
  buildResources,
  changeMembers,
  ended,
  snapshotWhere,
  succeeded,
  withSmallRuntime,
  eventsOf,
} from '../../../fixtures/engine/engine-under-test.ts';
import { killAtStep } from '../../../fixtures/engine/kill-engine.ts';
import { printed } from '../../../fixtures/engine/printed.ts';
import { type Console, Consoles } from '../../../fixtures/engine/two-consoles.ts';
import { whileWriting } from '../under-load.ts';

const ports = { peerPort: 17_780, clientPort: 17_779 };
/** Possible error of the times that hosts report. */
const CLOCK_DOUBT_MS = 100;
const anyPorts = { peerPort: null, clientPort: null, dataFolder: null };

describe.skipIf(process.platform !== 'linux')('membership changes', { timeout: 600_000 }, () => {
  const consoles = new Consoles();
  let resources: EngineResources;
  let at: Console;
  let clusterId = '';

  beforeAll(async () => {
    resources = withSmallRuntime(await buildResources(consoles.dist), consoles.dist);
    await consoles.up(resources, 4);
    at = await consoles.start(resources, ['d-1', 'd-2', 'd-3', 'd-4']);
    const created = await runChange(at.client, {
      kind: 'clusterCreate',
      name: 'orders',
      hostIds: hostIds(1, 2, 3),
      ...ports,
    });
    await succeeded(at.client, created.operationId);
    clusterId = created.clusterId;
  }, 600_000);
  afterAll(() => consoles.down());

  const hostIds = (...numbers: number[]) => numbers.map((number) => at.hosts[number - 1]?.hostId ?? '');
  const hostId = (number: number) => hostIds(number)[0] ?? '';
  const cluster = async (): Promise<ClusterView> => {
    const { clusters } = await at.client.fleet.get();
    if (clusters[0] === undefined) throw new Error('there is no cluster');
    return clusters[0];
  };
  const nodeOn = async (number: number) => {
    const { nodes, leaving } = await cluster();
    return [...nodes, ...leaving].find((node) => node.hostId === hostId(number))?.nodeId ?? '';
  };
  const add = (number: number): MembershipChange => ({ kind: 'add', clusterId, hostId: hostId(number), ...anyPorts });
  const begin = async (change: MembershipChange) => (await changeMembers(at.client, change, 'a test')).operationId;
  const previewOf = (change: MembershipChange) => previewChange(at.client, { kind: 'membersChange', change });
  const done = async (change: MembershipChange) => succeeded(at.client, await begin(change));
  const refusals = async (change: MembershipChange) => (await previewOf(change)).refusals;
  const standings = async () => {
    const { nodes, quorum } = await cluster();
    return {
      hosts: nodes.map((node) => at.hosts.find((one) => one.hostId === node.hostId)?.name),
      voters: quorum.voters,
    };
  };
  const nothingToDo = async () => {
    const plan = await previewChange(at.client, { kind: 'clusterApply', cluster: clusterId });
    expect(plan).toMatchObject({ changes: 0, refusals: [] });
  };
  const namesOn = (number: number) => consoles.namesAt('nodes')[number - 1] ?? [];

  /** Clients of the nodes of now write during the work; afterwards every node of then has everything. */
  const underLoad = async (work: () => Promise<void>) => {
    const before = await DemoCluster.connect(at.client);
    const { acknowledged, gapMs } = await whileWriting(before.nodes, work);
    before.close();
    const after = await DemoCluster.connect(at.client);
    expect(await after.lost(acknowledged, 20_000)).toEqual([]);
    after.close();
    return gapMs;
  };

  it('show the resulting quorums in advance, and refuse a needless move, an unknown node or a wrong confirmation', async () => {
    const preview = await previewOf(add(4));
    expect(preview).toMatchObject({ refusals: [], stopsWrites: false });
    expect(preview.quorums).toEqual([
      { when: 'now', voters: 3, size: 2, working: 3, tolerates: 1 },
      { when: 'after', voters: 4, size: 3, working: 4, tolerates: 1 },
    ]);
    expect(preview.warnings.join(' ')).toContain('use an odd number');
    const stay: MembershipChange = { kind: 'move', clusterId, nodeId: await nodeOn(1), dataFolder: null };
    expect((await refusals(stay)).join(' ')).toContain('already');
    await expect(begin({ kind: 'remove', clusterId, nodeId: 'n-00000000' })).rejects.toThrow(/has no node/);
    const change = { kind: 'remove', clusterId, nodeId: await nodeOn(1) } as const;
    await expect(
      runChange(at.client, { kind: 'membersChange', change }, accepting(deletionOf('node-2'))),
    ).rejects.toMatchObject({ data: { kind: 'notConfirmed', nextStep: 'Type node-1 to confirm.' } });
  });

  it('add a fourth voter and then remove the leader, under write load', async () => {
    const gapMs = await underLoad(async () => {
      const operation = await done(add(4));
      expect(operation.outcome).toMatch(/node-4 on d-4 is now a voter\. orders has 4 voters, 4 of them working/);
      expect(await refusals(add(4))).toEqual([]);
      const elsewhere = { kind: 'add', clusterId, hostId: hostId(4), ...anyPorts, dataFolder: '/srv' } as const;
      expect(await refusals(elsewhere)).toEqual([expect.stringMatching(/^node-4 has already joined/)]);

      expect(await standings()).toEqual({ hosts: ['d-1', 'd-2', 'd-3', 'd-4'], voters: 4 });
      await nothingToDo();
      const leader = (await cluster()).leader?.nodeId ?? '';
      const removed = await done({ kind: 'remove', clusterId, nodeId: leader });
      expect(removed.steps.map(({ step }) => step)).toContain('Transfer leadership');
      expect(removed.outcome).toContain('matches its state before the installation');
    });
    const told = (await eventsOf(at.client, clusterId))
      .filter(({ subject }) => subject.endsWith(' is the leader'))
      .map(({ text }) => Number(/there was no leader for (\d+) ms/.exec(text)?.[1] ?? 0));
    expect(told.length).toBeGreaterThan(2);
    expect(Math.max(...told)).toBeLessThan(gapMs + CLOCK_DOUBT_MS);
    expectShortGap(gapMs);
    expect((await cluster()).quorum).toMatchObject({ voters: 3, size: 2, working: 3, tolerates: 1 });
    expect((await standings()).hosts).toHaveLength(3);
    await nothingToDo();
    expect(await at.client.audit.list({ limit: 1 })).toMatchObject([{ kind: 'membersChange', why: 'a test' }]);
  });

  it('replace a node that lost its disk on the same host, as the error messages advise', async () => {
    const { nodes } = await cluster();
    const lost = nodes.find((node) => node.condition === 'follower') ?? nodes[0];
    const nodeId = lost?.nodeId ?? '';
    const number = at.hosts.findIndex((host) => host.hostId === lost?.hostId) + 1;
    const act = async (kind: 'nodeStop' | 'nodeStart') =>
      ended(at.client, (await runChange(at.client, { kind, clusterId, nodeId }, accepting(INTERRUPTION))).operationId);
    await act('nodeStop');
    rmSync(consoles.pathAt(number - 1, 'nodes', nodeId, 'data'), { recursive: true });
    const { failure } = await act('nodeStart');
    expect(readFileSync(consoles.pathAt(number - 1, 'nodes', nodeId, 'log', 'node.log'), 'utf8')).toMatch(
      /replace the node: the other nodes have its data, and the new node can use the same host/,
    );
    const command = `synod cluster replace-node orders ${lost?.name} ${at.hosts[number - 1]?.name}`;
    expect(printed(failure)).toContain(command);
    const move: MembershipChange = { kind: 'move', clusterId, nodeId, dataFolder: consoles.lab.hosts[0]?.home ?? '' };
    expect(printed(await previewOf(move))).toContain(command);
    const change = { ...add(number), kind: 'replace', nodeId } as MembershipChange;
    expect(await previewOf(change)).toMatchObject({
      refusals: [],
      title: expect.stringContaining('on its own host'),
      quorums: [
        { working: 2 },
        { when: 'during', voters: 2, tolerates: 0 },
        { when: 'after', voters: 3, tolerates: 1 },
      ],
    });
    await underLoad(async () => {
      await consoles.close(at.stateDir);
      const killed = { stateDir: at.stateDir, resources, work: ['members', 'orders', JSON.stringify(change)] };
      await killAtStep(killed, 'Catch up');
      at = await consoles.again(at, resources);
      const goesOn =
        /is meant to replace .* on the same host\. Run the replacement again .*synod cluster replace-node orders /;
      await snapshotWhere(at.client, ({ clusters: [one] }) =>
        goesOn.test(`${one?.unfinished.join(' ')} ${printed(one)}`),
      );
      expect((await done(change)).outcome).toMatch(/has replaced .* as a voter, on the same host .* 3 of them working/);
    });
    expect((await cluster()).leaving).toEqual([]);
    expect(namesOn(number)).toEqual([await nodeOn(number)]);
    expect(namesOn(number)).not.toEqual([nodeId]);
    await nothingToDo();
  });

  it("move a node's data to another directory, and leave nothing in the old one", async () => {
    const { nodes, leader } = await cluster();
    const node = nodes.find(({ nodeId }) => nodeId === leader?.nodeId) ?? nodes[0];
    const number = at.hosts.findIndex((host) => host.hostId === node?.hostId) + 1;
    const dataFolder = join(consoles.lab.hosts[number - 1]?.home ?? '', 'other-disk');
    mkdirSync(dataFolder);
    const nodeId = node?.nodeId ?? '';
    await underLoad(async () => {
      const operation = await done({ kind: 'move', clusterId, nodeId, dataFolder });
      expect(operation.outcome).toContain(`has caught up and now uses ${dataFolder}/synod/${nodeId}/data`);
      expect(operation.steps.find(({ step }) => step === 'Copy the data')?.detail).toMatch(
        /files, verified with SHA-256/,
      );
    });
    expect(readdirSync(join(dataFolder, 'synod', nodeId, 'data'))).toEqual(expect.arrayContaining(['log', 'recorder']));
    expect(readdirSync(consoles.pathAt(number - 1, 'nodes', nodeId))).not.toContain('data.moved');
    expect(existsSync(consoles.pathAt(number - 1, 'nodes', nodeId, 'data'))).toBe(false);
    expect(readFileSync(consoles.pathAt(number - 1, 'nodes', nodeId, 'config.json'), 'utf8')).toContain(dataFolder);
    await nothingToDo();

    // What a console knows that adopted a record from before the copy was complete.
    await succeeded(
      at.client,
      (await runChange(at.client, { kind: 'nodeStop', clusterId, nodeId }, accepting(INTERRUPTION))).operationId,
    );
    await consoles.close(at.stateDir);
    const store = new FleetStore({ path: join(at.stateDir, 'fleet.db'), clock: Date.now });
    const moving = { from: null, to: dataFolder, isCopied: false };
    for (const member of store.listMembers(clusterId))
      if (member.nodeId === nodeId) store.putMember({ ...member, dataFolder: null, moving });
    store.close();
    const outdated = consoles.pathAt(number - 1, 'nodes', nodeId, 'data.moved');
    mkdirSync(outdated);
    writeFileSync(join(outdated, 'superblock'), 'outdated');
    at = await consoles.again(at, resources);
    await succeeded(at.client, (await runChange(at.client, { kind: 'clusterApply', cluster: 'orders' })).operationId);
    expect([existsSync(join(dataFolder, 'synod', nodeId, 'data/log')), existsSync(outdated)]).toEqual([true, false]);
    await nothingToDo();
  });

  it('leave nothing on any host once the cluster is destroyed', async () => {
    const { state } = await ended(
      at.client,
      (await destroyCluster(at.client, { clusterId, name: 'orders' })).operationId,
    );
    expect(state).toBe('succeeded');
    expect(consoles.namesAt('.').flat()).toEqual([]);
  });
});
