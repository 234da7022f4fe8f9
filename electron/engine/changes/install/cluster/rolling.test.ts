/** Tests when a rolling restart waits for a quorum of the others, when waiting is in vain, and what its rollback restarts. */
import { expect, it } from 'vitest';
import type { Change, Example } from '../../../monitoring/status/observed-under-test.ts';
import { failureOf } from '../../../state/failures/failure.ts';
import type { OperationRun } from '../../../state/operations/operations.ts';
import { foundingMemberFields } from '../../../state/store/records.ts';
import { down, ScriptedCluster } from '../../actions/cluster-under-test.ts';
import { runRollingRestart, type NodeRestart } from './rolling.ts';

const clusterId = 'c-00000001';
const leaderless: Change = { sample: { role: 'follower', quorumConnected: false, believedLeader: 0, leaderBallot: 0 } };
const run = { signal: new AbortController().signal, step: async () => undefined } as unknown as OperationRun;

function restartOf(cluster: ScriptedCluster, slot: number, then = () => {}): NodeRestart {
  const member = { ...cluster.status().members[slot - 1]!, ...foundingMemberFields, clusterId, dataFolder: null };
  const note = (what: string) => void cluster.happened.push(`${what} ${slot}`);
  return {
    member,
    host: { hostId: member.hostId, name: `host-${slot}` },
    restart: async () => {
      note('restarts');
      then();
    },
    goBack: async () => {
      note('puts back');
      return async () => note('restarts');
    },
  };
}

/** What happens until node-1 is restarted, in a cluster that stays as it is. */
async function restartOfFirst(example: Example, away: number[] = []): Promise<string[]> {
  const cluster = new ScriptedCluster(example);
  const { happened } = cluster;
  const nodes = [{ ...restartOf(cluster, 1), goBack: async () => null }];
  await runRollingRestart(cluster, { clusterId, nodes, away }, run).catch((error) =>
    happened.push(failureOf(error).kind),
  );
  return happened.flatMap((what) => (what.endsWith('Turn') ? [] : what.replace(' 1', '')));
}

it.for([1, 2])('a node restarts without waiting if the quorum needs all %i voters anyway', async (voters) => {
  expect(await restartOfFirst({ voters })).toEqual(['restarts']);
});

it('a rolling restart that would lose the quorum is refused without waiting if the missing node is stopped, or its host does not respond', async () => {
  expect(await restartOfFirst({ voters: 3, change: { 3: down('stopped') } })).toEqual(['wouldLoseQuorum']);
  expect(await restartOfFirst({ voters: 3, change: { 3: { never: true } } }, [3])).toEqual(['wouldLoseQuorum']);
});

it.for([down('restarting'), { never: true }])('a restart waits for a node that may return: %j', async (missing) => {
  expect(await restartOfFirst({ voters: 3, change: { 3: missing } })).toEqual(['waits', 'wouldLoseQuorum']);
});

it('a rolling restart of a leaderless cluster waits once for a leader, and not at all if too few nodes run to elect one', async () => {
  const apart = { 1: leaderless, 2: leaderless, 3: down('stopped') };
  expect(await restartOfFirst({ voters: 3, change: apart })).toEqual(['waits', 'restarts']);
  expect(await restartOfFirst({ voters: 3, change: { ...apart, 2: down('stopped') } })).toEqual(['restarts']);
});

it("a rolling restart holds the cluster's maintenance lock while it restarts each node", async () => {
  const cluster = new ScriptedCluster({ voters: 3 });
  await runRollingRestart(cluster, { clusterId, nodes: [restartOf(cluster, 2), restartOf(cluster, 3)] }, run);
  expect(cluster.happened.join()).toBe('takeTurn,restarts 2,releaseTurn,takeTurn,restarts 3,releaseTurn');
});

/** node-2 is restarted, then node-3 fails to start. */
async function rollback(voters: number, { isSeen }: { isSeen: boolean }) {
  const cluster = new ScriptedCluster({ voters });
  const fails = () => {
    if (isSeen) cluster.example = { voters, change: { 3: down('stopped') } };
    else cluster.answer = () => ({ kind: 'wouldLoseQuorum', reason: 'node-3 does not answer.' });
    throw new Error('node-3 does not run.');
  };
  const nodes = [restartOf(cluster, 2), restartOf(cluster, 3, fails)];
  const { message } = await runRollingRestart(cluster, { clusterId, nodes }, run).then(
    () => ({ message: '' }),
    failureOf,
  );
  const happened = cluster.happened.filter((what) => what !== 'waits');
  return { message, after: happened.slice(happened.indexOf('puts back 2') + 1) };
}

it.for([true, false])('a rollback restarts no node that the quorum needs (node seen to fail: %s)', async (isSeen) => {
  const { message, after } = await rollback(3, { isSeen });
  expect(after).not.toContain('restarts 2');
  expect(message).toMatch(/previous files of .*node-2 were also restored, but take effect only with a restart/);
});

it("the rollback of a failed rolling restart restarts a node that the quorum can spare, holding the cluster's maintenance lock", async () => {
  expect((await rollback(5, { isSeen: true })).after).toEqual(['takeTurn', 'restarts 2', 'releaseTurn']);
});

it('a rolling restart begins with a node that is already unhealthy', async () => {
  const cluster = new ScriptedCluster({ voters: 5, change: { 3: down('stopped') } });
  await runRollingRestart(cluster, { clusterId, nodes: [restartOf(cluster, 2), restartOf(cluster, 3)] }, run);
  expect(cluster.happened.filter((what) => what.startsWith('restarts'))).toEqual(['restarts 3', 'restarts 2']);
});

it('an aborted rolling restart ends without a wait, a further restart or a rollback', async () => {
  const [cluster, stop] = [new ScriptedCluster({ voters: 3 }), new AbortController()];
  const nodes = [restartOf(cluster, 2, () => stop.abort()), restartOf(cluster, 3)];
  await expect(runRollingRestart(cluster, { clusterId, nodes }, { ...run, signal: stop.signal })).rejects.toThrow(
    'abort',
  );
  expect(cluster.happened.filter((what) => !what.endsWith('Turn'))).toEqual(['restarts 2']);
});
