/** A command that asks a question of its own runs under the consent from before the answer. */
import { tmpdir } from 'node:os';
import { beforeEach, expect, it, vi } from 'vitest';
import type { Action } from '../../contract/changes/actions.ts';
import { actionConsequenceOf } from '../../engine/changes/actions/consequence.ts';
import { observedExample } from '../../engine/monitoring/status/observed-under-test.ts';
import { createCliProgram } from '../program.ts';
import { addNotes } from '../printing/report.ts';

const cluster = { clusterId: 'c-00000001', name: 'orders', nodes: [{ standing: 'learner' }] };
const now = { generation: 1, refusals: [] as string[] };
const run = vi.fn(async (_action: Action) => ({ operationId: 'o-00000001' }));

function preview(action: Action) {
  const { consent, isNoOp: _, ...shown } = actionConsequenceOf(observedExample({ voters: 3 }), action);
  return { ...shown, refusals: now.refusals, warnings: ['Mind.'], consent: { ...consent, generation: now.generation } };
}

vi.mock('../starting/context.ts', async (real) => ({
  ...(await real<object>()),
  printResult: () => {},
  withEngine: (_: unknown, work: (client: object) => unknown) =>
    work({ actions: { preview, run }, fleet: { get: () => ({ clusters: [cluster] }) } }),
}));
// Another console restores the cluster while the question is open.
vi.mock('../running/consent.ts', async (real) => ({
  ...(await real<object>()),
  requireConsent: () => void (now.generation = 2),
}));
vi.mock('../running/observed.ts', () => ({ awaitObservedCluster: () => cluster }));
vi.mock('../running/follow.ts');
vi.mock('../printing/report.ts');

const give = (command: string) =>
  createCliProgram('0', {}).parseAsync(['--state', tmpdir(), 'cluster', command, 'orders'], { from: 'user' });

beforeEach(() => {
  Object.assign(now, { generation: 1, refusals: [] });
  vi.clearAllMocks();
});

it.for(['destroy', 'abandon'])('%s sends the consent from before the question', async (command) => {
  await give(command);
  expect([now.generation, run.mock.calls]).toMatchObject([2, [[{ consent: { generation: 1 } }]]]);
  expect(addNotes).toHaveBeenCalledWith(['Mind.']);
});

it('a refused abandon does not say what it would have done', async () => {
  now.refusals = ['It has served.'];
  await expect(give('abandon')).rejects.toThrow('It has served.');
  expect(addNotes).not.toHaveBeenCalled();
});
