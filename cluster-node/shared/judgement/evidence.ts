/**
 * The only input of judge.ts: what an observer knows of a cluster at one point in time. Three adapters make it, from a
 * console's samples, from flight records, and from the reports that nodes pass to each other.
 */
import type { DetectorVerdicts, RepeatedCrashes, ResourceShortage } from '../contract/calls/sample.ts';
import type { ConsoleProbePath } from '../contract/clients/client-service.ts';
import type { FormerSource } from '../contract/clients/former-source.ts';
import type { ClientServiceReport } from '../contract/clients/serving.ts';
import type { CapacitySettings } from '../contract/cluster/cluster-settings.ts';
import type { LinkErrors, NetworkPathProblem, PeerRefusal } from '../contract/cluster/link-problems.ts';
import type { Alarm } from '../contract/common/alarms.ts';
import type { NodeErrorDetails } from '../contract/common/error-kinds.ts';
import type { StorageGrowth } from '../contract/common/growth.ts';
import type { HostFinding } from '../contract/host/host-report.ts';
import type { BackupProblem } from '../contract/services/backups.ts';
import type { NodeLocation } from './causes/diagnosis.ts';
import type { InjectedFault } from './causes/fault-reach.ts';
import { isWriteHanging } from './detectors/slow-disk.ts';

/** What a node says of itself. Lists hold member slots. */
export interface NodeHealthReport
  extends Pick<DetectorVerdicts, 'longSilent' | 'lossyLinks' | 'slowLinks' | 'wasFrozen'> {
  /** 0: none. */
  readonly believedLeader: number;
  readonly leaderBallot: number;
  readonly reachesQuorum: boolean;
  /** The members from which messages arrive. */
  readonly hears: readonly number[];
  /** Members that the node cannot send to, or that have reported a full disk to it. */
  readonly doubts: readonly number[];
  /** No alarm and no injected fault keeps the node from voting. */
  readonly votes: boolean;
  readonly alarms: readonly Alarm[];
  readonly serving: ClientServiceReport;
  readonly refusals?: readonly PeerRefusal[] | undefined;
  readonly pathFlaws?: readonly NetworkPathProblem[] | undefined;
  readonly linkErrors?: LinkErrors;
  readonly crashes?: RepeatedCrashes | undefined;
  readonly store?: { readonly bytes: number; readonly quotaBytes: number | null } | undefined;
  readonly growth?: StorageGrowth | undefined;
  readonly host?: readonly Omit<HostFinding, 'part'>[] | undefined;
}

/** Why a node does not report, and whether it may work all the same. */
export const mayWorkByAbsenceReason = {
  /** The node was stopped on request. */
  stopped: false,
  /** The node's process has ended by itself. */
  exited: false,
  starting: false,
  /** The node's process runs, and does not answer. */
  frozen: false,
  /** The host's report does not include the node. */
  missing: false,
  /** The node's host does not answer the observer. */
  unreachable: true,
  /** The node's host responds, but cannot run the agent. */
  unreported: true,
  /** The observer cannot query the node: its flight record or its report is missing. */
  unrecorded: true,
  /** The observer is still connecting, or is itself too slow to tell. */
  awaited: true,
} as const;
export type AbsenceReason = keyof typeof mayWorkByAbsenceReason;

export interface NodeEvidence extends NodeLocation {
  readonly memberSlot: number;
  readonly nodeId: string;
  readonly report: NodeHealthReport | null;
  /** null: the node reports. */
  readonly absence: AbsenceReason | null;
  /** A sentence with what else is known of the node's absence. */
  readonly absenceText?: string | undefined;
  /** How the node's process ended. */
  readonly exit?: (NodeErrorDetails & { readonly isRestarting: boolean }) | undefined;
  /** A write to the node's log does not complete, according to the node or the leader. */
  readonly isDiskHanging: boolean;
  /** How long the current write to the node's log has been waiting for the disk. */
  readonly syncWaitMs?: number | undefined;
  /** The duration of a sync, while the node's `SlowDiskDetector` reports slow syncs. */
  readonly slowSyncMs?: number | undefined;
  /** The node's host has no CPU time to spare. */
  readonly isHostBusy?: boolean | undefined;
  /** The resource that the node's process is waiting for. */
  readonly shortage?: ResourceShortage | undefined;
  /** The longest recent pause of the node's event loop. */
  readonly pauseMs?: number | undefined;
  /** The node runs without its supervisor. */
  readonly isUnsupervised?: boolean | undefined;
  /** The node is reporting again after its process stalled. */
  readonly hasStoodStill?: boolean;
  /** An injected fault pauses the node, ends it or blocks its disk. */
  readonly isDisabled?: boolean;
}

export interface SlowCommits {
  readonly worstMs: number;
}

/** What Synod itself is doing to the cluster. */
export interface OngoingClusterChange {
  /** `blocking`: the change was interrupted, and other changes are refused until it is continued or abandoned. */
  readonly state: 'running' | 'blocking' | 'interrupted' | 'unapplied' | 'maintenance';
  /** A clause for the headline, such as "a recovery did not finish". */
  readonly clause: string;
  /** The node whose host is in maintenance. */
  readonly nodeId?: string;
}

/** What a console knows of the cluster that has replaced a frozen one. */
export interface SuccessorEvidence {
  readonly name: string;
  readonly state: 'serves' | 'destroyed' | 'unknown';
  /** What it has found out about the frozen cluster. */
  readonly found?: FormerSource | undefined;
  /** It reaches the cluster and has frozen it, although the cluster's own reports may not show that yet. */
  readonly keepsFrozen?: boolean;
}

/** What a console sees of the clusters that this one has replaced, and that this one cannot see itself. */
export interface ReplacedEvidence {
  /** The names of those that accept writes. */
  readonly writable: readonly string[];
  /** The names of other clusters that have replaced them too, and accept writes. */
  readonly rivals?: readonly string[];
  /** The data of its former source. Missing: that is not seen to be frozen. */
  readonly frozen?: FormerSource | undefined;
}

/** Optional fields are known to some observers only. */
export interface HealthEvidence {
  readonly cluster: { readonly clusterId: string; readonly name: string };
  readonly atUnixMs: number;
  /** Member slots. Some may be missing in `nodes`. */
  readonly voters: readonly number[];
  readonly nodes: readonly NodeEvidence[];
  readonly certificatesExpireAtUnixMs?: number | null;
  readonly settings?: CapacitySettings | undefined;
  /** For each setting in which the running nodes differ, a phrase with its values and their nodes. */
  readonly differingSettings?: readonly string[];
  readonly backupTrouble?: BackupProblem | null;
  readonly consolePaths?: readonly ConsoleProbePath[];
  /** The console has recently stalled, so its observations are late. */
  readonly isConsoleSlow?: boolean;
  readonly slowCommits?: SlowCommits | null;
  /** Titles of the recurring problems. */
  readonly recurring?: readonly string[];
  /** The injected faults that are active. */
  readonly faults?: readonly (InjectedFault & { readonly name: string })[];
  /** Names of former members that may still run. */
  readonly formerMembers?: readonly string[];
  readonly successor?: SuccessorEvidence | undefined;
  /** The cluster is meant to serve no clients. Unlike its nodes' reports, this holds while they are down. */
  readonly closedAs?: 'standby' | 'frozen' | undefined;
  readonly replaced?: ReplacedEvidence | undefined;
  readonly change?: OngoingClusterChange | null;
  /** The cluster is not meant to serve yet, or any more. */
  readonly phase?: 'installing' | 'halfInstalled' | 'starting' | 'removing' | undefined;
}

interface StrainFigures extends Partial<DetectorVerdicts> {
  readonly writePendingMs?: number | undefined;
  readonly isHostBusy?: boolean | undefined;
}

/** What holds a node up, by its own figures. Writes also wait for a full disk, but then the node no longer `votes`. */
export function nodeStrainOf(figures: StrainFigures, votes: boolean) {
  const { writePendingMs: syncWaitMs = 0, slowSyncMs, slowSyncPauseMs: pauseMs, shortage, isHostBusy } = figures;
  const isDiskHanging = votes && isWriteHanging(syncWaitMs, slowSyncMs);
  return { isDiskHanging, syncWaitMs, slowSyncMs, pauseMs, shortage: shortage ?? undefined, isHostBusy };
}
