/**
 * The desired state of a cluster and all observations of it at one point in time. This is the only input of this
 * folder: health, views and consequences are pure functions of it. Observations older than `MAX_OBSERVATION_AGE_MS` do
 * not count as current, so that state is unknown.
 */

import type { NodeSample, ServiceState } from '../../../../cluster-node/shared/contract/calls/sample.ts';
import type { ConsoleProbePath } from '../../../../cluster-node/shared/contract/clients/client-service.ts';
import type { NodeAddresses } from '../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import type {
  HealthEvidence,
  ReplacedEvidence,
  SuccessorEvidence,
} from '../../../../cluster-node/shared/judgement/evidence.ts';
import type { NodeStop } from '../../../contract/model/authors.ts';
import type { HostFacts } from '../../../contract/model/host-facts.ts';
import type { HostNetwork } from '../../../contract/model/host-network.ts';
import type { Labelled } from '../../../contract/model/labels.ts';
import { type Failure, type FaultView, mayBeActiveFault } from '../../../contract/model/model.ts';
import type { UpgradeNeed } from '../../migrations/minimum-release.ts';
import type { LoggedOperation } from '../../state/audit/pure/cluster-log.ts';
import type { ClusterTlsKeysState } from '../../state/certificates/pure/keys-state.ts';
import type { ReseededCluster } from '../../state/store/pure/reseed-states.ts';
import type { StoredCluster, StoredHost, StoredMember, UnfinishedChange } from '../../state/store/records.ts';

/** Maximum age of a current observation, in milliseconds. Samples arrive once a second. */
export const MAX_OBSERVATION_AGE_MS = 3000;

type Named = Pick<StoredMember, 'nodeId' | 'memberSlot' | 'name' | 'hostId' | 'peerPort' | 'clientPort'>;

/** The desired state of a member. A `StoredMember` fits. */
export interface DesiredMember
  extends NodeAddresses,
    Named,
    Pick<StoredMember, 'former' | 'isAbandoned' | 'formerAddresses'> {
  /** null or missing: the installation mode's default folder. */
  readonly dataFolder?: string | null | undefined;
  /** The node's data is being moved to another folder. */
  readonly moving?: { readonly to: string | null } | null;
}

/** The desired state of a cluster. A `StoredCluster` fits. */
export type DesiredCluster = ReseededCluster &
  Omit<StoredCluster, 'runtimeVersion' | 'releaseVersion' | 'founders' | keyof ReseededCluster>;

/** Named as in the history. */
export type ClientRates = Readonly<
  Record<`${'calls' | 'failedCalls' | 'refusedHandshakes' | 'clientReceiveBytes' | 'clientSendBytes'}PerSecond`, number>
>;

/** The last observation of a node, even if it is old. */
export interface NodeObservation {
  readonly service: ServiceState;
  /** null: the node did not answer when its host was sampled. */
  readonly sample: NodeSample | null;
  /** Process id of the last answer. null: no answer since the engine started. */
  readonly answeredPid: number | null;
  /** On the engine's clock. */
  readonly observedAtUnixMs: number;
  /** Computed from two samples of the same process. null: unknown. */
  readonly writesPerSecond: number | null;
  /** Computed like `writesPerSecond`. Omitted if unknown. */
  readonly clientRates?: ClientRates;
  readonly isHostBusy?: true;
}

export interface ObservedHostConnection extends Labelled {
  readonly name: string;
  /** true: the agent on this host is connected. */
  readonly agentConnected: boolean;
  /** The SSH login succeeded, and the host's agent is starting or has sent no sample yet. */
  readonly isAgentStarting?: boolean;
  /** Why the agent is not connected, if known. */
  readonly failure?: Failure | null;
  /** The nodes that the agent finds there. null or missing: unknown. */
  readonly foundNodeIds?: readonly string[] | null;
  /** As last gathered. */
  readonly facts?: Pick<HostFacts, 'user' | 'serviceManager'> | null;
}

export type FleetHost = HostNetwork & Pick<StoredHost, 'hostId' | 'name' | 'address' | 'port'>;

/** Trends from the open incidents that a single observation does not show. */
export type IncidentTrends = Required<Pick<HealthEvidence, 'slowCommits' | 'recurring'>> & {
  readonly causes?: readonly { readonly incidentId: number; readonly name: string; readonly text: string }[];
};

/** What the hosts show of the work of other consoles. */
export interface OtherConsoleActivity {
  /** Why this console cannot import the record on the hosts. */
  readonly behind?: Failure | undefined;
  /** The operation for which another console holds the lock. */
  readonly runningElsewhere?: { readonly title: string; readonly who: string } | undefined;
  /** All hosts have answered, and none has a record of the cluster. */
  readonly hasNoRecord?: boolean | undefined;
}

export interface ObservedCluster extends OtherConsoleActivity {
  readonly nowUnixMs: number;
  readonly cluster: DesiredCluster;
  /** Set if the cluster's nodes run a release that this console does not observe. */
  readonly upgrade?: UpgradeNeed | null;
  /** Sorted by member slot. */
  readonly members: readonly DesiredMember[];
  /** Keyed by host id. */
  readonly hosts: ReadonlyMap<string, ObservedHostConnection>;
  /** All hosts of this console, also those without a node. */
  readonly fleet?: readonly FleetHost[];
  /** Keyed by node id; a node that was never seen is absent. */
  readonly observations: ReadonlyMap<string, NodeObservation>;
  /** All faults of this cluster, including ended ones. */
  readonly faults: readonly FaultView[];
  /** Since when the leader has its current ballot, on the engine's clock. null: unknown. */
  readonly leaderSinceUnixMs: number | null;
  /** The paths from this console to the client ports. */
  readonly consoleProbes?: readonly ConsoleProbePath[];
  /** The title of the change that this or another console is making. */
  readonly runningChange?: string | undefined;
  /** Who makes that change. undefined: this console's owner. */
  readonly runningChangeBy?: string | undefined;
  /** The operations of all consoles, oldest first. */
  readonly operations?: readonly LoggedOperation[];
  /** Who has stopped nodes on purpose, by node id. */
  readonly stops?: ReadonlyMap<string, NodeStop>;
  /** What the runner has stored of the changes that have not succeeded, newest first. */
  readonly storedChanges?: readonly UnfinishedChange[];
  /** When a restore rehearsal of this console found damaged or missing files. */
  readonly backupDamageFoundAtUnixMs?: number | undefined;
  /** Up to when the backup destination had all writes, when this console last heard of it. */
  readonly recoveryPointUnixMs?: number | undefined;
  /** Missing: no cluster that this console knows has replaced this one. */
  readonly successor?: SuccessorEvidence | undefined;
  /** Missing: this cluster has replaced none that this console knows. */
  readonly replaced?: ReplacedEvidence | undefined;
  /** This console's own process has recently stalled. */
  readonly isConsoleSlow?: boolean;
  readonly trends?: IncidentTrends | undefined;
  /** This console is creating the cluster. */
  readonly isNew?: boolean;
  /** When the first certificate expires. null: unknown. */
  readonly certificatesExpireAtUnixMs: number | null;
  /** null or missing: there are no keys yet, or they cannot be read. */
  readonly keys?: ClusterTlsKeysState | null;
  /** Members that the cluster has removed, but whose files are still on their hosts. */
  readonly leaving: readonly DesiredMember[];
}

const obstacles: ReadonlySet<string> = new Set([
  'notStarted',
  'wrongVersion',
  'badAnswer',
  'sudoPasswordNeeded',
  'sudoRefused',
]);

/** True for a failure that stops a reachable host from reporting on its nodes until somebody fixes it. */
export function isBlockingFailure({ kind }: Failure): boolean {
  return obstacles.has(kind);
}

/** Faults that may be active now. */
export function possiblyActiveFaults(faults: readonly FaultView[]): FaultView[] {
  return faults.filter(mayBeActiveFault);
}
