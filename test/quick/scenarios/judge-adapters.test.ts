/**
 * Shows for each row of the judge's table which observers can raise it: a console, a flight record, and the nodes that
 * send alerts. All three get the same trouble, as the nodes' samples. Each gap has its reason.
 */
import { expect, it } from 'vitest';
import { healthEvidenceFromVitals } from '../../../cluster-node/services/alerts/findings.ts';
import { nodeVitalsOf } from '../../../cluster-node/services/alerts/report.ts';
import { recordedSampleSchema } from '../../../cluster-node/shared/contract/calls/recording.ts';
import { detectorVerdictsSchema, type NodeSample } from '../../../cluster-node/shared/contract/calls/sample.ts';
import {
  closeStandby,
  hourlyBackups,
  unchangedSource,
} from '../../../cluster-node/shared/contract/calls/sample-under-test.ts';
import {
  type ClientServiceReport,
  clientServiceMetrics,
  probeMetricValue,
} from '../../../cluster-node/shared/contract/clients/serving.ts';
import type { StandbyReport } from '../../../cluster-node/shared/contract/clients/standby.ts';
import type { LinkProblem } from '../../../cluster-node/shared/contract/cluster/link-problems.ts';
import { type AlarmKind, isStoppedByAlarm } from '../../../cluster-node/shared/contract/common/alarms.ts';
import { documentedKindsOf } from '../../../cluster-node/shared/judgement/documented-kinds.ts';
import {
  type HealthConditionName,
  healthConditionNames,
  judgeHealth,
} from '../../../cluster-node/shared/judgement/judge.ts';
import { sendsAlert } from '../../../electron/engine/changes/clusters/alerts/rules.ts';
import { healthyRecording } from '../../../electron/engine/incidents/causes/records-under-test.ts';
import type { ReplayedNodeState } from '../../../electron/engine/incidents/tracking/pure/node-player.ts';
import { recordedHealthEvidence } from '../../../electron/engine/incidents/tracking/pure/recorded-evidence.ts';
import { clusterStatusOf } from '../../../electron/engine/monitoring/status/cluster-status.ts';
import type { NodeObservation, ObservedCluster } from '../../../electron/engine/monitoring/status/observed-cluster.ts';
import {
  type Change,
  certificatesUntil,
  faultExample,
  NOW,
  observedExample,
} from '../../../electron/engine/monitoring/status/observed-under-test.ts';
import { healthVerdictOf } from '../../../electron/engine/monitoring/status/verdict.ts';

interface Example {
  /** The differences of the three nodes from healthy ones. The first leads. */
  readonly nodes?: readonly Change[];
  /** What a console knows besides. */
  readonly known?: (observed: ObservedCluster) => Partial<ObservedCluster>;
  readonly hasStoodStill?: true;
  readonly gaps?: Partial<Record<keyof typeof observers, string>>;
}

const quiet: ClientServiceReport = { probes: [], servedMsAgo: 0, refusal: null, refusesPuts: false, stalledMs: 0 };
const smart = { readAtUnixMs: null, drives: 0, unknown: null, isOverdue: false };
const all = (change: Change) => [change, change, change];
const third = (change: Change) => [{}, {}, change];
const says = (sample: Partial<NodeSample>): Change => ({ sample });
const serving = (changes: Partial<ClientServiceReport>) => says({ serving: { ...quiet, ...changes } });
const probing = (states: Record<number, 'ok' | 'dropped'>) =>
  serving({ probes: Object.entries(states).map(([to, state]) => ({ memberSlot: Number(to), state })) });
const under = (kind: AlarmKind): Example => {
  const activeAlarms = [{ kind, text: 'it hurts' }];
  return { nodes: third(says({ activeAlarms, votes: !isStoppedByAlarm(activeAlarms, 'votes') })) };
};
const electing = says({ role: 'follower', believedLeader: 0 });
const alone = says({ role: 'follower', believedLeader: 0, quorumConnected: false, peers: [] });
const refusing = (flaw: LinkProblem): Example => ({
  nodes: third(says({ ...alone.sample, refusals: [1, 2].map((memberSlot) => ({ memberSlot, flaw })) })),
});
const flawed = (flaw: LinkProblem): Example => ({
  nodes: third(says({ ...alone.sample, pathFlaws: [1, 2].map((memberSlot) => ({ memberSlot, flaw, agoMs: 0 })) })),
});
const heardPeer = { memberSlot: 1, connected: true, roundTripMs: 1, heardMsAgo: 0, decidedUpTo: 0, isDiskFull: false };
const closedPeer = { ...heardPeer, memberSlot: 3, connected: false, heardMsAgo: 9000, isPortClosed: true };
const stopped: Change = { sample: false, service: { state: 'stopped', pid: null } };
const unheard: Change = { ageMs: 60_000 };
const lockedOut = (failure: 'expired' | 'revoked') => ({
  nodes: [serving({ lockedOut: [{ client: 'shop', failure }] })],
});
const thirdHost =
  (change: object) =>
  ({ hosts }: ObservedCluster) => ({
    hosts: new Map(hosts).set('h-00000003', { name: 'host-3', agentConnected: true, ...change }),
  });

const LASTS = 'It lasts until somebody mends it, so the next console sees it live.';
const SILENT = 'To its peers it is `nodeDown` or `nodeSilent`.';
const UNRECORDED = 'A node that does not run or cannot be asked has no record.';
const ofConsole = { record: "It is about a console's own sight or work.", nodes: 'Likewise.' };
const expiring = (expireAtUnixMs: number): Example => ({
  nodes: [says({ certificates: certificatesUntil(expireAtUnixMs) })],
  known: () => ({ certificatesExpireAtUnixMs: expireAtUnixMs }),
  gaps: { record: LASTS },
});
const presenting = (isDue: boolean): Example => ({
  nodes: [
    serving({
      expiringCertificates: [
        { name: 'shop', address: '10.0.0.9', serial: '1F', expiresAtUnixMs: NOW + 1000, isOfCa: false, isDue },
      ],
    }),
  ],
  gaps: { record: LASTS },
});
const backup = (condition: 'backupFailed' | 'backupOverdue'): Example => ({
  nodes: [
    says({
      backups: {
        lastAtUnixMs: null,
        lookedAtUnixMs: NOW,
        ...hourlyBackups,
        isSettled: false,
        trouble: { condition, text: '', nextStep: '' },
      },
    }),
  ],
  gaps: { record: LASTS },
});

const following = (changes: Partial<StandbyReport>): Example => ({
  nodes: [serving({ standby: { ...closeStandby, ...changes } })],
  gaps: { record: LASTS },
});

const filling = { bytesPerDay: 5, limitBytes: 100, fullInMs: 9e8, observedMs: 9e8 };

const examples: Record<HealthConditionName, Example> = {
  noQuorum: { nodes: [alone, stopped, stopped] },
  noLeader: { nodes: all(electing) },
  notCommitting: { nodes: [serving({ stalledMs: 9000 })] },
  putsRefused: { nodes: all(serving({ refusesPuts: true })) },
  clientsNotServed: { nodes: all(serving({ writesTimeOutForMs: 9000 })) },
  certificatesExpired: expiring(NOW - 1),
  notInService: {
    nodes: all(stopped),
    known: ({ cluster }) => ({ cluster: { ...cluster, lifecycle: 'destroying' } }),
    gaps: ofConsole,
  },
  consoleSlow: { nodes: all(unheard), known: () => ({ isConsoleSlow: true }), gaps: ofConsole },
  silence: { nodes: all(unheard) },
  clientsNotArrived: {
    nodes: all(serving({ standby: { ...closeStandby, stage: 'released', clientsAwaitedMs: 30_000 } })),
    gaps: { record: LASTS },
  },
  frozenByStandby: { nodes: all(serving({ freeze: 'frozen' })), gaps: { record: LASTS } },
  successorMissing: { nodes: all(serving({ freeze: 'replaced', successorSilentMs: 30_000 })), gaps: { record: LASTS } },
  rivalSuccessor: { known: () => ({ replaced: { writable: [], rivals: ['north'] } }), gaps: ofConsole },
  bothSidesWritable: { known: () => ({ replaced: { writable: ['east'] } }), gaps: ofConsole },
  replacedByStandby: { nodes: all(serving({ freeze: 'replaced' })), gaps: { record: LASTS } },
  sourceHasWrites: following({
    stage: 'promoted',
    formerSource: { ...unchangedSource, foundAt: 25, lackedWrites: 20 },
  }),
  sourceWiped: following({ stage: 'promoted', formerSource: { ...unchangedSource, isWiped: true } }),
  sourceWatched: following({ stage: 'promoted', isSourceFrozen: true, isOfEtcd: true }),
  standbyStopped: following({ stop: 'compacted' }),
  standbyOutdated: following({ service: { isCompared: true, outdated: ['backups'], outdatedMs: 60_000 } }),
  standbyLacksReceivers: { nodes: all(serving({ standbysWithoutReceivers: ['west'] })), gaps: { record: LASTS } },
  standbyBehind: following({ lagMs: 60_000 }),
  sourceNotFrozen: following({ stage: 'promoted' }),
  diskFull: under('diskFull'),
  alarmStopsVotes: under('logDiffers'),
  alarmStopsPuts: under('memoryShort'),
  alarmActivated: under('activated'),
  recoveryHeldBack: under('formerQuorum'),
  nodeDown: {
    nodes: [{}, says({ peers: [heardPeer, closedPeer] }), { sample: false, service: { state: 'failed', pid: null } }],
  },
  nodeFrozen: {
    nodes: [
      says({ longSilent: [3], pathFlaws: [{ memberSlot: 3, flaw: 'unread', agoMs: 0 }] }),
      {},
      { sample: false, answeredPid: 103 },
    ],
  },
  nodeStopped: { nodes: third(stopped), gaps: { nodes: SILENT } },
  diskHangs: { nodes: third({ isDiskHanging: true, sample: { writePendingMs: 9000 } }) },
  nodeMissing: {
    nodes: third(unheard),
    known: thirdHost({ foundNodeIds: [] }),
    gaps: { record: UNRECORDED, nodes: SILENT },
  },
  clockBehind: refusing('notYetValid'),
  certificateRefused: refusing('ownCertificate'),
  peerRefused: refusing('refusedByPeer'),
  packetsCorrupted: flawed('corrupted'),
  largePacketsLost: flawed('largePackets'),
  packetsLost: { nodes: [says({ lossyLinks: [{ memberSlot: 3, isProven: true }] })] },
  linksSlow: { nodes: [2, 1].map((memberSlot) => says({ slowLinks: [{ memberSlot, roundTripMs: 600 }] })) },
  nodeCrashing: {
    nodes: third(says({ crashes: { count: 3, withinMs: 80_000, last: 'was killed' } })),
    gaps: { record: 'crashes.ts makes a symptom of every recorded crash.' },
  },
  nodeSilent: { nodes: third(unheard), gaps: { record: UNRECORDED } },
  nodeUnreported: { nodes: third({ sample: false, service: { state: 'unknown' } }), gaps: ofConsole },
  namesUnresolved: under('nameUnresolved'),
  nodeCutOff: { nodes: third(alone) },
  nodeIsolated: { nodes: all(alone) },
  nodeAstray: { nodes: third(electing) },
  nodeStarting: { nodes: third({ sample: false }), gaps: { record: UNRECORDED, nodes: SILENT } },
  nodeStalls: { hasStoodStill: true, gaps: { console: 'It sees `nodeFrozen` while that lasts.', record: 'Likewise.' } },
  linePoor: { nodes: [probing({ 2: 'ok' }), probing({ 1: 'ok' }), probing({ 1: 'dropped', 2: 'dropped' })] },
  portBlocked: { nodes: [probing({ 3: 'dropped' })] },
  alarm: under('snapshotFailed'),
  nodeStarved: {
    nodes: third({
      slowSyncMs: 96,
      sample: {
        eventLoopLagMs: 700,
        shortage: 'cpu',
        slowSyncMs: 96,
        slowSyncPauseMs: 700,
        fsyncLatency: { p50Ms: 96, p99Ms: 96, count: 1 },
        host: { smart, findings: [], isBusy: true },
      },
    }),
  },
  diskSlow: {
    nodes: third({
      slowSyncMs: 3000,
      sample: { slowSyncMs: 3000, fsyncLatency: { p50Ms: 3000, p99Ms: 3000, count: 1 } },
    }),
  },
  nodeUnsupervised: {
    nodes: third({ service: { isUnsupervised: true } }),
    gaps: { record: LASTS, nodes: 'Only the agent sees the supervisor. After a crash, the peers raise `nodeDown`.' },
  },
  nodeUnwatched: { nodes: third({ ...unheard, isHeard: true }) },
  hostBad: {
    nodes: [
      says({
        host: { smart, findings: [{ part: 'array', level: 'bad', subject: 'array md0', text: '', nextStep: '' }] },
      }),
    ],
    gaps: { record: 'replay.ts opens it from the recorded findings, for the host and not for the node.' },
  },
  hostBusy: { nodes: third({ isHostBusy: true, sample: { host: { smart, findings: [], isBusy: true } } }) },
  quotaNearlyFull: {
    nodes: [says({ store: { bytes: 95, quotaBytes: 100 } })],
    gaps: { record: LASTS },
  },
  diskFilling: { nodes: [says({ growth: { disk: filling } })], gaps: { record: LASTS } },
  quotaFilling: { nodes: [says({ growth: { quota: filling } })], gaps: { record: LASTS } },
  clientsImpaired: lockedOut('expired'),
  clientsFail: lockedOut('expired'),
  faultInjected: {
    nodes: [says({ faults: [{ faultId: 'f-00000001', remainingMs: 5000 }] })],
    known: () => ({ faults: [faultExample([[1], [2]])] }),
    gaps: { record: "replay.ts takes faults from the console's own list." },
  },
  unstable: {
    known: () => ({ trends: { slowCommits: null, recurring: ['It had no quorum'] } }),
    gaps: { record: 'recurrence.ts adds up the spells after the judge.', nodes: 'Likewise.' },
  },
  noMargin: { nodes: third(stopped) },
  votersMissing: { nodes: third(stopped) },
  formerMembersRun: {
    known: ({ members }) => ({
      leaving: members.map((one) => ({ ...one, nodeId: 'n-former00', former: { hasStoodDown: false } })),
    }),
    gaps: ofConsole,
  },
  settingsDiffer: {
    nodes: [300, 300, 900].map((electionTimeoutMs) => says({ settings: { heartbeatMs: 50, electionTimeoutMs } })),
    gaps: { record: 'The flight record has no settings.', nodes: "A node's report to its peers has no settings." },
  },
  slowCommits: {
    known: () => ({ trends: { slowCommits: { worstMs: 900 }, recurring: [] } }),
    gaps: {
      record: 'replay.ts adds it from the trend.',
      nodes: "Its thresholds are a console's, and it sends no alert.",
    },
  },
  changeUnfinished: { known: ({ cluster }) => ({ cluster: { ...cluster, lifecycle: 'destroying' } }), gaps: ofConsole },
  backupFailed: backup('backupFailed'),
  backupOverdue: backup('backupOverdue'),
  certificatesExpiring: expiring(NOW + 1000),
  clientCertificateExpiring: presenting(true),
  clientCertificateShortLived: presenting(false),
  clientHoldsMuch: {
    nodes: [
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
    gaps: { record: 'Holders are in the recorded lists, which only explanations read.' },
  },
  limitFailsRequests: {
    nodes: [serving({ limits: [{ client: 'shop', rate: 5, remainingMs: 1000, failed: 9 }] })],
    gaps: { record: 'The audit log has the limits.' },
  },
  clientLimited: {
    nodes: [serving({ limits: [{ client: 'shop', rate: 0, remainingMs: 1000 }] })],
    gaps: { record: 'The audit log has the limits.' },
  },
  limitRefusesClient: { nodes: [serving({ refused: [{ client: 'shop', failure: 'limited' }] })] },
  clientRevoked: lockedOut('revoked'),
};

function recorded(sample: NodeSample) {
  const { serving: report, memberSlot, believedLeader, leaderBallot } = sample;
  return recordedSampleSchema.parse({
    atUnixMs: NOW,
    spanMs: 1000,
    believedLeader,
    leaderBallot,
    hasQuorum: Number(sample.quorumConnected),
    fsyncP50Ms: sample.fsyncLatency.p50Ms,
    longestSyncMs: sample.writePendingMs,
    longestPauseMs: sample.eventLoopLagMs,
    cpuWaitMs: sample.host?.isBusy ? 900 : 0,
    ...clientServiceMetrics(report, memberSlot),
    peers: sample.peers.map((peer) => ({
      ...peer,
      isDiskFull: Number(peer.isDiskFull),
      silentMs: peer.heardMsAgo,
      probe: probeMetricValue(report.probes, peer.memberSlot),
    })),
  });
}

const currentSample = ({ sample, observedAtUnixMs }: NodeObservation) =>
  NOW - observedAtUnixMs < 1000 ? sample : null;

function momentOf(observation: NodeObservation, at: number): ReplayedNodeState {
  const sample = currentSample(observation);
  const { service, answeredPid } = observation;
  const way =
    service.state === 'stopped' || service.state === 'failed' ? service.state : answeredPid === null ? null : 'paused';
  return {
    node: healthyRecording(at + 1),
    sample: sample && recorded(sample),
    isStill: false,
    absence: way && { way, text: '' },
    alarms: sample?.activeAlarms ?? [],
    verdicts: detectorVerdictsSchema.parse(sample ?? {}),
    refusals: sample?.refusals,
    pathFlaws: sample?.pathFlaws,
  };
}

const observers = {
  console: (observed: ObservedCluster) => healthVerdictOf(clusterStatusOf(observed)),
  record: ({ cluster, observations }: ObservedCluster) =>
    judgeHealth({
      cluster,
      atUnixMs: NOW,
      ...recordedHealthEvidence([...observations.values()].map(momentOf), { facts: cluster, cluster: { nodes: [] } }),
    }),
  nodes({ cluster, members, observations }: ObservedCluster, { hasStoodStill }: Example) {
    const samples = [...observations.values()].flatMap((one) => currentSample(one) ?? []);
    return judgeHealth(
      healthEvidenceFromVitals({
        cluster,
        self: 1,
        members: members.map((one) => ({ ...one, role: 'voter' })),
        reports: new Map(samples.map((one) => [one.memberSlot, nodeVitalsOf(one, cluster.electionTimeoutMs)])),
        hasStoodStill: hasStoodStill ?? false,
        atUnixMs: NOW,
      }),
    );
  },
};

it.each(healthConditionNames)('console, recordings and alerts detect the problem %s, except for known gaps', (name) => {
  const example = examples[name];
  const { nodes = [], known, gaps = {} } = example;
  const plain = observedExample({ voters: 3, change: Object.fromEntries(nodes.map((change, at) => [at + 1, change])) });
  const blind = Object.entries(observers).flatMap(([observer, look]) =>
    look({ ...plain, ...known?.(plain) }, example).findings.some(({ condition }) => condition === name) ? [] : observer,
  );
  expect(blind).toEqual(Object.keys(gaps));
  // A node can find that it sees too few peers, but `alertFindingsOf` sends no alert for that.
  const isReportedByNodes = !blind.includes('nodes') && name !== 'silence';
  expect(sendsAlert(name)).toBe(documentedKindsOf(name).incident !== undefined && isReportedByNodes);
});
