/** Each kind of fault on three real nodes: it has its effect, is listed, and leaves nothing when it is healed. */
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import type { Fault } from '../../../cluster-node/shared/contract/faults/fault.ts';
import { runChange } from '../../../electron/contract/change-kinds.ts';
import { type Action, actionSchema } from '../../../electron/contract/changes/actions.ts';
import type { ClusterView, NodeView } from '../../../electron/contract/model/model.ts';
import { labRootFor } from '../../../electron/engine/hosts/lab/lab-place.ts';
import { isolateMember } from '../../../electron/shared/partitions.ts';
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
import { until } from '../../fixtures/until.ts';

const stateDir = makeStateDir();
let start: () => Promise<EngineUnderTest>;
let under: EngineUnderTest;
let written = 0;

const view = async () => (await under.client.fleet.get()).clusters[0] as ClusterView;
const node = async () => (await view()).nodes[0] as NodeView;
const holding = async () => (await view()).faults.filter(({ endedAtUnixMs }) => endedAtUnixMs === null);
const begin = (action: Action) => runChange(under.client, action, accepting(INTERRUPTION));
const run = async (action: Action) => succeeded(under.client, (await begin(action)).operationId);
const filesNamed = (pattern: string) => globSync(`${labRootFor(stateDir)}/**/.synod/nodes/*/${pattern}`);
const patiently: typeof until = (what, ask) => until(what, ask, 60_000);

/** Into the first `count` nodes. */
async function inject(fault: Fault, { count = 1, ttlMs = 600_000 } = {}) {
  const { clusterId, nodes } = await view();
  const nodeIds = nodes.slice(0, count).map(({ nodeId }) => nodeId);
  const action = actionSchema.parse({ ...fault, clusterId, nodeIds, ttlMs });
  // On a busy machine a node may miss a sample, and is refused until the next.
  const { operationId } = await patiently(
    'the injection',
    async () => (await view()).nodes.every(({ sample }) => sample) && begin(action),
  );
  return succeeded(under.client, operationId);
}

async function write(): Promise<boolean> {
  const put = { clusterId: (await view()).clusterId, key: `k${written++}`, value: '', seenRevision: 0, why: null };
  return under.client.keys.put(put).then(
    () => true,
    () => false,
  );
}

/** Writes meanwhile, because only writes meet a disk. */
async function untilNode(what: string, holds: (node: NodeView) => unknown): Promise<void> {
  const writes = setInterval(() => void write(), 150);
  await patiently(what, async () => Boolean(holds(await node()))).finally(() => clearInterval(writes));
}

async function whole(): Promise<void> {
  await patiently('a whole cluster', async () => {
    const { quorum, nodes } = await view();
    const isFree = nodes.every(({ sample }) => sample?.faults.length === 0) && (await holding()).length === 0;
    return quorum.working === 3 && isFree && write();
  });
}

describe('an injected fault', { timeout: 180_000 }, () => {
  beforeAll(async () => {
    const build = join(stateDir, 'build');
    const resources = withSmallRuntime(await buildResources(build), build);
    start = () => startEngine(stateDir, resources);
    under = await start();
    await succeeded(under.client, (await under.client.lab.createTrialCluster({ nodes: 3 })).operationId);
    await whole();
  }, 180_000);

  afterEach(async () => {
    await run({ kind: 'healAll', clusterId: (await view()).clusterId });
    await whole();
    expect(filesNamed('{downtime.json*,data/disk-failed}')).toEqual([]);
  }, 120_000);

  afterAll(async () => {
    await under?.engine.close();
    await cleanUp(stateDir);
  }, 60_000);

  it('on the links between nodes shows in their round-trip times and in dropped messages', async () => {
    const links = isolateMember(1, [1, 2, 3]);
    await inject({ kind: 'slowLinks', links, delayMs: 60, jitterMs: 10 });
    await inject({ kind: 'lossyLinks', links, lossRatio: 0.1 });
    await untilNode('slow round trips', ({ sample }) =>
      sample?.peers.every(({ roundTripMs }) => (roundTripMs ?? 0) >= 100),
    );
    await patiently('losses', async () => (await holding())[0]?.nodes.some(({ droppedMessages }) => droppedMessages));
  });

  it("that slows a disk shows in the node's own sync latency", async () => {
    await inject({ kind: 'slowDisk', delayMs: 200 });
    await untilNode('slow syncs', ({ sample }) => (sample?.fsyncLatency?.p50Ms ?? 0) >= 180);
  });

  it("that starves the CPU shows in the node's event loop delay", async () => {
    await inject({ kind: 'starvedCpu', cpuRatio: 0.2 });
    await untilNode('a late event loop', ({ sample }) => (sample?.eventLoopLagMs ?? 0) >= 50);
  });

  it('that stalls a disk leaves log records unsynced, and ends when the node restarts', async () => {
    await inject({ kind: 'stalledDisk' });
    await untilNode('a backlog', ({ sample }) => (sample?.queues.unsyncedRecords ?? 0) >= 5);
    await run({ kind: 'nodeRestart', clusterId: (await view()).clusterId, nodeId: (await node()).nodeId });
    await whole();
  });

  it('that fills a disk raises the alarm of a full disk', async () => {
    await inject({ kind: 'fullDisk' });
    await untilNode('the alarm', ({ sample }) =>
      sample?.activeAlarms.some(({ text }) => text.includes('no space left')),
    );
  });

  it('that fails a disk write stops the node, without marking the real disk as failed', async () => {
    await inject({ kind: 'failingDisk' });
    await untilNode('its end', ({ condition }) => condition === 'stopped');
    expect(filesNamed('downtime.json')).toHaveLength(1);
  });

  it('that stops a node ends when the operator starts it', async () => {
    await inject({ kind: 'stop' });
    await untilNode('its end', ({ service }) => service?.reason?.includes('(stop) keeps it down'));
    await run({ kind: 'nodeStart', clusterId: (await view()).clusterId, nodeId: (await node()).nodeId });
    await whole();
  });

  it('that keeps a node crashing kills it again after each start', async () => {
    const before = (await node()).service?.restarts ?? 0;
    await inject({ kind: 'crashLoop', upMs: 100 });
    await patiently('three crashes', async () => ((await node()).service?.restarts ?? 0) >= before + 3);
  });

  it('that kills nodes is still listed by an admin console that starts later', async () => {
    await inject({ kind: 'kill' }, { count: 2 });
    await under.engine.close();
    under = await start();
    const sentence = 'node-1 and node-2 are disabled by an injected fault (kill)';
    await patiently('all hosts', async () => {
      const { health, nodes } = await view();
      return health.detail.includes(sentence) && nodes.every(({ service }) => service !== null);
    });
    expect(await holding()).toMatchObject([{ kind: 'kill', title: 'node-1 and node-2 (kill)' }]);
  });

  it("that simulates a power cut restarts all of the node's processes, and ends by itself", async () => {
    const pids = async () => (await view()).nodes.map(({ sample }) => sample?.pid);
    const before = await pids();
    await inject({ kind: 'powerCut' }, { ttlMs: 1000 });
    await patiently('new processes', async () => (await pids()).every((pid) => pid && !before.includes(pid)));
    await whole();
  });
});
