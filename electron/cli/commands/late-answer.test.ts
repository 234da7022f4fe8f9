/** A command that asks a question runs under the consent from before the answer. */
import { tmpdir } from 'node:os';
import { beforeEach, expect, it, vi } from 'vitest';
import type { ChangeRequest, ChangeRun } from '../../contract/change-kinds.ts';
import { actionConsequenceOf } from '../../engine/changes/actions/consequence.ts';
import { observedExample } from '../../engine/monitoring/status/observed-under-test.ts';
import { createCliProgram } from '../program.ts';
import { addNotes } from '../printing/report.ts';

const cluster = { clusterId: 'c-00000001', name: 'orders', nodes: [{ standing: 'learner' }] };
const now = { generation: 1, refusals: [] as string[], asked: '' };
const run = vi.fn(async (_run: ChangeRun) => ({ operationId: 'o-00000001' }));

function preview({ kind }: ChangeRequest) {
  const { consent } = actionConsequenceOf(observedExample({ voters: 3 }), { kind: 'abandon', clusterId: 'c-00000001' });
  const risks = kind === 'clusterDestroy' ? [{ kind: 'deletion', subject: 'orders', text: 'It is deleted.' }] : [];
  const shown = { title: kind, runs: [], risks, refusals: now.refusals, warnings: ['Mind.'] };
  return { ...shown, consent: { ...consent, generation: now.generation } };
}

vi.mock('../printing/result.ts');
vi.mock('../starting/with-engine.ts', async (real) => ({
  ...(await real<object>()),
  withEngine: (_: unknown, work: (client: object) => unknown) =>
    work({ changes: { preview, run }, fleet: { get: () => ({ clusters: [cluster] }) } }),
}));
// Another console restores the cluster while the question is open.
vi.mock('../running/consent.ts', async (real) => ({
  ...(await real<object>()),
  canAsk: () => true,
  saysYes: ({ what }: { what: string }) => {
    Object.assign(now, { generation: 2, asked: what });
    return true;
  },
}));
vi.mock('../running/observed.ts', () => ({ awaitObservedCluster: () => cluster }));
vi.mock('../running/follow.ts');
vi.mock('../printing/report.ts');

const give = (command: string) =>
  createCliProgram('0', {}).parseAsync(['--state', tmpdir(), 'cluster', command, 'orders'], { from: 'user' });

beforeEach(() => {
  Object.assign(now, { generation: 1, refusals: [], asked: '' });
  vi.clearAllMocks();
});

it.for(['destroy', 'abandon'])('`cluster %s` runs with the consent from before its prompt', async (command) => {
  await give(command);
  expect([now.generation, run.mock.calls]).toMatchObject([2, [[{ accepted: { consent: { generation: 1 } } }]]]);
  expect(JSON.stringify([now.asked, vi.mocked(addNotes).mock.calls])).toContain('Mind.');
});

it('a `cluster abandon` that is refused prints none of the warnings from its preview', async () => {
  now.refusals = ['It has served.'];
  await expect(give('abandon')).rejects.toThrow('It has served.');
  expect(addNotes).not.toHaveBeenCalled();
});
