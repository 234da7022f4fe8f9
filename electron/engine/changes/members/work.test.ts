import { describe, expect, it } from 'vitest';
import type { NodeSample } from '../../../../cluster-node/shared/contract/calls/sample.ts';
import type { Example } from '../../monitoring/status/observed-under-test.ts';
import { down, ScriptedCluster } from '../actions/cluster-under-test.ts';
import type { ClusterStepContext } from '../install/cluster/rollout.ts';
import { reportFaultTolerance } from './work.ts';

const configuration = { configId: 2, voters: [1, 2, 3], learners: [] };
const electing: Partial<NodeSample> = { configuration, role: 'follower', believedLeader: 0, leaderBallot: 0 };
const settled = { sample: { configuration } };

async function reportOf(first: Example['change'], next: Example['change']) {
  const nodes = new ScriptedCluster({ voters: 3, change: first ?? {} });
  nodes.next = { voters: 3, change: next ?? {} };
  const work = { deps: { nodes }, cluster: nodes.status().cluster, run: {} };
  return { text: await reportFaultTolerance(work as unknown as ClusterStepContext), happened: nodes.happened };
}

describe('the number of tolerable failures after a membership change', () => {
  it('is reported at once if all voters work with a leader of the new configuration', async () => {
    expect(await reportOf({ 1: settled, 2: settled, 3: settled }, {})).toEqual({
      text: 'orders has 3 voters, 3 of them working: 1 failure can be tolerated.',
      happened: [],
    });
  });

  it.for([
    ['from during the election', { 1: { sample: electing }, 2: { sample: electing }, 3: { sample: electing } }],
    ['in which the leader still has the previous configuration', { 2: settled }],
  ] as const)('is not computed from node status reports %s', async ([, first]) => {
    const { text } = await reportOf(first, { 1: settled, 2: settled, 3: down('stopped') });
    expect(text).toBe('orders has 3 voters, 2 of them working: no failure can be tolerated.');
  });
});
