/** During a partial partition in which clients keep writing, the status must never report an outage or no leader. */
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { DemoCluster } from '../../../electron/cli/demo/endpoints.ts';
import { sleepMs, DemoWriter } from '../../../electron/cli/demo/writer.ts';
import { runChange } from '../../../electron/contract/change-kinds.ts';
import type { ClusterView, Link } from '../../../electron/contract/model/model.ts';
import { linksBetweenGroups, majoritiesRingPartition } from '../../../electron/shared/partitions.ts';
import { accepting, INTERRUPTION } from '../../fixtures/engine/changes.ts';
import {
  buildResources,
  cleanUp,
  type EngineUnderTest,
  makeStateDir,
  startEngine,
  succeeded,
  withSmallRuntime,
} from '../../fixtures/engine/engine-under-test.ts';
import { slowTimeouts } from '../../fixtures/light.ts';
import { until } from '../../fixtures/until.ts';

const five = [1, 2, 3, 4, 5];
/** Older than all that the engine goes by: samples come once a second, and are good for three. */
const STEADY_MS = 4000;
const LOOKS = 20;
const PATIENCE_MS = 60_000;

const partitions: Record<string, (leader: number) => Link[]> = {
  'a chain': () => five.flatMap((from) => five.filter((to) => Math.abs(from - to) > 1).map((to) => ({ from, to }))),
  'a star around the leader': (leader) => linksBetweenGroups(five.filter((one) => one !== leader).map((one) => [one])),
  'a ring of majorities': () => majoritiesRingPartition(five),
};

describe('the status shows a leader and "Ready for writes" during a partial partition', { timeout: 180_000 }, () => {
  const stateDir = makeStateDir();
  let under: EngineUnderTest;
  let clients: DemoCluster;
  let writer: DemoWriter;

  beforeAll(async () => {
    const build = join(stateDir, 'build');
    under = await startEngine(stateDir, withSmallRuntime(await buildResources(build), build), slowTimeouts);
    await succeeded(under.client, (await under.client.lab.createTrialCluster({ nodes: 5 })).operationId);
    clients = await DemoCluster.connect(under.client);
    writer = new DemoWriter(
      clients.nodes.map((node) => node.client),
      { pauseMs: 20 },
    );
    writer.start(5);
  }, 180_000);
  afterAll(async () => {
    await writer?.stop();
    clients?.close();
    await under?.engine.close();
    await cleanUp(stateDir);
  }, 60_000);

  const cluster = async (): Promise<ClusterView> => (await under.client.fleet.get()).clusters[0] as ClusterView;

  it.for(Object.entries(partitions))('%s', async ([, linksAround]) => {
    const { clusterId, leader, electionTimeoutMs } = await until('all five follow one leader', async () => {
      const view = await cluster();
      return view.leader?.believedBy === 5 && view;
    });
    const links = linksAround(leader?.memberSlot ?? 1);
    const partition = { kind: 'partition', clusterId, links, ttlMs: 2 * PATIENCE_MS } as const;
    const cut = await runChange(under.client, partition, accepting(INTERRUPTION));
    await succeeded(under.client, cut.operationId);
    const cutAtMs = performance.now();
    const said: string[] = [];
    while (said.length < LOOKS && performance.now() - cutAtMs < PATIENCE_MS) {
      await sleepMs(200);
      const { health, leader } = await cluster();
      const now = performance.now();
      // After a longer pause there may have been an election, and the status may rightly report it.
      if (now - cutAtMs < STEADY_MS || writer.longestGapMs(now - STEADY_MS) > electionTimeoutMs) continue;
      said.push(`${leader === null ? 'nobody leads' : 'led'}, ${health.level}: ${health.headline.split(',')[0]}`);
    }
    await succeeded(
      under.client,
      (await runChange(under.client, { kind: 'healAll', clusterId }, accepting(INTERRUPTION))).operationId,
    );
    expect(said, 'statuses that were read while writes were flowing').toHaveLength(LOOKS);
    expect(new Set(said)).toEqual(new Set(['led, warn: Ready for writes']));
  });
});
