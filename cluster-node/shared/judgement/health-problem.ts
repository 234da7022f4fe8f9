/** A health problem is a finding as incidents and alerts store it: with a key, a title, and texts in both tenses. */
import type { AlarmKind } from '../contract/common/alarms.ts';
import { type IncidentKind, isOutage } from '../contract/common/conditions.ts';
import { type WithLastErrors, withLastErrors } from '../contract/common/last-error.ts';
import type { CauseName } from './causes/catalog.ts';
import { isDueToFaults } from './causes/fault-reach.ts';
import { type ConditionOccurrence, lastErrorsOf } from './condition.ts';
import { documentedKindsOf, incidentKindOf } from './documented-kinds.ts';
import { mainCauseOf, realFailureBesideFaults } from './headline.ts';
import { type HealthConditionName, healthConditions, type HealthFinding, type HealthVerdict } from './judge.ts';

interface Affected {
  /** null: the problem is about a host. */
  readonly clusterId: string | null;
  readonly hostId: string | null;
}

interface Words {
  readonly title: string;
  readonly text: string;
}

export interface HealthProblem extends Affected, Words, WithLastErrors {
  /** Identifies the problem's kind and subject. */
  readonly key: string;
  readonly kind: IncidentKind;
  readonly level: 'warn' | 'bad';
  readonly condition: HealthConditionName;
  /** Missing: no cause is known. */
  readonly causeName?: CauseName;
  /** The names of the nodes that have the cause. */
  readonly causeNodes?: readonly string[];
  /** An injected fault accounts for the problem. */
  readonly isDueToFault?: true;
  /** The texts to use once the problem is over. */
  readonly past: Words;
  /** The problem has lasted at least this long when it is first seen. */
  readonly hasLastedMs?: number;
  /** Dates the problem, but does not shorten the wait for an incident or alert. */
  readonly beganMsAgo?: number;
}

export interface ProblemSubject extends Affected {
  /** Unique among the subjects. */
  readonly id: string;
  readonly name: string;
}

/** Every healthy node raises these alarms, so the problem belongs to the member that they are about. */
const ABOUT_PEER: ReadonlySet<AlarmKind> = new Set([
  'peerDisk',
  'peerLog',
  'peerRelease',
  'peerLogDiffers',
  'stateDiffers',
]);

/** A subject has at most one problem of each kind, named after its worst finding. A cause may be any finding of the verdict. */
export function healthProblemsOf(verdict: HealthVerdict, findings = verdict.findings): HealthProblem[] {
  const { cluster, nodes } = verdict.situation;
  const { clusterId, name } = cluster;
  const troubles = new Map<string, HealthProblem>();
  for (const finding of findings) {
    const { condition, part, alarm } = finding;
    const peer = alarm && ABOUT_PEER.has(alarm.kind) && nodes.find(({ memberSlot }) => memberSlot === alarm.memberSlot);
    if (peer && findings.some((one) => one.condition === 'peerRefused' && one.node === peer)) continue;
    const node = peer || finding.node;
    if (documentedKindsOf(condition).incident === undefined) continue;
    const subject = node
      ? { id: node.nodeId, name: `${part ? 'The host of ' : ''}${node.name} of ${name}`, hostId: node.hostId }
      : { id: clusterId, name, hostId: null };
    const trouble = {
      ...healthProblemOf(condition, { ...subject, clusterId }, finding),
      ...causeOf(finding, verdict),
      ...withLastErrors(lastErrorsOf([finding, ...findingsBehind(finding, verdict)])),
    };
    const worse = troubles.get(trouble.key);
    troubles.set(trouble.key, worse ? joined(worse, trouble) : trouble);
  }
  return [...troubles.values()];
}

function causeOf(finding: HealthFinding, verdict: HealthVerdict): Partial<HealthProblem> {
  const behind = causeBehind(finding, verdict);
  const causeName = behind?.diagnosis?.name;
  const alike =
    behind === finding ? [finding] : verdict.findings.filter(({ diagnosis }) => diagnosis?.name === causeName);
  const nodes = [
    ...new Set(causeName ? alike.flatMap(({ diagnosis }) => diagnosis?.nodes ?? []) : [behind?.node ?? []].flat()),
  ];
  return {
    ...(causeName && { causeName, causeNodes: nodes.map(({ name }) => name) }),
    ...(isDueToFaults(verdict.situation.faults, { name: causeName, nodes }) && { isDueToFault: true }),
  };
}

/** The findings that may have led to a finding about the whole cluster. Their errors are shown with it. */
function findingsBehind({ condition }: HealthFinding, { findings, situation }: HealthVerdict): HealthFinding[] {
  const { working } = situation.quorum;
  const atMissingNodes = findings.filter(({ node }) => node && !working.includes(node.memberSlot));
  if (condition === 'noMargin') return atMissingNodes;
  if (!isOutage(incidentKindOf(condition)) && condition !== 'clientsImpaired') return [];
  const affectsClients = (one: HealthFinding) => one.ofClients ?? healthConditions[one.condition].explains;
  return [...atMissingNodes, ...findings.filter(affectsClients)];
}

/** The finding whose diagnosis applies. A finding about the whole cluster is often the effect of one at a node. */
function causeBehind(finding: HealthFinding, verdict: HealthVerdict): HealthFinding | undefined {
  const { findings, situation } = verdict;
  const { condition } = finding;
  if (condition === 'noMargin')
    return (
      realFailureBesideFaults(verdict) ??
      findings.find(({ node }) => node && !situation.quorum.working.includes(node.memberSlot))
    );
  if (condition === 'slowCommits')
    return findings.find((one) => healthConditions[one.condition].explains?.includes('stalled'));
  if (!isOutage(incidentKindOf(condition)) && condition !== 'clientsImpaired') return finding;
  return (
    mainCauseOf(verdict) ??
    findings.find(({ ofClients, diagnosis }) => ofClients && diagnosis && situation.quorum.hasQuorum)
  );
}

export function healthProblemOf(
  condition: HealthConditionName,
  { id, name, ...place }: ProblemSubject,
  found: ConditionOccurrence,
): HealthProblem {
  const { text, part, hasLastedMs, beganMsAgo } = found;
  const { kind, level } = incidentKindOf(condition);
  const titleOf = (says: string) => `${name} ${says}${part ? `: ${part}` : ''}`;
  const [present, past] = healthConditions[condition].says;
  return {
    key: `${kind}/${id}${part ? `/${part}` : ''}`,
    kind,
    level,
    ...place,
    condition,
    title: titleOf(present),
    text: text[0],
    past: { title: titleOf(past), text: text[1] },
    ...(hasLastedMs !== undefined && { hasLastedMs }),
    ...(beganMsAgo !== undefined && { beganMsAgo }),
    ...withLastErrors(lastErrorsOf([found])),
  };
}

function joined(worse: HealthProblem, { text, past, lastErrors }: HealthProblem): HealthProblem {
  const both = { ...worse, ...withLastErrors(worse.lastErrors, lastErrors) };
  if (worse.text === text) return both;
  return { ...both, text: `${worse.text} ${text}`, past: { ...worse.past, text: `${worse.past.text} ${past.text}` } };
}
