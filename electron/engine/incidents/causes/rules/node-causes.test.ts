import { beforeEach, expect, test } from 'vitest';
import type { AlarmKind } from '../../../../../cluster-node/shared/contract/common/alarms.ts';
import { probePathStates } from '../../../../../cluster-node/shared/contract/clients/probes.ts';
import type { LinkProblem } from '../../../../../cluster-node/shared/contract/cluster/link-problems.ts';
import { explainIncident } from '../explain.ts';
import { at, calmDown, end, facts, hear, named, node, nothing, present, suffer } from '../records-under-test.ts';

beforeEach(calmDown);

const sentence = () => explainIncident(facts, 'UTC').sentence;
const flawed = (slot: number, memberSlot: number, flaw: LinkProblem) =>
  node(slot).events.push({ atUnixMs: at(24), kind: 'linkFlawed', text: 'cannot connect', memberSlot, flaw });
const alarm = (kind: AlarmKind, second: number, isOver = false) => ({
  atUnixMs: at(second),
  kind: 'alarm',
  text: '',
  alarm: { kind, isOver },
});

test.for([
  ['diskReadOnly', 'diskFailed'],
  ['accessDenied', 'accessDenied'],
  ['diskStoodDown', 'diskFailed'],
  ['outOfDescriptors', 'outOfDescriptors'],
  ['keyUnreadable', 'filesUnusable'],
  ['dataRefused', 'dataLost'],
  ['diskFull', 'diskFull'],
  ['watchdog', 'paused'],
  ['crashed', 'failed'],
  ['notStarted', 'failed'],
] as const)('a post-mortem maps the exit %s to %s, and does not rule out an error', ([exitReason, cause]) => {
  end(2, 'failed', { exitReason });
  expect(named()).toEqual([`${cause} 2`]);
  expect(explainIncident(facts).ruledOut.map((one) => one.cause)).not.toContain('failed');
});

test('the post-mortem reports a node that the watchdog killed late as frozen from its last recorded metrics on', () => {
  end(2, 'failed', { exitReason: 'watchdog', agoMs: 500 });
  expect(explainIncident(facts).causes).toMatchObject([{ cause: 'paused', fromUnixMs: at(20) }]);
});

test.for([
  ['by somebody else', []],
  ['by a restart', [{ kind: 'nodeRestart', title: 'Restart', who: 'ops', why: null, nodeId: 'n-00000002' }]],
] as const)('the post-mortem still blames the freeze if a frozen node is killed %s', ([, acts]) => {
  end(2, 'killed', { existedMsAgo: 500 });
  facts.acts.push(...acts.map((act) => ({ ...act, fromUnixMs: at(24), toUnixMs: at(31) })));
  const { causes } = explainIncident(facts);
  expect(causes.filter(({ explains }) => explains)).toMatchObject([{ cause: 'paused', fromUnixMs: at(20) }]);
});

test("for a node that was stopped and then cannot read its TLS key, the post-mortem lists both causes and advises reapplying the cluster's configuration", () => {
  node(2).samples.splice(21);
  node(2).lastRun = {
    way: 'stopped',
    text: 'was stopped',
    agoMs: 40_000,
    failedStart: { exitReason: 'keyUnreadable', agoMs: 30_000 },
  };
  expect(sentence()).toContain(
    'could not read its key or certificate file at 14:02:30 and has not started again; node-2 on db2 was stopped;',
  );
  expect(explainIncident(facts).causes[0]?.remedies?.map(({ kind }) => kind)).toEqual(['applyPlan']);
});

test("in the post-mortem, a node's alarm lasts until the node clears it, or until the node's process ends", () => {
  node(2).events.push(alarm('outOfDescriptors', 18), alarm('outOfDescriptors', 25, true));
  node(3).events.push(alarm('filesLost', 16));
  end(3, 'stopped');
  expect(explainIncident(facts).causes).toMatchObject([
    { cause: 'outOfDescriptors', fromUnixMs: at(18), toUnixMs: at(25) },
    { cause: 'dataLost', fromUnixMs: at(16), toUnixMs: at(20) },
    { cause: 'stopped' },
  ]);
});

test.for([
  ['outOfDescriptors', { alarms: [{ kind: 'outOfDescriptors', text: '' }] }],
  ['diskFailed', { isDiskReadOnly: true }],
  ['slowDisk', { writePendingMs: 40_000 }],
] as const)('a post-mortem takes %s from the live status if the node cannot record it', ([cause, seen]) => {
  node(2).samples.splice(21);
  Object.assign(node(2), { present: { ...present, ...seen } });
  expect(named()).toEqual([`${cause} 2`]);
});

test.for([
  ['certificate', 'issued by another CA'],
  ['identity', 'another node or cluster responds'],
  ['data', 'its data is older'],
] as const)('a post-mortem does not report a peer refused for its %s as a cut link', ([flaw, why]) => {
  hear(3, nothing);
  for (const slot of [1, 2]) {
    flawed(slot, 3, flaw);
    flawed(3, slot, 'refusedByPeer');
  }
  expect(named()).toEqual(['peerRefused 3']);
  expect(sentence()).toContain('node-3 on db3 was refused by node-1 and node-2 for 10 s from 14:02:20');
  expect(sentence()).toContain(why);
});

test('the post-mortem blames a node that trusts another CA, not the peers that it refuses', () => {
  for (const slot of [1, 2]) {
    hear(slot, nothing, [3]);
    flawed(3, slot, 'certificate');
  }
  expect(named()).toEqual(['peerRefused 3']);
  expect(sentence()).toContain('node-3 on db3 refused node-1 and node-2');
});

test('the post-mortem does not report a link that loses only large packets as cut, and uses probes to name the faulty end', () => {
  hear(1, nothing, [3]);
  flawed(1, 3, 'largePackets');
  expect(named()).toEqual(['largePacketsLost 1 3']);
  hear(3, () => ({ probe: probePathStates.indexOf('unanswered') }));
  expect(named()).toEqual(['largePacketsLost 3']);
});

const stalling = (tripsMs: readonly number[]) =>
  hear(3, (second) => ({ heartbeats: 6, silentMs: 700, lostHeartbeats: 1, roundTripMs: tripsMs[second] ?? null }));

test('the post-mortem reports a low-bandwidth link as slow, although its full queue drops packets and stalls a handshake', () => {
  stalling([240, 630, 950, 1500, 2000, 2400, 2400, 970, 1370, 1]);
  expect(named()).toEqual(['linkSlow 3']);
  flawed(1, 3, 'largePackets');
  expect(named()).toEqual(['linkSlow 3']);
});

test.each([
  ['are often fast', [1, 400, 800, 1, 2, 600, 1, 1, 400, 1]],
  ['are long but do not climb', [200, 201, 203, 205, 200, 202, 200, 201, 200, 200]],
])('a link whose round trips %s is reported as lossy, not as low bandwidth or a wrong MTU', (_, tripsMs) => {
  stalling(tripsMs);
  expect(named()).toEqual(['linkLossy 3']);
  flawed(1, 3, 'largePackets');
  expect(named()).toEqual(['linkLossy 3']);
});

test('the post-mortem reports a link as slow if its every round trip nears the election timeout, although heartbeats are lost', () => {
  stalling([300, 301, 303, 305, 300, 302, 300, 301, 300, 300]);
  expect(named()).toEqual(['linkSlow 3']);
});

test('the post-mortem blames corrupted packets instead of a cut link once TLS has detected corruption repeatedly', () => {
  hear(3, nothing);
  flawed(3, 1, 'corrupted');
  expect(named()).toEqual(['linkCut 3']);
  flawed(3, 2, 'corrupted');
  node(1).events.push({ atUnixMs: at(28), kind: 'linkFlawed', text: '', memberSlot: 3, flaw: 'corrupted' });
  expect(named()).toEqual(['packetsCorrupted 3']);
});

test('the post-mortem names the other program on a host that uses up the CPUs or the disk', () => {
  const saw = (slot: number, resource: 'cpu' | 'disk', amount: number) => {
    const neighbour = { resource, kind: 'unit', name: 'backup.service', amount } as const;
    node(slot).events.push({ atUnixMs: at(23), kind: 'busyNeighbour', text: '', neighbour });
  };
  suffer([2], { lateMs: 900, cpuWaitMs: 900, longestPauseMs: 95 });
  suffer([3], { fsyncP50Ms: 400 });
  saw(2, 'cpu', 1.9);
  saw(3, 'disk', 2 ** 26);
  expect(sentence()).toMatch(
    /"backup.service" wrote 64 MiB per second\).*; the unit "backup.service" used 190 % of a CPU\)/,
  );
});

test('the post-mortem reports a crash loop as one outage of the node, with its system error', () => {
  const lastRun = {
    way: 'failed',
    text: '',
    agoMs: 1000,
    exitReason: 'portUnavailable',
    systemError: { code: 'EADDRINUSE', address: '10.0.0.2:2379' },
  } as const;
  node(2).events.push(...[21, 24, 27].map((second) => ({ atUnixMs: at(second), kind: 'runBegan', text: '', lastRun })));
  end(2, 'failed', lastRun);
  expect(sentence()).toMatch(/stopped for 10 s .* another process is using the port \(EADDRINUSE: 10.0.0.2:2379\);/);
});

test("the post-mortem reports a peer's host name that does not resolve as such, not as a cut link", () => {
  hear(2, nothing, [1]);
  const about = { memberSlot: 1, systemError: { code: 'ENOTFOUND', address: 'db1.lan' } };
  node(2).events.push({ ...alarm('nameUnresolved', 22), ...about }, { ...alarm('nameUnresolved', 30, true), ...about });
  expect(named()).toEqual(['nameUnresolved 2']);
  expect(explainIncident(facts).causes[0]?.nextStep).toContain('db1.lan resolve on db2');
});

test('the post-mortem reports data files that a running node may not access as access denied, not as lost', () => {
  node(2).events.push(alarm('filesLost', 20), { ...alarm('filesLost', 21), systemError: { code: 'EACCES' } });
  expect(named()).toEqual(['accessDenied 2']);
});

test.for([false, true])('"check the power" is advised only for a lost host (reachable: %s)', (isHostReachable) => {
  Object.assign(node(2), { samples: [], problem: 'It timed out.', isHostReachable });
  hear(2, nothing);
  expect(explainIncident(facts).causes[0]?.nextStep?.includes('power')).toBe(!isHostReachable);
});

test('the post-mortem gives one shared piece of advice for disks that are slow at the same time', () => {
  const steps = () => [...new Set(explainIncident(facts).causes.map(({ nextStep }) => nextStep))];
  suffer([1], { fsyncP50Ms: 600, commitP99Ms: 900 });
  expect(steps()).toEqual([expect.stringContaining('the disk of db1')]);
  suffer([2, 3], { fsyncP50Ms: 600 });
  expect(steps()).toEqual([expect.stringContaining('db1, db2 and db3 have in common')]);
});

test('the post-mortem attributes slow fsyncs to a disk that is filling up, but not to one that was always full', () => {
  suffer([1], { fsyncP50Ms: 400, commitP99Ms: 500, diskUsedRatio: 0.8 });
  node(1).samples.length = 33;
  for (const sample of node(1).samples.slice(31)) sample.diskUsedRatio = 1;
  expect(named()).toEqual(['diskFull 1']);
  expect(explainIncident(facts).causes[0]?.text).toContain('until now');
  for (const sample of node(1).samples) sample.diskUsedRatio = 1;
  expect(named()).toEqual(['slowDisk 1']);
});

test("the post-mortem does not report a one-way link cut as over just because the nodes' recorded metrics end at different moments", () => {
  hear(1, nothing, [2]);
  for (const one of facts.nodes) Object.assign(one, { samples: one.samples.slice(0, 31), readAtUnixMs: at(31) });
  for (const sample of node(2).samples) sample.atUnixMs += 400;
  expect(explainIncident(facts).causes).toMatchObject([
    { cause: 'linkCut', text: expect.stringContaining('until now') },
  ]);
});

test('the post-mortem reports requests that keep timing out as an effect on clients, although no commit was slow', () => {
  suffer([2], { timedOutCalls: 5, lateMs: 900, cpuWaitMs: 900 });
  expect(explainIncident(facts).report?.title).toBe('Some requests timed out: node-2 starved of CPU');
});

test('the post-mortem does not report the effect on clients as over while their requests still time out', () => {
  const timeline = () => JSON.stringify(explainIncident({ ...facts, toUnixMs: at(60) }).report?.timeline);
  suffer([2], { hasQuorum: 0 });
  expect(timeline()).toContain('effect on clients ended');
  for (const sample of node(2).samples.slice(21)) sample.timedOutCalls = 3;
  expect(timeline()).not.toContain('effect on clients ended');
});

test.each([
  ['neither peers nor the console reach', false, 15, true],
  ['the console reaches', true, 15, false],
  ['was lost before the period', false, 35, false],
])('a post-mortem blames only a newly lost node: a host that %s', (_, isHostReachable, fromSecond, isCause) => {
  Object.assign(facts, { fromUnixMs: at(fromSecond), toUnixMs: at(60) });
  Object.assign(node(1), { samples: [], problem: 'It timed out.', isHostReachable });
  for (const { samples } of facts.nodes)
    for (const [second, { peers }] of samples.slice(21).entries()) Object.assign(peers[0]!, nothing(second));
  node(2).samples[21]!.commitP99Ms = 259;
  const { report, causes } = explainIncident(facts);
  expect(report?.title.includes('node-1 does not respond')).toBe(isCause);
  expect(causes).toMatchObject([{ cause: 'unheard', explains: isCause }]);
});

test.each([true, false])('replacing a hung disk is advised only while the cluster commits: %s', (isCommitting) => {
  node(2).samples.splice(21);
  node(2).present = { ...present, writePendingMs: 40_000, isCommitting };
  expect(explainIncident(facts).causes[0]?.remedies?.some(({ kind }) => kind === 'replaceNode')).toBe(isCommitting);
});
