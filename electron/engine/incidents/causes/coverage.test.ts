import { beforeEach, expect, test } from 'vitest';
import { explainIncident, findRealFailures } from './explain.ts';
import { at, calmDown, facts, node, suffer, end } from './records-under-test.ts';

/** Two nodes restart within a second, and writes stop for the remaining 40 s. */
beforeEach(() => {
  calmDown();
  facts.toUnixMs = at(60);
  for (const sample of outage())
    Object.assign(sample, { hasQuorum: 0, believedLeader: 0, writes: 0, decidedUpTo: 600 });
  for (const slot of [2, 3])
    node(slot).events.push({
      atUnixMs: at(21),
      kind: 'runBegan',
      text: '',
      lastRun: { way: 'stopped', text: 'was stopped', agoMs: 800 },
    });
});

const outage = () => facts.nodes.flatMap(({ samples }) => samples.slice(21));

test('the post-mortem does not accept short node restarts as the explanation of a long outage', () => {
  expect(explainIncident(facts)).toMatchObject({
    verdict: 'unknown',
    report: { title: 'Writes stopped: cause not known' },
    notKnown: expect.arrayContaining(['No cause is known for the last 37 s.']),
  });
});

test('of two causes, the post-mortem lists first the one that covers more of the outage', () => {
  for (const sample of node(2).samples.slice(21, 33)) sample.isDiskFull = 1;
  for (const sample of node(3).samples.slice(24, 50)) sample.fsyncP50Ms = 900;
  expect(
    explainIncident(facts)
      .causes.slice(0, 3)
      .map(({ cause }) => cause),
  ).toEqual(['slowDisk', 'diskFull', 'stopped']);
});

test.each([
  ['notYetValid', 'wrong clocks on node-2 and node-3'],
  ['expired', 'peer connections refused at node-2 and node-3'],
] as const)('the post-mortem blames nodes that refuse every peer certificate as %s', (flaw, cause) => {
  for (const peer of outage().flatMap(({ peers }) => peers)) peer.heartbeats = 0;
  for (const second of [22, 32, 42, 52])
    for (const slot of [2, 3])
      for (const memberSlot of [1, 5 - slot])
        node(slot).events.push({ atUnixMs: at(second), kind: 'linkFlawed', text: '', flaw, memberSlot });
  const { report, causes } = explainIncident(facts);
  expect(report?.title).toBe(`Writes stopped: ${cause}`);
  expect(causes.filter(({ explains }) => explains)).toHaveLength(1);
});

test('the post-mortem reports a series of crashes up to the last one, and a slow commit between them does not replace them as the cause', () => {
  calmDown();
  const crashes = [18, 28, 38].map((second) => ({ fromUnixMs: at(second) - 300, toUnixMs: at(second) }));
  for (const { toUnixMs: atUnixMs } of crashes)
    node(2).events.push({
      atUnixMs,
      kind: 'runBegan',
      text: '',
      lastRun: { way: 'killed', text: 'was killed', agoMs: 300 },
    });
  node(1).samples[24]!.commitP99Ms = 80;
  const { report } = explainIncident(facts, 'UTC', { fromUnixMs: at(17), toUnixMs: at(38), crashes });
  expect(report?.cause).toBe('node-2 killed');
  expect(report?.timeline.map(({ kind }) => kind).filter((kind) => kind !== 'event')).toEqual([
    'cause',
    'cause',
    'cause',
    'recovery',
  ]);
});

test.each([
  ['short snapshots under load', { writes: 9000, commitP99Ms: 120 }, 200, ['clientsLoad']],
  ['long snapshots under load', { writes: 9000, commitP99Ms: 120 }, 2000, ['clientsLoad', 'snapshot']],
  ['snapshots on a slow disk that clients do not notice', { fsyncP50Ms: 400 }, 200, ['slowDisk']],
])('the post-mortem names the expected causes for %s', (_, figures, ms, expected) => {
  calmDown();
  suffer([2], figures);
  for (const second of [22, 25, 28]) node(2).events.push({ atUnixMs: at(second), kind: 'snapshotTaken', text: '', ms });
  const { causes, sentence } = explainIncident(facts);
  expect(causes.flatMap(({ cause, explains }) => (explains ? cause : [])).sort()).toEqual(expected);
  expect(sentence.includes('snapshot')).toBe(expected.includes('snapshot'));
});

const injected = (kind: 'slowDisk' | 'kill', slot: number) => ({
  faultId: 'f-00000001',
  kind,
  nodeIds: [node(slot).nodeId],
  title: kind,
  fromUnixMs: at(19),
  toUnixMs: at(35),
});

test('the post-mortem does not accept a mild injected fault as the explanation of a real outage during it', () => {
  calmDown();
  facts.faults.push(injected('slowDisk', 3));
  end(1, 'killed');
  end(2, 'killed');
  suffer([3], { hasQuorum: 0, believedLeader: 0, writes: 0, decidedUpTo: 600 });
  const reasons = explainIncident(facts).causes.filter(({ explains }) => explains);
  expect(new Set(reasons.map(({ cause }) => cause))).toEqual(new Set(['killed']));
  expect(findRealFailures(facts).map(({ name }) => name)).toEqual(['killed', 'killed']);
});

test('the post-mortem still blames lastingly frozen nodes for an outage when another node sees TCP retransmissions', () => {
  calmDown();
  for (const slot of [1, 2]) end(slot, 'killed', { existedMsAgo: 0 });
  suffer([3], { hasQuorum: 0, believedLeader: 0, writes: 0, decidedUpTo: 600, tcpRetransmits: 40 });
  expect(explainIncident(facts).causes[0]).toMatchObject({ cause: 'paused', explains: true });
});

test('an injected fault that kills one node does not hide that another node was killed by a real failure', () => {
  calmDown();
  facts.faults.push(injected('kill', 1));
  end(1, 'killed');
  end(2, 'killed');
  expect(findRealFailures(facts).map(({ nodes }) => nodes[0]?.name)).toEqual(['node-2']);
});

test("the post-mortem's figures for a closed incident are final, although a node is still down", () => {
  calmDown();
  node(2).samples.splice(21);
  node(2).lastRun = { way: 'killed', text: 'was killed', agoMs: 40_000 };
  const figuresAt = (second: number) => {
    Object.assign(node(2), { readAtUnixMs: at(second), lastRun: { ...node(2).lastRun, agoMs: at(second) - at(20) } });
    return explainIncident(facts, 'UTC', { fromUnixMs: at(20), toUnixMs: at(30) }).report?.figures;
  };
  expect(figuresAt(90)).not.toHaveLength(0);
  expect(figuresAt(600)).toEqual(figuresAt(90));
});
