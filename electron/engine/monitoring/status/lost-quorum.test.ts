import { describe, expect, it } from 'vitest';
import { remediesOf, adviceText } from '../../state/failures/pure/advice.ts';
import { healthOf } from './cluster-health.ts';
import { clusterStatusOf } from './cluster-status.ts';
import { hasLostMajority, lacksItsData } from './lost-quorum.ts';
import { nextStepsOf } from './next-steps.ts';
import { type Change, observedExample } from './observed-under-test.ts';
import { unfinishedWorkOf } from './unfinished.ts';

const alone: Change = { sample: { role: 'follower', believedLeader: 0, leaderBallot: 0, quorumConnected: false } };
const stopped: Change = { sample: false, service: { state: 'stopped', pid: null } };
const refusing: Change = { sample: false, service: { state: 'failed', pid: null, exitReason: 'dataRefused' } };
const unheard: Change = { never: true };
const nowhere = { host: null, step: null, command: null, exitCode: null, stderr: null };
const failure = { kind: 'unreachable', message: 'no route', nextStep: 'Check it.', ...nowhere } as const;

/** `hasFailed`: the attempts to connect to unheard hosts have ended. */
function isLost(changes: readonly Change[], hasFailed = true): boolean {
  const observed = observedExample({ voters: 3, change: Object.fromEntries(changes.map((one, at) => [at + 1, one])) });
  const hosts = new Map(
    [...observed.hosts].map(([id, host]) => [id, { ...host, failure: hasFailed ? failure : null }]),
  );
  return hasLostMajority(clusterStatusOf({ ...observed, hosts }));
}

describe('the status counts the majority as lost for good, and offers a disaster recovery,', () => {
  it('if too many nodes are unreachable or cannot start', () => {
    expect(isLost([alone, unheard, unheard])).toBe(true);
    expect(isLost([alone, refusing, unheard])).toBe(true);
    expect(isLost([refusing, refusing, refusing])).toBe(true);
  });

  it('if the node that a quorum needs runs without its data', () => {
    const activeAlarms = [{ kind: 'peerDisk', memberSlot: 2, text: '' } as const];
    expect(isLost([alone, alone, unheard])).toBe(false);
    expect(isLost([{ sample: { ...alone.sample, activeAlarms } }, alone, unheard])).toBe(true);
  });

  it('but not if starting a node brings the quorum back', () => {
    expect(isLost([alone, stopped, unheard])).toBe(false);
  });

  it('but not if the console is the one that is cut off, or is still connecting', () => {
    expect(isLost([{}, unheard, unheard])).toBe(false);
    expect(isLost([unheard, unheard, unheard])).toBe(false);
    expect(isLost([alone, unheard, unheard], false)).toBe(false);
  });
});

it('the status ignores nodes that a disaster recovery has left behind, and says that another console has recovered the cluster', () => {
  const configuration = { configId: 1, voters: [1], learners: [] };
  const former: Change = {
    sample: { believedLeader: 2, leaderBallot: 9218, configuration: { configId: 7, voters: [1, 2, 3], learners: [] } },
  };
  const status = clusterStatusOf(
    observedExample({
      voters: 3,
      change: { 1: { sample: { generation: 2, hasServed: true, configuration } }, 2: former, 3: former },
    }),
  );
  expect([status.voters, status.leader?.memberSlot]).toEqual([[1], 1]);
  expect(unfinishedWorkOf(status).flatMap(({ advice, isHidden }) => (isHidden ? [] : adviceText(advice)))).toEqual([
    'Another console has recovered or restored orders. Adopt the cluster again.',
  ]);
});

it.for<[string, Change[], string[], number]>([
  ['node-3 is not found on its host', [{}, {}, unheard], ['applyPlan', 'replaceNode'], 1],
  ['node-2 and node-3 are not found', [alone, unheard, unheard], ['applyPlan', 'recoverCluster'], 2],
  ['node-1, node-2 and node-3 are not found', [unheard, unheard, unheard], ['applyPlan', 'recoverCluster'], 3],
  ['recover the cluster', [alone, refusing, refusing], ['showLog', 'recoverCluster'], 2],
  ['replace the node', [alone, stopped, refusing], ['startNode', 'showLog', 'replaceNode'], 1],
])('the status advises repairs for nodes that have lost their data: %s', ([said, changes, remedies, lacking]) => {
  const observed = observedExample({ voters: 3, change: Object.fromEntries(changes.map((one, at) => [at + 1, one])) });
  const foundNodeIds = [...observed.observations.keys()];
  const hosts = new Map([...observed.hosts].map(([id, host]) => [id, { ...host, foundNodeIds }]));
  const status = clusterStatusOf({ ...observed, hosts });
  expect(healthOf(status).detail).toContain(said);
  expect([...new Set(remediesOf(nextStepsOf(status)).remedies?.map(({ kind }) => kind))]).toEqual(remedies);
  expect(status.members.filter((member) => lacksItsData(status, member))).toHaveLength(lacking);
});
