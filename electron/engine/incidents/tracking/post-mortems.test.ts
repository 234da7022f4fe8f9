import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { postMortemSchema } from '../../../contract/incidents/causes.ts';
import type { Incident } from '../../../contract/incidents/incidents.ts';
import { describeIncidentDuration } from '../../../shared/post-mortem.ts';
import { FleetStore } from '../../state/store/store.ts';
import { explainIncident } from '../causes/explain.ts';
import { at, calmDown, end as endRun, facts, hear, node, nothing, suffer } from '../causes/records-under-test.ts';
import { type PostMortemDeps, PostMortems } from './post-mortems.ts';
import { backgroundForTest } from '../../state/operations/background-under-test.ts';
import { IncidentLog } from './pure/incident-log.ts';
import { SymptomLog } from './pure/symptom-log.ts';
import type { TrackedSymptom } from './pure/tracked-symptom.ts';

let deps: PostMortemDeps;
let saver: PostMortems;
let incidents: Incident[];
let log: SymptomLog;
let unreachable: string;
let now: number;

beforeEach(() => {
  calmDown();
  suffer([1], { commitP99Ms: 2000 });
  suffer([2], { fsyncP50Ms: 1900, fsyncP99Ms: 1950, longestSyncMs: 1950 });
  [now, unreachable] = [at(60), ''];
  incidents = [
    {
      incidentId: 1,
      kind: 'slowCommits',
      clusterId: facts.clusterId,
      beganAtUnixMs: at(21),
      endedAtUnixMs: at(30),
    } as Incident,
  ];
  log = new SymptomLog([{ ...incidents[0], partOf: 1, seenAtUnixMs: at(30) } as TrackedSymptom]);
  const folder = mkdtempSync(join(tmpdir(), 'synod-post-mortems-'));
  const store = new FleetStore({ path: join(folder, 'fleet.db'), clock: () => now });
  vi.spyOn(store, 'getCluster').mockReturnValue({} as ReturnType<FleetStore['cluster']>);
  deps = {
    store,
    clock: () => now,
    background: backgroundForTest(),
    log: pino({ enabled: false }),
    incidents: { list: () => incidents, change: (work) => work(log) },
    isReachable: (hostId) => hostId !== unreachable,
    gather: async () => ({
      ...facts,
      nodes: facts.nodes.map((one) =>
        one.hostId === unreachable ? { ...one, samples: [], problem: 'It is off.' } : one,
      ),
    }),
  };
  saver = new PostMortems(deps);
  return () => rmSync(folder, { recursive: true });
});

afterEach(async () => {
  await deps.background.stop();
  deps.store.close();
});

const cause = async () => (await saver.get(1))?.explanation.report?.cause;
const loseRecords = () => facts.nodes.forEach(({ samples }) => samples.splice(0));

test("a stored post-mortem stays readable after the nodes' recorded metrics are gone, with its charts and in the reader's time zone", async () => {
  await saver.saveDue();
  await deps.background.stop();
  loseRecords();
  deps = { ...deps, background: backgroundForTest() };
  saver = new PostMortems(deps);
  const { explanation, history } = (await saver.get(1, 'Asia/Tokyo'))!;
  expect(explanation.sentence).toMatch(/^Commits took up to 2 s for 9 s from 23:02:21: node-2's disk/);
  expect(history.series['n-00000002/fsyncP99Ms']).toContain(1950);
});

test("a stored post-mortem is updated when a node's missing recorded metrics become available", async () => {
  unreachable = node(2).hostId;
  expect(await cause()).toBe('Not known');
  unreachable = '';
  await saver.saveDue();
  loseRecords();
  expect(await cause()).toBe('Slow disk on node-2');
});

test('a stored post-mortem is not replaced by one that is based on the recorded metrics of fewer nodes', async () => {
  now = at(35);
  await saver.saveDue();
  [now, unreachable] = [at(9000), node(2).hostId];
  expect(await cause()).toBe('Slow disk on node-2');
  unreachable = '';
  loseRecords();
  expect(await cause()).toBe('Slow disk on node-2');
});

test('a stored post-mortem is deleted with its incident', async () => {
  const count = () => deps.store.listDocuments('postMortem', postMortemSchema, 9).length;
  await saver.saveDue();
  expect(count()).toBe(1);
  incidents = [];
  await saver.saveDue();
  expect(count()).toBe(0);
});

test.each([null, at(50)])(
  'the post-mortem of two crashes does not take the cause of what happened between them (end: %s)',
  async (end) => {
    const crashes = [5, 49].map((second) => ({ fromUnixMs: at(second), toUnixMs: at(second + 1) }));
    const whole = { ...incidents[0]!, kind: 'nodeDown', beganAtUnixMs: at(5), endedAtUnixMs: end } as const;
    incidents = [{ ...whole, symptoms: [{ ...whole, crashes }] }];
    await saver.get(1);
    expect(log.symptoms[0]?.causeName).not.toBe('slowDisk');
  },
);

function freezeMajority(times: Partial<Incident> = {}): void {
  calmDown();
  suffer([2], { hasQuorum: 0, writes: 0, decidedUpTo: 600 });
  for (const slot of [1, 3]) {
    hear(slot, nothing, [2]);
    Object.assign(node(slot).samples[30]!, { spanMs: 10_000, longestPauseMs: 10_000, lateMs: 10_000 });
    node(slot).samples.splice(21, 9);
  }
  incidents = [{ ...incidents[0]!, kind: 'writesStopped', isEndKnown: true, ...times }];
}

test('a post-mortem is stored when the outage ends, even if a down node keeps the incident open', async () => {
  freezeMajority({ servedAgainAtUnixMs: at(30), endedAtUnixMs: null });
  await saver.saveDue();
  loseRecords();
  now = at(7 * 86_400);
  expect(await cause()).toBe('node-1 and node-3 frozen');
  expect(describeIncidentDuration(incidents[0]!, now)).toBe('9 s (still impaired)');
  incidents = [{ ...incidents[0]!, endedAtUnixMs: at(630) }];
  expect(await cause()).toBe('node-1 and node-3 frozen');
  expect(describeIncidentDuration(incidents[0]!, now)).toBe('9 s (then impaired for 10 min)');
});

const removeNode3 = () => facts.nodes.pop();
const frozenIn = ({ causes }: ReturnType<typeof explainIncident>) =>
  causes.flatMap((one) => (one.cause === 'paused' ? one.nodeIds : []));

test.each([
  ['includes the removal of a node', 0, removeNode3],
  ['starts within the incident', 25, removeNode3],
  ['had a node that is now removed', 0, () => Object.assign(node(3), { samples: [], problem: 'It was removed.' })],
  ['is a week without records', -7 * 86_400, loseRecords],
])('a stored post-mortem stands in for lost metrics in a period that %s', async (_, from, lose) => {
  freezeMajority();
  await saver.saveDue();
  lose();
  const explanation = saver.explainPeriod({ ...facts, fromUnixMs: at(from) }, 'UTC');
  expect(explanation).toMatchObject({ verdict: 'explained', fromUnixMs: at(from) });
  expect(explanation.report?.title).toBe('Writes stopped: node-1 and node-3 frozen');
  expect(explanation.sentence).toContain(from < 0 ? 'from 1 Mar 2026, 14:02:21' : 'from 14:02:21');
  expect(frozenIn(explanation)).toEqual(['n-00000001', 'n-00000003']);
  expect(explanation.causes.map((one) => one.cause)).not.toContain('unheard');
});

test('the analysis of a period lists the cause from a stored post-mortem beside a worse problem of the same period', async () => {
  freezeMajority();
  await saver.saveDue();
  removeNode3();
  for (const { samples } of facts.nodes)
    for (const sample of samples.slice(-20)) Object.assign(sample, { hasQuorum: 0, writes: 0, decidedUpTo: 1200 });
  incidents.unshift({ ...incidents[0]!, incidentId: 2, beganAtUnixMs: at(40), endedAtUnixMs: null });
  const explanation = saver.explainPeriod({ ...facts, toUnixMs: at(60) });
  expect(explanation.effect?.fromUnixMs).toBe(at(40));
  expect(frozenIn(explanation)).toEqual(['n-00000001', 'n-00000003']);
  expect(explanation.report?.timeline[0]?.text).toBe('Writes stopped: node-1 and node-3 frozen.');
});

test('the analysis of a period that uses a stored post-mortem still reports a host that has died since', async () => {
  freezeMajority();
  await saver.saveDue();
  for (const { samples } of facts.nodes)
    for (const [second, { peers }] of samples.slice(-10).entries())
      Object.assign(peers.find(({ memberSlot }) => memberSlot === 3) ?? {}, nothing(second));
  Object.assign(node(3), { samples: [], problem: 'It is off.', isHostReachable: false });
  const { report } = saver.explainPeriod({ ...facts, fromUnixMs: at(-300), toUnixMs: at(60) });
  expect(report?.title).toBe('Writes stopped: node-1 and node-3 frozen; ongoing: node-3 does not respond');
  expect(report?.figures[0]).toMatchObject({ label: 'Clients affected for', value: '9 s' });
});

test("the title of a period with a stored post-mortem counts the period's other problems", async () => {
  freezeMajority();
  await saver.saveDue();
  removeNode3();
  for (const sample of node(2).samples.slice(41, 51)) sample.failedComparisons = 5;
  const { report } = saver.explainPeriod({ ...facts, fromUnixMs: at(-300), toUnixMs: at(60) });
  expect(report?.title).toBe('Writes stopped: node-1 and node-3 frozen; 1 other problem');
});

test('a stored post-mortem is not reused to explain a period whose recorded metrics are complete, another period or another cluster', async () => {
  await saver.saveDue();
  expect(saver.explainPeriod(facts)).toEqual({ ...explainIncident(facts), keyNames: [] });
  loseRecords();
  for (const other of [
    { ...facts, fromUnixMs: at(35) },
    { ...facts, clusterId: 'c-00000002' },
  ])
    expect(saver.explainPeriod(other)).toEqual({ ...explainIncident(other), keyNames: [] });
});

test.each([null, at(39)])(
  'a post-mortem dates the start of an outage as its incident does (incident end: %s)',
  async (endedAtUnixMs) => {
    freezeMajority({ beganAtUnixMs: at(22), endedAtUnixMs });
    const { report } = (await saver.get(1))!.explanation;
    expect(report?.timeline.find(({ kind }) => kind === 'effect')?.atUnixMs).toBe(at(22));
  },
);

test('a post-mortem says why clients were affected for longer than the incident lasted', async () => {
  freezeMajority();
  for (const sample of node(2).samples.slice(21, 43)) sample.timedOutCalls = 5;
  expect((await saver.get(1))?.explanation.report?.figures[0]).toEqual({
    label: 'Clients affected for',
    value: '21 s',
    note: 'including 12 s after the incident',
  });
});

test('an incident is updated with the cause that its post-mortem finds', async () => {
  await saver.get(1);
  expect(log.symptoms[0]?.causes).toMatchObject([{ name: 'slowDisk', nodes: ['node-2'], isFromRecords: true }]);
});

test("a stored post-mortem that found nothing unusual is shown with its incident's own description, and the cause as unknown", async () => {
  calmDown();
  await saver.saveDue();
  const { explanation: stored } = deps.store.getDocument('postMortem', '1', postMortemSchema)!;
  expect(stored.sentence).toContain('nothing unusual');
  Object.assign(incidents[0]!, { title: 'orders committed slowly', text: 'It hurt.' });
  expect((await saver.get(1, 'UTC'))?.explanation.sentence).toBe(
    'orders committed slowly (for 9 s from 14:02:21). It hurt. The cause is not known.',
  );
});

/** Gives the post-mortems a real log with this one symptom. */
function track(symptom: Partial<TrackedSymptom>): IncidentLog {
  const { endedAtUnixMs } = { ...incidents[0]!, ...symptom };
  const kept = new IncidentLog([
    { ...incidents[0], hostId: null, seenAtUnixMs: endedAtUnixMs ?? at(40), ...symptom } as TrackedSymptom,
  ]);
  saver = new PostMortems({
    ...deps,
    incidents: { list: () => [...kept.incidents], change: (work) => kept.change(work) },
  });
  return kept;
}

test("an outage that the admin console noticed late takes its start and end from the nodes' recorded metrics, and keeps its cause", async () => {
  freezeMajority({ beganAtUnixMs: at(23), endedAtUnixMs: at(31) });
  const kept = track({ condition: 'noQuorum' });
  const { effect } = (await saver.get(1))!.explanation;
  expect(effect).toMatchObject({ fromUnixMs: at(20), toUnixMs: at(30) });
  expect(kept.incidents).toMatchObject([{ beganAtUnixMs: at(20), endedAtUnixMs: at(30), cause: { name: 'paused' } }]);
});

test('an incident that named one frozen node from the live status also names the second one that its post-mortem finds', async () => {
  freezeMajority();
  const kept = track({ causes: [{ name: 'paused', nodes: ['node-1'], fromUnixMs: at(21), toUnixMs: at(30) }] });
  await saver.get(1);
  expect(kept.incidents[0]?.cause?.text).toBe('node-1 and node-3 frozen');
});

test.each<[string, Partial<TrackedSymptom>, () => void]>([
  [
    'a stopped standby, the restart that repairs it',
    { kind: 'standby', condition: 'standbyStopped', beganAtUnixMs: at(2) },
    () => endRun(1, 'stopped'),
  ],
  [
    'a cut link, a later stop',
    { kind: 'nodeDown', condition: 'nodeCutOff', beganAtUnixMs: at(2) },
    () => endRun(1, 'stopped'),
  ],
  [
    "a host's failing disk, a refused client",
    { kind: 'host', condition: 'hostBad' },
    () => suffer([1], { deniedCalls: 5 }),
  ],
])('neither an incident nor its post-mortem adopts an unrelated cause: %s', async (_, symptom, happen) => {
  calmDown();
  facts.fromUnixMs = at(1);
  happen();
  const kept = track(symptom);
  const { causes, report } = (await saver.get(1))!.explanation;
  expect(causes.map(({ explains }) => explains)).toEqual([false]);
  expect(report?.title).not.toMatch(/stopped on request|not authorized/);
  expect(kept.incidents[0]?.cause).toBeUndefined();
});

test.each([
  ['has a record', '', 'slow disk on node-2'],
  ['has no record', 'h-00000003', 'slow disk on node-2 and node-3'],
])('a post-mortem clears a node that the status blamed only if it has a record (it %s)', async (_, hostId, text) => {
  unreachable = hostId;
  const kept = track({
    causes: [{ name: 'slowDisk', nodes: ['node-2', 'node-3'], fromUnixMs: at(21), toUnixMs: at(30) }],
  });
  await saver.get(1);
  expect(kept.incidents[0]?.cause?.text).toBe(text);
});
