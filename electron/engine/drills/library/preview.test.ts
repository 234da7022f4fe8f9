import { expect, it } from 'vitest';
import { clusterStatusOf } from '../../monitoring/status/cluster-status.ts';
import { type Example, nodeIdOf, observedExample } from '../../monitoring/status/observed-under-test.ts';
import { parseDrill } from '../file/drill-file.ts';
import { builtInDrills } from '../file/library.ts';
import { drillPreviewOf } from './preview.ts';

const preview = (text: string, example: Example = { voters: 3 }) =>
  drillPreviewOf(parseDrill(text, 'mine.yaml'), {
    status: clusterStatusOf(observedExample(example)),
    seed: 1,
    flawOf: () => null,
  });
const drill = (...steps: string[]) => `name: mine\nsteps: [${steps.map((step) => `{${step}}`).join(', ')}]`;
const KILL = 'kill: leader, for: 10 s';

it("a chaos drill's preview adds up overlapping faults to predict whether writes stop", () => {
  expect(preview(drill(KILL, 'wait: 9 s', KILL)).stopsWrites).toMatch(/^Step "3\. .* 1 of 3 voters/);
  expect(preview(drill('isolate: node-2, for: 5 s', 'restart: node-3')).stopsWrites).toMatch(/^Step "2\. /);
  expect(preview(drill(KILL, KILL), { voters: 5 }).stopsWrites).toBeNull();
});

it.each(['wait: 11 s', 'heal: all', 'until: healthy'])('a drill preview sees a fault as over after "%s"', (between) => {
  expect(preview(drill(KILL, between, KILL)).stopsWrites).toBeNull();
});

it("a chaos drill's preview says how many voters keep working under each fault, and whether writes pause", () => {
  const { effects } = preview(drill('isolate: follower, for: 20 s', 'wait: 1 s', KILL), { voters: 5 });
  expect(effects?.map(({ text }) => text)).toEqual([
    '4 of 5 voters keep working and can tolerate 1 further failure.',
    'Writes pause until there is a new leader. 3 of 5 voters keep working and can tolerate no further failure.',
  ]);
});

it("a chaos drill's preview counts nodes that are already down or cut off", () => {
  expect(preview(drill(KILL), { voters: 3, change: { 3: { sample: false } } }).stopsWrites).toContain('stops writes');
  expect(preview(drill(KILL), { voters: 3, change: { 3: { never: true } } }).stopsWrites).toContain('may stop writes');
  expect(preview(drill(KILL), { voters: 3, partition: [[1, 2], [3]] }).stopsWrites).toContain('stops writes');
});

it("a chaos drill's preview warns of a host in maintenance", () => {
  const maintenance = { turnId: 't', nodeId: nodeIdOf(2), remainingMs: 600_000 };
  const { warnings } = preview(drill(KILL), { voters: 3, change: { 1: { sample: { maintenance } } } });
  expect(warnings.join()).toContain('is in maintenance');
});

it("a chaos drill's preview refuses steps that exceed the drill's time limit or have an invalid target", () => {
  expect(preview(drill('wait: 6 min')).refusals.join()).toContain('the budget is 5 min');
  expect(preview(drill('kill: same, for: 2 s')).refusals.join()).toContain('"same" needs an earlier step');
  expect(preview(drill('pause: all, for: 2 s')).refusals.join()).toContain('takes one node');
});

it("a chaos drill's preview recommends starting the stopped nodes of a cluster without a quorum", () => {
  const stopped = { service: { state: 'stopped', pid: null }, sample: false } as const;
  expect(preview(drill(KILL), { voters: 3, change: { 2: stopped, 3: stopped } }).remedies).toMatchObject([
    { kind: 'startNode', node: 'node-2' },
    { kind: 'startNode', node: 'node-3' },
  ]);
});

it.each([3, 5])('all built-in chaos drills can run on %i nodes, and only two of them stop writes', (voters) => {
  const previews = builtInDrills.map((text) => preview(text, { voters }));
  expect(previews.flatMap(({ refusals }) => refusals)).toEqual([]);
  expect(previews.filter(({ stopsWrites }) => stopsWrites).map(({ name }) => name)).toEqual([
    'full-disks',
    'power-cut',
  ]);
});

it("a chaos drill's preview adds up the nodes that are cut off from clients, and says where the faults are injected", () => {
  const steps = ['cut clients: [node-1, node-2], for: 9 s', 'wait: 1 s', 'reset clients: node-3, for: 9 s'];
  expect(preview(drill(...steps.slice(0, 2))).stopsWrites).toBeNull();
  expect(preview(drill(...steps))).toMatchObject({
    stopsWrites: expect.stringMatching(/^Step "3\. .*serve clients/),
    layers: ["The faults of steps 1 and 3 affect only the nodes' own traffic, without firewall rules."],
  });
});
