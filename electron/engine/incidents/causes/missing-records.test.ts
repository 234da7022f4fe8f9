import { beforeEach, expect, test } from 'vitest';
import { explainIncident } from './explain.ts';
import { at, calmDown, end, facts, hear, named, node, nothing, suffer } from './records-under-test.ts';

beforeEach(() => {
  calmDown();
  Object.assign(node(2), { samples: [], problem: 'It timed out.', isHostReachable: false });
});

test("the post-mortem finds a node's slow link from late heartbeats at its peers, even without that node's own recorded metrics", () => {
  hear(2, (second) => (second % 3 === 0 ? { heartbeats: 2, roundTripMs: 2000 } : nothing(0)));
  suffer([1, 3], { hasQuorum: 0, decidedUpTo: 600, writes: 0 });
  const { report, causes } = explainIncident(facts);
  expect(report?.title).toBe('Writes stopped: slow network or host at node-2');
  expect(causes[0]?.nextStep).toContain('network of db2');
  expect(report?.figures[0]).toMatchObject({ value: 'at least 10 s', note: 'records are incomplete' });
  expect(JSON.stringify(report?.timeline)).toContain('at node-2) was last observed');
  expect(report?.timeline.map(({ text }) => text)).toContain(
    'The effect on clients ended on the nodes with a flight record.',
  );
});

test('the post-mortem does not report a slow link for one late heartbeat after a gap in heartbeats', () => {
  hear(2, (second) => (second === 9 ? { roundTripMs: 9000 } : nothing(second)));
  expect(named()).toEqual(['unheard 2']);
});

test("with one node's recorded metrics missing, the post-mortem does not claim an effect on writes, and gives the write rate as a lower bound", () => {
  suffer([3], { lateMs: 900, cpuWaitMs: 900 });
  const { report } = explainIncident(facts);
  expect(report?.title).toBe('node-3 starved of CPU');
  expect(report?.figures).toContainEqual(expect.objectContaining({ label: 'Writes per second', value: 'at least 20' }));
});

test.each([
  [5, 20, ['linkLossy 2']],
  [0, 20, []],
  [5, 900, ['linkSlow 2']],
])(
  'the post-mortem classes late heartbeats with %i TCP retransmissions per second and round trips of %i ms as %j',
  (tcpRetransmits, roundTripMs, causes) => {
    for (const { samples } of facts.nodes) for (const sample of samples) sample.tcpRetransmits = 0;
    hear(2, () => ({ heartbeats: 9, silentMs: 450, roundTripMs }));
    suffer([1, 3], { tcpRetransmits });
    expect(named()).toEqual(causes);
  },
);

test('the post-mortem does not report TCP retransmissions to a dead host as packet loss', () => {
  for (const { samples } of facts.nodes) for (const sample of samples) sample.tcpRetransmits = 0;
  hear(2, nothing);
  suffer([1, 3], { tcpRetransmits: 5 });
  expect(named()).toEqual(['unheard 2']);
});

test("with one node's recorded metrics missing, the post-mortem reports the longest of several outages as a lower bound", () => {
  suffer([3], { hasQuorum: 0 });
  Object.assign(node(3).samples[39] ?? {}, { longestPauseMs: 4000 });
  const figures = explainIncident(facts).report?.figures;
  expect(figures?.[0]).toMatchObject({ label: 'Clients affected for', value: 'at least 14 s' });
  expect(figures).toContainEqual({
    label: 'Longest outage',
    value: 'at least 10 s',
    note: 'and once more, 14 s in total; records are incomplete',
  });
});

function silenceAfter(kind: string, more: Partial<(typeof facts.acts)[number]> = {}): void {
  hear(2, nothing);
  const act = { kind, title: 'End node-2', nodeId: node(2).nodeId, who: 'ada', why: null, hasSucceeded: true };
  facts.acts = [{ ...act, fromUnixMs: at(19), toUnixMs: at(20), ...more }];
}
const timeline = () => explainIncident(facts).report?.timeline.map(({ text }) => text);

test.each([
  ['nodeStop', 'stopped'],
  ['nodeRestart', 'stopped'],
  ['nodeKill', 'killed'],
])("the post-mortem explains a node's missing heartbeats by an operator's %s just before", (kind, cause) => {
  silenceAfter(kind);
  expect(named()).toEqual([`${cause} 2`]);
  const { verdict, causes } = explainIncident(facts);
  expect(verdict).toBe('explained');
  expect(causes[0]?.evidence[0]).toMatchObject({ text: 'ada ran "End node-2".', link: { kind: 'audit' } });
  expect(timeline()).toContain('node-2 started again after 10 s.');
});

test.each([
  ['failed', { hasSucceeded: false }],
  ['was for another node', { nodeId: 'n-00000003' }],
  ['came long before it', { fromUnixMs: at(5), toUnixMs: at(6) }],
  ['came after it began', { fromUnixMs: at(25), toUnixMs: at(26) }],
])('the post-mortem does not explain missing heartbeats by a stop command that %s', (_, more) => {
  silenceAfter('nodeStop', more);
  expect(named()).toEqual(['unheard 2']);
});

test('the post-mortem reports a node that was stopped and then replaced as removed, not as restarted', () => {
  silenceAfter('nodeStop');
  Object.assign(node(2), { isRemoved: true, leftAtUnixMs: at(32) });
  for (const sample of facts.nodes.flatMap(({ samples }) => samples.slice(31)))
    sample.peers = sample.peers.filter(({ memberSlot }) => memberSlot !== 2);
  const { report, causes } = explainIncident(facts);
  expect(report?.title).toBe('node-2 stopped on request');
  expect(causes[0]?.nextStep).toContain('has since been removed');
  expect(timeline()?.join()).not.toContain('started again');
});

test('the post-mortem does not report a node without recorded metrics as down while its peers received its heartbeats', () => {
  hear(2, nothing);
  expect(timeline()?.[0]).toContain('3 of 3 nodes were recorded as working or heard by a peer');
});

test("with one node's recorded metrics missing, the post-mortem gives the count of failed requests as a lower bound, and never as 0", () => {
  const failed = () => explainIncident(facts).report?.figures.find(({ label }) => label === 'Failed requests')?.value;
  suffer([3], { commitP99Ms: 900 });
  expect(failed()).toBe('none recorded');
  suffer([3], { rejectedCalls: 2 });
  expect(failed()).toBe('at least 20');
});

test("with one node's recorded metrics missing, the post-mortem gives the write rate before a problem as a lower bound", () => {
  suffer([3], { commitP99Ms: 900 });
  expect(explainIncident(facts).report?.figures).toContainEqual({
    label: 'Writes per second',
    value: 'at least 20',
    note: 'before: at least 20',
  });
});

test('the seconds of metrics that a node loses in a power cut do not lower the earlier write rate that the post-mortem reports', () => {
  calmDown();
  for (const slot of [2, 3]) {
    end(slot, 'hostRestarted');
    node(slot).samples.splice(11, 10);
  }
  suffer([1], { hasQuorum: 0, writes: 0, decidedUpTo: 600 });
  expect(explainIncident(facts).report?.figures).toContainEqual(expect.objectContaining({ note: 'before: 30' }));
});

test.each([15, 40])('a post-mortem from second %i on says that two lost hosts do not respond', (fromSecond) => {
  Object.assign(facts, { fromUnixMs: at(fromSecond), toUnixMs: at(60) });
  Object.assign(node(3), { samples: [], problem: 'It timed out.', isHostReachable: false });
  for (const [second, sample] of node(1).samples.slice(21).entries()) {
    Object.assign(sample, { hasQuorum: 0, believedLeader: 0, writes: 0, decidedUpTo: 600 });
    for (const peer of sample.peers) Object.assign(peer, nothing(second));
  }
  const { report, verdict } = explainIncident(facts);
  expect([verdict, report?.title]).toEqual(['explained', 'Writes stopped: node-2 and node-3 do not respond']);
  expect(report?.impact?.isLowerBound).toBe(true);
});

test("if no node's recorded metrics can be read, the post-mortem says that the nodes do not respond", () => {
  for (const one of facts.nodes) Object.assign(one, { samples: [], problem: 'It timed out.', isHostReachable: false });
  expect(explainIncident(facts).sentence).toContain('3 nodes do not respond');
});
