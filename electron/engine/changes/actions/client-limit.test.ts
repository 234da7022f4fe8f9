import { expect, test, vi } from 'vitest';
import { clusterStatusOf } from '../../monitoring/status/cluster-status.ts';
import { observedExample } from '../../monitoring/status/observed-under-test.ts';
import type { OperationRun } from '../../state/operations/operations.ts';
import { refuseOutdatedConsent } from '../runner/consent.ts';
import type { ActionDeps } from './action-kind.ts';
import { clientUnlimitAction } from './client-limit.ts';
import { ScriptedCluster } from './cluster-under-test.ts';
import { consentToCheck, actionConsequenceOf } from './consequence.ts';
import { actionKindOf } from './registry.ts';

const action = { kind: 'clientUnlimit', clusterId: 'c-00000001', client: 'shop' } as const;

function blocking(clients: readonly string[], version = 1) {
  const limits = clients.map((client) => ({ client, rate: 0, remainingMs: 60_000, version }));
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
])(
  "with rate limits on the clients %j, removing a client's limit says in the audit log whether there was one",
  async (limited, title, outcome) => {
    const nodes = new ScriptedCluster(blocking(limited));
    nodes.next = blocking(limited.filter((client) => client !== action.client));
    const call = vi.spyOn(nodes.agents, 'call').mockResolvedValue({ limits: [], isStored: true });
    expect(clientUnlimitAction.title(nodes.status(), action)).toBe(title);
    const run = { signal: new AbortController().signal } as OperationRun;
    expect(await actionKindOf(action).run({ nodes } as unknown as ActionDeps, run, action)).toBe(outcome);
    expect(call.mock.calls).toMatchObject([[expect.any(String), 'limitClient', { client: 'shop', ttlMs: 0 }]]);
  },
);

const limiting = { ...action, kind: 'clientLimit', rate: 5, durationMs: 60_000 } as const;

test.each([
  ['shop', 'shop at 10.0.0.7', 5, true],
  ['10.0.0.7', 'shop at 10.0.0.7', 5, true],
  ['shop at 10.0.0.7', 'shop', 5, true],
  ['shop', 'shop at 10.0.0.7', 0, false],
  ['shop at 10.0.0.8', 'shop at 10.0.0.7', 5, false],
  ['shop', 'shop', 5, false],
])(
  'with the client %s blocked, rate-limiting %s to %i warns that the block stays: %s',
  async (blocked, client, rate, warns) => {
    const order = { ...limiting, client, rate };
    const nodes = new ScriptedCluster(blocking([blocked]));
    vi.spyOn(nodes.agents, 'call').mockResolvedValue({ limits: [], isStored: true });
    const { warnings } = actionConsequenceOf(observedExample(blocking([blocked])), order);
    const run = { signal: new AbortController().signal } as OperationRun;
    for (const text of [warnings, await actionKindOf(order).run({ nodes } as unknown as ActionDeps, run, order)])
      expect(JSON.stringify(text).includes(`match both names: ${blocked} is blocked`)).toBe(warns);
  },
);

const apiServer = { address: '10.0.0.7', certificate: 'operator', user: null };

test.each([
  ['operator', [apiServer], /control plane down.*Priority and Fairness/],
  ['10.0.0.7', [apiServer], /control plane down/],
  ['kube-apiserver-etcd-client', [], /control plane down/],
  ['shop', [apiServer], /^(?!.*Kubernetes).*may lose its leadership/],
])(
  'the preview of rate-limiting the client %s warns about Kubernetes only if it hits an API server (known clients: %j)',
  (client, apiServers, warning) => {
    const serving = { ...blocking([]).change[1].sample.serving, apiServers };
    const observed = observedExample({ voters: 1, change: { 1: { sample: { serving } } } });
    expect(actionConsequenceOf(observed, { ...limiting, client }).warnings.join()).toMatch(warning);
  },
);

test("the preview of removing a client's rate limit shows that limit", () => {
  expect(actionConsequenceOf(observedExample(blocking(['shop'])), action).warnings.join()).toContain('shop is blocked');
});

test.each([action, limiting])('$kind is refused if the client got another rate limit after the preview', (order) => {
  const admit = (shown: ReturnType<typeof blocking>, current: typeof shown) => () => {
    const now = observedExample(current);
    const { consent } = actionConsequenceOf(observedExample(shown), order);
    refuseOutdatedConsent(consent, clusterStatusOf(now), consentToCheck(actionConsequenceOf(now, order)));
  };
  for (const shown of [[], ['shop']])
    expect(admit(blocking(shown), blocking(['shop'], 2))).toThrow('Another limit was set: shop is blocked');
  for (const current of [[], ['shop'], ['shop', 'jobs']])
    expect(admit(blocking(['shop']), blocking(current))).not.toThrow();
});

test.each([
  [1, false],
  [2, true],
])(
  "setting a client's rate limit names the limit that it replaced only if the preview had missed it (version %i)",
  async (version, isNamed) => {
    const nodes = new ScriptedCluster(blocking(['shop']));
    const replaced = { client: 'shop', rate: 0, remainingMs: 1000, version };
    vi.spyOn(nodes.agents, 'call').mockResolvedValue({ limits: [], isStored: true, replaced });
    const run = { signal: new AbortController().signal } as OperationRun;
    const outcome = await actionKindOf(limiting).run({ nodes } as unknown as ActionDeps, run, limiting);
    expect(JSON.stringify(outcome).includes('the preview did not show: shop was blocked')).toBe(isNamed);
  },
);

test("removing a client's rate limit that the nodes' status had not yet shown reports it as removed, not as missing", async () => {
  const nodes = new ScriptedCluster(blocking([]));
  const replaced = { client: 'shop', rate: 0, remainingMs: 1000, version: 1 };
  vi.spyOn(nodes.agents, 'call').mockResolvedValue({ limits: [], isStored: true, replaced });
  const run = { signal: new AbortController().signal } as OperationRun;
  expect(await actionKindOf(action).run({ nodes } as unknown as ActionDeps, run, action)).toMatch(
    /^Removed the limit on "shop".*was blocked/,
  );
});
