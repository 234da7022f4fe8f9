import { expect, it, vi } from 'vitest';
import {
  whatIfResultColumns,
  simulationWarnings,
  parseVariantChange,
  type WhatIfVariant,
} from '../contract/drills/what-if.ts';
import { defaultClusterModel } from '../engine/drills/library/simulator.ts';
import { compareWhatIfVariants } from '../engine/drills/what-if/compare.ts';
import { simulateDrill } from './simulate-drill.ts';

vi.setConfig({ testTimeout: 120_000 });

async function ask(steps: string, variants?: WhatIfVariant[], { rest = '', model = defaultClusterModel(3) } = {}) {
  const text = `name: mine\nsteps: [{${steps.replaceAll(';', '}, {')}}]\n${rest}`;
  const question = { text, source: 'mine', seed: 1, variants };
  const { answers } = await compareWhatIfVariants(question, model, (requests) =>
    Promise.resolve(requests.map(simulateDrill)),
  );
  return {
    answers,
    stops: Object.fromEntries(answers.map(({ title, figures, problem }) => [title, figures?.writesStop ?? problem])),
  };
}

it('a what-if simulation of different cluster sizes finds that only five nodes keep writing after the loss of two', async () => {
  const { answers, stops } = await ask('failover: node-2; stop: "node-2, node-3", for: 2 s');
  expect(stops).toEqual({
    unchanged: 'yes',
    '5 nodes': 'no',
    'election timeout 150 ms': 'yes',
    'election timeout 1.2 s': 'yes',
    'node-3 leads': 'yes',
    'node-1 leads': 'yes',
  });
  expect([null, 2500, 9000].map((stoppedMs) => simulationWarnings({ stoppedMs }, answers).length)).toEqual([0, 0, 1]);
});

it('a leader that is set for a what-if simulation overrides the leader that its fault drill chooses', async () => {
  const slow = { electionTimeoutMs: 2000 };
  const { answers, stops } = await ask('failover: node-2; isolate: node-2, for: 4 s', [
    slow,
    { ...slow, leader: 'node-3' },
  ]);
  expect(Object.values(stops)).toEqual(['no', 'yes', 'no']);
  expect(answers.map(({ figures }) => figures?.leaderChanges)).toEqual([1, 1, 0]);
});

it('a what-if simulation starts with all nodes up, and one with fewer nodes keeps those that its fault drill names', async () => {
  const model = defaultClusterModel(5);
  for (const voter of model.voters.slice(2)) voter.isDown = true;
  const { stops } = await ask('kill: "node-4, node-5", for: 2 s', [{ nodes: 3 }], { model });
  expect(Object.values(stops)).toEqual(['no', 'yes']);
});

it('a what-if simulation reports the reason if one of the compared configurations cannot run', async () => {
  const { stops } = await ask('isolate: node-2, for: 1 s', [
    { leader: 'node-9' },
    { electionTimeoutMs: 100 },
    { nodes: 1 },
  ]);
  expect(Object.values(stops).join('\n')).toMatch(/^no\n.*no voter node-9.*\n.*three heartbeats.*\nNot injected/);
});

it('an aborted what-if simulation reports the effect of its faults as unknown, not as harmless', async () => {
  const { answers } = await ask('kill: all, for: 5 s', [], { rest: 'abort: {nodes down: 1}' });
  expect(answers.flatMap((one) => Object.values(whatIfResultColumns).map((cellOf) => cellOf(one))).join()).toMatch(
    /^unchanged,unknown,at least/,
  );
});

it('a what-if simulation of dropped large packets has an unknown result unless its load sends large packets', async () => {
  const stopsWith = async (size: string) =>
    (
      await ask('drop large packets: all, size: 1000 B, for: 2 s', [], {
        rest: `load: {rate: 10, value size: ${size}}`,
      })
    ).stops['unchanged'];
  expect([await stopsWith('2 KiB'), await stopsWith('100 B')]).toEqual(['yes', 'unknown']);
});

it('a what-if simulation does not mistake the pauses between the sparse requests of a long fault drill for a write outage', async () => {
  expect((await ask('wait: 20 s', [], { rest: 'budget: 1 h' })).stops).toEqual({ unchanged: 'no' });
});

it('the configurations to compare in a what-if simulation are parsed from typed text, and invalid values are refused', () => {
  expect([parseVariantChange('election-timeout', '1.5s'), parseVariantChange('leader', ' Node-2')]).toEqual([
    { electionTimeoutMs: 1500 },
    { leader: 'node-2' },
  ]);
  for (const [key, text] of Object.entries({ nodes: '16', sync: '0', leader: '', constructor: '1' }))
    expect(parseVariantChange(key, text)).toBeTypeOf('string');
});
