/** Converts health findings to diagnoses: what is wrong, where, and what to do. Equal problems are merged. Pure. */
import { diagnosisKinds } from '../../../../cluster-node/shared/contract/common/conditions.ts';
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { isDueToFaults } from '../../../../cluster-node/shared/judgement/causes/fault-reach.ts';
import { documentedKindsOf } from '../../../../cluster-node/shared/judgement/documented-kinds.ts';
import { describeFindingCause, conditionPhrase } from '../../../../cluster-node/shared/judgement/headline.ts';
import {
  type HealthConditionName,
  healthConditions,
  type HealthFinding,
  isCausedByChange,
} from '../../../../cluster-node/shared/judgement/judge.ts';
import { peerRefusalConditions } from '../../../../cluster-node/shared/judgement/link-conditions.ts';
import type { Diagnosis } from '../../../contract/model/diagnoses.ts';
import {
  type Advice,
  advice,
  joinAdvice,
  remediesOf,
  seeLogAdvice,
  adviceText,
} from '../../state/failures/pure/advice.ts';
import { hasClientFault, isInjectedFailure } from './clients-view.ts';
import { type ClusterStatus, hostNameOf, memberById } from './cluster-status.ts';
import type { MemberStatus } from './member-status.ts';
import {
  adviceForFinding,
  adviceWhileCutOff,
  adviceWhileDown,
  adviceWhileMissing,
  adviceWhileStarved,
  adviceWhileUnreported,
} from './next-steps.ts';
import { isCutByFault, type ReasonPhrase, memberFailureReason, toSentence } from './node-words.ts';
import { possiblyActiveFaults } from './observed-cluster.ts';
import { healthVerdictOf } from './verdict.ts';

/** A finding at a node, with what only the console knows of it. */
interface AtNode {
  readonly condition: HealthConditionName;
  readonly member: MemberStatus;
  /** What follows the names of the nodes. */
  readonly reason: ReasonPhrase;
  /** Missing for an injected fault. */
  readonly finding?: HealthFinding;
  /** More specific than the catalog's advice, because of evidence that only a console has. */
  readonly advice: Advice | null;
}

export function diagnosesOf(status: ClusterStatus): Diagnosis[] {
  if (status.isNew || status.cluster.lifecycle === 'destroying') return [];
  const findings = healthVerdictOf(status).findings.filter(({ condition }) => documentedKindsOf(condition).diagnosis);
  const atNodes = findings.flatMap((finding) => atNode(finding, status) ?? []);
  const groups = Map.groupBy(
    atNodes,
    ({ condition, reason, finding }) => `${condition} ${finding?.diagnosis?.name} ${reason.many}`,
  );
  const undos = ofFailedUndos(status);
  const areFaultsReported =
    atNodes.some(({ condition }) => condition === 'faultInjected') ||
    undos.length === possiblyActiveFaults(status.faults).length;
  const ofCluster = findings.filter(
    ({ node, condition }) => !node && !(condition === 'faultInjected' && areFaultsReported),
  );
  return [
    ...[...groups.values()].map((group) => together(group, status)),
    ...undos,
    ...ofCluster.map((finding) => atCluster(finding, status)),
  ].sort((a, b) => diagnosisKinds.indexOf(a.kind) - diagnosisKinds.indexOf(b.kind));
}

/** null: the finding is not about a member, or a running change has caused it. */
function atNode(finding: HealthFinding, status: ClusterStatus): AtNode | null {
  const { condition, node, alarm } = finding;
  const member = memberById(status, node?.nodeId);
  if (
    member === undefined ||
    member.standing === 'outside' ||
    isCausedByChange(finding, healthVerdictOf(status).situation)
  )
    return null;
  // A node cannot distinguish an injected fault from a real failure, so its own message would mislead.
  const injected = injectedReason(finding, member, status);
  if (injected !== null) return { condition: 'faultInjected', member, reason: injected, advice: null };
  if (alarm) return { condition, finding, member, reason: reasonIn(finding), advice: null };
  const works = status.working.includes(member.memberSlot) || finding.ofClients !== undefined;
  const reason =
    works ||
    condition in peerRefusalConditions ||
    condition === 'nodeCrashing' ||
    condition === 'nodeCutOff' ||
    condition === 'nodeStarved' ||
    condition === 'diskSlow'
      ? reasonIn(finding)
      : memberFailureReason(member, status);
  return { condition, finding, member, reason, advice: ownAdvice(finding, member, status) };
}

const hasLostContact = (condition: HealthConditionName) => condition === 'nodeCutOff' || condition === 'nodeIsolated';

function injectedReason(
  { condition, node, diagnosis: cause }: HealthFinding,
  member: MemberStatus,
  status: ClusterStatus,
): ReasonPhrase | null {
  const by = (what: string) => ({ one: `is ${what} by an injected fault`, many: `are ${what} by an injected fault` });
  if (node?.isDisabled && member.fresh) return memberFailureReason(member, status);
  if (condition === 'portBlocked') return hasClientFault(member, status) ? by('cut off from clients') : null;
  if (hasLostContact(condition)) return isCutByFault(member, status) ? by('cut off') : null;
  const isInjected =
    cause && isDueToFaults(healthVerdictOf(status).situation.faults, { ...cause, nodes: node ? [node] : [] });
  return (condition === 'diskSlow' || condition === 'nodeStarved') && isInjected ? by('slowed') : null;
}

function reasonIn(finding: HealthFinding): ReasonPhrase {
  const { alarm, condition, text } = finding;
  const { cause } = healthConditions[condition];
  if (alarm && (cause === 'alarmRaised' || cause === 'recoveryUnfinished' || cause === 'nameUnresolved'))
    return { one: `reports: ${alarm.text}`, many: `report: ${alarm.text}` };
  const more = alarm || condition === 'nodeCutOff' ? '' : `: ${text[0].charAt(0).toLowerCase()}${text[0].slice(1)}`;
  return { one: `${conditionPhrase(finding, 1)}${more}`, many: `${conditionPhrase(finding, 2)}${more}` };
}

function ownAdvice(
  { condition, node, diagnosis: cause }: HealthFinding,
  member: MemberStatus,
  status: ClusterStatus,
): Advice | null {
  if (condition === 'nodeMissing') return adviceWhileMissing(status, member);
  if (node?.absence === 'exited' || node?.absence === 'stopped')
    return (
      adviceWhileDown(status, member, member.service?.exitReason) ??
      (!cause && member.service?.state === 'restarting'
        ? seeLogAdvice({ cluster: status.cluster.name, node: member.name })
        : null)
    );
  if (hasLostContact(condition) || condition in peerRefusalConditions) return adviceWhileCutOff(status, member);
  if (cause) return null;
  if (member.fresh && node?.absence) return adviceWhileStarved(status, member);
  return member.fresh ? null : adviceWhileUnreported(status, member);
}

function together(group: readonly AtNode[], status: ClusterStatus): Diagnosis {
  const [{ condition, reason, finding }] = group as [AtNode];
  const members = [...new Set(group.map(({ member }) => member))];
  const { nodes, hosts } = placesOf(members, status);
  const own = new Map(group.flatMap((one) => (one.advice ? [[adviceText(one.advice), one.advice]] : [])));
  const others = group.filter((one) => one.advice === null).map(({ member }) => member);
  const blamed = new Set(group.flatMap((one) => (one.advice === null && one.finding?.diagnosis?.nodes) || []));
  const cause = finding?.diagnosis && { ...finding.diagnosis, nodes: [...blamed] };
  const next = joinAdvice([
    ...own.values(),
    ...(others.length > 0 ? [adviceForFinding({ condition, diagnosis: cause }, others, status)] : []),
  ]);
  const isAll = members.length > 1 && members.length === status.members.length;
  const subject = isAll ? `All ${members.length} nodes` : `${nodes} on ${hosts}`;
  return diagnosis(condition, {
    cause: [
      toSentence(`${subject} ${members.length === 1 ? reason.one : reason.many}`),
      ...(finding ? describeFindingCause(finding) : []),
    ].join(' '),
    members,
    next,
  });
}

function atCluster(finding: HealthFinding, status: ClusterStatus): Diagnosis {
  const { condition, ofClients } = finding;
  const [cause] = finding.text;
  const isBlamed = ({ nodeId }: MemberStatus) => finding.diagnosis?.nodes.some((node) => node.nodeId === nodeId);
  const hasExpired = ({ sample }: MemberStatus) => (sample?.certificates.expireAtUnixMs ?? Infinity) < status.nowUnixMs;
  const members = status.members.filter(condition === 'certificatesExpired' ? hasExpired : isBlamed);
  const isFault = ofClients && isInjectedFailure(ofClients, status);
  const next = adviceForFinding(isFault ? { condition: 'faultInjected' } : finding, members, status);
  const isOutage = ofClients && healthVerdictOf(status).situation.clients.state === 'stopped';
  return { ...diagnosis(condition, { cause, members, next }), ...(isOutage && { level: 'bad' }) };
}

/** Diagnoses for faults whose undo command failed. These faults do not expire. */
function ofFailedUndos({ faults, cluster }: ClusterStatus): Diagnosis[] {
  return possiblyActiveFaults(faults).flatMap(({ title, command }) => {
    if (!command?.failure) return [];
    const cause = `${title} may still be in effect. ${command.failure.message}`;
    const next = advice(command.failure.nextStep, { kind: 'healFaults', cluster: cluster.name });
    return diagnosis('faultInjected', { cause, members: [], next });
  });
}

function diagnosis(
  condition: HealthConditionName,
  { cause, members, next }: { cause: string; members: readonly MemberStatus[]; next: Advice },
): Diagnosis {
  const [kind, level] = documentedKindsOf(condition).diagnosis ?? ['alarm', 'warn'];
  return {
    kind,
    level,
    cause,
    nodeIds: members.map(({ nodeId }) => nodeId),
    nextStep: adviceText(next),
    ...remediesOf([next]),
  };
}

function placesOf(members: readonly MemberStatus[], status: ClusterStatus) {
  const all = (part: (member: MemberStatus) => string) => formatList([...new Set(members.map(part))]);
  return {
    nodes: all(({ name }) => name),
    hosts: all((member) => hostNameOf(status, member)),
  };
}
