/** A trouble is a condition that holds for a cluster, a node or a host at one moment. */
import { type ConditionName, conditions, type IncidentKind } from '../contract/conditions.ts';

interface Affected {
  /** null: it is about a host. */
  readonly clusterId: string | null;
  readonly hostId: string | null;
}

interface Words {
  readonly title: string;
  readonly text: string;
}

export interface Trouble extends Affected, Words {
  /** Names its kind and its subject. */
  readonly key: string;
  readonly kind: IncidentKind;
  readonly level: 'warn' | 'bad';
  readonly condition: ConditionName;
  /** Its words once it is over. */
  readonly past: Words;
  /** It has lasted at least this long when it is first seen. */
  readonly hasLastedMs?: number;
}

export interface Subject extends Affected {
  /** Tells it from the other subjects. */
  readonly id: string;
  readonly name: string;
}

export type Tenses = readonly [present: string, past: string];

export function troubleOf(
  condition: ConditionName,
  { id, name, ...place }: Subject,
  [text, pastText]: Tenses,
): Trouble {
  const { kind, level, says } = conditions[condition];
  const past = { title: `${name} ${says[1]}`, text: pastText };
  return { key: `${kind}/${id}`, kind, level, ...place, condition, title: `${name} ${says[0]}`, text, past };
}

/** For what a node or another judgement has said in the present tense. */
export function quoted(text: string): Tenses {
  return [text, `The report was: “${text}”`];
}

interface Cluster {
  readonly clusterId: string;
  readonly name: string;
}

export function clusterSubject({ clusterId, name }: Cluster): Subject {
  return { id: clusterId, name, clusterId, hostId: null };
}

export function nodeSubject(node: { nodeId: string; name: string; hostId: string | null }, cluster: Cluster): Subject {
  return {
    id: node.nodeId,
    name: `${node.name} of ${cluster.name}`,
    clusterId: cluster.clusterId,
    hostId: node.hostId,
  };
}
