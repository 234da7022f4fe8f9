import { beforeEach, expect, test } from 'vitest';
import { describeDeletion } from './deletions.ts';
import { explainIncident } from './explain.ts';
import { at, calmDown, end, facts, named, node } from './records-under-test.ts';

beforeEach(calmDown);

const reportsAbout = (slot: number, from: number, to: number) =>
  facts.nodes.flatMap(({ samples }) =>
    samples.slice(from, to).flatMap(({ peers }) => peers.filter(({ memberSlot }) => memberSlot === slot)),
  );

test.each([
  [0, 'at least 4 s'],
  [6, 'at least 22 s'],
])('under packet loss, a post-mortem gives only a minimum duration (%i timeouts a burst)', (timedOutCalls, value) => {
  for (const report of reportsAbout(2, 21, 55)) report.lostHeartbeats = 4;
  for (const { samples } of facts.nodes)
    for (const sample of samples.slice(21, 25)) Object.assign(sample, { hasQuorum: 0, writes: 0, decidedUpTo: 600 });
  for (const second of [24, 33, 42]) Object.assign(node(2).samples[second] ?? {}, { timedOutCalls });
  const { report } = explainIncident(facts);
  expect(report?.figures[0]).toMatchObject({ value, note: 'lost requests are not recorded' });
  expect(JSON.stringify(report?.timeline)).not.toContain('effect on clients ended');
});

test.each([
  [600, 'linkSlow 2'],
  [1, 'linkCut 2'],
])('a post-mortem classes a brief heartbeat gap amid round trips of %i ms as %s', (roundTripMs, cause) => {
  for (const report of reportsAbout(2, 18, 40)) report.roundTripMs = roundTripMs;
  for (const report of reportsAbout(2, 28, 29)) Object.assign(report, { heartbeats: 0, silentMs: 1200 });
  expect(named()).toEqual([cause]);
});

test('the post-mortem does not date a full disk from earlier growth in disk usage that had stopped', () => {
  for (const sample of node(2).samples.slice(5)) sample.diskUsedRatio = 0.45;
  for (const sample of node(2).samples.slice(31)) sample.diskUsedRatio = 0.8;
  for (const sample of node(2).samples.slice(35)) sample.diskUsedRatio = 1;
  expect(explainIncident(facts).causes).toMatchObject([{ cause: 'diskFull', fromUnixMs: at(30) }]);
});

test.each([
  [7, 'by expiry of lease 00000000000000ab.'],
  [900, 'by lease expiry.'],
])('a post-mortem says that keys expired in revisions 7 to %i were deleted %s', (toRevision, words) => {
  const stamp = { atUnixMs: 0, author: { kind: 'expiry', lease: '00000000000000ab' } } as const;
  expect(describeDeletion({ keys: 900, isAtLeast: false, prefix: '', fromRevision: 7, toRevision, stamp })).toContain(
    words,
  );
});

test.each([
  ['logDiffers', undefined, 'node-2'],
  ['peerLogDiffers', 3, 'node-3'],
] as const)('advice on the alarm %s names the node whose Paxos log diverges', (kind, memberSlot, name) => {
  node(2).events.push({ atUnixMs: at(20), kind: 'alarm', text: '', memberSlot, alarm: { kind, isOver: false } });
  const found = explainIncident(facts).causes.find(({ cause }) => cause === 'alarmRaised');
  expect(found?.nextStep).toContain(`Back up the data on ${name},`);
});

test("the post-mortem blames a node's unfinished recovery from the first refused write on, although the alarm about it comes later", () => {
  for (const { samples, events } of facts.nodes) {
    for (const sample of samples.slice(21, 51)) Object.assign(sample, { refusesPuts: 1, writes: 0 });
    for (const [second, isOver] of [
      [26, false],
      [50, true],
    ] as const)
      events.push({ atUnixMs: at(second), kind: 'alarm', text: '', alarm: { kind: 'recoveryUnfinished', isOver } });
  }
  const { causes, report } = explainIncident(facts);
  expect(causes).toMatchObject([{ cause: 'recoveryUnfinished', fromUnixMs: at(20), explains: true }]);
  expect(report?.figures[0]).toMatchObject({ value: '30 s' });
});

test('after a node exits on a violated invariant, the post-mortem advises a bug report, but not starting the node if it already runs again', () => {
  end(2, 'failed', { exitReason: 'invariantViolated' });
  const found = explainIncident(facts).causes.find(({ cause }) => cause === 'failed');
  expect(found?.nextStep).toMatch(/^Save the log of node-2 for a bug report\. If it stops again/);
  expect(found?.remedies?.map(({ kind }) => kind)).toEqual(['showLog']);
});
