import { describe, expect, it } from 'vitest';
import { closeStandby, unchangedSource } from '../contract/calls/sample-under-test.ts';
import type { StandbyReport } from '../contract/clients/standby.ts';
import { isLinkRefusal, type LinkProblem, linkProblemSchema } from '../contract/cluster/link-problems.ts';
import type { AlarmKind } from '../contract/common/alarms.ts';
import { isOutage, RENEW_CERTIFICATES_BEFORE_MS } from '../contract/common/conditions.ts';
import type { ClientServiceReport } from '../contract/clients/serving.ts';
import type { FaultKindName } from '../contract/faults/fault-kinds.ts';
import { documentedKindsOf } from './documented-kinds.ts';
import type { AbsenceReason, HealthEvidence, NodeEvidence, NodeHealthReport } from './evidence.ts';
import { healthHeadlineOf } from './headline.ts';
import { type HealthConditionName, healthConditionNames, healthConditions, judgeHealth } from './judge.ts';
import { healthProblemsOf } from './health-problem.ts';

const NOW = 1_700_000_000_000;
const quiet: ClientServiceReport = { probes: [], servedMsAgo: 0, refusal: null, refusesPuts: false, stalledMs: 0 };

type Node =
  | AbsenceReason
  | (Partial<NodeHealthReport> &
      Partial<
        Pick<
          NodeEvidence,
          | 'isDiskHanging'
          | 'slowSyncMs'
          | 'syncWaitMs'
          | 'hasStoodStill'
          | 'isHostBusy'
          | 'shortage'
          | 'pauseMs'
          | 'isUnsupervised'
        >
      >);

/** The first node leads, and each hears those that report. */
function verdictOn(given: readonly Node[], also: Partial<HealthEvidence> = {}) {
  const voters = given.map((_, at) => at + 1);
  const nodes = given.map((node, at): NodeEvidence => {
    const memberSlot = at + 1;
    const names = {
      memberSlot,
      nodeId: `n-${memberSlot}`,
      name: `node-${memberSlot}`,
      hostId: `h-${memberSlot}`,
      isDiskHanging: false,
    };
    if (typeof node === 'string') return { ...names, report: null, absence: node };
    const hears = voters.filter((slot) => slot !== memberSlot && typeof given[slot - 1] !== 'string');
    const report = {
      believedLeader: 1,
      leaderBallot: 1,
      reachesQuorum: true,
      hears,
      doubts: [],
      votes: true,
      alarms: [],
      serving: quiet,
    };
    return { ...names, ...node, report: { ...report, ...node }, absence: null };
  });
  return judgeHealth({ cluster: { clusterId: 'c-1', name: 'orders' }, atUnixMs: NOW, voters, nodes, ...also });
}

const alone = { believedLeader: 0, reachesQuorum: false, hears: [] };
const electing = { believedLeader: 0 };
const under = (kind: AlarmKind, votes = true) => ({ alarms: [{ kind, text: 'it hurts' }], votes });
const serving = (changes: Partial<ClientServiceReport>) => ({ serving: { ...quiet, ...changes } });
const full = { ...under('memoryShort'), ...serving({ refusesPuts: true }) };
const presenting = (isDue: boolean) =>
  serving({
    expiringCertificates: [
      { name: 'shop', address: '10.0.0.9', serial: '1F', expiresAtUnixMs: NOW + 1000, isOfCa: false, isDue },
    ],
  });
const filling = { bytesPerDay: 5, limitBytes: 100, fullInMs: 9e8, observedMs: 9e8 };
const lockedOut = (failure: 'expired' | 'revoked') => serving({ lockedOut: [{ client: 'shop at 10.0.0.9', failure }] });
const backup = (condition: 'backupFailed' | 'backupOverdue') => ({
  backupTrouble: { condition, text: 'It fails.', nextStep: 'Mend it.' },
});
const probing = (paths: Record<number, 'ok' | 'dropped'>) =>
  serving({ probes: Object.entries(paths).map(([to, state]) => ({ memberSlot: Number(to), state })) });
const refusing = (flaw: LinkProblem, ...slots: number[]) => ({
  ...alone,
  refusals: slots.map((memberSlot) => ({ memberSlot, flaw })),
});
const slowTo = (...slots: number[]) => ({ slowLinks: slots.map((memberSlot) => ({ memberSlot, roundTripMs: 600 })) });
const flawed = (flaw: LinkProblem) => ({
  ...alone,
  pathFlaws: [1, 2].map((memberSlot) => ({ memberSlot, flaw, agoMs: 0 })),
});
const third = (node: Node) => [{}, {}, node];
const following = (changes: Partial<StandbyReport>) => [serving({ standby: { ...closeStandby, ...changes } }), {}, {}];

/** Every condition needs an example here: the nodes, level and headline, and other evidence. */
const examples: Record<HealthConditionName, [Node[], string, Partial<HealthEvidence>?]> = {
  noQuorum: [[alone, 'unreachable', 'unreachable'], 'bad Writes have stopped: node-2 and node-3 do not respond.'],
  noLeader: [[electing, electing, electing], 'bad Writes are waiting for a leader.'],
  notCommitting: [[serving({ stalledMs: 3000 }), {}, 'stopped'], 'bad Writes are not committed in time.'],
  putsRefused: [[full, full, full], 'bad Puts are refused: all 3 nodes have reached the quota.'],
  clientsNotServed: [
    [{ ...serving({ writesTimeOutForMs: 6000, wroteMsAgo: 9000 }), slowSyncMs: 2500 }],
    'bad Clients get no responses: node-1 has a slow disk.',
  ],
  certificatesExpired: [
    [{}],
    'warn Fine, but the cluster has expired certificates.',
    { certificatesExpireAtUnixMs: NOW },
  ],
  notInService: [[alone, 'starting', 'starting'], 'unknown Starting.', { phase: 'starting' }],
  consoleSlow: [
    [{}, 'awaited', 'awaited'],
    'unknown The state is unknown: this console is too slow.',
    { isConsoleSlow: true },
  ],
  silence: [
    ['stopped', 'unreachable', 'unreachable'],
    'unknown The state is unknown: this console sees too few nodes.',
  ],
  frozenByStandby: [[serving({ freeze: 'frozen' }), {}, {}], 'bad Frozen for the promotion of a standby.'],
  successorMissing: [
    [serving({ freeze: 'replaced', successorSilentMs: 30_000 }), 'stopped', serving({ successorSilentMs: 40_000 })],
    'bad Frozen, and no successor serves its clients.',
  ],
  replacedByStandby: [[serving({ freeze: 'replaced' }), {}, {}], 'warn Serves no clients.'],
  sourceHasWrites: [
    following({ stage: 'promoted', formerSource: { ...unchangedSource, foundAt: 25, lackedWrites: 20 } }),
    'warn Fine, but the cluster lacks writes of its former source.',
  ],
  sourceWiped: [
    following({ stage: 'promoted', formerSource: { ...unchangedSource, isWiped: true } }),
    'warn Fine, but the cluster finds another etcd in place of its former source.',
  ],
  standbyStopped: [following({ stop: 'compacted' }), 'warn Fine, but the cluster has stopped following its source.'],
  standbyOutdated: [
    following({ service: { isCompared: true, outdated: ['backups'], outdatedMs: 60_000 } }),
    'warn Fine, but the cluster is an out-of-date standby.',
  ],
  standbyLacksReceivers: [
    [serving({ standbysWithoutReceivers: ['west'] }), {}, {}],
    'warn Fine, but the cluster has an out-of-date standby.',
  ],
  standbyBehind: [following({ lagMs: 60_000 }), 'warn Fine, but the cluster is falling behind its source.'],
  sourceNotFrozen: [following({ stage: 'promoted' }), 'ok Fine.'],
  sourceWatched: [following({ stage: 'promoted', isSourceFrozen: true, isOfEtcd: true }), 'ok Fine.'],
  diskFull: [third(under('diskFull', false)), 'warn Fine, but node-3 has a full disk.'],
  alarmStopsVotes: [third(under('logDiffers', false)), 'warn Fine, but node-3 cannot vote.'],
  alarmStopsPuts: [third(full), 'warn Some puts are refused: node-3 has reached the quota.'],
  alarmActivated: [
    [{ ...full, ...under('activated') }],
    'bad Puts are refused: node-1 has an alarm that a client activated.',
  ],
  recoveryHeldBack: [
    [{ ...full, ...under('formerQuorum') }],
    'bad Puts are refused: node-1 is waiting for the recovery to end.',
  ],
  nodeDown: [['exited', 'exited', 'unreachable'], 'bad Writes have stopped: node-1 and node-2 are down.'],
  nodeFrozen: [third('frozen'), 'warn Fine, but node-3 is frozen.'],
  nodeStopped: [third('stopped'), 'warn Fine, but node-3 is stopped.'],
  diskHangs: [[{}, { isDiskHanging: true }, 'unreachable'], 'bad Writes have stopped: node-2 has a hanging disk.'],
  nodeMissing: [['missing', 'missing', 'missing'], 'bad Writes have stopped: all 3 nodes are not found.'],
  clockBehind: [
    [refusing('peerClockBehind', 2, 3), 'unreachable', 'unreachable'],
    'bad Writes have stopped: node-2 and node-3 have a clock that is behind.',
  ],
  certificateRefused: [third(refusing('expired', 1, 2)), 'warn Fine, but node-3 has a certificate problem.'],
  peerRefused: [third(refusing('refusedByPeer', 1, 2)), 'warn Fine, but node-3 is refused by other nodes.'],
  packetsCorrupted: [third(flawed('corrupted')), 'warn Fine, but node-3 has links that corrupt packets.'],
  largePacketsLost: [third(flawed('largePackets')), 'warn Fine, but node-3 has links that lose large packets.'],
  packetsLost: [
    [{ lossyLinks: [{ memberSlot: 3, isProven: true }] }, { lossyLinks: [{ memberSlot: 3, isProven: false }] }, alone],
    'warn Fine, but node-3 has links that lose packets.',
  ],
  linksSlow: [[slowTo(3), slowTo(3), slowTo(1, 2)], 'warn Fine, but node-3 has slow links.'],
  nodeCrashing: [
    third({ crashes: { count: 3, withinMs: 80_000, last: 'was killed' } }),
    'warn Fine, but node-3 keeps crashing.',
  ],
  nodeSilent: [third('unreachable'), 'warn Fine, but node-3 does not respond.'],
  nodeUnreported: [third('unreported'), 'warn Fine, but node-3 does not report.'],
  namesUnresolved: [
    third({ ...alone, ...under('nameUnresolved') }),
    'warn Fine, but node-3 cannot resolve a host name.',
  ],
  nodeCutOff: [[{ hears: [2] }, {}, {}], 'warn Fine, but node-3 has lost contact with the leader.'],
  nodeIsolated: [[alone, alone, alone], 'bad Writes have stopped: all 3 nodes have lost contact with the others.'],
  nodeAstray: [third(electing), 'warn Fine, but node-3 does not follow the leader.'],
  nodeStarting: [third('starting'), 'warn Fine, but node-3 is starting.'],
  nodeStalls: [[{ hasStoodStill: true }], 'warn Fine, but node-1 has stalled.'],
  linePoor: [
    [probing({ 2: 'ok', 3: 'dropped' }), probing({ 1: 'ok', 3: 'ok' }), probing({ 1: 'ok', 2: 'dropped' })],
    'warn Some clients cannot connect: node-3 has a network that is saturated or drops packets.',
  ],
  portBlocked: [
    third({}),
    'warn Some clients cannot connect: node-2 has a closed client port.',
    { consolePaths: [{ memberSlot: 2, state: 'dropped' }] },
  ],
  alarm: [third(under('snapshotFailed')), 'warn Fine, but node-3 raises an alarm.'],
  nodeStarved: [third({ slowSyncMs: 80, shortage: 'cpu', pauseMs: 90 }), 'warn Fine, but node-3 keeps stalling.'],
  diskSlow: [third({ slowSyncMs: 80 }), 'warn Fine, but node-3 has a slow disk.'],
  nodeUnsupervised: [third({ isUnsupervised: true }), 'warn Fine, but node-3 has no supervisor.'],
  nodeUnwatched: [
    [{ hears: [2, 3] }, 'unreachable', 'frozen'],
    'warn Fine, but node-2 and node-3 do not respond to this console.',
  ],
  hostBad: [[{ host: [{ level: 'bad', subject: 'array md0', text: '', nextStep: '' }] }], 'ok Fine.'],
  hostBusy: [third({ isHostBusy: true }), 'ok Fine.'],
  quotaNearlyFull: [[{ store: { bytes: 90, quotaBytes: 100 } }], 'ok Fine.'],
  diskFilling: [[{ growth: { disk: filling } }], 'ok Fine.'],
  quotaFilling: [[{ growth: { quota: filling } }], 'ok Fine.'],
  clientsImpaired: [[lockedOut('expired')], 'warn Some clients cannot connect: shop at 10.0.0.9 is locked out.'],
  clientsFail: [
    [serving({ refusal: { reason: 'overloaded', forMs: 1, wasServed: false } })],
    'warn Some clients are refused.',
  ],
  faultInjected: [
    [{}],
    'warn Fine, but the cluster has an injected fault.',
    { faults: [{ name: 'delay', kind: 'slowLinks', nodeIds: [] }] },
  ],
  unstable: [[{}], 'warn Fine, but the cluster has a recurring problem.', { recurring: ['It had no quorum'] }],
  noMargin: [third('unrecorded'), 'warn Fine, but the cluster tolerates no further failure.'],
  votersMissing: [third('awaited'), 'warn Fine, but the cluster is missing a node.'],
  formerMembersRun: [
    [{}],
    'warn Fine, but the cluster has a former member that may still be running.',
    { formerMembers: ['node-2'] },
  ],
  settingsDiffer: [
    [{}],
    'warn Fine, but the cluster has nodes with different settings.',
    { differingSettings: ['quota auto on node-1, but quota 1GiB on node-2'] },
  ],
  slowCommits: [[{}], 'warn Fine, but the cluster commits slowly.', { slowCommits: { worstMs: 500 } }],
  changeUnfinished: [
    ['stopped'],
    'bad Writes have stopped: it did not finish.',
    { change: { state: 'blocking', clause: 'it did not finish' } },
  ],
  backupFailed: [[{}], 'ok Fine.', backup('backupFailed')],
  backupOverdue: [[{}], 'ok Fine.', backup('backupOverdue')],
  certificatesExpiring: [
    [{}],
    'warn Fine, but the cluster has certificates that expire soon.',
    { certificatesExpireAtUnixMs: NOW + RENEW_CERTIFICATES_BEFORE_MS },
  ],
  clientCertificateExpiring: [
    [presenting(true)],
    'warn Fine, but the cluster has a client whose certificate needs renewal.',
  ],
  clientCertificateShortLived: [[presenting(false)], 'ok Fine.'],
  clientHoldsMuch: [
    [
      serving({
        largeHolders: [
          {
            address: '10.0.0.9',
            certificate: 'shop',
            user: null,
            connections: 1,
            watches: 60_000,
            leases: 0,
            bufferedBytes: 0,
            excessive: ['watches'],
          },
        ],
      }),
    ],
    'ok Fine.',
  ],
  limitFailsRequests: [
    [serving({ limits: [{ client: 'shop', rate: 5, remainingMs: 1000, failed: 9 }] })],
    'warn Fine, but the cluster has a limit that makes requests fail.',
  ],
  clientLimited: [[serving({ limits: [{ client: 'shop', rate: 0, remainingMs: 1000, failed: 9 }] })], 'ok Fine.'],
  clientRevoked: [[lockedOut('revoked')], 'ok Fine.'],
};

const conditionsOf = (...given: Parameters<typeof verdictOn>) =>
  verdictOn(...given).findings.map(({ condition }) => condition);
const say = (...given: Parameters<typeof verdictOn>) =>
  `${verdictOn(...given).level} ${healthHeadlineOf(verdictOn(...given), 'Fine')}`;

it.each(healthConditionNames)('%s', (condition) => {
  const [nodes, said, also] = examples[condition];
  expect(conditionsOf(nodes, also)).toContain(condition);
  expect(say(nodes, also)).toBe(said);
  const { health } = healthConditions[condition];
  const { incident } = documentedKindsOf(condition);
  expect(health === 'bad').toBe(incident !== undefined && isOutage({ kind: incident[0] }));
});

it('calls a replaced cluster an outage only if its successor is destroyed, or silent at every node', () => {
  const silent = serving({ freeze: 'replaced', successorSilentMs: 60_000 });
  const called = serving({ freeze: 'replaced', successorSilentMs: 500 });
  const detached = serving({ freeze: 'replaced' });
  const isOrphan = (nodes: Node[], state?: 'serves' | 'destroyed') =>
    conditionsOf(nodes, state && { successor: { name: 'second', state } }).includes('successorMissing');
  expect([isOrphan([silent, silent, silent]), isOrphan([called], 'destroyed')]).toEqual([true, true]);
  expect(isOrphan([silent, called, silent])).toBe(false);
  expect(isOrphan([silent, 'unreachable', silent])).toBe(false);
  expect([isOrphan([detached]), isOrphan([silent], 'serves')]).toEqual([false, false]);
});

it('finds nothing just short of each limit', () => {
  const node = { ...serving({ stalledMs: 2999, writesTimeOutForMs: 6000 }), store: { bytes: 89, quotaBytes: 100 } };
  const certificatesExpireAtUnixMs = NOW + RENEW_CERTIFICATES_BEFORE_MS + 1;
  expect(conditionsOf([node, serving({ wroteMsAgo: 5000 })], { certificatesExpireAtUnixMs })).toEqual([]);
  expect(say([{}], { slowCommits: { worstMs: 499 } })).toBe('ok Fine.');
});

it.each([
  [499, 'ok Fine.'],
  [500, 'warn Fine, but node-3 keeps stalling.'],
])('judges a starved node with fast syncs and commits of %i ms', (worstMs, expected) => {
  expect(say(third({ shortage: 'cpu', pauseMs: 400 }), { slowCommits: { worstMs } })).toBe(expected);
});

it('blames the line of a node that reaches no port, but no line for one closed port or path', () => {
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

it('makes no outage of writes that time out at one node while those of another are unknown', () => {
  expect(say([serving({ writesTimeOutForMs: 6000 }), {}])).toBe('warn Some clients get no responses.');
});

describe('the quorum', () => {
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
  ])('%i working nodes of %i: %s', (working, length, condition) => {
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

  it('has stopped if its leader commits nothing, however little else is known', () => {
    expect(conditionsOf([serving({ stalledMs: 9000 }), 'awaited', 'awaited'])[0]).toBe('notCommitting');
  });
});

it("names Synod's own work instead of what it causes, but not instead of a lost host", () => {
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

it('names a cause that holds now before the crashes of a node that runs again', () => {
  const crashed = { crashes: { count: 3, withinMs: 60_000, last: 'was killed' } };
  expect(say([crashed, {}, {}])).toBe('warn Fine, but node-1 keeps crashing.');
  expect(say([crashed, { slowSyncMs: 2000 }, {}])).toBe('warn Fine, but node-2 has a slow disk.');
});

it('takes a full disk for the cause of a snapshot that finds no space', () => {
  const alarm = { kind: 'snapshotFailed', text: 'no snapshot', systemError: { code: 'ENOSPC' } } as const;
  expect(verdictOn(third({ alarms: [alarm] })).findings.map(({ diagnosis }) => diagnosis?.name)).toEqual(['diskFull']);
});

it('makes one trouble of the alarms of a node, under the released key', () => {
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

it.each(linkProblemSchema.options.filter(isLinkRefusal))('does not blame the network for the refusal %s', (flaw) => {
  expect(conditionsOf(third(refusing(flaw, 1, 2)))).not.toContain('nodeCutOff');
  expect(conditionsOf([alone, refusing(flaw, 1, 3), refusing(flaw, 1, 2)])).not.toContain('nodeIsolated');
});

it.each([
  [64, 'node-1 and node-3'],
  [600, 'all 3 nodes'],
])('beside two very slow disks, a write that has waited for %i ms blames %s', (syncWaitMs, nodes) => {
  expect(say([{ slowSyncMs: 2100 }, { syncWaitMs }, { slowSyncMs: 720 }])).toContain(`${nodes} have a slow disk`);
});

it('says that the clients of a cut-off node are not served, and blames the node', () => {
  const stranded = { ...alone, ...serving({ failing: [{ client: 'shop', failure: 'timedOut' }] }) };
  expect(say(third(alone))).toBe('warn Fine, but node-3 has lost contact with the leader.');
  expect(say(third(stranded))).toBe('warn Some clients get no responses: node-3 has lost contact with the leader.');
  expect(verdictOn(third(stranded)).situation.clients).toMatchObject({
    state: 'impaired',
    findings: [{ client: 'shop', memberSlots: [3] }],
  });
  expect(say(third({ serving: stranded.serving }))).toBe('ok Fine.');
});

it('names a client whose requests keep failing although others of them succeed', () => {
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
] as const)("names the cause of a client's lasting error: %s", (failure, cause) => {
  const { findings } = verdictOn([serving({ failing: [{ client: 'shop at 10.0.0.9', failure }] })]);
  expect(findings.flatMap(({ diagnosis }) => diagnosis?.name ?? [])).toEqual([cause]);
});

it.each([
  ['is starved', { shortage: 'cpu' }],
  ['is frozen', 'frozen'],
] as const)('does not blame the network for late heartbeats of a node that %s', (_, node) => {
  const late = { lossyLinks: [{ memberSlot: 3, isProven: true }] };
  expect(verdictOn([late, late, node]).findings.map(({ condition }) => condition)).not.toContain('packetsLost');
});

it.each([
  ['a freeze that it has measured', { wasFrozen: true }, 'paused'],
  ['nothing without evidence', {}, undefined],
  ['no freeze that came after a long silence', { wasFrozen: true, longSilent: [1, 2] }, undefined],
])('blames %s when a node has lost contact', (_, verdicts, cause) => {
  const found = verdictOn(third({ ...alone, ...verdicts })).findings.filter(({ node }) => node);
  expect(found.map(({ condition, diagnosis }) => [condition, diagnosis?.name])).toEqual([['nodeCutOff', cause]]);
});

it('calls no link slow if only one end finds it so, because the other end may be pausing', () => {
  expect(verdictOn([slowTo(3), slowTo(3), {}]).findings).toEqual([]);
});

it.each([
  ['slowDisk', true],
  ['slowLinks', false],
] as const)('an injected fault %s leaves slow links to be named: %s', (kind, isNamed) => {
  const { findings } = verdictOn([slowTo(3), slowTo(3), slowTo(1, 2)], { faults: [{ name: kind, kind, nodeIds: [] }] });
  expect(findings.some(({ condition }) => condition === 'linksSlow')).toBe(isNamed);
});

describe('a lost quorum beside an injected fault', () => {
  const outageOf = (nodes: Node[], kind: FaultKindName, nodeIds: string[]) => {
    const verdict = verdictOn(nodes, { faults: [{ name: kind, kind, nodeIds }] });
    return { ...healthProblemsOf(verdict).find(isOutage), headline: healthHeadlineOf(verdict, '') };
  };
  const everywhere = ['n-1', 'n-2', 'n-3'];

  it('is not due to a delay if two hosts are silent', () => {
    const outage = outageOf(['unreachable', 'unreachable', alone], 'slowLinks', everywhere);
    expect([outage.condition, outage.isDueToFault]).toEqual(['noQuorum', undefined]);
  });

  it('is due to a delay if all nodes run and elect no leader', () => {
    expect(outageOf([electing, electing, electing], 'slowLinks', everywhere).isDueToFault).toBe(true);
  });

  it('is due to a kill only if the kill reaches every absent node', () => {
    expect(outageOf(['exited', 'exited', alone], 'kill', ['n-1', 'n-2']).isDueToFault).toBe(true);
    const outage = outageOf(['exited', 'unreachable', alone], 'kill', ['n-1']);
    expect([outage.isDueToFault, outage.headline]).toEqual([
      undefined,
      'Writes have stopped: node-2 does not respond.',
    ]);
  });
});
