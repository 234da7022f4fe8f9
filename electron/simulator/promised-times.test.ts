/**
 * The times that Synod promises, held to their limits in virtual time. Tests of real nodes share their machine, so they only
 * guard against a stall (test/fixtures/measured.ts). simulate-drill.test.ts holds the shipped drills to theirs.
 */
import { expect, it } from 'vitest';
import { defaultClusterModel } from '../engine/drills/library/simulator.ts';
import { linksBetweenGroups } from '../shared/partitions.ts';
import { simulateDrill } from './simulate-drill.ts';

const SEEDS = [1, 2, 3];
const FOUR_ELECTION_TIMEOUTS_MS = 4 * defaultClusterModel(5).electionTimeoutMs;
const restartOf = (node: string) => [`restart: ${node}`, 'until: healthy'];
/** Cuts all links among these nodes. node-1 leads. */
function apart(...slots: number[]): string {
  const links = linksBetweenGroups(slots.map((slot) => [slot])).map(({ from, to }) => `node-${from}->node-${to}`);
  return `partition: "${links.join(', ')}", for: 4 s`;
}

const partialPartitions = {
  'a chain': ['chain: leader, for: 3 s'],
  'a bridge': ['bridge: follower, for: 3 s'],
  'a cut between the leader and one node': [apart(1, 4)],
  'a star around a follower': [apart(1, 3, 4, 5)],
  'a star around a node that is behind, without the leader': [apart(1, 3), 'wait: 200 ms', apart(1, 2, 4, 5)],
};

it.each([
  {
    name: 'a rolling restart',
    nodes: 3,
    steps: [...restartOf('node-2'), ...restartOf('node-3'), 'failover: node-2', ...restartOf('node-1')],
    limitMs: 1000,
  },
  { name: 'changes of members', nodes: 3, steps: ['add: spare', 'remove: leader', 'replace: node-4'], limitMs: 1000 },
  { name: 'a stop of the leader', nodes: 3, steps: ['stop: leader, for: 3 s'], limitMs: 1000 },
  { name: 'a kill of the leader', nodes: 3, steps: ['kill: leader, for: 3 s'], limitMs: 1000 },
  ...Object.entries(partialPartitions).map(([name, steps]) => ({
    name,
    nodes: 5,
    steps,
    limitMs: FOUR_ELECTION_TIMEOUTS_MS,
  })),
])('simulated writes stall for less than $limitMs ms during $name', ({ nodes, steps, limitMs }) => {
  const text = `name: mine\nsteps: [${steps.map((step) => `{${step}}`).join(', ')}]\nexpect: {write gap: ${limitMs} ms}`;
  for (const seed of SEEDS) {
    const { verdict, summary } = simulateDrill({ text, seed, model: defaultClusterModel(nodes) });
    expect(verdict, `seed ${seed}: ${summary}`).toBe('pass');
  }
});
