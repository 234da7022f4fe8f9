/** An example of each condition. */
import { expect, it } from 'vitest';
import { closeStandby, unchangedSource } from '../contract/calls/sample-under-test.ts';
import type { StandbyReport } from '../contract/clients/standby.ts';
import { type LinkProblem } from '../contract/cluster/link-problems.ts';
import type { AlarmKind } from '../contract/common/alarms.ts';
import { isOutage, RENEW_CERTIFICATES_BEFORE_MS } from '../contract/common/conditions.ts';
import { documentedKindsOf } from './documented-kinds.ts';
import type { HealthEvidence } from './evidence.ts';
import { type HealthConditionName, healthConditionNames, healthConditions } from './judge.ts';
import {
  alone,
  conditionsOf,
  electing,
  NOW,
  type Node,
  probing,
  refusing,
  say,
  serving,
  slowTo,
  third,
} from './verdict-under-test.ts';

const under = (kind: AlarmKind, votes = true) => ({ alarms: [{ kind, text: 'it hurts' }], votes });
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
const flawed = (flaw: LinkProblem) => ({
  ...alone,
  pathFlaws: [1, 2].map((memberSlot) => ({ memberSlot, flaw, agoMs: 0 })),
});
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
  clientsNotArrived: [
    following({ stage: 'promoted', clientsAwaitedMs: 30_000 }),
    'bad No client has arrived since the promotion.',
  ],
  frozenByStandby: [[serving({ freeze: 'frozen' }), {}, {}], 'bad Frozen for the promotion of a standby.'],
  successorMissing: [
    [serving({ freeze: 'replaced', successorSilentMs: 30_000 }), 'stopped', serving({ successorSilentMs: 40_000 })],
    'bad Frozen, and no successor serves its clients.',
  ],
  rivalSuccessor: [
    [{}, {}, {}],
    'warn Fine, but the cluster is one of two successors that accept writes.',
    { replaced: { writable: [], rivals: ['north'] } },
  ],
  bothSidesWritable: [
    [{}, {}, {}],
    'warn Fine, but the cluster is one of two sides that accept writes.',
    { replaced: { writable: ['east'] } },
  ],
  replacedByStandby: [[serving({ freeze: 'replaced' }), {}, {}], 'warn Serves no clients.'],
  sourceHasWrites: [
    following({ stage: 'promoted', formerSource: { ...unchangedSource, foundAt: 25, lackedWrites: 20 } }),
    'warn Fine, but the cluster has a former source with unreplicated writes.',
  ],
  sourceWiped: [
    following({ stage: 'promoted', formerSource: { ...unchangedSource, isWiped: true } }),
    'warn Fine, but the cluster finds another etcd in place of its former source.',
  ],
  standbyStopped: [following({ stop: 'compacted' }), 'warn Fine, but the cluster has stopped following its source.'],
  standbyOutdated: [
    following({ service: { isCompared: true, outdated: ['backups'], outdatedMs: 60_000 } }),
    'warn Fine, but the cluster is out of date.',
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
    'bad Puts are refused: node-1 is waiting for the restore or recovery to end.',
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
  limitRefusesClient: [[serving({ refused: [{ client: 'shop', failure: 'limited' }] })], 'ok Fine.'],
  clientRevoked: [[lockedOut('revoked')], 'ok Fine.'],
};

it.each(healthConditionNames)('the health check detects %s, with its headline and severity', (condition) => {
  const [nodes, said, also] = examples[condition];
  expect(conditionsOf(nodes, also)).toContain(condition);
  expect(say(nodes, also)).toBe(said);
  const { health } = healthConditions[condition];
  const { incident } = documentedKindsOf(condition);
  expect(health === 'bad').toBe(incident !== undefined && isOutage({ kind: incident[0] }));
});
