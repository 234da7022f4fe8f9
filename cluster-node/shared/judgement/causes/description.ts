/** What the catalog says about a cause, whoever has found it. */
import type { RefusalReason } from '../../contract/cluster/link-flaws.ts';
import type { AlarmKind } from '../../contract/common/alarms.ts';
import type { ExitReason } from '../../contract/common/exit-codes.ts';
import type { Runbook } from '../../contract/common/runbooks.ts';

/** Lists in words, such as "db1 and db2". */
export type Places = Readonly<Record<'nodes' | 'hosts' | 'ports', string>>;

export const nodeRemedies = ['startNode', 'restartNode', 'replaceNode', 'moveNode', 'showLog', 'showHost'] as const;
type View = 'showStatus' | 'showPlan' | 'showClients' | 'checkHosts';
type ClusterChange = 'applyPlan' | 'healFaults' | 'unwatchPorts' | 'disarmAlarms';
/** Those of the console's remedies that the catalog and the conditions recommend. */
export type RemedyKind = (typeof nodeRemedies)[number] | View | ClusterChange;

/** The first remedy does what the first sentence says. */
export type Step = readonly [text: string, remedies?: readonly RemedyKind[], runbook?: Runbook | undefined];

/** Evidence that makes the advice more specific. A missing field is unknown to the observer. */
export interface Details {
  /** The node is not running now, or is still frozen. */
  readonly isDown?: boolean;
  /** The node reports the problem in an alarm, and keeps running. */
  readonly isAlarm?: boolean;
  /** A disk completes no write. `alone`: the cluster commits with its other disks, so a node can be replaced. */
  readonly hangs?: 'alone' | 'inOutage' | undefined;
  /** The whole host lacks the resource, so a limit on the node is not the reason. */
  readonly isHostShort?: boolean;
  /** The user is known, but lacks a permission. */
  readonly isDenied?: boolean;
  readonly refusal?: RefusalReason | undefined;
  /** The operator who did it. */
  readonly who?: string | undefined;
}

export interface CauseDescription<Name = string> {
  readonly title: string;
  /** At most six words for the title of an incident. `nodes`: "node-1", or "3 nodes". */
  readonly brief: (nodes: string) => string;
  /** The exits and alarms that prove it, each with what follows the node's name. */
  readonly exits?: Readonly<Partial<Record<ExitReason, string>>>;
  readonly alarms?: Readonly<Partial<Record<AlarmKind, string>>>;
  /** If one of these causes is found at the same place and time, it is named instead. */
  readonly symptomOf?: readonly Name[];
  /** Missing: only flight records show the cause, and its rule derives the advice from them. */
  readonly advice?: (known: Places & Details) => Step;
  /** Replaces `advice` if several hosts have the cause at the same time. */
  readonly sharedAdvice?: (places: Places) => Step;
}
