/** Real nodes have faults while no console runs. The next console explains them from the flight records. */
import { execFileSync } from 'node:child_process';
import { globSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pino } from 'pino';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runChange } from '../../../electron/contract/change-kinds.ts';
import { readLastNodeRunEnd } from '../../../cluster-node/monitoring/recorder/last-run.ts';
import { readFlightRecord } from '../../../cluster-node/monitoring/recorder/read.ts';
import { FlightRecorder } from '../../../cluster-node/monitoring/recorder/recorder.ts';
import type { EngineResources } from '../../../electron/engine/engine.ts';
import { until } from '../../fixtures/until.ts';
import { accepting, INTERRUPTION } from '../../fixtures/engine/changes.ts';
import {
  buildResources,
  cleanUp,
  type EngineUnderTest,
  makeStateDir,
  startEngine,
  succeeded,
  withSmallRuntime,
  eventsOf,
} from '../../fixtures/engine/engine-under-test.ts';

const PATIENCE_MS = 90_000;

interface Node {
  readonly nodeId: string;
  readonly pid: number;
  readonly dataDir: string;
}

describe("the nodes' flight recorder (on-disk metrics and events)", { timeout: 180_000 }, () => {
  const stateDir = makeStateDir();
  let resources: EngineResources;
  let under: EngineUnderTest;
  let clusterId: string;
  let victim: Node;
  let sleeper: Node;
  let witness: Node;
  const closed = { fromUnixMs: 0, toUnixMs: 0 };

  const eventually = <T>(what: string, ask: Parameters<typeof until<T>>[1]) =>
    until<T>(what, () => sleep(200).then(ask), PATIENCE_MS);
  const recordsSeconds = ({ dataDir }: Node, count: number) => {
    const fromNow = { fromUnixMs: Date.now(), toUnixMs: Number.POSITIVE_INFINITY };
    return eventually('more samples', async () => (await readFlightRecord(dataDir, fromNow)).samples.length >= count);
  };
  const explained = (period: typeof closed) =>
    eventually('all records are read', async () => {
      const explanation = await under.client.causes.explain({ clusterId, ...period });
      return !explanation.notKnown.join().includes('could not be read') && explanation;
    });
  const timelineOf = async ({ nodeId }: Node) => {
    const events = await eventsOf(under.client, clusterId);
    return events
      .filter((event) => event.nodeId === nodeId && event.atUnixMs >= closed.fromUnixMs)
      .map(({ text }) => text);
  };
  const killAndWait = async (node: Node) => {
    process.kill(Number(readFileSync(join(node.dataDir, 'lock-owner'), 'utf8').slice('pid '.length)), 'SIGKILL');
    await recordsSeconds(node, 2);
  };

  beforeAll(async () => {
    const build = join(stateDir, 'build');
    resources = withSmallRuntime(await buildResources(build), build);
    under = await startEngine(stateDir, resources);
    await succeeded(under.client, (await under.client.lab.createTrialCluster({ nodes: 3 })).operationId);
    const cluster = await eventually('all nodes answer', async () =>
      (await under.client.fleet.get()).clusters.find(({ nodes }) => nodes.every(({ sample }) => sample)),
    );
    clusterId = cluster.clusterId;
    [victim, sleeper, witness] = cluster.nodes.map(({ nodeId, sample }) => {
      const config = readFileSync(`/proc/${sample?.pid}/cmdline`, 'utf8').split('\0').at(-2) ?? '';
      return { nodeId, pid: sample?.pid, dataDir: join(dirname(config), 'data') };
    }) as [Node, Node, Node];
    await under.engine.close();
    closed.fromUnixMs = Date.now();
    await recordsSeconds(victim, 3);
    await killAndWait(victim);
    process.kill(sleeper.pid, 'SIGSTOP');
    await killAndWait(victim).finally(() => process.kill(sleeper.pid, 'SIGCONT'));
    await recordsSeconds(sleeper, 1);
    closed.toUnixMs = Date.now();
    under = await startEngine(stateDir, resources);
  }, 300_000);

  afterAll(async () => {
    await under?.engine.close();
    await cleanUp(stateDir);
  }, 60_000);

  it('supplies the database metrics on the first query for a period in which no console was running', async () => {
    const metrics = ['databaseBytes', 'quotaUsedRatio', 'keys', 'leases'];
    const keys = metrics.map((metric) => `${witness.nodeId}/${metric}`);
    const period = { fromUnixMs: closed.fromUnixMs + 1000, toUnixMs: closed.toUnixMs - 1000 };
    const { series } = await under.client.history.query({ keys, ...period, fillsGaps: true });
    expect(keys.filter((key) => series[key]?.some((value) => value !== null))).toEqual(keys);
  });

  it('explains what happened while the console was closed', async () => {
    const { causes } = await explained(closed);
    const of = ({ nodeId }: Node) => JSON.stringify(causes.filter(({ nodeIds }) => nodeIds.includes(nodeId)));
    // The kernel counts its kills for the whole machine, on which other tests run out of memory on purpose.
    expect(of(victim)).toMatch(/was killed|lack of memory/);
    expect(of(sleeper)).toMatch(/paused for [\d.]+ s/);
    expect(of(witness)).not.toMatch(/was killed|lack of memory/);
  });

  it("fills gaps in the console's metrics history and event timeline, with each event once", async () => {
    const ends = async () => (await timelineOf(victim)).filter((text) => /was killed|lack of memory/.test(text));
    const starts = async () => (await timelineOf(victim)).filter((text) => text === 'started');
    await eventually(
      'the runs are in the timeline',
      async () => (await ends()).length >= 2 && (await starts()).length >= 2,
    );
    expect([(await ends()).length, (await starts()).length]).toEqual([2, 2]);
    const key = `${witness.nodeId}/residentBytes`;
    await eventually('the history is filled', async () => {
      const { series } = await under.client.history.query({
        keys: [key],
        fromUnixMs: closed.fromUnixMs + 1000,
        toUnixMs: closed.toUnixMs - 1000,
      });
      return (series[key] ?? []).filter((bytes) => bytes !== null).length >= 3;
    });
  });

  it('can be read when all nodes are down, and names who stopped them', async () => {
    const fromUnixMs = Date.now();
    const { nodeId: target } = await eventually(
      'a leader',
      async () => (await under.client.fleet.get()).clusters[0]?.leader,
    );
    const idle = await runChange(under.client, { kind: 'failover', clusterId, target }, accepting(INTERRUPTION));
    expect((await succeeded(under.client, idle.operationId)).outcome).toContain('nothing to do');
    for (const { nodeId } of [victim, sleeper, witness])
      await eventually('the node is stopped', async () =>
        succeeded(
          under.client,
          (await runChange(under.client, { kind: 'nodeStop', clusterId, nodeId }, accepting(INTERRUPTION))).operationId,
        ),
      );
    const { causes } = await explained({ fromUnixMs, toUnixMs: Date.now() + 5000 });
    const texts = causes.filter(({ cause }) => cause === 'stopped').map(({ text }) => text);
    expect(texts).toEqual(Array(3).fill(expect.stringMatching(/was stopped by .+ and has not started again/)));
    expect(causes.map(({ cause }) => cause)).not.toContain('failover');
  });

  it('explains a node start that fails before the node can record it, and gives the remedy', async () => {
    const fromUnixMs = Date.now();
    const keys = globSync(join(witness.dataDir, '../tls/*key*'));
    expect(keys).not.toEqual([]);
    for (const key of keys) rmSync(key);
    await runChange(under.client, { kind: 'nodeStart', clusterId, nodeId: witness.nodeId });
    const found = await eventually('the failed start is a cause', async () =>
      (await explained({ fromUnixMs, toUnixMs: Date.now() })).causes.find(({ cause }) => cause === 'filesUnusable'),
    );
    expect(found.nodeIds).toEqual([witness.nodeId]);
    expect(found.remedies?.map(({ kind }) => kind)).toEqual(['applyPlan']);
  });

  it('explains a failed node start even if the period spans several pages of records', async () => {
    const downMs = async () => (await readLastNodeRunEnd(witness.dataDir))?.agoMs ?? 0;
    await eventually('the stop is too long ago for a plain restart', async () => (await downMs()) > 2000);
    const fromUnixMs = Date.now();
    const recorder = new FlightRecorder({ dataDir: witness.dataDir, logger: pino({ enabled: false }) });
    await recorder.begin();
    for (let at = 0; at < 500; at++) {
      recorder.event({ kind: 'snapshotTaken', text: 'x'.repeat(300) });
      await recorder.written();
    }
    const { causes } = await explained({ fromUnixMs: fromUnixMs - 1000, toUnixMs: Date.now() });
    const earlier = causes.filter((one) => one.cause === 'filesUnusable' && one.fromUnixMs < fromUnixMs);
    expect(
      earlier.map(({ nodeIds }) => nodeIds),
      JSON.stringify(causes.map(({ text }) => text)),
    ).toEqual([[witness.nodeId]]);
  });

  it("is printed by the node's inspect command, as text or JSON", () => {
    const words = [resources.nodeBundlePath, 'inspect', '--data', victim.dataDir, '--recording'];
    const inspect = (...more: string[]) =>
      execFileSync(process.execPath, [...words, ...more], { encoding: 'utf8', stdio: 'pipe' });
    expect(inspect()).toMatch(/sample +leader.*runBegan +starts again after it.*runEnded +was stopped/s);
    expect(JSON.parse(inspect('--json', '--to', '2020-01-01'))).toEqual({ samples: [], events: [] });
    expect(() => inspect('--from', 'noon')).toThrow(/--from noon: expected a date and time/);
  });
});
