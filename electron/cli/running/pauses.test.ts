import { expect, it, vi } from 'vitest';
import type { Action } from '../../contract/changes/actions.ts';
import { actionConsequenceOf } from '../../engine/changes/actions/consequence.ts';
import { type Example, nodeIdOf, observedExample } from '../../engine/monitoring/status/observed-under-test.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { runActions } from './pauses.ts';
import { print } from '../printing/output.ts';

vi.mock('../printing/output.ts');
vi.mock('./follow.ts', () => ({ followOperation: async () => ({}) }));

/** Pauses nodes 2 and 3, as a script without `--yes` does. */
function pauseTwo(example: Example, given = {}) {
  const run = vi.fn(async () => ({ operationId: 'o-00000001' }));
  const preview = async (action: Action) => actionConsequenceOf(observedExample(example), action);
  const pauses = [2, 3].map(
    (slot): Action => ({ kind: 'pause', clusterId: 'c-00000001', nodeId: nodeIdOf(slot), ttlMs: 5000 }),
  );
  return { run, done: runActions({ changes: { preview, run } } as unknown as EngineClient, pauses, given) };
}

it.each<[string, Example]>([
  ['2 are needed. To confirm', { voters: 3 }],
  ['node-3 does not respond', { voters: 7, change: { 3: { sample: false } } }],
])('the CLI pauses neither of two nodes if the preview of pausing both says "%s"', async (message, example) => {
  const { run, done } = pauseTwo(example);
  await expect(done).rejects.toThrow(message);
  expect(run).not.toHaveBeenCalled();
});

it('pausing a minority of the nodes needs no confirmation', async () => {
  expect(await pauseTwo({ voters: 5 }).done).toHaveLength(2);
});

it.for([
  [{}, true],
  [{ yes: true }, false],
  [{ json: true }, false],
] as const)('with the options %j, pausing nodes prints the planned steps: %s', async ([given, prints]) => {
  vi.mocked(print).mockClear();
  await pauseTwo({ voters: 5 }, given).done;
  expect(JSON.stringify(vi.mocked(print).mock.calls).includes('1. host-2: set the fault to expire')).toBe(prints);
});
