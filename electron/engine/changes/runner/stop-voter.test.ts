/** When a stop needs the nodes' turn. `actions/stop-voter.test.ts` holds stops to their previews. */
import { expect, it } from 'vitest';
import {
  NODE_STOP_LOCK_TTL_MS,
  type MaintenanceLockResult,
} from '../../../../cluster-node/shared/contract/services/maintenance.ts';
import type { NodeAccess } from '../../monitoring/live/node-port.ts';
import { type Example, nodeIdOf } from '../../monitoring/status/observed-under-test.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { down, ScriptedCluster } from '../actions/cluster-under-test.ts';
import { consentOf } from './consent.ts';
import { stopVoter } from './stop-voter.ts';

const whole = { voters: 3 };
const stopped = down('stopped');
const withoutThird = { voters: 3, change: { 3: stopped } };
const refusal = { kind: 'wouldLoseQuorum', reason: 'No.' } as const;

/** Stops node-2. Returns the failure, or null. */
function stop(port: NodeAccess, outage = false, serving: number[] = []) {
  const consent = consentOf(port.status('c-00000001'), { outage, serving });
  const planned = { nodeId: nodeIdOf(2), verb: 'stop', consent, signal: new AbortController().signal } as const;
  return stopVoter(port, planned, async () => null).catch(failureOf);
}

function answering(answer: MaintenanceLockResult, example: Example = whole): ScriptedCluster {
  const cluster = new ScriptedCluster(example);
  cluster.answer = () => answer;
  return cluster;
}

const learning = { sample: { configuration: { configId: 2, voters: [1, 3, 4], learners: [2] } } };

it.each<[string, Example]>([
  ['a learner', { voters: 4, change: { 1: learning, 2: learning, 3: learning, 4: stopped } }],
  ['a node of a cluster that is down anyway', { voters: 3, leader: 2, change: { 1: stopped, 3: stopped } }],
])('no maintenance lock or wait is needed to stop %s', async (_, example) => {
  const cluster = new ScriptedCluster(example);
  expect([await stop(cluster), cluster.happened]).toEqual([null, []]);
});

it("with an accepted outage, stopping a node asks for the cluster's maintenance lock but proceeds if it is refused", async () => {
  const cluster = answering(refusal);
  expect([await stop(cluster, true), cluster.happened]).toEqual([null, ['takeTurn']]);
});

it('stopping a node checks the quorum from fresh status reports if the nodes refuse the maintenance lock for having too few voters', async () => {
  const becoming = (next: Example) => stop(Object.assign(answering({ kind: 'tooFewVoters', reason: '' }), { next }));
  expect(await becoming(whole)).toBeNull();
  expect(await becoming(withoutThird)).toMatchObject({ kind: 'wouldLoseQuorum' });
});

it('a node is stopped although its peers refuse the maintenance lock only if they report it as idle and it is not seen working', async () => {
  const restarting = { voters: 3, change: { 2: down('restarting') } };
  const idle = { ...refusal, isIdle: true };
  expect(await stop(answering(idle, restarting))).toBeNull();
  expect(await stop(answering(idle))).toMatchObject({ kind: 'wouldLoseQuorum' });
  expect(await stop(answering(refusal, restarting))).toMatchObject({ kind: 'wouldLoseQuorum' });
});

it('stopping a node checks the quorum from fresh status reports if no node answers the request for the maintenance lock', async () => {
  const becoming = (next: Example) => {
    const cluster = new ScriptedCluster(whole);
    cluster.next = next;
    return stop({ ...cluster, agents: { ...cluster.agents, call: () => Promise.reject(new Error('no answer')) } });
  };
  expect(await becoming(whole)).toBeNull();
  expect(await becoming(withoutThird)).toMatchObject({ kind: 'wouldLoseQuorum' });
});

it("stopping a node requests the cluster's maintenance lock from another working node, and releases only its own lock", async () => {
  const cluster = new ScriptedCluster({
    voters: 5,
    leader: 3,
    change: { 1: { sample: { quorumConnected: false, believedLeader: 0 } } },
  });
  const requests: unknown[] = [];
  const call = async (_hostId: string, _name: string, request: unknown) => (requests.push(request), cluster.answer());
  await stop({ ...cluster, agents: { call } as NodeAccess['agents'] });
  const about = { nodeId: nodeIdOf(3), forNodeId: nodeIdOf(2) };
  expect(requests).toMatchObject([
    { ...about, forMs: NODE_STOP_LOCK_TTL_MS, isStop: true, allowsDegraded: true },
    { ...about, turnId: 't', isForced: true },
  ]);
});

it('a refusal to stop a node advises how to regain a quorum that can spare it', async () => {
  const routesOf = async (example: Example) =>
    (await stop(new ScriptedCluster(example)))?.remedies?.map(({ kind }) => kind);
  expect(await routesOf(withoutThird)).toEqual(['startNode']);
  expect(await routesOf({ ...withoutThird, partition: [[1, 2], [3]] })).toEqual(['healFaults']);
  expect(await routesOf({ voters: 3, change: { 3: { ageMs: 60_000 } } })).toContain('replaceNode');
});

it('stopping a learner proceeds even if a voter that served at the time of the preview no longer does', async () => {
  const cluster = new ScriptedCluster({
    voters: 4,
    change: { 1: learning, 2: learning, 3: learning, 4: down('restarting') },
  });
  expect([await stop(cluster, false, [1, 3, 4]), cluster.happened]).toEqual([null, []]);
});
