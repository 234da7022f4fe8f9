import { expect, it, vi } from 'vitest';
import type { Action } from '../contract/actions.ts';
import { consequenceOf } from '../engine/actions/consequence.ts';
import { type Example, nodeIdOf, observedExample } from '../engine/status/observed-example.ts';
import type { EngineClient } from '../serve/engine-socket.ts';
import { actAll } from './act.ts';

vi.mock('./follow.ts', () => ({ follow: async () => ({}) }));

/** Pauses nodes 2 and 3, as a script without `--yes` does. */
function pauseTwo(example: Example) {
  const run = vi.fn(async () => ({ operationId: 'o-00000001' }));
  const preview = async (action: Action) => consequenceOf(observedExample(example), action);
  const pauses = [2, 3].map(
    (slot): Action => ({ kind: 'pause', clusterId: 'c-00000001', nodeId: nodeIdOf(slot), ttlMs: 5000 }),
  );
  return { run, done: actAll({ actions: { preview, run } } as unknown as EngineClient, pauses, {}) };
}

it.each<[string, Example]>([
  ['Writes stop. To confirm', { voters: 3 }],
  ['node-3 does not answer', { voters: 7, change: { 3: { sample: false } } }],
])('pauses none of several nodes if it says "%s"', async (message, example) => {
  const { run, done } = pauseTwo(example);
  await expect(done).rejects.toThrow(message);
  expect(run).not.toHaveBeenCalled();
});

it('pauses a minority without a question', async () => {
  expect(await pauseTwo({ voters: 5 }).done).toHaveLength(2);
});
