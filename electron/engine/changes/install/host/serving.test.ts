/** Tests when a new cluster has a quorum. */
import { expect, it } from 'vitest';
import { clusterStatusOf } from '../../../monitoring/status/cluster-status.ts';
import type { MemberStatus } from '../../../monitoring/status/member-status.ts';
import { type Example, observedExample } from '../../../monitoring/status/observed-under-test.ts';
import { ObservationStore } from '../../../monitoring/telemetry/observations.ts';
import { waitForQuorum } from './serving.ts';

const clusterId = 'c-00000001';
const ended = AbortSignal.abort(new Error('the wait would go on'));
const stale = { ageMs: 4000 };

/** The immediate result. A wait is aborted. */
async function quorumOf(example: Example, including?: number): Promise<string> {
  const status = clusterStatusOf(observedExample(example));
  const member = status.members.find((one: MemberStatus) => one.memberSlot === including);
  const observations = new ObservationStore();
  observations.waitFor = async (probe) => probe();
  const port = { observations, status: () => status };
  const wanted = member ? { clusterId, including: { ...member, clusterId } } : { clusterId };
  const result = await waitForQuorum(port, wanted, ended).catch((error: Error) => ({ detail: error.message }));
  return result.detail ?? '';
}

it('the wait for a quorum ends once enough nodes currently follow one leader', async () => {
  expect(await quorumOf({ voters: 3 })).toBe('node-1 is the leader');
  expect(await quorumOf({ voters: 3, change: { 3: stale } }, 2)).toBe('node-1 is the leader');
});

it('the wait for a quorum does not end on stale status reports, without the node that the caller requires, or without a leader', async () => {
  const most = await quorumOf({ voters: 3, change: { 2: stale, 3: stale } });
  expect(most).toContain('node-1 follows node-1 and reaches 2 of 2 peers; node-2 does not respond');
  expect(await quorumOf({ voters: 3, change: { 3: stale } }, 3)).toContain('node-3 does not respond');
  const cutOff = { sample: { quorumConnected: false, believedLeader: 0, leaderBallot: 0 } };
  const alone = { 2: cutOff, 3: cutOff };
  expect(await quorumOf({ voters: 3, change: alone })).toContain('did not agree on a leader');
});
