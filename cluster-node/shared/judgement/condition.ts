/** What a row of the table of conditions has, and what its rule sees and returns. */
import type { Alarm } from '../contract/common/alarms.ts';
import type { ClientFinding, ClientServiceStatus } from '../contract/clients/client-service.ts';
import type { DiagnosisKind, IncidentKind } from '../contract/common/conditions.ts';
import type { Runbook } from '../contract/common/runbooks.ts';
import type { CauseName } from './causes/catalog.ts';
import type { AdviceTargets, RemedyKind } from './causes/description.ts';
import type { CauseSign } from './causes/diagnosis.ts';
import type { HealthEvidence, NodeEvidence } from './evidence.ts';
import type { RefusedLink } from './peer-refusals.ts';
import type { Quorum } from './quorum.ts';

/** The evidence, with the conclusions that most rules need. */
export interface ClusterSituation extends HealthEvidence {
  readonly quorum: Quorum;
  readonly clients: ClientServiceStatus;
  readonly refusedLinks: readonly RefusedLink[];
  /** Member slots. */
  readonly poorlyConnected: readonly number[];
}

export type PresentAndPastText = readonly [present: string, past: string];

/** One occurrence of a condition. */
export interface ConditionOccurrence {
  /** Whole sentences. */
  readonly text: PresentAndPastText;
  /** Missing: it is about the cluster. */
  readonly node?: NodeEvidence;
  /** Tells it from other occurrences at the same node, as one drive from another. */
  readonly part?: string;
  /** Replaces the row's headline. */
  readonly headline?: string;
  /** It has lasted at least this long when it is first seen. */
  readonly hasLastedMs?: number;
  /** It is too slight to count for the health. */
  readonly isSlight?: boolean;
  /** What the evidence shows about its cause. Default: the row's `cause`, at `node`. */
  readonly sign?: Partial<CauseSign<NodeEvidence>> | undefined;
  readonly alarm?: Alarm;
  readonly ofClients?: ClientFinding;
}

type Level = 'warn' | 'bad';

export interface HealthCondition {
  readonly rule: (situation: ClusterSituation) => readonly ConditionOccurrence[];
  /** What it makes of the cluster's health and the exit code. Only outages are `bad`, and only they page. */
  readonly health: 'bad' | 'unknown' | 'warn' | 'note';
  /** What follows the subject's name while the condition holds, and afterwards. */
  readonly says: PresentAndPastText;
  /** How the headline begins if this is the worst finding. Missing: writes work, and it is named as a cause. */
  readonly headline?: string;
  /** The failures of clients that it is the main cause of while a quorum works. */
  readonly explains?: readonly ClientFinding['kind'][];
  /** A status describes its subject elsewhere, as it does the quorum and the clients, and leaves out this text. */
  readonly isSummary?: true;
  /** The cause that it proves. Missing: it is a symptom, unless an occurrence has a `sign`. */
  readonly cause?: CauseName;
  readonly symptomOf?: readonly CauseName[];
  /** What to do while no cause is known, so it must not guess one. The first remedy does what the first sentence says. */
  readonly advice?: (places: AdviceTargets) => string;
  /** Replaces `advice` in an alert, whose sender knows less than a console. */
  readonly alertAdvice?: string;
  readonly remedies?: readonly RemedyKind[];
  readonly runbook?: Runbook;
  /** Its released kind and level in incidents and alerts. Missing: it opens none. */
  readonly incident?: readonly [IncidentKind, Level];
  /** It must last this many times the configured wait before it sends an alert. Missing: `ifPlanned` decides. */
  readonly alertAfterUnits?: number;
  /** Nodes of earlier releases drop an alert whose condition they do not know, so it travels under this name. */
  readonly formerly?:
    | 'certificatesExpiring'
    | 'alarm'
    | 'alarmStopsVotes'
    | 'alarmStopsPuts'
    | 'nodeCutOff'
    | 'nodeFrozen';
  /** Its released kind and level among the diagnoses of a status. Missing: it is an effect of others, or a note. */
  readonly diagnosis?: readonly [DiagnosisKind, Level];
  /**
   * What it means during an operation that was planned. `expected`: nothing. `harmlessIfIdle`: nothing, unless the
   * cluster has clients. Missing: as much as at any other time.
   */
  readonly ifPlanned?: 'expected' | 'harmlessIfIdle';
}

type Maybe = ConditionOccurrence | false | null | undefined;

/** The rule of a condition that a cluster has or has not. */
export function clusterRule(find: (situation: ClusterSituation) => Maybe): HealthCondition['rule'] {
  return (situation) => {
    const found = find(situation);
    return found ? [found] : [];
  };
}

/** The rule of a condition that each node has or has not. */
export function nodeRule(find: (node: NodeEvidence, situation: ClusterSituation) => Maybe): HealthCondition['rule'] {
  return (situation) => {
    const all: ConditionOccurrence[] = [];
    for (const node of situation.nodes) {
      const found = find(node, situation);
      if (found) all.push({ ...found, node });
    }
    return all;
  };
}

export function occurrence(present: string, past: string): ConditionOccurrence {
  return { text: [present, past] };
}

/** For words that exist only in the present tense. */
export function quotedOccurrence(text: string): ConditionOccurrence {
  return occurrence(text, `The report was: “${text}”`);
}

export function nodeNameLookup({ nodes }: Pick<HealthEvidence, 'nodes'>): (memberSlot: number) => string {
  return (slot) => nodes.find(({ memberSlot }) => memberSlot === slot)?.name ?? `member ${slot}`;
}
