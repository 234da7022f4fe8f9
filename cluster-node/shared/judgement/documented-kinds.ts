/**
 * The documented kinds under which conditions appear in `--json` and in the names of alerts. Several conditions share
 * a kind, so a kind says less than a condition and its cause.
 */
import type { DiagnosisKind, IncidentKind } from '../contract/common/conditions.ts';
import type { HealthConditionName } from './judge.ts';

type Level = 'warn' | 'bad';

interface DocumentedKinds {
  /** In incidents and alerts. Missing: the condition opens neither. */
  readonly incident?: readonly [IncidentKind, Level];
  /** In the diagnoses of a status. Missing: the condition is an effect of others, or a note. */
  readonly diagnosis?: readonly [DiagnosisKind, Level];
}

const table: Readonly<Partial<Record<HealthConditionName, DocumentedKinds>>> = {
  noQuorum: { incident: ['writesStopped', 'bad'] },
  noLeader: { incident: ['writesStopped', 'bad'] },
  notCommitting: { incident: ['writesStopped', 'bad'] },
  putsRefused: { incident: ['writesStopped', 'bad'] },
  clientsNotServed: { incident: ['clientsNotServed', 'bad'] },
  clientsNotArrived: { incident: ['clientsNotServed', 'bad'] },
  frozenByStandby: { incident: ['clientsNotServed', 'bad'] },
  successorMissing: { incident: ['clientsNotServed', 'bad'] },
  certificatesExpired: { incident: ['certificates', 'bad'], diagnosis: ['certificatesExpired', 'bad'] },
  silence: { incident: ['silence', 'warn'] },
  diskFull: { incident: ['alarm', 'bad'], diagnosis: ['diskFull', 'bad'] },
  alarmStopsVotes: { incident: ['alarm', 'bad'], diagnosis: ['alarm', 'warn'] },
  alarmStopsPuts: { incident: ['alarm', 'bad'], diagnosis: ['quotaReached', 'bad'] },
  alarmActivated: { incident: ['alarm', 'bad'], diagnosis: ['alarmActivated', 'bad'] },
  recoveryHeldBack: { incident: ['alarm', 'bad'], diagnosis: ['alarm', 'bad'] },
  nodeDown: { incident: ['nodeDown', 'warn'], diagnosis: ['failed', 'bad'] },
  nodeFrozen: { incident: ['nodeDown', 'warn'], diagnosis: ['frozen', 'bad'] },
  nodeStopped: { diagnosis: ['stopped', 'warn'] },
  diskHangs: { incident: ['nodeDown', 'warn'], diagnosis: ['diskHangs', 'bad'] },
  nodeMissing: { incident: ['nodeDown', 'warn'], diagnosis: ['notReporting', 'bad'] },
  clockBehind: { incident: ['nodeDown', 'warn'], diagnosis: ['cutOff', 'bad'] },
  certificateRefused: { incident: ['nodeDown', 'warn'], diagnosis: ['cutOff', 'bad'] },
  peerRefused: { incident: ['nodeDown', 'warn'], diagnosis: ['cutOff', 'bad'] },
  packetsCorrupted: { incident: ['nodeDown', 'warn'], diagnosis: ['cutOff', 'bad'] },
  largePacketsLost: { incident: ['nodeDown', 'warn'], diagnosis: ['cutOff', 'bad'] },
  packetsLost: { incident: ['nodeDown', 'warn'], diagnosis: ['cutOff', 'bad'] },
  linksSlow: { incident: ['nodeDown', 'warn'], diagnosis: ['cutOff', 'warn'] },
  nodeSilent: { incident: ['nodeDown', 'warn'], diagnosis: ['notReporting', 'bad'] },
  nodeUnreported: { incident: ['nodeDown', 'warn'], diagnosis: ['notReporting', 'bad'] },
  namesUnresolved: { incident: ['alarm', 'bad'], diagnosis: ['alarm', 'warn'] },
  nodeCutOff: { incident: ['nodeDown', 'warn'], diagnosis: ['cutOff', 'bad'] },
  nodeIsolated: { diagnosis: ['cutOff', 'bad'] },
  nodeAstray: { incident: ['nodeDown', 'warn'] },
  nodeStalls: { incident: ['nodeDown', 'warn'] },
  nodeCrashing: { incident: ['nodeDown', 'warn'], diagnosis: ['alarm', 'warn'] },
  linePoor: { diagnosis: ['portBlocked', 'warn'] },
  portBlocked: { diagnosis: ['portBlocked', 'bad'] },
  alarm: { incident: ['alarm', 'bad'], diagnosis: ['alarm', 'warn'] },
  nodeStarved: { diagnosis: ['starved', 'warn'] },
  diskSlow: { diagnosis: ['diskSlow', 'warn'] },
  nodeUnsupervised: { diagnosis: ['alarm', 'warn'] },
  nodeUnwatched: { diagnosis: ['notReporting', 'bad'] },
  hostBad: { incident: ['host', 'bad'] },
  quotaNearlyFull: { incident: ['alarm', 'warn'] },
  diskFilling: { incident: ['growth', 'warn'] },
  bothSidesWritable: { incident: ['standby', 'bad'] },
  rivalSuccessor: { incident: ['standby', 'bad'] },
  sourceHasWrites: { incident: ['standby', 'bad'] },
  sourceWiped: { incident: ['standby', 'warn'] },
  standbyStopped: { incident: ['standby', 'bad'] },
  standbyOutdated: { incident: ['standby', 'warn'] },
  standbyLacksReceivers: { incident: ['standby', 'warn'] },
  standbyBehind: { incident: ['standby', 'warn'] },
  clientsImpaired: { incident: ['clientsImpaired', 'warn'] },
  clientsFail: { diagnosis: ['clientsFail', 'warn'] },
  faultInjected: { diagnosis: ['injectedFault', 'warn'] },
  noMargin: { incident: ['noMargin', 'warn'] },
  settingsDiffer: { diagnosis: ['settingsDiffer', 'warn'] },
  slowCommits: { incident: ['slowCommits', 'warn'] },
  backupFailed: { incident: ['backup', 'warn'] },
  backupOverdue: { incident: ['backup', 'warn'] },
  certificatesExpiring: { incident: ['certificates', 'warn'], diagnosis: ['certificatesExpiring', 'warn'] },
  clientCertificateExpiring: { incident: ['certificates', 'warn'], diagnosis: ['certificatesExpiring', 'warn'] },
  limitFailsRequests: { diagnosis: ['clientsFail', 'warn'] },
  quotaFilling: { incident: ['growth', 'warn'] },
  limitRefusesClient: { incident: ['clientsImpaired', 'warn'] },
  clientRevoked: { incident: ['clientsImpaired', 'warn'] },
};

export const documentedKindsOf = (condition: HealthConditionName): DocumentedKinds => table[condition] ?? {};

/** Throws for a condition that opens no incident. */
export function incidentKindOf(condition: HealthConditionName): { readonly kind: IncidentKind; readonly level: Level } {
  const { incident } = documentedKindsOf(condition);
  if (incident === undefined) throw new Error(`${condition} opens no incident`);
  return { kind: incident[0], level: incident[1] };
}

export const alertNameOf = (kind: IncidentKind) => `Synod${kind.charAt(0).toUpperCase()}${kind.slice(1)}`;
