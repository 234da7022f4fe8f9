import { expect, it } from 'vitest';
import type { NodeSample } from '../../../cluster-node/contract/sample.ts';
import { down, ScriptedCluster } from '../actions/cluster-under-test.ts';
import { type Change, nodeIdOf } from '../status/observed-example.ts';
import { awaitCatchUp, type CatchUp, requireCatchUp } from './catch-up.ts';

const wanted = { clusterId: 'c-00000001', nodeId: nodeIdOf(2), head: 500, signal: new AbortController().signal };
const at = (decidedUpTo: number, more: Partial<NodeSample> = {}): Change => ({
  sample: { decidedUpTo, pid: 7, ...more },
});

/** The node is in the next state after each whole wait, and stays in the last one. */
function goingThrough(...states: Change[]): ScriptedCluster {
  const cluster = new ScriptedCluster({ voters: 3 });
  const waits = () => cluster.happened.length;
  Object.defineProperty(cluster, 'example', {
    get: () => ({ voters: 3, change: { 2: states[waits()] ?? states.at(-1) } }),
    set: () => {},
  });
  return cluster;
}
const after = (states: Change[], more: Partial<CatchUp> = {}) =>
  awaitCatchUp(goingThrough(...states), { ...wanted, ...more });

it('waits as long as the node makes progress', async () => {
  expect(await after([at(100), at(200), at(499), at(500)])).toEqual({ kind: 'caughtUp', decidedUpTo: 500 });
});

it.each<[Change[], string]>([
  [[at(100), at(100), at(500)], 'decided up to 100 of 500'],
  [[at(100, { behind: 'it fetches a snapshot' })], 'decided up to 100 of 500 (it fetches a snapshot)'],
  [[500, 600, 700, 800].map((slot) => at(slot, { quorumConnected: slot === 800 })), 'it cannot reach a quorum'],
  [[down('stopped')], 'its service is stopped and it does not answer'],
  [[{ never: true }], 'it is not reporting'],
])('gives up after one wait without progress: %#', async (states, why) => {
  expect(await after(states)).toEqual({ kind: 'stalled', why: expect.stringContaining(why) });
});

it('does not take the old process for the new one', async () => {
  expect(await after([at(500)], { exceptPid: 7, isPointless: () => true })).toMatchObject({ kind: 'stalled' });
  expect(await after([at(500), at(501, { pid: 8 })], { exceptPid: 7 })).toMatchObject({ decidedUpTo: 501 });
});

it('ends at once where waiting is pointless', async () => {
  expect(await after([at(100), at(500)], { isPointless: () => true })).toEqual({ kind: 'pointless', decidedUpTo: 100 });
});

it('fails a step for a node whose log differs, however far it is', async () => {
  const activeAlarms = [{ kind: 'logDiffers' }] as unknown as NodeSample['activeAlarms'];
  await expect(requireCatchUp(goingThrough(at(500, { activeAlarms })), wanted, 'was restarted')).rejects.toMatchObject({
    failure: { kind: 'notLevel', host: 'host-2', remedies: [{ kind: 'showLog', node: 'node-2' }] },
  });
  expect(await requireCatchUp(goingThrough(at(500)), wanted, 'runs')).toMatchObject({ state: 'succeeded' });
});

it('is not held up by other alarms', async () => {
  const activeAlarms = [{ kind: 'other' }] as unknown as NodeSample['activeAlarms'];
  expect(await after([at(500, { activeAlarms })])).toMatchObject({ kind: 'caughtUp' });
});
