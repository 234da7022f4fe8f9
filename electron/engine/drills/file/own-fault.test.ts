import { expect, it } from 'vitest';
import { clusterStatusOf } from '../../status/cluster-status.ts';
import { observedExample } from '../../status/observed-example.ts';
import { previewOf } from '../preview.ts';
import { parseDrill } from './drill-file.ts';

const preview = (step: string) =>
  previewOf(parseDrill(`name: a\nsteps: [{repeat: 2, steps: [{${step}}, {heal: all}]}]`, 'a'), {
    status: clusterStatusOf(observedExample({ voters: 3 })),
    seed: 1,
    hosts: [{ hostId: 'h-admin000', name: 'admin' }],
    flawOf: () => null,
  });

it.each([
  ['run: a, on: admin, for: 5 s', 'needs an "undo"'],
  ['run: a, undo: b, for: 5 s', 'needs "on"'],
  ['run: a, undo: b, on: admin', '"for" is missing'],
  ['run: a, undo: "b\\u202e", on: admin, for: 5 s', 'invisible character'],
])('refuses %s', (step, why) => expect(() => preview(step)).toThrow(why));

it('shows both commands once, and knows where they can run', () => {
  const on = (place: string) => preview(`run: a, undo: true, on: ${place}, for: 5 s`);
  expect(on('admin').stepCommands).toEqual([{ on: 'admin', run: 'a', undo: 'true' }]);
  expect(['admin', 'leader', 'all', 'nowhere'].map((place) => on(place).refusals.length)).toEqual([0, 0, 2, 2]);
});

it('asks before a command takes the quorum', () => {
  const stopping = (nodes: string) => preview(`run: a, undo: b, on: admin, for: 5 s, stops: ${nodes}`).stopsWrites;
  expect([stopping('leader'), stopping('majority')]).toEqual([null, expect.stringContaining('stops writes')]);
});
