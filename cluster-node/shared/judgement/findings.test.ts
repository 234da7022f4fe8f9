/** Which findings and causes a verdict has when the evidence is mixed, or close to a limit. */
import { describe, expect, it } from 'vitest';
import { isLinkRefusal, linkProblemSchema } from '../contract/cluster/link-problems.ts';
import { isOutage, RENEW_CERTIFICATES_BEFORE_MS } from '../contract/common/conditions.ts';
import type { FaultKindName } from '../contract/faults/fault-kinds.ts';
import type { HealthEvidence } from './evidence.ts';
import { healthHeadlineOf } from './headline.ts';
import { healthProblemsOf } from './health-problem.ts';
import {
  alone,
  conditionsOf,
  electing,
  type Node,
  NOW,
  probing,
  refusing,
  say,
  serving,
  slowTo,
  third,
  verdictOn,
} from './verdict-under-test.ts';

it('the cluster health check reports no problem while stalls, timeouts, quota use and certificate expiry are just inside their thresholds', () => {
  const node = { ...serving({ stalledMs: 2999, writesTimeOutForMs: 6000 }), store: { bytes: 89, quotaBytes: 100 } };
  const certificatesExpireAtUnixMs = NOW + RENEW_CERTIFICATES_BEFORE_MS + 1;
  expect(conditionsOf([node, serving({ wroteMsAgo: 5000 })], { certificatesExpireAtUnixMs })).toEqual([]);
  expect(say([{}], { slowCommits: { worstMs: 499 } })).toBe('ok Fine.');
});

it.each([
  [499, 'ok Fine.'],
  [500, 'warn Fine, but node-3 keeps stalling.'],
])('a CPU-starved node with a fast disk is reported only if commits are slow (%i ms)', (worstMs, expected) => {
  expect(say(third({ shortage: 'cpu', pauseMs: 400 }), { slowCommits: { worstMs } })).toBe(expected);
});

it("a node that reaches no peer's client port is diagnosed with a poor network connection, but not if only one port or path is closed", () => {
  const saturated = [
    probing({ 2: 'ok', 3: 'dropped' }),
    probing({ 1: 'ok', 3: 'dropped' }),
    probing({ 1: 'dropped', 2: 'dropped' }),
  ];
  expect(conditionsOf(saturated)).toEqual(['linePoor', 'clientsImpaired']);
  expect(verdictOn(saturated).situation.clients.findings).toMatchObject([{ memberSlots: [3] }]);
  expect(conditionsOf(saturated.with(2, probing({ 1: 'ok', 2: 'ok' })))).not.toContain('linePoor');
  const cut = [probing({ 2: 'ok', 3: 'dropped' }), probing({ 1: 'ok', 3: 'ok' }), probing({ 1: 'dropped', 2: 'ok' })];
  expect(conditionsOf(cut)).not.toContain('linePoor');
});

it('writes that time out at one node do not count as a cluster outage while it is unknown how writes fare at another node', () => {
  expect(say([serving({ writesTimeOutForMs: 6000 }), {}])).toBe('warn Some clients get no responses.');
});

describe('in the cluster health check, the quorum', () => {
  it.each([
    [2, 3, 'noMargin'],
    [1, 3, 'noQuorum'],
    [4, 5, undefined],
    [3, 5, 'noMargin'],
    [2, 5, 'noQuorum'],
    [2, 4, 'noQuorum'],
    [2, 2, undefined],
    [1, 2, 'noQuorum'],
    [1, 1, undefined],
  ])('with %i working nodes of %i has the condition %s', (working, length, condition) => {
    const nodes = Array.from({ length }, (_, at): Node => (at < working ? {} : 'stopped'));
    expect(healthProblemsOf(verdictOn(nodes))[0]?.condition).toBe(condition);
  });

  it.each<[string, Node[], Partial<HealthEvidence>?]>([
    ['the console is still connecting', [alone, 'awaited', 'awaited']],
    ['a node without a leader hears the others', [{ ...electing, hears: [2, 3] }, 'unreachable', 'unreachable']],
    [
      'the others answer reads',
      [alone, 'unreachable', 'unreachable'],
      { consolePaths: [{ memberSlot: 2, state: 'ok' }] },
    ],
  ])('is unknown if %s', (...[, nodes, also]) => expect(verdictOn(nodes, also).level).toBe('unknown'));

  it('is reported as not committing if its leader commits nothing, however little else is known', () => {
    expect(conditionsOf([serving({ stalledMs: 9000 }), 'awaited', 'awaited'])[0]).toBe('notCommitting');
  });
});

it("the cluster's status headline names an operator's running operation instead of its side effects, but still names a lost host", () => {
  const change = { state: 'running', clause: 'it runs' } as const;
  expect(say(third(alone), { change })).toBe('warn Fine; it runs.');
  expect(say(third('unreachable'), { change })).toBe('warn Fine, but node-3 does not respond; it runs.');
  expect(say([alone, 'exited', 'stopped'], { change })).toBe('bad Writes have stopped: node-2 is down; it runs.');
  const maintenance = { state: 'maintenance', clause: 'db3 is away', nodeId: 'n-3' } as const;
  expect(say(third('unreachable'), { change: maintenance })).toBe('warn Fine; db3 is away.');
  expect(say([alone, 'exited', 'unreachable'], { change: maintenance })).toBe(
    'bad Writes have stopped: node-2 is down; db3 is away.',
  );
});

it("the cluster's status headline names a current problem rather than the past crashes of a node that runs again", () => {
  const crashed = { crashes: { count: 3, withinMs: 60_000, last: 'was killed' } };
  expect(say([crashed, {}, {}])).toBe('warn Fine, but node-1 keeps crashing.');
  expect(say([crashed, { slowSyncMs: 2000 }, {}])).toBe('warn Fine, but node-2 has a slow disk.');
});

it('a snapshot that fails with ENOSPC is diagnosed as a full disk', () => {
  const alarm = { kind: 'snapshotFailed', text: 'no snapshot', systemError: { code: 'ENOSPC' } } as const;
  expect(verdictOn(third({ alarms: [alarm] })).findings.map(({ diagnosis }) => diagnosis?.name)).toEqual(['diskFull']);
});

it('all alarms of a node are merged into one health problem, under the identifier that earlier releases use', () => {
  const alarms = [
    { kind: 'unknown', text: 'node-2 differs. Why?' },
    { kind: 'diskFull', text: 'no space is left' },
  ] as const;
  expect(healthProblemsOf(verdictOn([{ alarms }]))).toMatchObject([
    {
      key: 'alarm/n-1',
      level: 'bad',
      hostId: 'h-1',
      title: 'node-1 of orders has a full disk',
      text: 'No space is left. node-2 differs. Why?',
    },
  ]);
});

it.each(linkProblemSchema.options.filter(isLinkRefusal))('a peer refused for %s is no network fault', (flaw) => {
  expect(conditionsOf(third(refusing(flaw, 1, 2)))).not.toContain('nodeCutOff');
  expect(conditionsOf([alone, refusing(flaw, 1, 3), refusing(flaw, 1, 2)])).not.toContain('nodeIsolated');
});

it.each([
  [64, 'node-1 and node-3'],
  [600, 'all 3 nodes'],
])('beside two very slow disks, an fsync pending for %i ms blames the disks of %s', (syncWaitMs, nodes) => {
  expect(say([{ slowSyncMs: 2100 }, { syncWaitMs }, { slowSyncMs: 720 }])).toContain(`${nodes} have a slow disk`);
});

it("the health check names a cut-off node as the cause when that node's clients time out", () => {
  const stranded = { ...alone, ...serving({ failing: [{ client: 'shop', failure: 'timedOut' }] }) };
  expect(say(third(alone))).toBe('warn Fine, but node-3 has lost contact with the leader.');
  expect(say(third(stranded))).toBe('warn Some clients get no responses: node-3 has lost contact with the leader.');
  expect(verdictOn(third(stranded)).situation.clients).toMatchObject({
    state: 'impaired',
    findings: [{ client: 'shop', memberSlots: [3] }],
  });
  expect(say(third({ serving: stranded.serving }))).toBe('ok Fine.');
});

it("the cluster's status headline names a client whose requests keep failing although its other requests succeed", () => {
  const verdict = verdictOn(third(serving({ failing: [{ client: 'billing', failure: 'tooLarge' }] })));
  expect(healthHeadlineOf(verdict, 'Fine')).toBe('Some clients are refused: requests of billing keep failing.');
  expect(healthProblemsOf(verdict)).toMatchObject([{ kind: 'clientsImpaired', causeName: 'requestRefused' }]);
});

it.each([
  ['diskSlow', { pauseMs: 0 }],
  ['nodeStarved', { pauseMs: 2500, shortage: 'cpu' }],
  ['clientsFail', { pauseMs: 2500 }],
] as const)('timeouts during slow syncs have exactly one explanation: %s', (condition, pauses) => {
  const node = { ...serving({ writesTimeOutForMs: 6000, wroteMsAgo: 9000 }), slowSyncMs: 2500, ...pauses };
  expect(conditionsOf([node]).filter((one) => one !== 'clientsNotServed')).toEqual([condition]);
});

it.each([
  ['rejected', 'requestRefused'],
  ['tooLarge', 'requestRefused'],
  ['aborted', 'clientsUnauthorized'],
] as const)("a client's lasting error is diagnosed with its cause: %s", (failure, cause) => {
  const { findings } = verdictOn([serving({ failing: [{ client: 'shop at 10.0.0.9', failure }] })]);
  expect(findings.flatMap(({ diagnosis }) => diagnosis?.name ?? [])).toEqual([cause]);
});

it.each([
  ['is starved', { shortage: 'cpu' }],
  ['is frozen', 'frozen'],
] as const)('the network is not blamed for late heartbeats of a node that %s', (_, node) => {
  const late = { lossyLinks: [{ memberSlot: 3, isProven: true }] };
  expect(verdictOn([late, late, node]).findings.map(({ condition }) => condition)).not.toContain('packetsLost');
});

it.each([
  ['a freeze that it has measured', { wasFrozen: true }, 'paused'],
  ['nothing without evidence', {}, undefined],
  ['no freeze that came after a long silence', { wasFrozen: true, longSilent: [1, 2] }, undefined],
])('the diagnosis of a node that has lost contact names %s', (_, verdicts, cause) => {
  const found = verdictOn(third({ ...alone, ...verdicts })).findings.filter(({ node }) => node);
  expect(found.map(({ condition, diagnosis }) => [condition, diagnosis?.name])).toEqual([['nodeCutOff', cause]]);
});

it("a peer link is not reported as slow if only one end finds it slow, because the other node's process may be pausing", () => {
  expect(verdictOn([slowTo(3), slowTo(3), {}]).findings).toEqual([]);
});

it.each([
  ['slowDisk', true],
  ['slowLinks', false],
] as const)('during the injected fault %s, slow links are still reported: %s', (kind, isNamed) => {
  const { findings } = verdictOn([slowTo(3), slowTo(3), slowTo(1, 2)], { faults: [{ name: kind, kind, nodeIds: [] }] });
  expect(findings.some(({ condition }) => condition === 'linksSlow')).toBe(isNamed);
});

describe('a lost quorum during a deliberately injected fault', () => {
  const outageOf = (nodes: Node[], kind: FaultKindName, nodeIds: string[]) => {
    const verdict = verdictOn(nodes, { faults: [{ name: kind, kind, nodeIds }] });
    return { ...healthProblemsOf(verdict).find(isOutage), headline: healthHeadlineOf(verdict, '') };
  };
  const everywhere = ['n-1', 'n-2', 'n-3'];

  it('is not attributed to an injected network delay if two hosts are silent', () => {
    const outage = outageOf(['unreachable', 'unreachable', alone], 'slowLinks', everywhere);
    expect([outage.condition, outage.isDueToFault]).toEqual(['noQuorum', undefined]);
  });

  it('is attributed to an injected network delay if all nodes run and elect no leader', () => {
    expect(outageOf([electing, electing, electing], 'slowLinks', everywhere).isDueToFault).toBe(true);
  });

  it('is attributed to an injected kill only if the kill targeted every absent node', () => {
    expect(outageOf(['exited', 'exited', alone], 'kill', ['n-1', 'n-2']).isDueToFault).toBe(true);
    const outage = outageOf(['exited', 'unreachable', alone], 'kill', ['n-1']);
    expect([outage.isDueToFault, outage.headline]).toEqual([
      undefined,
      'Writes have stopped: node-2 does not respond.',
    ]);
  });
});
