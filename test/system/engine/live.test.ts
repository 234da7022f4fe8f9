/** The engine monitors and operates a real cluster of three local nodes: failover, kill, partition, heal and stop. */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { hostPaths } from '../../../cluster-node/shared/contract/host/host-layout.ts';
import { previewChange, runChange } from '../../../electron/contract/change-kinds.ts';
import type { Action } from '../../../electron/contract/changes/actions.ts';
import type { JournalBatch } from '../../../electron/contract/monitoring/journal.ts';
import type { ClusterView, Operation } from '../../../electron/contract/model/model.ts';
import { type SeriesBatch, seriesKey } from '../../../electron/contract/monitoring/series.ts';
import type { TimelineEvent } from '../../../electron/contract/state/timeline-event.ts';
import type { EngineResources } from '../../../electron/engine/engine.ts';
import { isolateMember } from '../../../electron/shared/partitions.ts';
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
  eventsOf,
} from '../../fixtures/engine/engine-under-test.ts';
import { until } from '../../fixtures/until.ts';
import { describeKeyValues, readWithoutMajority } from './key-values.ts';

const TTL_MS = 60_000;

describe('a running cluster', { timeout: 120_000 }, () => {
  const stateDir = makeStateDir();
  let resources: EngineResources;
  let under: EngineUnderTest;
  let clusterId: string;

  const cluster = async (): Promise<ClusterView> => {
    const view = (await under.client.fleet.get()).clusters.find((one) => one.clusterId === clusterId);
    if (!view) throw new Error('the cluster is gone');
    return view;
  };
  const whole = (): Promise<ClusterView> =>
    until(
      'all three work',
      async () => {
        const view = await cluster();
        return view.leader?.believedBy === 3 && view.quorum.working === 3 ? view : null;
      },
      30_000,
    );
  const run = async (action: Action): Promise<Operation> =>
    succeeded(under.client, (await runChange(under.client, action, accepting(INTERRUPTION))).operationId);
  const follower = (view: ClusterView) => view.nodes.find((node) => node.nodeId !== view.leader?.nodeId)!;
  const eventAbout = (subject: RegExp, text: RegExp): Promise<TimelineEvent> =>
    until(`event ${subject} ${text}`, async () => {
      const events = await eventsOf(under.client, clusterId);
      return events.find((event) => subject.test(event.subject) && text.test(event.text));
    });

  beforeAll(async () => {
    const build = join(stateDir, 'build');
    resources = withSmallRuntime(await buildResources(build), build);
    under = await startEngine(stateDir, resources);
    await succeeded(under.client, (await under.client.lab.createTrialCluster({ nodes: 3 })).operationId);
    clusterId = (await under.client.fleet.get()).clusters[0]!.clusterId;
  }, 120_000);

  afterAll(async () => {
    await under?.engine.close();
    await cleanUp(stateDir);
  }, 60_000);

  it('is reported as healthy, with one leader and live metrics', async () => {
    const view = await whole();
    expect(view.health).toMatchObject({
      level: 'ok',
      detail: '3 of 3 nodes work, writes need 2; tolerates 1 failure.',
    });
    expect(view.nodes.map((node) => node.condition).sort()).toEqual(['follower', 'follower', 'leader']);
    const hosts = (await under.client.fleet.get()).hosts;
    expect(hosts.every((host) => host.sample !== null && Math.abs(host.clockOffsetMs ?? 9999) < 1000)).toBe(true);
    const key = seriesKey(view.nodes[0]!.nodeId, 'decidedUpTo');
    let rows = 0;
    for await (const batch of (await under.client.history.live({
      keys: [key],
      windowMs: 60_000,
    })) as AsyncIterable<SeriesBatch>) {
      rows += batch.series[key]?.filter((value) => value !== null).length ?? 0;
      if (rows >= 3) break;
    }
  });

  it('has a merged diagnostic log of all nodes that can be followed and paged, and reports lines dropped in a flood', async () => {
    const of = { kind: 'cluster', clusterId } as const;
    const [node] = (await cluster()).nodes;
    const { hosts } = await under.client.lab.status();
    const home = hosts.find(({ address }) => address === node?.address)?.home ?? '';
    const logPath = hostPaths('home', home).node(node?.nodeId ?? '').logFile ?? '';
    const written = (text: string) => `{"level":30,"time":"${new Date().toISOString()}","msg":"${text}"}\n`;
    const batches: JournalBatch[] = [];
    const seen = async (what: string, holds: (batch: JournalBatch) => boolean) => {
      for (;;) {
        const { value, done } = await watched.next();
        if (done === true || value === null) throw new Error(`the journal ended before ${what}`);
        batches.push(value);
        if (holds(value)) return value;
      }
    };
    const watched = await under.client.journal.watch({ of, after: null });
    const first = await seen('anything', () => true);
    expect(new Set(first.entries.map(({ sourceId }) => sourceId)).size).toBe(3);
    expect(first.sources.every(({ problem, clockOffsetMs }) => problem === null && clockOffsetMs !== null)).toBe(true);
    appendFileSync(logPath, written('one line'));
    await seen('one line', ({ entries }) => entries.some(({ line }) => line.includes('one line')));
    appendFileSync(logPath, written('a flood').repeat(10_000));
    let told = 0;
    await seen('all of a flood', ({ entries, sources }) => {
      const left = sources.find(({ sourceId }) => sourceId === node?.nodeId)?.skippedLines ?? 0;
      told += left + entries.filter(({ line }) => line.includes('a flood')).length;
      return told >= 10_000;
    });
    expect(batches.flatMap(({ entries }) => entries).length).toBeLessThan(4000);
    await watched.return?.(undefined);

    const all = batches.flatMap(({ entries }) => entries);
    const earliest = all[0]!;
    const { entries } = await under.client.journal.page({
      of,
      from: { atUnixMs: earliest.atUnixMs, positions: { [earliest.sourceId]: earliest.position } },
      take: 'after',
      lines: 20,
    });
    expect(entries).toHaveLength(20);
    const times = entries.map(({ atUnixMs }) => atUnixMs);
    expect(times).toEqual(times.toSorted((a, b) => a - b));
    // How far a host's clock is off is estimated ever better, so lines of two hosts at almost one time may change places.
    const almostMs = 50;
    const [afterMs, beforeMs] = [earliest.atUnixMs + almostMs, (times.at(-1) ?? 0) - almostMs];
    const between = all.filter(({ atUnixMs }) => atUnixMs > afterMs && atUnixMs < beforeMs);
    expect(entries.map(({ position }) => position)).toEqual(
      expect.arrayContaining(between.map(({ position }) => position)),
    );
    const linesOf = (of: string, lines: typeof entries) =>
      lines.filter(({ sourceId }) => sourceId === of).map(({ position }) => position);
    for (const { sourceId } of first.sources)
      expect(linesOf(sourceId, all).join(' ')).toContain(linesOf(sourceId, entries).join(' '));
    const own = linesOf(earliest.sourceId, entries);
    expect(own).toEqual(linesOf(earliest.sourceId, all).slice(1, own.length + 1));
  });

  describeKeyValues(() => ({ client: under.client, clusterId }));

  it('hands leadership to a chosen node', async () => {
    const before = await whole();
    const target = follower(before);
    const operation = await run({ kind: 'failover', clusterId, target: target.nodeId });
    expect(operation.outcome).toMatch(
      new RegExp(`^${target.name} is the leader now\\. It took over from node-\\d; writes paused for about \\d+ ms`),
    );
    const after = await whole();
    expect(after.leader).toMatchObject({ nodeId: target.nodeId });
    expect(after.leader!.ballot).toBeGreaterThan(before.leader!.ballot);
    const again = await run({ kind: 'failover', clusterId, target: target.nodeId });
    expect(again).toMatchObject({ outcome: `${target.name} is already the leader; nothing to do.`, steps: [] });
    await eventAbout(new RegExp(`^${target.name} is the leader$`), /^from this time/);
  });

  it('elects a leader after kill -9 of the old one, which restarts and catches up', async () => {
    const before = await whole();
    const leader = before.nodes.find((node) => node.nodeId === before.leader?.nodeId)!;
    const preview = await previewChange(under.client, { kind: 'nodeKill', clusterId, nodeId: leader.nodeId });
    expect(preview).toMatchObject({ refusals: [], after: { working: 2, writable: true } });
    const operation = await run({ kind: 'nodeKill', clusterId, nodeId: leader.nodeId });
    expect(operation.outcome).toMatch(/was killed and restarted; it caught up with the others after [\d.]+ s\./);
    expect(operation.outcome).toMatch(/is the leader, after \d+ ms without a leader\./);
    const after = await whole();
    expect(after.leader!.ballot).toBeGreaterThan(before.leader!.ballot);
    expect(after.nodes.find((node) => node.nodeId === leader.nodeId)!.sample!.pid).not.toBe(leader.sample!.pid);
    await eventAbout(/is the leader$/, /writes were stopped for \d+ ms/);
  });

  it('keeps its quorum when one node is partitioned off, and reconnects when healed', async () => {
    const before = await whole();
    const leader = before.leader!;
    const links = isolateMember(leader.memberSlot, [1, 2, 3]);
    const cut = await run({ kind: 'partition', clusterId, links, ttlMs: TTL_MS });
    expect(cut.outcome).toMatch(/^Cut 4 links on 3 nodes \(node-\d cut off from .*\); \d+ messages already dropped\.$/);
    // Each host is sampled at a moment of its own within the second: who leads now may be seen before who follows, and who no longer leads.
    const split = await until(
      'the others work under a leader, and the one before knows that it does not lead',
      async () => {
        const view = await cluster();
        const { condition } = view.nodes.find((node) => node.nodeId === leader.nodeId)!;
        const hasMoved = view.leader !== null && view.leader.nodeId !== leader.nodeId;
        return hasMoved && view.quorum.working === 2 && condition === 'minority' ? view : null;
      },
    );
    expect(split.health.detail).toMatch(
      /2 of 3 nodes work, writes need 2; tolerates 0 more failures\. node-\d is cut off by an injected fault\./,
    );
    const fault = split.faults[0]!;
    expect(fault).toMatchObject({ state: 'active', links });
    expect(fault.nodes.every((node) => node.state === 'active' && (node.droppedMessages ?? 0) > 0)).toBe(true);
    const healed = await run({ kind: 'heal', clusterId, faultId: fault.faultId });
    expect(healed.outcome).toMatch(/^Healed on 3 nodes in \d+ ms\. Every link that was cut is connected again\.$/);
    const after = await whole();
    expect(after.faults[0]).toMatchObject({ state: 'healed' });
    expect(after.health.level).toBe('ok');
    await eventAbout(/^Partition$/, /^was healed/);
  });

  it('heals an injected partition automatically when it expires', async () => {
    const view = await whole();
    await run({ kind: 'partition', clusterId, links: [{ from: 1, to: 2 }], ttlMs: 2000 });
    const expired = await until('the fault expires', async () => {
      const fault = (await cluster()).faults.find((one) => one.state === 'expired');
      return fault ?? null;
    });
    expect(expired.nodes.map((node) => node.state)).toEqual(['healed', 'healed']);
    expect(view.clusterId).toBe(clusterId);
    // Until a sample shows it, previews count the link as silent.
    await until('the link is heard again', async () => {
      const peers = (await cluster()).nodes.flatMap(({ sample }) => sample?.peers ?? []);
      return peers.length === 6 && peers.every(({ heardMsAgo }) => heardMsAgo !== null && heardMsAgo < 1000)
        ? peers
        : null;
    });
  });

  it('replaces a paused leader, shows when the pause ends, and reconnects it when healed', async () => {
    const { leader, nodes } = await whole();
    const { nodeId, name } = nodes.find((node) => node.nodeId === leader?.nodeId)!;
    const action: Action = { kind: 'pause', clusterId, nodeId, ttlMs: TTL_MS };
    const preview = await previewChange(under.client, action);
    expect(preview).toMatchObject({ refusals: [], after: { working: 2, writable: true }, words: { tone: 'fault' } });
    expect(preview.warnings[0]).toMatch(
      /is the leader\. Writes stop for about \d+ ms, until node-\d or node-\d becomes the leader\.$/,
    );
    const paused = await run(action);
    expect(paused.outcome).toMatch(/^node-\d is paused and resumes after 60 s\. node-\d is the leader/);
    const without = await until('the pause is seen', async () => {
      const view = await cluster();
      return view.nodes.find((node) => node.nodeId === nodeId)?.condition === 'paused' ? view : null;
    });
    expect(without.health.detail).toMatch(new RegExp(`${name} is paused until \\S+ \\d\\d:\\d\\d:\\d\\d UTC\\.`));
    expect((await previewChange(under.client, action)).warnings).toEqual([`${name} is already paused; nothing to do.`]);

    await under.engine.close();
    under = await startEngine(stateDir, resources);
    await until('the next engine finds it, and hears all hosts', async () => {
      const view = await cluster();
      return view.faults.some(({ state }) => state === 'active') && view.nodes.every(({ service }) => service !== null);
    });
    const healed = await run({ kind: 'healAll', clusterId });
    expect(healed.outcome).toMatch(new RegExp(`^Healed on 1 node in \\d+ ms\\. ${name} is connected again\\.$`));
    expect((await whole()).faults[0]).toMatchObject({ kind: 'pause', state: 'healed', title: `${name} (paused)` });
  });

  it("has its injected partition found and healed after the console's backend restarts", async () => {
    const view = await whole();
    const slot = follower(view).memberSlot;
    await run({ kind: 'partition', clusterId, links: isolateMember(slot, [1, 2, 3]), ttlMs: TTL_MS });
    await under.engine.close();
    under = await startEngine(stateDir, resources);
    const found = await until('the fault is found', async () => {
      const fault = (await cluster()).faults.find((one) => one.state === 'active');
      return fault?.nodes.every((node) => node.state === 'active') ? fault : null;
    });
    expect(found.links).toHaveLength(4);
    const healed = await run({ kind: 'healAll', clusterId });
    expect(healed.outcome).toMatch(/connected again/);
    expect((await whole()).faults.filter((fault) => fault.state === 'active')).toEqual([]);
  });

  it('stops and starts a node, and reports a repeated stop as nothing to do', async () => {
    const node = follower(await whole());
    const act = (kind: 'nodeStop' | 'nodeStart') => ({ kind, clusterId, nodeId: node.nodeId });
    expect((await run(act('nodeStop'))).outcome).toBe(`${node.name} is stopped.`);
    // At once, not with its host's next sample.
    expect((await cluster()).nodes.find((one) => one.nodeId === node.nodeId)?.condition).toBe('stopped');
    expect((await run(act('nodeStop'))).outcome).toBe(`${node.name} is already stopped; nothing to do.`);
    const started = await ended(under.client, (await runChange(under.client, act('nodeStart'))).operationId);
    expect(started).toMatchObject({ state: 'succeeded' });
    expect(started.outcome).toMatch(/is running; it caught up with the others/);
    await whole();
  });

  it('regains its quorum when all nodes are stopped and then started one by one', async () => {
    const { nodes } = await whole();
    const [alive, ...others] = nodes.map(({ nodeId }) => nodeId);
    for (const nodeId of others) await run({ kind: 'nodeStop', clusterId, nodeId });
    await readWithoutMajority({ client: under.client, clusterId }, alive!);
    await run({ kind: 'nodeStop', clusterId, nodeId: alive! });
    const outcomes: (string | null)[] = [];
    for (const { nodeId } of nodes) outcomes.push((await run({ kind: 'nodeStart', clusterId, nodeId })).outcome);
    expect(outcomes[0]).toBe(`${nodes[0]?.name} is running; it is waiting for a quorum: 1 of 3 nodes are running.`);
    expect(outcomes.slice(1).join()).toMatch(/(caught up with the others after .*){2}/);
    await whole();
  });
});
