/** Elections on hosts that stall and on slow disks, with the default timeouts in virtual time. */
import { expect, it } from 'vitest';
import { SimulatedNode } from './node.ts';
import { SimulatedWorld } from './world.ts';

const SEEDS = [1, 2, 3];

function clusterOf(seed: number, memberCount = 3) {
  const world = new SimulatedWorld(seed, {
    memberCount,
    heartbeatMs: 50,
    electionTimeoutMs: 300,
    roundTripMs: 1,
    syncMs: 1,
  });
  const nodes = Array.from({ length: memberCount }, (_, at) => new SimulatedNode(world, at + 1));
  const pass = (ms: number) => world.runUntil(world.nowMs + ms, () => false);
  const ballot = () => Math.max(...nodes.map((node) => node.leaderBallot));
  const leader = () => nodes.find((node) => node.status()?.role === 'leader') as SimulatedNode;
  const starve = (rounds: number, longestMs: number) => {
    const random = world.stream(longestMs);
    for (let round = 0; round < rounds; round++) {
      for (const node of nodes) node.pause(random.between(longestMs / 2, longestMs) * Number(random.chance(0.6)));
      pass(longestMs + 200);
    }
  };
  const failoverMs = (how: 'kill' | 'silence') => {
    const [old, before, beganMs] = [leader(), ballot(), world.nowMs];
    old.crash();
    if (how === 'kill') for (const node of nodes) node.hintLink(old.member, false);
    world.runUntil(beganMs + 60_000, () => ballot() > before);
    return world.nowMs - beganMs;
  };
  for (const node of nodes) node.start();
  // Processes that start are slow, which must not make them patient.
  starve(2, 280);
  pass(2000);
  return { world, nodes, pass, ballot, leader, starve, failoverMs };
}

it.each(SEEDS)('a cluster keeps its leader when all nodes pause together (seed %i)', (seed) => {
  const { nodes, pass, ballot, leader, failoverMs } = clusterOf(seed);
  const before = ballot();
  for (const ms of [1000, 5000, 5000]) {
    for (const node of nodes) node.pause(node === leader() ? ms + 100 : ms);
    pass(ms + 500);
  }
  expect(ballot()).toBe(before);
  expect(failoverMs('silence')).toBeLessThan(600);
});

it.each(SEEDS)('a CPU-starved cluster keeps its leader, but replaces a killed leader at once (seed %i)', (seed) => {
  const { ballot, starve, failoverMs } = clusterOf(seed);
  const before = ballot();
  for (const longestMs of [220, 500, 1200]) starve(10, longestMs);
  expect(ballot()).toBe(before);
  expect(failoverMs('kill')).toBeLessThan(200);
});

it.each([
  { quietMs: 0, limitMs: 1700 },
  { quietMs: 30_000, limitMs: 600 },
])('a silent leader is replaced within $limitMs ms, $quietMs ms after hosts last stalled', ({ quietMs, limitMs }) => {
  const { pass, starve, failoverMs } = clusterOf(1);
  starve(10, 1200);
  pass(quietMs);
  expect(failoverMs('silence')).toBeLessThan(limitMs);
});

it.each(SEEDS)('a cluster elects a leader although every sync takes a second (seed %i)', (seed) => {
  const { nodes, failoverMs } = clusterOf(seed);
  for (const node of nodes) node.strain.delayDisk(1000, 100_000);
  expect(failoverMs('kill')).toBeLessThan(5000);
});

it.each(SEEDS)("one of two fast nodes is elected although it needs a slow node's promise (seed %i)", (seed) => {
  const { nodes, leader, failoverMs } = clusterOf(seed, 5);
  const [dead, slow] = nodes.filter((node) => node !== leader());
  dead?.crash();
  slow?.strain.delayDisk(1000, 100_000);
  expect(failoverMs('kill')).toBeLessThan(5000);
});

it('a cluster sends half as many heartbeats while little is written and nothing is lost', () => {
  const { world, pass, leader } = clusterOf(1);
  const messagesInASecond = (lostEvery = Number.POSITIVE_INFINITY) => {
    let count = 0;
    world.linkDelayMs = () => (++count % lostEvery === 0 ? null : 0);
    pass(1000);
    return count;
  };
  pass(4000);
  expect(messagesInASecond()).toBe(120);
  leader().call(1, true);
  expect(messagesInASecond(), 'after one write').toBeLessThan(135);
  for (let count = 0; count < 30; count++) leader().call(1, true);
  expect(messagesInASecond(), 'after many writes').toBeGreaterThan(200);
  pass(4000);
  leader().hintLink((leader().member % 3) + 1, true);
  expect(messagesInASecond(), 'after a new connection').toBeGreaterThan(150);
  pass(4000);
  expect(messagesInASecond(10)).toBeGreaterThan(150);
});

it.each([
  ['kill', 200],
  ['silence', 600],
] as const)('the leader of an idle cluster is replaced after %s within %i ms', (how, limitMs) => {
  for (const seed of SEEDS) {
    const { pass, failoverMs } = clusterOf(seed);
    pass(4000 + 30 * seed);
    expect(failoverMs(how)).toBeLessThan(limitMs);
  }
});
