import { expect, it } from 'vitest';
import type { NodeWorkProgress } from '../../../../cluster-node/shared/contract/common/node-work.ts';
import type { NodeSample } from '../../../../cluster-node/shared/contract/calls/sample.ts';
import { type Change, nodeIdOf } from '../../monitoring/status/observed-under-test.ts';
import { down, ScriptedCluster } from '../actions/cluster-under-test.ts';
import { awaitCatchUp, type CatchUpTarget, requireCatchUp } from './catch-up.ts';
import { NodeProgressMonitor } from './progress-monitor.ts';

const wanted = { clusterId: 'c-00000001', nodeId: nodeIdOf(2), head: 500, signal: new AbortController().signal };
const at = (slot: number, more: Partial<NodeSample> = {}): Change => ({
  sample: { decidedUpTo: slot, appliedUpTo: slot, pid: 7, work: null, ...more },
});

/** The node is in the next state after each whole wait, and stays in the last one. */
function goingThrough(states: Change[], headAt = (_waits: number) => 500): ScriptedCluster {
  const cluster = new ScriptedCluster({ voters: 3 });
  const waits = () => cluster.happened.length;
  Object.defineProperty(cluster, 'example', {
    get: () => ({ voters: 3, change: { 1: at(headAt(waits())), 3: at(0), 2: states[waits()] ?? states.at(-1) } }),
    set: () => {},
  });
  return cluster;
}
const after = (states: Change[], more: Partial<CatchUpTarget> = {}) =>
  awaitCatchUp(goingThrough(states), { ...wanted, ...more });

it('the wait for a node to catch up continues as long as the node makes progress', async () => {
  expect(await after([at(100), at(200), at(499), at(500)])).toEqual({ kind: 'caughtUp', appliedUpTo: 500 });
});

it('the wait for a node to catch up continues until it has applied its decided slots, as long as it keeps applying', async () => {
  const applying = (...slots: number[]) => slots.map((appliedUpTo) => at(500, { appliedUpTo }));
  expect(await after(applying(0, 200, 499, 500))).toEqual({ kind: 'caughtUp', appliedUpTo: 500 });
  const why = expect.stringContaining('applied up to slot 499 of 500');
  expect(await after(applying(0, 499, 499, 500))).toEqual({ kind: 'stalled', why });
});

const MIB = 1 << 20;
const fetching = (mib: number, slot = 400) => at(0, { work: { kind: 'fetch', done: mib * MIB, total: 9 * MIB, slot } });
const starting = (kind: NodeWorkProgress['kind'], done: number): Change => ({
  sample: false,
  service: { work: { kind, done, total: null } },
});

it('the wait for a node to catch up continues while it loads or fetches a snapshot, and shows its progress', async () => {
  const shown: unknown[] = [];
  const report = { progress: (_ratio: number, detail?: string) => void shown.push(detail) };
  const start = [starting('compute', 1), starting('load', 5), starting('load', 6)];
  const states = [...start, fetching(1), fetching(8), fetching(1, 450), at(450), at(500)];
  expect(await after(states, { report })).toMatchObject({ kind: 'caughtUp' });
  expect(shown).toContain('node-2 is fetching a snapshot: 1 MiB of 9 MiB');
  expect(shown).toContain('node-2 has applied 450 of 500 slots');
});

it('the wait for a node to catch up follows the advancing log, and reports a node that falls ever further behind', async () => {
  const chasing = (slots: number[]) =>
    awaitCatchUp(
      goingThrough(
        slots.map((slot) => at(slot)),
        (waits) => 500 * 2 ** waits,
      ),
      wanted,
    );
  expect(await chasing([0, 500, 2000])).toEqual({ kind: 'caughtUp', appliedUpTo: 2000 });
  const why = expect.stringContaining('it was 500 slots behind, and now is 4000');
  expect(await chasing([0, 500, 1000, 2000, 4000, 8000])).toEqual({ kind: 'outrun', why });
});

it('the wait for a node to catch up gives an unresponsive node more time only while its CPU time increases', () => {
  const seen = (cpuSeconds: number, afterMs: number) => {
    const status = goingThrough([starting('compute', cpuSeconds)]).status();
    return { ...status, nowUnixMs: status.nowUnixMs + afterMs };
  };
  const watch = new NodeProgressMonitor(seen(1, 0));
  const isSlow = [seen(1, 1000), seen(2, 2000), seen(2, 8000)].map((one) => !watch.hasProgressed(one) && watch.isSlow);
  expect(isSlow).toEqual([false, true, false]);
});

it.each<[Change[], string]>([
  [[fetching(1), fetching(3), fetching(3), at(500)], 'it is fetching a snapshot (3 MiB of 9 MiB)'],
  [[starting('load', 9), starting('load', 2), at(500)], 'it is loading a snapshot (2 B)'],
  [[starting('compute', 1), starting('compute', 2), at(500)], 'it does not respond'],
  [[...[1, 2, 3, 4, 5, 6].map((slot) => fetching(1, slot)), at(500)], 'it is fetching a snapshot'],
  [[at(100), at(100), at(500)], 'applied up to slot 100 of 500'],
  [[at(100, { behind: 'it is fetching a snapshot' })], 'applied up to slot 100 of 500 (it is fetching a snapshot)'],
  [[500, 600, 700, 800].map((slot) => at(slot, { quorumConnected: slot === 800 })), 'it cannot reach a quorum'],
  [[down('stopped')], 'its service is stopped and it does not respond'],
  [[{ never: true }], 'it is not reporting'],
])('the wait for a node to catch up times out without progress, and says why (%#)', async (states, why) => {
  expect(await after(states)).toEqual({ kind: 'stalled', why: expect.stringContaining(why) });
});

it('the wait for a restarted node to catch up ignores status reports from its old process', async () => {
  expect(await after([at(500)], { exceptPid: 7, isPointless: () => true })).toMatchObject({ kind: 'stalled' });
  expect(await after([at(500), at(501, { pid: 8 })], { exceptPid: 7 })).toMatchObject({ appliedUpTo: 501 });
});

it('the wait for a node to catch up ends at once if the caller says that waiting is pointless', async () => {
  expect(await after([at(100), at(500)], { isPointless: () => true })).toEqual({ kind: 'pointless', appliedUpTo: 100 });
});

it('the wait for a node to catch up fails if its log has diverged from its peers, even if it has reached the target slot', async () => {
  const activeAlarms = [{ kind: 'logDiffers' }] as unknown as NodeSample['activeAlarms'];
  await expect(
    requireCatchUp(goingThrough([at(500, { activeAlarms })]), wanted, 'was restarted'),
  ).rejects.toMatchObject({
    failure: { kind: 'notLevel', host: 'host-2', remedies: [{ kind: 'showLog', node: 'node-2' }] },
  });
  expect(await requireCatchUp(goingThrough([at(500)]), wanted, 'runs')).toMatchObject({ state: 'succeeded' });
});

it('the wait for a node to catch up ignores all alarms but the one for a diverged log', async () => {
  const activeAlarms = [{ kind: 'other' }] as unknown as NodeSample['activeAlarms'];
  expect(await after([at(500, { activeAlarms })])).toMatchObject({ kind: 'caughtUp' });
});
