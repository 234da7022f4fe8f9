import { expect, test, vi } from 'vitest';
import type { OperationRun } from '../../state/operations/operations.ts';
import type { ActionPort } from './action-kind.ts';
import { clientUnlimit } from './client-limit.ts';
import { ScriptedCluster } from './cluster-under-test.ts';
import { stepsOf } from './steps.ts';

const action = { kind: 'clientUnlimit', clusterId: 'c-00000001', client: 'shop' } as const;

function blocking(clients: readonly string[]) {
  const limits = clients.map((client) => ({ client, rate: 0, remainingMs: 60_000 }));
  const serving = { probes: [], servedMsAgo: 0, refusal: null, refusesPuts: false, stalledMs: 0, limits };
  return { voters: 1, change: { 1: { sample: { serving } } } };
}

test.each([
  [['shop'], 'Remove the limit on shop', 'Removed the limit on "shop".'],
  [
    ['jobs', 'shop', 'shop at 10.0.0.7'],
    'Remove the limit on shop',
    'Removed the limit on "shop". Other limits stay in effect: "jobs" and "shop at 10.0.0.7".',
  ],
  [[], 'Remove the limit on shop (none found)', 'Found no limit on "shop" to remove.'],
  [
    ['jobs'],
    'Remove the limit on shop (none found)',
    'Found no limit on "shop" to remove. Other limits stay in effect: "jobs".',
  ],
])('the audited title and outcome of removing a limit, with limits on %j', async (limited, title, outcome) => {
  const nodes = new ScriptedCluster(blocking(limited));
  nodes.next = blocking(limited.filter((client) => client !== action.client));
  const call = vi.spyOn(nodes.agents, 'call').mockResolvedValue({ limits: [], isStored: true });
  expect(clientUnlimit.title(nodes.status(), action)).toBe(title);
  const [step] = stepsOf(nodes.status(), action);
  const run = { signal: new AbortController().signal } as OperationRun;
  expect(await step?.run({ nodes } as unknown as ActionPort, run)).toBe(outcome);
  expect(call.mock.calls).toMatchObject([[expect.any(String), 'limitClient', { client: 'shop', ttlMs: 0 }]]);
});
