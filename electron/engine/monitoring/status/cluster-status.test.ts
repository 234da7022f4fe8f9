import { expect, it } from 'vitest';
import { clusterStatusOf, isServing } from './cluster-status.ts';
import { type Change, observedExample } from './observed-under-test.ts';
import { healthVerdictOf } from './verdict.ts';

const stopped: Change = { service: { state: 'stopped', pid: null }, sample: false };
const unheard: Change = { ageMs: 60_000 };

/** The working nodes still believe in node 1, so only the count can tell. */
function statusOf(working: number, voters: number, others: Change) {
  const slots = Array.from({ length: voters - working }, (_, at) => working + at + 1);
  return clusterStatusOf(observedExample({ voters, change: Object.fromEntries(slots.map((slot) => [slot, others])) }));
}

it.each([
  [1, 1, true],
  [1, 2, false],
  [2, 2, true],
  [1, 3, false],
  [2, 3, true],
  [2, 4, false],
  [3, 4, true],
  [2, 5, false],
  [3, 5, true],
])('the cluster status takes %i working nodes of %i for a quorum: %s', (working, voters, isQuorum) => {
  const status = statusOf(working, voters, stopped);
  expect(isServing(status)).toBe(isQuorum);
});

it('the cluster status shows the quorum as unknown if one node of three works and the others do not report', () => {
  const status = statusOf(1, 3, unheard);
  expect(isServing(status)).toBeNull();
});

const conditionsOf = (change: Record<number, Change>) =>
  healthVerdictOf(clusterStatusOf(observedExample({ voters: 3, change }))).findings.map(({ condition }) => condition);

it('the cluster status shows no lost quorum if some nodes were sampled before an election and others during it', () => {
  const electing: Change = { sample: { role: 'follower', believedLeader: 0, leaderBallot: 0 } };
  expect(conditionsOf({ 1: electing, 3: electing })).toEqual(['noLeader']);
  expect(isServing(clusterStatusOf(observedExample({ voters: 3, change: { 1: electing, 3: electing } })))).toBe(false);
  expect(conditionsOf({ 1: stopped, 3: stopped })[0]).toBe('noQuorum');
});

it('the cluster status does not blame packet loss for late heartbeats from a host that is short of CPU', () => {
  const receiver: Change = { sample: { lossyLinks: [{ memberSlot: 2, isProven: true }] } };
  expect(conditionsOf({ 1: receiver })).toContain('packetsLost');
  expect(conditionsOf({ 1: receiver, 2: { isHostBusy: true } })).not.toContain('packetsLost');
});
