/** The catalog's description of a cause, independent of which observer found it. */
import type { Client } from '../../contract/clients/client-calls.ts';
import type { ClientResource } from '../../contract/clients/resource-use.ts';
import type { ProbePathState } from '../../contract/clients/probes.ts';
import type { CapacitySettings } from '../../contract/cluster/cluster-settings.ts';
import type { PeerRefusalReason } from '../../contract/cluster/link-problems.ts';
import type { AlarmKind } from '../../contract/common/alarms.ts';
import type { NodeErrorDetails } from '../../contract/common/error-kinds.ts';
import type { ExitReason } from '../../contract/common/exit-codes.ts';
import type { Runbook } from '../../contract/common/runbooks.ts';

/** Lists in words, such as "db1 and db2". */
export type AdviceTargets = Readonly<Record<'nodes' | 'hosts' | 'ports', string>>;

export const nodeRemedies = ['startNode', 'restartNode', 'replaceNode', 'moveNode', 'showLog', 'showHost'] as const;
type View = 'showStatus' | 'showPlan' | 'showClients' | 'showAccess' | 'checkHosts';
type ClusterChange =
  'applyPlan' | 'healFaults' | 'unwatchPorts' | 'disarmAlarms' | 'rotateCertificates' | 'recoverCluster';
/** The console's remedies that the catalog and the conditions recommend. */
export type RemedyKind = (typeof nodeRemedies)[number] | View | ClusterChange;
export type ClientRemedy =
  | { readonly kind: 'limitClient' | 'unlimitClient' | 'revokeLeases'; readonly client: string; readonly rate?: number }
  | { readonly kind: 'raiseQuota' | 'raiseSetting'; readonly setting: keyof CapacitySettings; readonly value?: number };

/** What clients ask too much of. A missing field is unknown. */
export interface ClientDemand {
  readonly resource: ClientResource | 'keys' | 'history' | 'requests' | 'requestSize' | 'transactionSize';
  /** The name that selects the responsible client in a limit. */
  readonly client?: string | undefined;
  readonly isLeak?: boolean;
  readonly isConsole?: boolean;
  readonly isEndedByLimit?: boolean;
  /** A rate that would end the problem. Missing or 0: only a block would. */
  readonly rate?: number;
  /** What to change in the client, as "make it …". */
  readonly fix?: string | undefined;
  /** The hosts whose lack of memory has lowered the quota. */
  readonly crowdedHosts?: string;
  readonly settings?: CapacitySettings | undefined;
  readonly apiServers?: readonly Client[];
}

/** Advice with its remedies. The first remedy must carry out the first sentence of `text`. */
export type AdviceStep = readonly [
  text: string,
  remedies?: readonly (RemedyKind | ClientRemedy)[],
  runbook?: Runbook | undefined,
];

/** Evidence that makes the advice more specific. A missing field is unknown to the observer. */
export interface CauseDetails {
  /** The node is not running now, or is still frozen. */
  readonly isDown?: boolean;
  /** The node reports the problem in an alarm, and keeps running. */
  readonly isAlarm?: boolean;
  /**
   * A disk completes no write. `alone`: the cluster commits with its other disks, so the node can be replaced.
   * `earlier`: the disk is not known to hang now.
   */
  readonly hangs?: 'alone' | 'inOutage' | 'earlier' | undefined;
  /** The whole host lacks the resource, so a limit on the node is not the reason. */
  readonly isHostShort?: boolean;
  /** The process was working on one task, and not suspended. */
  readonly isBusy?: boolean;
  /** Nothing could be read from the host, so its own state is unknown. */
  readonly isHostUnknown?: boolean;
  /** Too few nodes may remain for a quorum. Replacing a node needs one. */
  readonly isMajorityLost?: boolean;
  /** The quorum needs the node, because another node's log differs. */
  readonly isNeeded?: boolean;
  /** The node has left the cluster since. */
  readonly isRemoved?: boolean | undefined;
  readonly isOver?: boolean;
  /** The title of an injected fault that began at the same time. */
  readonly fault?: string | undefined;
  /** The error, exit or alarm that the node reported; see error-advice.ts. */
  readonly error?: NodeErrorDetails & { readonly alarm?: AlarmKind };
  /** How probes of the client port fail. */
  readonly probe?: ProbePathState | undefined;
  /** The step for the error that clients get; see refusals.ts. */
  readonly step?: AdviceStep | undefined;
  readonly refusal?: PeerRefusalReason | undefined;
  readonly demand?: ClientDemand | undefined;
  /** The name of the limit that refuses or delays requests. null: its name is unknown. */
  readonly limit?: string | null;
  /** The lock has never changed hands, so its holder may be meant to keep it. */
  readonly mayBePrimary?: boolean;
  /** The operator or client who did it. */
  readonly who?: string | undefined;
}

export interface CauseDescription<Name = string> {
  readonly title: string;
  /** At most six words for the title of an incident. `nodes`: "node-1", or "3 nodes". */
  readonly brief: (nodes: string) => string;
  /** The exits and alarms that prove this cause, each with the phrase that follows the node's name. */
  readonly exits?: Readonly<Partial<Record<ExitReason, string>>>;
  readonly alarms?: Readonly<Partial<Record<AlarmKind, string>>>;
  /** Somebody or Synod does this on purpose. If it begins after an effect, it is a remedy. */
  readonly isAct?: true;
  /** If one of these causes is found at the same place and time, it is named instead. */
  readonly symptomOf?: readonly Name[];
  readonly advice: (known: AdviceTargets & CauseDetails) => AdviceStep;
  /** Replaces `advice` if several hosts have the cause at the same time. */
  readonly sharedAdvice?: (places: AdviceTargets) => AdviceStep;
}
