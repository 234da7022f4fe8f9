/**
 * Turns signs into causes and advice. The status and the alerts find signs in the current state (judge.ts), and
 * post-mortems find them in flight records. Everything that follows from the signs is decided here.
 */
import { formatList } from '../../contract/common/wording.ts';
import { causeCatalog, type CauseName } from './catalog.ts';
import {
  type AdviceTargets,
  type CauseDescription,
  type ClientRemedy,
  type CauseDetails,
  nodeRemedies,
  type RemedyKind,
} from './description.ts';
import { adviceOnError } from './error-advice.ts';

export interface NodeLocation {
  readonly name: string;
  readonly hostId: string;
  readonly hostName?: string | undefined;
  readonly clientPort?: number;
}

export interface CauseSign<Node = NodeLocation> {
  /** undefined: the sign is a symptom with several possible causes. */
  readonly name: CauseName | undefined;
  /** Empty: no host is to blame, or it is unknown which. */
  readonly nodes: readonly Node[];
  readonly details?: CauseDetails | undefined;
  /** Causes that can lead to this occurrence, besides those in the catalog. */
  readonly symptomOf?: readonly CauseName[] | undefined;
}

export interface Diagnosis<Node = NodeLocation> extends CauseSign<Node> {
  readonly name: CauseName;
  /** Several hosts have the cause, so none of them is to blame. */
  readonly isShared?: boolean;
}

/** A node is at fault if this share of the problems is on its links. */
export const NODE_AT_FAULT_LINK_RATIO = 0.85;
/**
 * A single corrupted connection may be chance. The gap between findings can be long, because a corrupted handshake
 * looks like a lost handshake.
 */
export const LINK_CORRUPTION_THRESHOLDS = { minFindings: 2, maxGapMs: 12_000 };

/** The sign of which `one` is a symptom. `signsOf` returns the signs of a cause that cover the time of `one`. */
export function underlyingSignOf<One extends CauseSign>(
  one: One,
  signsOf: (name: CauseName) => readonly One[],
): One | undefined {
  const isAtSamePlace = ({ nodes }: One) =>
    nodes.length === 0 || one.nodes.length === 0 || nodes.some((node) => one.nodes.includes(node));
  const names = [...((one.name && causeCatalog[one.name].symptomOf) ?? []), ...(one.symptomOf ?? [])];
  return names.flatMap(signsOf).find((source) => source !== one && isAtSamePlace(source));
}

/** Marks the diagnosis as shared if several hosts have its cause. `signsOf` returns the signs of a cause at the same time. */
export function diagnose<Node extends NodeLocation>(
  { name, nodes, details }: Diagnosis<Node>,
  signsOf: (name: CauseName) => readonly CauseSign<Node>[],
): Diagnosis<Node> {
  const affected = causeCatalog[name].sharedAdvice ? [...new Set(signsOf(name).flatMap((sign) => sign.nodes))] : [];
  if (new Set(affected.map(({ hostId }) => hostId)).size < 2) return { name, nodes, details };
  return { name, nodes: affected.sort(byName), isShared: true };
}

/** The node that bad links have in common. If there is none, it is unknown which end is at fault, so all are named. */
export function nodesCommonToBadLinks<Node extends NodeLocation>(
  links: readonly { ends: readonly Node[]; weight: number }[],
) {
  const weightOf = (some: typeof links) => some.reduce((sum, { weight }) => sum + weight, 0);
  const all = [...new Set(links.flatMap(({ ends }) => ends))].sort(byName);
  const common = all.filter(
    (node) => weightOf(links.filter(({ ends }) => ends.includes(node))) >= weightOf(links) * NODE_AT_FAULT_LINK_RATIO,
  );
  const nodes = common.length > 0 ? common : all;
  const names = formatList(nodes.map(({ name }) => name));
  if (nodes.length === 1) return { nodes, words: `the links of ${names}` };
  return { nodes, words: `the ${nodes.length === 2 ? 'link' : 'links'} between ${names}` };
}

/** Pass the whole cluster as `members`, because the remedy that checks hosts tests the links between them. */
export function adviceOnDiagnosis(
  { name, nodes, details, isShared }: Diagnosis,
  members: readonly NodeLocation[] = nodes,
) {
  const advise: CauseDescription['advice'] = (isShared && causeCatalog[name].sharedAdvice) || causeCatalog[name].advice;
  return adviceForNodes(
    nodes,
    (places) => adviceOnError({ ...places, ...details }) ?? advise({ ...places, ...details }),
    members,
  );
}

/** For a symptom or a warning that calls for the same step as a cause. */
export const adviceTextOf = (name: CauseName, known: AdviceTargets & CauseDetails) =>
  causeCatalog[name].advice(known)[0];

type PlacedRemedy = { kind: RemedyKind; node?: string; host?: string; hosts?: string[] };

/** Fills a step with the names of these nodes and their hosts. The remedies do not name the cluster. */
export function adviceForNodes(nodes: readonly NodeLocation[], advise: CauseDescription['advice'], members = nodes) {
  const ports = distinct(nodes.flatMap(({ clientPort }) => clientPort?.toString() ?? []));
  const [text, kinds = [], runbook] = advise({
    nodes: formatList(nodes.map(({ name }) => name)) || 'the node',
    hosts: formatList(distinct(nodes.map(hostOf))) || 'the host',
    ports: ports.length > 0 ? `port ${formatList(ports)}` : 'the client port',
  });
  const remedies = kinds.flatMap((kind): (ClientRemedy | PlacedRemedy)[] => {
    if (typeof kind !== 'string') return [kind];
    if (nodeRemedies.some((one) => one === kind))
      return nodes.map((node) => ({ kind, node: node.name, host: hostOf(node) }));
    return [kind === 'checkHosts' ? { kind, hosts: distinct(members.map(hostOf)) } : { kind }];
  });
  return { text, runbook, remedies: [...remedies, ...(runbook ? [{ kind: 'readRunbook', runbook } as const] : [])] };
}

const hostOf = ({ hostName, hostId }: NodeLocation) => hostName ?? hostId;
const distinct = (names: readonly string[]) => [...new Set(names)];
const byName = (a: NodeLocation, b: NodeLocation) => a.name.localeCompare(b.name, 'en', { numeric: true });
