import { beforeEach, expect, it } from 'vitest';
import { probePathStates } from '../../../../cluster-node/shared/contract/clients/probes.ts';
import { incidentDrillCaveats } from '../../../contract/drills/what-if.ts';
import { at, calmDown, end, facts, hear, node, nothing, suffer } from '../../incidents/causes/records-under-test.ts';
import { parseDrill } from '../file/drill-file.ts';
import { drillFromIncident } from './imitate.ts';

beforeEach(calmDown);

const written = (place: 'home' | 'system' = 'home') =>
  drillFromIncident(facts, { name: 'incident-7', place, timeZone: 'UTC' });
const steps = (place?: 'system') =>
  parseDrill(written(place).text ?? '', 'it').steps.map(({ name }) => name.replace(/^\d+\. /, ''));
const faults = (place?: 'system') => steps(place).filter((step) => step.includes(' for '));
const caveats = () => incidentDrillCaveats(written()).join('\n');
const pause = (slot: number, endSecond: number, longestPauseMs: number) =>
  Object.assign(node(slot).samples[endSecond]!, { longestPauseMs });

it.each<[string, () => unknown]>([
  ['kill node-2 for 10 s', () => end(2, 'killed')],
  ['stop node-2 for 10 s', () => end(2, 'stopped')],
  ['failing disk node-2 for 10 s', () => end(2, 'failed', { exitReason: 'diskFailed' })],
  ['pause node-3 for 4 s', () => pause(3, 30, 4000)],
  ['full disk node-2 for 10 s', () => suffer([2], { isDiskFull: 1 })],
  ['slow disk node-2 for 10 s, delay 240 ms', () => suffer([2], { fsyncP50Ms: 240, longestSyncMs: 300 })],
  ['stalled disk node-2 for 9.5 s', () => suffer([2], { longestSyncMs: 9500 })],
  ['starved cpu node-2 for 10 s, cpu 20 %', () => suffer([2], { lateMs: 800, cpuWaitMs: 800 })],
  ['mute node-2 for 10 s', () => hear(2, nothing)],
  ['deafen node-2 for 10 s', () => [1, 3].map((slot) => hear(slot, nothing, [2]))],
  ['isolate node-2 for 10 s', () => [1, 2, 3].map((slot) => hear(slot, nothing, slot === 2 ? [1, 3] : [2]))],
  ['cut all for 10 s', () => [1, 2, 3].map((slot) => hear(slot, nothing))],
  ['partition node-2->node-3 for 10 s', () => hear(2, nothing, [3])],
  ['slow links node-2 for 10 s, delay 90 ms', () => hear(2, () => ({ roundTripMs: 180 }))],
  ['lossy links node-2 for 10 s, loss 25 %', () => hear(2, () => ({ heartbeats: 15, lostHeartbeats: 5 }))],
])('a chaos drill generated from an incident imitates its cause with "%s"', (step, happen) => {
  happen();
  expect([faults(), caveats()]).toEqual([[step], '']);
});

it('a chaos drill generated from a real incident begins under the same leader, and keeps the times between the faults', () => {
  for (const { samples } of facts.nodes) for (const sample of samples.slice(10, 21)) sample.believedLeader = 2;
  end(2, 'killed');
  pause(3, 27, 4000);
  pause(3, 36, 2000);
  expect(steps().join('; ')).toBe(
    'failover node-2; wait 2 s; kill node-2 for 10 s; wait 3 s; pause node-3 for 4 s; wait 11 s; pause node-3 for 2 s; wait 2 s; until writes',
  );
});

it('a chaos drill generated from a real incident gives the simulator the fsync and round-trip times from before the incident', () => {
  suffer([1, 2, 3], { fsyncP50Ms: 240 });
  expect(written().speed).toEqual({ syncMs: 1, roundTripMs: 1 });
});

it('a chaos drill generated from an MTU incident drops large packets and writes large values if it has root, and otherwise isolates the node', () => {
  hear(2, nothing);
  node(1).events.push({ atUnixMs: at(25), kind: 'linkFlawed', text: '', flaw: 'largePackets', memberSlot: 2 });
  expect([...faults('system'), ...faults()]).toEqual([
    'drop large packets node-2 for 10 s, size 1000 B',
    'isolate node-2 for 10 s',
  ]);
  expect(parseDrill(written('system').text ?? '', 'it').load?.valueBytes).toBeGreaterThan(1000);
});

it.each([
  ['dropped', /^cut clients node-2/],
  ['rejected', /^reset clients node-2/],
] as const)('a drill generated from an incident imitates client connections that were %s', (state, step) => {
  hear(2, () => ({ probe: probePathStates.indexOf(state) }));
  expect(faults().join()).toMatch(step);
});

it('a chaos drill generated from a real incident imitates a power loss by isolating the node, because a killed process is noticed sooner', () => {
  end(1, 'hostRestarted');
  expect(faults()).toEqual(['isolate node-1 for 10 s', 'kill node-1 for 1 s']);
  expect(caveats()).toContain('The host stays up');
});

it('a chaos drill generated from a real incident lists the causes that it does not imitate, also in its file', () => {
  expect(written().text).toBeNull();
  node(3).events.push({ atUnixMs: at(25), kind: 'clockStepped', text: '', ms: 90_000 });
  expect(written()).toMatchObject({ text: null, notImitated: [{ cause: 'clockStepped' }] });
  end(2, 'outOfMemory');
  expect(faults()).toEqual(['kill node-2 for 10 s']);
  expect(written().text).toMatch(/^# Not simulated: .*clock/m);
  expect(caveats()).toContain('for a different reason');
});

it('a chaos drill generated from a real incident omits what happened only before or after the incident', () => {
  facts.incidents = [{ clusterId: facts.clusterId, beganAtUnixMs: at(20), endedAtUnixMs: at(30) }];
  end(2, 'killed');
  pause(3, 39, 2000);
  expect(faults()).toEqual(['kill node-2 for 10 s']);
});

it('a chaos drill generated from a real incident keeps the long pause of a CPU-starved node as a separate fault', () => {
  suffer([2], { lateMs: 800, cpuWaitMs: 800 });
  pause(2, 28, 4000);
  expect(faults()).toEqual(['starved cpu node-2 for 10 s, cpu 20 %', 'pause node-2 for 4 s']);
});

it("a chaos drill generated from a real incident keeps process pauses within systemd's limit, and isolates the node for a longer one", () => {
  pause(2, 35, 17_000);
  pause(3, 50, 30_000);
  expect(faults('system')).toEqual(['pause node-2 for 15 s', 'isolate node-3 for 30 s']);
});

it('a chaos drill generated from a real incident gives a paused node its next fault only after it has resumed', () => {
  pause(2, 19, 1000);
  pause(2, 23, 3500);
  expect(faults()).toEqual(['pause node-2 for 1 s', 'pause node-2 for 3 s']);
});

it('a chaos drill generated from a real incident shortens an ongoing outage of hours, and says so', () => {
  for (const one of facts.nodes) one.readAtUnixMs = at(7220);
  facts.toUnixMs = at(7220);
  node(2).lastRun = { way: 'stopped', text: 'was stopped', agoMs: 7_200_000 };
  expect(faults()).toEqual(['stop node-2 for 60 s']);
  expect(caveats()).toMatch(/still be active[^]*1 h 59 min shorter/);
});

it('a chaos drill generated from a real incident keeps only the 25 longest faults, and says so', () => {
  Object.assign(facts, { fromUnixMs: at(0), toUnixMs: at(60) });
  for (const slot of [2, 3]) for (let second = 3; second < 58; second += 3) pause(slot, second, 1000 + 10 * second);
  expect([faults().length, faults().at(-1)]).toEqual([25, 'pause node-3 for 1.6 s']);
  expect(caveats()).toContain('only the 25 longest');
});

it('text from a host cannot inject steps or escape codes into a chaos drill generated from a real incident', () => {
  end(2, 'killed', { text: 'ended\r  - kill: all\n    for: 9 s\u2028\u001b[2J' });
  expect(faults()).toEqual(['kill node-2 for 10 s']);
  expect(written().text).not.toContain('\u001b');
});
