/** What a row of the table of conditions has, and what its rule sees and returns. */
import type { Alarm } from '../contract/common/alarms.ts';
import type { ClientFinding, ClientServiceStatus } from '../contract/clients/client-service.ts';
import type { Runbook } from '../contract/common/runbooks.ts';
import type { LocatedError } from '../contract/common/last-error.ts';
import type { CauseName } from './causes/catalog.ts';
import type { AdviceTargets, RemedyKind } from './causes/description.ts';
import type { CauseSign } from './causes/diagnosis.ts';
import type { HealthEvidence, NodeEvidence } from './evidence.ts';
import type { RefusedLink } from './peer-refusals.ts';
import type { QuorumStatus } from './quorum.ts';

/** The evidence, with the conclusions that most rules need. */
export interface ClusterSituation extends HealthEvidence {
  readonly quorum: QuorumStatus;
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
  /** Missing: the occurrence is about the cluster. */
  readonly node?: NodeEvidence;
  /** Distinguishes occurrences at the same node, such as those of different drives. */
  readonly part?: string;
  /** Replaces the row's headline. */
  readonly headline?: string;
  /** The occurrence has lasted at least this long when it is first seen. */
  readonly hasLastedMs?: number;
  /** Dates the occurrence. Unlike `hasLastedMs`, it does not shorten the wait for an incident or alert. */
  readonly beganMsAgo?: number;
  /** The occurrence is too minor to affect the cluster's health. */
  readonly isSlight?: boolean;
  /** What the evidence shows about its cause. Default: the row's `cause`, at `node`. */
  readonly sign?: Partial<CauseSign<NodeEvidence>> | undefined;
  /** The last error as it was seen, which every reader shows; see last-error.ts. */
  readonly lastError?: string | undefined;
  readonly alarm?: Alarm;
  readonly ofClients?: ClientFinding;
}

export interface HealthCondition {
  readonly rule: (situation: ClusterSituation) => readonly ConditionOccurrence[];
  /** The condition's effect on the cluster's health and the exit code. Only outages are `bad`, and only they page. */
  readonly health: 'bad' | 'unknown' | 'warn' | 'note';
  /** The phrases that follow the subject's name, while the condition holds and after it has ended. */
  readonly says: PresentAndPastText;
  /**
   * How the headline begins if this is the worst finding. Missing: writes work, and the headline names the condition as
   * a cause.
   */
  readonly headline?: string;
  /** The client failures of which this condition is the main cause while a quorum works. */
  readonly explains?: readonly ClientFinding['kind'][];
  /** A status omits this text, because it describes the subject (such as the quorum or the clients) elsewhere. */
  readonly isSummary?: true;
  /** The cause that the condition proves. Missing: it is a symptom, unless an occurrence has a `sign`. */
  readonly cause?: CauseName;
  readonly symptomOf?: readonly CauseName[];
  /**
   * What to do while no cause is known; the text must not guess a cause. The first of `remedies` must carry out its
   * first sentence.
   */
  readonly advice?: (places: AdviceTargets) => string;
  readonly remedies?: readonly RemedyKind[];
  readonly runbook?: Runbook;
  /** The condition sends an alert after this many times the configured delay. Missing: `ifPlanned` decides. */
  readonly alertAfterUnits?: number;
  /**
   * How the condition counts during a planned operation. `expected`: ignored. `harmlessIfIdle`: ignored unless the
   * cluster has clients. Missing: as at any other time.
   */
  readonly ifPlanned?: 'expected' | 'harmlessIfIdle';
}

type Maybe = ConditionOccurrence | false | null | undefined;

/** Builds a rule that is evaluated once for the whole cluster. */
export function clusterHealthRule(find: (situation: ClusterSituation) => Maybe): HealthCondition['rule'] {
  return (situation) => {
    const found = find(situation);
    return found ? [found] : [];
  };
}

/** Builds a rule that is evaluated for each node. */
export function nodeHealthRule(
  find: (node: NodeEvidence, situation: ClusterSituation) => Maybe,
): HealthCondition['rule'] {
  return (situation) => {
    const all: ConditionOccurrence[] = [];
    for (const node of situation.nodes) {
      const found = find(node, situation);
      if (found) all.push({ ...found, node });
    }
    return all;
  };
}

export function conditionOccurrence(present: string, past: string): ConditionOccurrence {
  return { text: [present, past] };
}

/** Builds an occurrence from a text that has no past-tense form. */
export function tenselessOccurrence(text: string): ConditionOccurrence {
  return conditionOccurrence(text, `The report was: “${text}”`);
}

export function lastErrorsOf(occurrences: readonly ConditionOccurrence[]): LocatedError[] {
  return occurrences.flatMap(({ lastError, node }) =>
    lastError ? { nodes: node ? [node.name] : [], text: lastError } : [],
  );
}

export function nodeNameLookup({ nodes }: Pick<HealthEvidence, 'nodes'>): (memberSlot: number) => string {
  return (slot) => nodes.find(({ memberSlot }) => memberSlot === slot)?.name ?? `member ${slot}`;
}
