import { beforeEach, expect, test } from 'vitest';
import { explainIncident } from './explain.ts';
import { at, calmDown, end, facts, hear, named, node, nothing, present, slots, suffer } from './records-under-test.ts';

beforeEach(calmDown);

const sentence = () => explainIncident(facts, 'UTC').sentence;
const ruledOut = () => explainIncident(facts).ruledOut.map(({ cause }) => cause);

/** node-1 and node-2 freeze at second 20, and the records are read at second 60. */
function freezeTwo(): void {
  facts.toUnixMs = at(60);
  for (const slot of [1, 2]) node(slot).samples.splice(21);
  for (const sample of node(3).samples.slice(21)) {
    Object.assign(sample, { hasQuorum: 0, decidedUpTo: 600, writes: 0, commitP99Ms: null });
    for (const peer of sample.peers) Object.assign(peer, { heartbeats: 0, silentMs: sample.atUnixMs - at(20) });
  }
}

test('the summary of an ongoing outage says "until now", and the remedy restarts the frozen node', () => {
  freezeTwo();
  expect(sentence()).toBe(
    'Writes stopped for 40 s from 14:02:20 until now: node-1 (the leader) and node-2 were frozen.',
  );
  expect(explainIncident(facts).causes[0]?.remedies).toContainEqual({
    kind: 'restartNode',
    host: 'db1',
    cluster: 'orders',
    node: 'node-1',
  });
});

test('the summary of an outage that is over gives its time and duration only once', () => {
  freezeTwo();
  for (const slot of [1, 2]) {
    const { samples } = node(slot);
    samples.push({ ...samples[20]!, atUnixMs: at(60), spanMs: 40_000, lateMs: 40_000, longestPauseMs: 40_000 });
  }
  for (const one of facts.nodes) one.readAtUnixMs = at(600);
  expect(sentence()).toBe('Writes stopped for 40 s from 14:02:20: node-1 (the leader) and node-2 were frozen.');
});

test('the post-mortem calls all nodes frozen if their recorded metrics stop and they do not answer the admin console', () => {
  facts.toUnixMs = at(60);
  for (const slot of slots) node(slot).samples.splice(21);
  expect(named()).toEqual([]);
  for (const slot of slots) node(slot).present = { ...present, isSilent: true };
  expect(sentence()).toMatch(
    /^Writes stopped for 40 s .* until now: node-1 \(the leader\), node-2 and node-3 were frozen/,
  );
});

test('the post-mortem does not call a node frozen while it answers, or for heartbeats that peers missed only after its metrics were fetched', () => {
  facts.toUnixMs = at(20);
  Object.assign(node(1), { samples: node(1).samples.slice(0, 18), readAtUnixMs: at(20) });
  for (const slot of [2, 3])
    node(slot).samples = node(slot).samples.filter((_, second) => second < 18 || second === 25);
  hear(1, nothing);
  expect(named()).toEqual([]);
  node(1).readAtUnixMs = at(30);
  expect(named()).toEqual(['paused 1']);
  node(1).present = present;
  expect(named()).toEqual([]);
});

test('the post-mortem does not blame a brief slowdown on an injected fault that came later, or on one that had ended', () => {
  Object.assign(node(1).samples[18] ?? {}, { commitP99Ms: 900 });
  facts.faults = [
    { faultId: 'f-00000001', kind: 'command', nodeIds: [], title: 'later', fromUnixMs: at(19), toUnixMs: at(30) },
  ];
  expect(sentence()).toBe('Commits took up to 900 ms for 1 s from 14:02:17, and the cause is not known.');
  expect(explainIncident(facts).causes).toMatchObject([{ cause: 'faultInjected', explains: false }]);
  Object.assign(node(1).samples[38] ?? {}, { commitP99Ms: 2000 });
  facts.faults.push({
    faultId: 'f-00000002',
    kind: 'command',
    nodeIds: [],
    title: 'timely',
    fromUnixMs: at(37),
    toUnixMs: at(38),
  });
  expect(sentence()).toMatch(/: an operator injected the fault "timely"; node-1 was the leader\.$/);
});

test('in the post-mortem, an injected fault ends when its nodes record its end, and is reported once however many nodes had it', () => {
  const event = (kind: string, second: number) => ({ kind, atUnixMs: at(second), text: '', faultId: 'f-00000001' });
  for (const slot of slots) node(slot).events.push(event('faultInjected', 5), event('faultEnded', 20));
  expect(sentence()).toMatch(
    /but node-1, node-2 and node-3 had a fault injected by another console for 15 s from 14:02:05\.$/,
  );
  facts.faults = [
    {
      faultId: 'f-00000001',
      kind: 'command',
      nodeIds: [],
      title: 'healed elsewhere',
      fromUnixMs: at(5),
      toUnixMs: null,
    },
  ];
  expect(explainIncident({ ...facts, fromUnixMs: at(25) }).causes).toEqual([]);
});

test('the post-mortem dates a cause that began after clients were affected separately, and leaves the start of the problem unexplained', () => {
  for (const sample of node(1).samples.slice(6, 31)) sample.commitP99Ms = 900;
  facts.fromUnixMs = at(0);
  end(3, 'killed');
  expect(sentence()).toContain('node-3 on db3 was killed at 14:02:20 and was back after 10 s');
  expect(explainIncident(facts).notKnown).toContain('No cause is known for the first 15 s.');
});

test('the post-mortem rules out no cause that missing metrics, an unexplained process exit or a node of an earlier release could hide', () => {
  end(2, 'killed');
  expect(ruledOut()).toEqual(expect.arrayContaining(['hostRestarted', 'clientsLoad']));
  expect(ruledOut().filter((cause) => /^(failed|diskFailed|outOf.*|filesUnusable)$/.test(cause))).toEqual([]);
  for (const sample of node(3).samples) sample.okCalls = null;
  expect(ruledOut().filter((cause) => /^(clientsLoad|clientsUnauthorized|peerRefused)$/.test(cause))).toEqual([]);
  expect(explainIncident(facts).notKnown.join()).toMatch(/Not measured.*"Client load"/);
  Object.assign(node(3), { samples: [], problem: 'db3 does not answer.' });
  expect(ruledOut()).toEqual([]);
});

test.for([
  [20, 20, 'The period is empty: it starts and ends at 14:02:20.'],
  [120, 180, 'The period from 14:04:00 to 14:05:00 has not started yet.'],
  [-120, -60, 'The period from 14:00:00 to 14:01:00 ended before the cluster was created.'],
] as const)('a post-mortem says that the period from second %i to %i is empty or invalid', ([from, to, words]) => {
  Object.assign(facts, { fromUnixMs: at(from), toUnixMs: at(to), createdAtUnixMs: at(0) });
  expect(explainIncident(facts, 'UTC')).toMatchObject({ verdict: 'unknown', sentence: words, ruledOut: [] });
});

test("the post-mortem does not report the time before the cluster's creation, or the future, as gaps in the recorded metrics", () => {
  Object.assign(facts, { fromUnixMs: at(-600), toUnixMs: at(600), createdAtUnixMs: at(0) });
  expect(explainIncident(facts, 'UTC')).toMatchObject({
    verdict: 'quiet',
    notKnown: ['The period ends in the future. The records were read at 14:03:00.'],
  });
});

test('the post-mortem still reports an outage when one client is refused all the time', () => {
  for (const sample of node(3).samples) sample.deniedCalls = 1;
  end(1, 'killed');
  end(2, 'killed');
  suffer([3], { hasQuorum: 0, decidedUpTo: 600 });
  expect(sentence()).toBe(
    'Writes stopped for 10 s from 14:02:20: node-1 on db1 (the leader) and node-2 on db2 were killed.',
  );
});

test("if only one node's recorded metrics can be read, the post-mortem says only that writes through that node stopped", () => {
  freezeTwo();
  for (const slot of [1, 2]) Object.assign(node(slot), { samples: [], problem: 'It does not answer.' });
  expect(sentence()).toMatch(
    /^The flight records of node-1 and node-2 could not be read. Writes through node-3 stopped for 40 s from 14:02:20 until now, and the cause is not known; .* heard from node-1/,
  );
});

test('the post-mortem says that writes through a down node stopped only if that node was serving any', () => {
  end(3, 'killed');
  expect(sentence()).toMatch(/^Writes through node-3 stopped for 10 s from 14:02:20: node-3 on db3 was killed/);
  for (const sample of node(3).samples) sample.writes = 0;
  expect(sentence()).toMatch(/^No node recorded slow or failed writes, but node-3 on db3 was killed at 14:02:20/);
});

test('the post-mortem does not say that the leader waited for nodes that were down one after the other', () => {
  suffer([1], { commitP99Ms: 400 });
  end(2, 'stopped', { agoMs: 4000 });
  end(3, 'stopped', { agoMs: 4000 });
  Object.assign(node(3).events[0] ?? {}, { atUnixMs: at(24) });
  expect(sentence()).toMatch(/node-2 on db2 was stopped.*node-1 was the leader/);
});
