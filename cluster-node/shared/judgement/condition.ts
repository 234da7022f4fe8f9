/** What a row of the table of conditions has, and what its rule sees and returns. */
import type { Alarm } from '../contract/common/alarms.ts';
import type { ClientFinding, ClientService } from '../contract/clients/client-service.ts';
import type { DiagnosisKind, IncidentKind } from '../contract/common/conditions.ts';
import type { Runbook } from '../contract/common/runbooks.ts';
import type { CauseName } from './causes/catalog.ts';
import type { Places, RemedyKind } from './causes/description.ts';
import type { Sign } from './causes/diagnosis.ts';
import type { Evidence, NodeEvidence } from './evidence.ts';
import type { RefusedLink } from './peer-refusals.ts';
import type { Quorum } from './quorum.ts';

/** The evidence, with the conclusions that most rules need. */
export interface Situation extends Evidence {
  readonly quorum: Quorum;
  readonly clients: ClientService;
  readonly refusedLinks: readonly RefusedLink[];
  /** Member slots. */
  readonly poorlyConnected: readonly number[];
}

export type Tenses = readonly [present: string, past: string];

/** One occurrence of a condition. */
export interface Occurrence {
  /** Whole sentences. */
  readonly text: Tenses;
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
  readonly sign?: Partial<Sign<NodeEvidence>> | undefined;
  readonly alarm?: Alarm;
  readonly ofClients?: ClientFinding;
}

type Level = 'warn' | 'bad';

export interface Condition {
  readonly rule: (situation: Situation) => readonly Occurrence[];
  /** What it makes of the cluster's health and the exit code. Only outages are `bad`, and only they page. */
  readonly health: 'bad' | 'unknown' | 'warn' | 'note';
  /** What follows the subject's name while the condition holds, and afterwards. */
  readonly says: Tenses;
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
  readonly advice?: (places: Places) => string;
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

type Maybe = Occurrence | false | null | undefined;

/** The rule of a condition that a cluster has or has not. */
export function ofCluster(find: (situation: Situation) => Maybe): Condition['rule'] {
  return (situation) => {
    const found = find(situation);
    return found ? [found] : [];
  };
}

/** The rule of a condition that each node has or has not. */
export function ofNode(find: (node: NodeEvidence, situation: Situation) => Maybe): Condition['rule'] {
  return (situation) => {
    const all: Occurrence[] = [];
    for (const node of situation.nodes) {
      const found = find(node, situation);
      if (found) all.push({ ...found, node });
    }
    return all;
  };
}

export function said(present: string, past: string): Occurrence {
  return { text: [present, past] };
}

/** For words that exist only in the present tense. */
export function quoted(text: string): Occurrence {
  return said(text, `The report was: “${text}”`);
}

export function nameIn({ nodes }: Pick<Evidence, 'nodes'>): (memberSlot: number) => string {
  return (slot) => nodes.find(({ memberSlot }) => memberSlot === slot)?.name ?? `member ${slot}`;
}
