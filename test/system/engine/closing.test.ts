/**
 * A whole engine closes at random points beside real nodes. This covers the parts that the simulated fleet does not run:
 * incidents, post-mortems, probes, drills and the history.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { pino } from 'pino';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { Random } from '../../../cluster-node/shared/basics/random.ts';
import { runChange } from '../../../electron/contract/change-kinds.ts';
import type { ClusterView } from '../../../electron/contract/model/model.ts';
import { crashSeed } from '../../fixtures/crash/patience.ts';
import { accepting, INTERRUPTION } from '../../fixtures/engine/changes.ts';
import { type Client, snapshotWhere, succeeded } from '../../fixtures/engine/engine-under-test.ts';
import { DrilledCluster, drillOf } from './drilled-cluster.ts';

const cluster = new DrilledCluster();
beforeAll(() => cluster.begin(3), 180_000);
afterAll(() => cluster.close(), 60_000);

/** Each returns when its work has begun. The engine closes during that work. */
const jobs: readonly ((client: Client, view: ClusterView) => Promise<unknown>)[] = [
  () => cluster.start(drillOf(['isolate: leader, for: 2 s', 'wait: 1 min'])),
  async (client, { clusterId, nodes }) =>
    runChange(client, { kind: 'nodeKill', clusterId, nodeId: nodes[0]?.nodeId ?? '' }, accepting(INTERRUPTION)),
  async (client, { clusterId, nodes }) => {
    const pause = { kind: 'pause', clusterId, nodeId: nodes[1]?.nodeId ?? '', ttlMs: 2000 } as const;
    const paused = await runChange(client, pause, accepting(INTERRUPTION));
    await succeeded(client, paused.operationId);
    return runChange(client, { kind: 'healAll', clusterId }, accepting(INTERRUPTION));
  },
];

/** These calls have no answer if the engine closes first. */
function startReading({ incidents, causes, probes }: Client, { clusterId }: ClusterView): Promise<unknown> {
  const period = { clusterId, fromUnixMs: Date.now() - 60_000, toUnixMs: Date.now() };
  const explain = async () => {
    const [newest] = await incidents.list({ clusterId });
    return newest ? causes.postMortem({ incidentId: newest.incidentId }) : causes.explain(period);
  };
  return Promise.allSettled([explain(), incidents.journal(period), probes.settle({ clusterId })]);
}

it(`a console backend that shuts down at random moments leaves no work running and logs no error (seed ${crashSeed})`, {
  timeout: 300_000,
}, async () => {
  const random = new Random(crashSeed);
  const problems: unknown[] = [];
  const write = (line: string) => {
    const entry = JSON.parse(line) as { level: number; outlived?: string[] };
    if (entry.outlived || entry.level === pino.levels.values['error']) problems.push(entry);
  };
  const log = pino({ level: 'warn' }, { write });
  const readings: Promise<unknown>[] = [];
  await cluster.reopen({ log });
  for (const job of random.shuffled([...jobs, ...jobs])) {
    await snapshotWhere(cluster.client, ({ clusters }) => clusters[0]?.quorum.working === 3);
    const view = await cluster.view();
    await job(cluster.client, view);
    await sleep(random.gap(random.pick([20, 300, 1500])));
    readings.push(startReading(cluster.client, view));
    await sleep(random.gap(50));
    await cluster.reopen({ log });
  }
  await Promise.all(readings);
  expect(problems).toEqual([]);
});
