import { beforeEach, expect, test } from 'vitest';
import type { Period } from '../../../contract/basics/period.ts';
import { explainIncident } from './explain.ts';
import { at, calmDown, end, facts, hear, node, nothing, present, suffer } from './records-under-test.ts';

beforeEach(calmDown);

const effect = () => explainIncident(facts, 'UTC').effect?.text;

test.for([
  [7000, 'Writes stopped for 20 s from 14:02:14.'],
  [5, 'Writes stopped for 6 s from 14:02:21 (and 2 more times, 18 s in total).'],
] as const)('a commit every 7 s is one outage or several if writes take %i ms', ([commitP50Ms, text]) => {
  for (const { samples } of facts.nodes)
    for (const [second, sample] of samples.slice(14, 35).entries())
      Object.assign(sample, {
        decidedUpTo: 420 + Math.floor(second / 7),
        undecidedSlots: 3,
        writes: Number(second % 7 === 0),
        commitP50Ms,
      });
  expect(effect()).toBe(text);
});

test('the post-mortem reports an outage for an unreachable host plus a hung disk on another node, even if no client was waiting', () => {
  Object.assign(node(3), { samples: [], problem: 'It is unreachable.' });
  hear(3, nothing);
  suffer([1, 2], { decidedUpTo: 600, writes: 0 });
  Object.assign(node(2).samples[30] ?? {}, { longestSyncMs: 10_000 });
  expect(effect()).toBe('Writes stopped for 8 s from 14:02:21.');
});

test("the post-mortem says that writes stopped even if two nodes' recorded metrics are unreadable, due to a lost host and a hanging disk", () => {
  for (const slot of [2, 3]) Object.assign(node(slot), { samples: [], problem: 'It timed out.' });
  node(2).present = { ...present, writePendingMs: 40_000 };
  hear(3, nothing);
  suffer([1], { decidedUpTo: 600, undecidedSlots: 3 });
  expect(effect()).toMatch(/^Writes stopped/);
});

test('the post-mortem counts repeated interruptions of one node, including those in which it was frozen', () => {
  suffer([2], { hasQuorum: 0 });
  expect(effect()).toBe('Writes through node-2 stopped for 10 s from 14:02:20.');
  Object.assign(node(2).samples[39] ?? {}, { longestPauseMs: 4000 });
  expect(effect()).toBe('Writes through node-2 stopped for 10 s from 14:02:20 (and once more, 14 s in total).');
});

test.each([50, 24])('a post-mortem counts timeouts after an outage, with CPU short until %i s', (until) => {
  for (const { samples } of facts.nodes)
    for (const sample of samples.slice(21, 25)) Object.assign(sample, { hasQuorum: 0, writes: 0, decidedUpTo: 600 });
  for (const sample of node(1).samples.slice(21, 51)) sample.timedOutCalls = 5;
  for (const sample of node(1).samples.slice(21, until + 1)) Object.assign(sample, { lateMs: 900, cpuWaitMs: 900 });
  const { report } = explainIncident(facts);
  expect(report?.title).toBe('Writes stopped: node-1 starved of CPU');
  expect(report?.figures[0]).toMatchObject({ label: 'Clients affected for', value: '30 s' });
});

test('the post-mortem lists writes that failed apart from the main problem with their own duration', () => {
  suffer([2], { hasQuorum: 0 });
  for (const sample of node(1).samples.slice(36, 40)) sample.failedWrites = 5;
  const timeline = explainIncident(facts).report?.timeline.map(({ text }) => text);
  expect(timeline).toContain('Some writes failed for 4 s.');
  expect(timeline).not.toContain('The effect on clients ended.');
});

test('the post-mortem still gives the total time of repeated outages when requests timed out for longer than that', () => {
  for (const { samples } of facts.nodes)
    for (const outage of [samples.slice(21, 26), samples.slice(41, 45)])
      for (const sample of outage)
        Object.assign(sample, { hasQuorum: 0, writes: 0, decidedUpTo: outage[0]?.decidedUpTo });
  for (const sample of node(1).samples.slice(21, 51))
    Object.assign(sample, { timedOutCalls: 5, lateMs: 900, cpuWaitMs: 900 });
  const figures = explainIncident(facts).report?.figures;
  expect(figures?.[0]).toEqual({ label: 'Clients affected for', value: '30 s', note: '' });
  expect(figures).toContainEqual({ label: 'Longest outage', value: '5 s', note: 'and once more, 9 s in total' });
});

test.each([
  ['is idle', {}, 'Writes through node-2 stopped'],
  ['cannot commit', { undecidedSlots: 1 }, 'Writes stopped'],
  ['is not elected', { believedLeader: 0 }, 'Writes stopped'],
])("if the only writer's follower stalls, the reported outage depends on the leader, which %s", (_, leader, text) => {
  suffer([1, 2, 3], { decidedUpTo: 600, writes: 0 });
  suffer([2], { pendingRequests: 1, longestSyncMs: 1500 });
  suffer([1], leader);
  expect(explainIncident(facts).report?.effect).toBe(text);
});

test('the post-mortem counts each occurrence of the cause of a repeated outage', () => {
  for (const second of [20, 29, 38]) Object.assign(node(2).samples[second] ?? {}, { longestPauseMs: 4000 });
  for (const sample of node(2).samples.slice(19, 22)) sample.hasQuorum = 0;
  expect(explainIncident(facts).causes[0]?.text).toContain('(and 2 more like it)');
});

/** The leader loses power for 10 s. After 3 s, the other nodes get its writes. */
function losePower(): void {
  end(1, 'hostRestarted');
  suffer([2, 3], { writes: 15 });
  for (const slot of [2, 3]) for (const sample of node(slot).samples.slice(21, 24)) sample.writes = 0;
}

test('the post-mortem counts clients of a dead node as affected only until they move to other nodes, and reports the time without redundancy separately', () => {
  losePower();
  for (const incident of [undefined, { fromUnixMs: at(20), toUnixMs: at(30) }]) {
    const { report } = explainIncident(facts, 'UTC', incident);
    expect(report?.impact).toMatchObject({ clientsAffectedMs: 3000, withoutRedundancyMs: 10_000 });
    expect(report?.figures.slice(0, 3)).toMatchObject([
      { label: 'Clients affected for', value: '3 s' },
      { value: 'none recorded', note: expect.stringContaining('those sent to node-1 are not counted') },
      { label: 'Without redundancy', value: '10 s' },
    ]);
  }
});

test('the post-mortem reports no effect on clients for a partitioned node that had none', () => {
  for (const sample of node(2).samples) sample.writes = 0;
  suffer([2], { hasQuorum: 0 });
  expect(explainIncident(facts).effect).toBeNull();
});

/** Commits take up to 900 ms, because two disks are slow. */
function slowDown({ commitP50Ms = 700, fromSecond = 16, toSecond = 40 } = {}): void {
  for (const { samples, memberSlot } of facts.nodes)
    for (const sample of samples.slice(fromSecond + 1, toSecond + 1))
      Object.assign(
        sample,
        { writes: 1, commitP50Ms, commitP99Ms: 900 },
        memberSlot > 1 && { fsyncP50Ms: 600, longestSyncMs: 600, deviceWriteMs: 600 },
      );
}

function stopWrites(fromSecond: number, seconds: number): void {
  const stopped = { hasQuorum: 0, writes: 0, failedWrites: 2, commitP50Ms: null, commitP99Ms: null };
  for (const { samples } of facts.nodes)
    for (const sample of samples.slice(fromSecond + 1, fromSecond + 1 + seconds))
      Object.assign(sample, stopped, { decidedUpTo: fromSecond * 30 });
}

function summary(incident?: Period) {
  const { report } = explainIncident(facts, 'UTC', incident);
  return {
    title: report?.title,
    affectedMs: report?.impact?.clientsAffectedMs,
    effects: report?.timeline.flatMap(({ kind, text }) => (kind === 'effect' ? text : [])),
  };
}

test.each([
  [18, 2],
  [26, 4],
  [37, 2],
])('a post-mortem leads with a long slowdown, though writes stop at second %i for %i s', (second, seconds) => {
  slowDown();
  stopWrites(second, seconds);
  for (const incident of [undefined, { fromUnixMs: at(16), toUnixMs: at(40) }])
    expect(summary(incident)).toEqual({
      title: 'Commits took up to 900 ms: slow disk on node-2 and node-3',
      affectedMs: 24_000,
      effects: ['Commits took up to 900 ms.', `Writes stopped for ${seconds} s.`],
    });
});

test('the post-mortem leads with a longer stop of writes, and also counts the slowdown around it as time in which clients were affected', () => {
  slowDown();
  stopWrites(24, 8);
  expect(summary()).toEqual({
    title: 'Writes stopped: slow disk on node-2 and node-3',
    affectedMs: 24_000,
    effects: ['Commits took up to 900 ms for 24 s.', 'Writes stopped for 8 s.'],
  });
});

test.each<[string, () => void]>([
  ['only the slowest commits are late', () => slowDown({ commitP50Ms: 3 })],
  ['commits are slightly late', () => slowDown({ commitP50Ms: 70 })],
  ['commits are always slow', () => slowDown({ fromSecond: -1, toSecond: 60 })],
  [
    'the busy nodes commit quickly',
    () => {
      slowDown();
      for (const sample of node(1).samples) Object.assign(sample, { writes: 500, commitP50Ms: 2, commitP99Ms: 4 });
    },
  ],
])('a short stop keeps its duration if %s', (_, prepare) => {
  prepare();
  stopWrites(24, 2);
  expect(summary({ fromUnixMs: at(24), toUnixMs: at(26) })).toMatchObject({
    title: expect.stringMatching(/^Writes stopped/),
    affectedMs: 2000,
  });
});

test('the post-mortem leads with stopped writes through a killed node whose clients did not move, not with a few slow commits meanwhile', () => {
  end(3, 'killed');
  suffer([1], { commitP99Ms: 211 });
  expect(effect()).toBe('Writes through node-3 stopped for 10 s from 14:02:20.');
});

test('the post-mortem of an outage names the leader from before it, even if no node recorded a leader at its start', () => {
  for (const slot of [1, 2]) end(slot, 'killed');
  suffer([3], { hasQuorum: 0, believedLeader: 0, writes: 0, decidedUpTo: 600 });
  for (const { samples } of facts.nodes)
    for (const sample of samples) {
      if (sample.atUnixMs > at(30)) Object.assign(sample, { believedLeader: 3, leaderBallot: 9 });
      else if (sample.atUnixMs > at(17)) sample.believedLeader = 0;
    }
  expect(explainIncident(facts).sentence).toMatch(/node-1 on db1 \(the leader\).*node-3 took over leadership/);
  for (const { samples } of facts.nodes) for (const sample of samples.slice(0, 18)) sample.believedLeader = 0;
  expect(explainIncident(facts).sentence).not.toContain('leader');
});

test('the post-mortem of a period around a closed incident says that clients were affected for as long as that incident lasted', () => {
  stopWrites(20, 10);
  facts.incidents = [{ clusterId: facts.clusterId, beganAtUnixMs: at(22), endedAtUnixMs: at(30) }];
  expect(summary().affectedMs).toBe(8000);
  Object.assign(facts.incidents[0]!, { kind: 'writesStopped' });
  facts.fromUnixMs = at(-600);
  expect(summary().affectedMs).toBe(8000);
});
