import { expect, it } from 'vitest';
import { clusterStatusOf } from '../../monitoring/status/cluster-status.ts';
import { observedExample } from '../../monitoring/status/observed-under-test.ts';
import { drillPreviewOf } from '../library/preview.ts';
import { drilledClusterOf } from '../run/running.ts';
import { parseDrill } from './drill-file.ts';
import { DrillActionGenerator } from './actions.ts';

const preview = (step: string) =>
  drillPreviewOf(parseDrill(`name: a\nsteps: [{repeat: 2, steps: [{${step}}, {heal: all}]}]`, 'a'), {
    status: clusterStatusOf(observedExample({ voters: 3 })),
    seed: 1,
    hosts: [{ hostId: 'h-admin000', name: 'admin' }],
    flawOf: () => null,
  });

it.each([
  ['run: a, on: admin, for: 5 s', 'needs an "undo"'],
  ['run: a, undo: null, on: admin, for: 5 s', 'non-empty'],
  ['run: a, undo: b, for: 5 s', 'needs "on"'],
  ['run: a, undo: b, on: admin', '"for" is missing'],
  ['run: a, undo: "b\\u202e", on: admin, for: 5 s', 'invisible character'],
  ['run: a, undo: b /srv/$SYNOD_HOST, on: admin, for: 5 s', 'would be empty'],
])('a drill with the invalid scripted fault %s is refused', (step, why) => expect(() => preview(step)).toThrow(why));

it("the preview of a chaos drill lists a user-scripted fault's commands once, and refuses a target that is not one known host", () => {
  const on = (place: string) => preview(`run: a, undo: true, on: ${place}, for: 5 s`);
  expect(on('admin').stepCommands).toEqual([{ on: 'admin', run: 'a', undo: 'true' }]);
  expect(['admin', 'leader', 'all', 'nowhere'].map((place) => on(place).refusals.length)).toEqual([0, 0, 2, 2]);
});

it('a retried user-scripted fault with "stops: same" still means the node of the previous drill step, not the one that runs its commands', () => {
  const text = 'name: a\nsteps: [{restart: node-2}, {run: a, undo: b, on: node-3, stops: same, for: 5 s}]';
  const { steps } = parseDrill(text, 'a');
  const [moves, drilled] = [
    new DrillActionGenerator(steps, 1),
    drilledClusterOf(clusterStatusOf(observedExample({ voters: 3 }))),
  ];
  const tried = [...steps, ...steps.slice(1, 2)].map((step) => moves.of(step, drilled));
  expect(tried.at(-1)).toMatchObject({ stops: [{ name: 'node-2' }] });
});

it.each([
  ['on: admin, stops: leader', 0],
  ['on: follower, stops: leader', 0],
  ['on: node-2, stops: node-3', 0],
  ['on: same, stops: follower', 1],
  ['on: node-2, stops: leader', 1],
  ['on: follower, stops: follower', 1],
])("a drill's preview warns if a scripted fault may stop the host that undoes it: %s", (where, count) => {
  expect(preview(`run: a, undo: b, ${where}, for: 5 s`).warnings).toHaveLength(count);
});

it('the preview of a chaos drill says that a user-scripted fault stops writes if it stops a majority of the nodes', () => {
  const stopping = (nodes: string) => preview(`run: a, undo: b, on: admin, for: 5 s, stops: ${nodes}`).stopsWrites;
  expect([stopping('leader'), stopping('majority')]).toEqual([null, expect.stringContaining('stops writes')]);
});
