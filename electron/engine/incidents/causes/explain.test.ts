import { beforeEach, describe, expect, test } from 'vitest';
import type { RecordedSample } from '../../../../cluster-node/shared/contract/calls/recording.ts';
import type { FaultView } from '../../../contract/model/model.ts';
import { subActionsOf } from './acts.ts';
import { explainIncident } from './explain.ts';
import { at, calmDown, end, facts, hear, named, node, nothing, slots, suffer } from './records-under-test.ts';
import { causeRules } from './registry.ts';

beforeEach(calmDown);

test('the post-mortem of a healthy period rules out every possible cause', () => {
  const { verdict, ruledOut, notKnown } = explainIncident(facts);
  expect([verdict, notKnown]).toEqual(['quiet', []]);
  expect(ruledOut.map(({ cause }) => cause)).toEqual([...causeRules.keys()]);
});

test('the post-mortem quotes the measured figures for a cause that it rules out, also on a busy host', () => {
  for (const { samples } of facts.nodes)
    for (const sample of samples) Object.assign(sample, { longestPauseMs: 9, cpuWaitMs: 100 });
  const texts = explainIncident(facts)
    .ruledOut.map(({ text }) => text)
    .join(' ');
  expect(texts).toContain('pause of an event loop was 9 ms');
  expect(texts).toContain('sync in any sample took at most 1 ms');
});

test('the post-mortem blames the slow disk, not the leader that waited for it', () => {
  suffer([1], { commitP99Ms: 2000 });
  suffer([2], { fsyncP50Ms: 1900, longestSyncMs: 1950, deviceFlushMs: 1800 });
  end(3, 'stopped');
  facts.acts.push({
    kind: 'nodeStop',
    title: 'Stop node-3',
    nodeId: node(3).nodeId,
    who: 'ann@desk',
    why: null,
    fromUnixMs: at(19),
    toUnixMs: at(21),
  });
  expect(explainIncident(facts, 'UTC').sentence).toBe(
    'Commits took up to 2 s for 10 s from 14:02:20: node-3 on db3 was stopped by ann@desk; ' +
      "node-2's disk on db2 took 1.9 s per sync (the device was slow); " +
      'node-1 was the leader and had to wait, because it had no majority without node-2 and node-3.',
  );
});

test('the post-mortem names the person who ran a failure drill for the node that the drill killed and its failover, but for no other node', () => {
  end(2, 'killed');
  end(3, 'killed');
  const period = { fromUnixMs: at(10), toUnixMs: at(50) };
  const drill = { kind: 'drillRun', title: 'Drill mine', nodeId: null, who: 'ann@desk', why: null, ...period };
  const steps = [{ verb: 'failover' as const, startedAtUnixMs: at(35), endedAtUnixMs: at(36) }];
  const nodes = [{ nodeId: node(2).nodeId, state: 'healed' }];
  const fault = { kind: 'kill', nodes, injectedAtUnixMs: at(20), endedAtUnixMs: at(29) } as FaultView;
  facts.acts = subActionsOf(drill, steps, [fault]);
  expect(explainIncident(facts, 'UTC').causes.map(({ text }) => text)).toEqual(
    expect.arrayContaining([
      expect.stringContaining('node-2 on db2 was killed by ann@desk at'),
      expect.stringContaining('node-3 on db3 was killed at'),
      'ann@desk requested a leadership transfer at 14:02:35',
    ]),
  );
});

test('the post-mortem of an incident explains that incident, not something worse just before or after it', () => {
  end(2, 'killed');
  end(3, 'killed');
  suffer([1], { decidedUpTo: 600 });
  node(3).lastRun = { way: 'stopped', text: 'was stopped', agoMs: 15_000 };
  Object.assign(facts, {
    fromUnixMs: at(16),
    toUnixMs: at(60),
    incidents: [{ clusterId: facts.clusterId, beganAtUnixMs: at(46), endedAtUnixMs: null }],
  });
  expect(explainIncident(facts, 'UTC').sentence).toBe(
    'Writes through node-3 stopped for 14 s from 14:02:46 until now: node-3 on db3 was stopped; node-1 was the leader.',
  );
  expect(named()).toEqual(['stopped 3', 'killed 2', 'killed 3', 'majorityGone']);
  expect(explainIncident({ ...facts, fromUnixMs: at(0) }, 'UTC').sentence).toMatch(
    /^Writes stopped for 10 s from 14:02:20/,
  );
});

test('of several injected faults, the post-mortem names first the one that was active during the problem, not the longest', () => {
  suffer([1], { commitP99Ms: 800 });
  facts.faults = [
    { faultId: 'f-00000001', kind: 'command', nodeIds: [], title: 'long', fromUnixMs: at(1), toUnixMs: at(21) },
    { faultId: 'f-00000002', kind: 'command', nodeIds: [], title: 'timely', fromUnixMs: at(20), toUnixMs: at(30) },
  ];
  expect(explainIncident(facts).sentence).toMatch(
    /14:02:20: an operator injected the fault "timely"; .* "long" for 20 s/,
  );
});

test("the post-mortem's evidence for a cause that occurred repeatedly says when it recurred", () => {
  for (const second of [22, 35]) Object.assign(node(2).samples[second] ?? {}, { longestPauseMs: 1000 });
  expect(explainIncident(facts, 'UTC').causes[0]?.evidence[1]?.text).toMatch(
    /^Also for 1 s from 14:02:34: node-2 paused/,
  );
});

test('for a slow fsync on a fast disk device, the post-mortem says that only the fsync was slow', () => {
  suffer([2], { fsyncP50Ms: 200 });
  expect(explainIncident(facts).sentence).toContain('only the sync');
});

test.each(['killed', 'failed', 'outOfMemory', 'hostRestarted'] as const)(
  'the post-mortem does not blame the network for the missing heartbeats of a node that is %s',
  (route) => {
    end(2, route);
    expect(named()).toEqual([`${route} 2`]);
  },
);

test('the post-mortem reports two killed nodes of three as a lost majority that stopped writes', () => {
  end(2, 'killed');
  end(3, 'killed');
  suffer([1], { hasQuorum: 0, decidedUpTo: 600 });
  expect(named()).toEqual(['killed 2', 'killed 3', 'majorityGone']);
  expect(explainIncident(facts, 'Asia/Tokyo').effect?.text).toBe('Writes stopped for 10 s from 23:02:20.');
});

test('the post-mortem says that writes stopped if proposals stay undecided, even while reads are answered', () => {
  suffer(slots, { decidedUpTo: 600, pendingRequests: 2, reads: 5, longestSyncMs: 4000 });
  suffer([1], { undecidedSlots: 3 });
  expect(explainIncident(facts, 'UTC').effect?.text).toBe('Writes stopped for 9 s from 14:02:21.');
});

test("the post-mortem names a node's CPU starvation as the only cause, although that node measures slow fsyncs and round trips", () => {
  suffer([2], { lateMs: 900, cpuWaitMs: 900, longestPauseMs: 95, fsyncP50Ms: 190, stolenRatio: 0.6 });
  hear(2, () => ({ roundTripMs: 180 }));
  expect(named()).toEqual(['cpuStarved 2']);
  expect(explainIncident(facts).sentence).toContain('the hypervisor took 60 %');
});

test("the post-mortem blames the network link if a CPU-starved node misses a peer's heartbeats for long, but not if only briefly", () => {
  suffer([2], { lateMs: 900, cpuWaitMs: 900, longestPauseMs: 95 });
  hear(3, (second) => (second < 2 ? nothing(second) : {}), [2]);
  expect(named()).toEqual(['cpuStarved 2']);
  hear(3, nothing, [2]);
  expect(named().join()).toContain('linkCut');
});

test('if a CPU-starved node that keeps stalling misses heartbeats for long, the post-mortem neither reports a cut link nor rules one out', () => {
  suffer([2], { lateMs: 980, cpuWaitMs: 900, longestPauseMs: 600 });
  for (const sender of [1, 3]) hear(sender, nothing, [2]);
  expect(named()).toEqual(['cpuStarved 2']);
  expect(explainIncident(facts).ruledOut.map(({ cause }) => cause)).not.toContain('linkCut');
  // The starved node does not explain a silence between the other two.
  hear(1, nothing, [3]);
  expect(named().join()).toContain('linkCut');
});

test('the post-mortem detects a frozen node process both after the freeze has ended and while it lasts', () => {
  hear(1, nothing);
  suffer([1], { spanMs: 10_000, lateMs: 9900, longestPauseMs: 9900, longestSyncMs: 9900 });
  node(1).samples.splice(21, 9);
  expect(named()).toEqual(['paused 1']);
  for (const one of facts.nodes) one.samples = one.samples.filter(({ atUnixMs }) => atUnixMs < at(30));
  expect(named()).toEqual(['paused 1']);
});

test('the post-mortem blames one cut peer link on both its ends, and two cut links on the node that they share', () => {
  hear(2, nothing, [1]);
  expect(named()).toEqual(['linkCut 1 2']);
  expect(explainIncident(facts).sentence).toContain('nothing arrived from node-2 to node-1');
  hear(2, nothing, [3]);
  expect(named()).toEqual(['linkCut 2']);
});

test('the post-mortem reports a link that is cut twice, with one good second between, as cut and not as losing packets', () => {
  const cut = (second: number) => ({ ...nothing(second), lostHeartbeats: second === 3 ? 80 : 0 });
  hear(3, (second) => (second === 4 || second === 9 ? {} : cut(second % 5)));
  expect(named()).toEqual(['linkCut 3']);
});

test.each([
  ['linkLossy 3', { lostHeartbeats: 5 }],
  ['linkSlow 3', { roundTripMs: 120 }],
  ['diskFull 3', { isDiskFull: 1 }],
])('the post-mortem finds the cause %s from what the peers measured', (expected, figures) => {
  hear(3, () => figures);
  expect(named()).toEqual([expected]);
});

test('if load slows all disks, the post-mortem blames no host, but still names a disk that is slower than the others', () => {
  suffer(slots, { writes: 9000, commitP99Ms: 120, fsyncP50Ms: 40 });
  expect(named()).toEqual(['clientsLoad']);
  suffer([3], { fsyncP50Ms: 400 });
  expect(named()).toEqual(['slowDisk 3', 'clientsLoad']);
});

test.each([
  ['snapshot', 'snapshotTaken'],
  ['catchUp 2', 'snapshotFetched'],
  ['faultInjected', 'faultInjected'],
  ['clockStepped 2', 'clockStepped'],
])('the post-mortem finds the cause %s from an event that the node recorded', (expected, kind) => {
  node(2).events.push({ atUnixMs: at(30), kind, text: '', ms: 4000 });
  expect(named()).toEqual([expected]);
});

test('the post-mortem does not blame slow commits on a jump of the clock, or on a snapshot at another time', () => {
  suffer([1], { commitP99Ms: 800 });
  node(2).events.push(
    { atUnixMs: at(25), kind: 'clockStepped', text: '', ms: 9000 },
    { atUnixMs: at(39), kind: 'snapshotTaken', text: '', ms: 100 },
  );
  expect(explainIncident(facts)).toMatchObject({
    verdict: 'unknown',
    sentence: expect.stringContaining('the cause is not known'),
  });
});

test.each([
  [100, 'unknown'],
  [7000, 'explained'],
])('the post-mortem rates slow commits around a snapshot of %i ms as %s', (ms, verdict) => {
  suffer([1], { commitP99Ms: 800 });
  node(1).events.push({ atUnixMs: at(27), kind: 'snapshotTaken', text: '', ms });
  expect(explainIncident(facts).verdict).toBe(verdict);
});

test('the post-mortem concludes "unknown" if the recorded metrics of one node are missing, and rules no cause out if all are', () => {
  hear(3, nothing);
  Object.assign(node(3), { samples: [], problem: 'db3 does not answer.' });
  expect(named()).toEqual(['unheard 3']);
  expect(explainIncident(facts)).toMatchObject({
    verdict: 'unknown',
    notKnown: [expect.stringContaining('db3 does not answer'), expect.stringContaining('ruled out only')],
  });
  expect(explainIncident({ ...facts, fromUnixMs: at(-900), toUnixMs: at(-800) })).toMatchObject({
    verdict: 'unknown',
    ruledOut: [],
  });
});

test('the post-mortem does not blame the surviving node while the recorded metrics of the silent majority are missing', () => {
  suffer([1], { lateMs: 600, cpuWaitMs: 700, hasQuorum: 0, writes: 0 });
  for (const slot of [2, 3]) {
    hear(slot, nothing);
    Object.assign(node(slot), { samples: [], problem: 'It timed out.' });
  }
  const { verdict, sentence, causes } = explainIncident(facts);
  expect(sentence).toMatch(/^The flight records of node-2 and node-3 could not be read\. /);
  expect(sentence).not.toContain('starved');
  expect(verdict).toBe('unknown');
  expect(causes.find(({ cause }) => cause === 'cpuStarved')?.explains).toBe(false);
});

test('without recorded metrics from any node, the post-mortem does not call an injected fault harmless', () => {
  for (const one of facts.nodes) Object.assign(one, { samples: [], problem: 'It does not answer.' });
  facts.faults.push({
    faultId: 'f-00000001',
    kind: 'command',
    nodeIds: [],
    title: 'node-1 (kill)',
    fromUnixMs: at(20),
    toUnixMs: at(30),
  });
  expect(explainIncident(facts).sentence).toMatch(
    /^It is unknown whether writes were affected, but an operator injected/,
  );
});

test('the post-mortem lists a slow disk beside CPU starvation if its fsyncs take far longer than the waits for a CPU', () => {
  suffer([2], { lateMs: 600, cpuWaitMs: 700, longestPauseMs: 60, fsyncP50Ms: 1100 });
  expect(named()).toEqual(['slowDisk 2', 'cpuStarved 2']);
});

test('the post-mortem concludes "unknown", not "nothing unusual", if a member has since been removed along with its recorded metrics', () => {
  facts.nodes.pop();
  expect(explainIncident(facts)).toMatchObject({
    verdict: 'unknown',
    notKnown: expect.arrayContaining(['Member 3 has since been removed, along with its flight record.']) as string[],
  });
});

test('the post-mortem does not report an injected fault that is still active as lasting into the future', () => {
  facts.faults = [
    { faultId: 'f-00000001', kind: 'command', nodeIds: [], title: 'a partition', fromUnixMs: at(20), toUnixMs: null },
  ];
  expect(explainIncident({ ...facts, toUnixMs: at(900) }).causes).toMatchObject([{ toUnixMs: at(60) }]);
  expect(explainIncident({ ...facts, fromUnixMs: at(600), toUnixMs: at(900) }).causes).toEqual([]);
});

describe('when the post-mortem rules causes out,', () => {
  beforeEach(calmDown);

  const ruledOut = () => explainIncident(facts).ruledOut.map(({ cause }) => cause);

  test.each<[string, Partial<RecordedSample>, string]>([
    ['outOfMemory', { cgroupMemoryRatio: 0.99 }, 'control group'],
    ['memoryPressure', { memoryUsedRatio: 0.96 }, "host's memory"],
    ['outOfMemory', { heapUsedRatio: 0.95 }, 'heap'],
    ['slowDisk', { longestSyncMs: 326 }, '326 ms'],
    ['slowDisk', { fsyncP50Ms: 50 }, '50 ms'],
    ['diskFull', { diskUsedRatio: 0.85 }, '85'],
    ['cpuStarved', { cpuWaitMs: 400 }, 'wait for a CPU'],
    ['cpuStarved', { cpuRatio: 0.95 }, 'busy'],
    ['paused', { longestPauseMs: 260 }, '260 ms'],
    ['clientsUnauthorized', { revokedHandshakes: 1 }, 'once'],
    ['certificatesExpired', { expiredHandshakes: 1 }, 'once'],
    ['requestRefused', { tooLargeCalls: 1 }, 'once'],
    ['failover', { believedLeader: 2, leaderBallot: 9 }, 'Failover'],
  ])('%s is not ruled out beside %j', (cause, figures, words) => {
    Object.assign(node(2).samples[25]!, figures);
    expect(ruledOut()).not.toContain(cause);
    expect(explainIncident(facts).notKnown.join()).toContain(words);
  });

  test.each([
    ['outOfMemory', 'cgroupMemoryRatio'],
    ['slowDisk', 'fsyncP50Ms'],
    ['diskFull', 'diskUsedRatio'],
    ['cpuStarved', 'cpuRunMs'],
  ] as const)('%s is not ruled out if one node lacks the metric %s', (cause, figure) => {
    for (const sample of node(2).samples) sample[figure] = null;
    expect(ruledOut()).not.toContain(cause);
  });

  test.each([
    ['linkSlow', { roundTripMs: 400 }],
    ['linkCut', { silentMs: 500 }],
    ['linkLossy', { lostHeartbeats: 1 }],
  ])('%s is not ruled out by the good links beside a bad one', (cause, figures) => {
    hear(2, (second) => (second === 5 ? figures : {}), [1]);
    expect(ruledOut()).not.toContain(cause);
  });

  test('low-resolution metrics rule out only what their peak values would show, and are quoted as approximate', () => {
    suffer([1], { commitP99Ms: 900 });
    for (const one of facts.nodes)
      one.samples = one.samples.flatMap((sample, second) => (second % 10 === 0 ? { ...sample, spanMs: 10_000 } : []));
    expect(ruledOut().filter((cause) => /^(paused|cpuStarved|linkSlow)$/.test(cause))).toEqual(['paused']);
    expect(explainIncident(facts).report?.figures[0]?.value).toBe('about 10 s');
    expect(explainIncident(facts).report?.figures[1]?.note).toMatch(/^of about \d/);
  });

  test('stalls of a node whose cgroup is at its memory limit are blamed on memory', () => {
    suffer([1], { cgroupMemoryRatio: 1.02, longestPauseMs: 700, lateMs: 800, commitP99Ms: 900 });
    expect(named()).toEqual(['memoryPressure 1']);
  });

  test('memory is not ruled out for a node that froze until its watchdog fired', () => {
    end(2, 'failed', { exitReason: 'watchdog' });
    expect(ruledOut()).not.toContain('memoryPressure');
    node(2).samples[22]!.cgroupMemoryRatio = 0.4;
    expect(explainIncident(facts).notKnown.join()).toContain('node-2 has a memory limit');
    node(2).samples[20]!.cgroupMemoryRatio = 0.95;
    expect(named()[0]).toBe('memoryPressure 2');
  });
});
