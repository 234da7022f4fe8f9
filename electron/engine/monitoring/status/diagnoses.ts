/** The judge's findings as diagnoses: what is wrong, where, and what to do. Nodes with the same trouble share one. Pure. */
import { diagnosisKinds } from '../../../../cluster-node/shared/contract/common/conditions.ts';
import { listed } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { predicateOf } from '../../../../cluster-node/shared/judgement/headline.ts';
import {
  type ConditionName,
  conditions,
  type Finding,
  isOfChange,
} from '../../../../cluster-node/shared/judgement/judge.ts';
import { refusalConditions } from '../../../../cluster-node/shared/judgement/refusal-conditions.ts';
import { wayToRenew } from '../../../contract/certificates.ts';
import type { Diagnosis } from '../../../contract/diagnoses.ts';
import type { Remedy } from '../../../contract/remedies.ts';
import { type Advice, advice, joined, remediesOf, seeLog, textOf } from '../../state/failures/pure/advice.ts';
import { hasClientFault, isInjected } from './clients-view.ts';
import { type ClusterStatus, hostOf } from './cluster-status.ts';
import type { MemberStatus } from './member-status.ts';
import {
  adviceUnder,
  adviceWhileCutOff,
  adviceWhileStarved,
  adviceWhileDown,
  adviceWhileMissing,
  adviceWhileUnreported,
} from './next-steps.ts';
import { isCutByFault, type Reason, reasonOf, sentenceOf } from './node-words.ts';
import { holdingFaults } from './observed-cluster.ts';
import { adviceForSharedStorage } from './shared-storage.ts';
import { verdictOf } from './verdict.ts';
import { adviceForHolders } from './holder-advice.ts';
import type { Resource } from '../../../../cluster-node/shared/contract/clients/holdings.ts';
import type { ClientFinding } from '../../../../cluster-node/shared/contract/clients/client-service.ts';

/** A finding at a node, with what only the console knows of it. */
interface AtNode {
  readonly condition: ConditionName;
  readonly member: MemberStatus;
  /** What follows the names of the nodes. */
  readonly reason: Reason;
  /** It goes before the advice of the condition's row. */
  readonly advice: Advice | null;
}

/** These remedies are about the cluster, whichever node they are for. */
const OF_CLUSTER: ReadonlySet<Remedy['kind']> = new Set(['healFaults', 'unwatchPorts', 'showClients', 'showPlan']);

/** The resources whose lack makes clients fail in these ways. */
const SCARCE: Partial<Record<ClientFinding['kind'], readonly Resource[]>> = {
  overloaded: ['watches', 'leases', 'bufferedBytes'],
  connectionLimit: ['connections'],
  closed: ['connections'],
};

export function diagnosesOf(status: ClusterStatus): Diagnosis[] {
  if (status.isNew || status.cluster.lifecycle === 'destroying') return [];
  const findings = verdictOf(status).findings.filter(({ condition }) => conditions[condition].diagnosis);
  const atNodes = findings.flatMap((finding) => atNode(finding, status) ?? []);
  const groups = Map.groupBy(atNodes, ({ condition, reason }) => `${condition} ${reason.many}`);
  const undos = ofFailedUndos(status);
  const areFaultsTold =
    atNodes.some(({ condition }) => condition === 'faultInjected') ||
    undos.length === holdingFaults(status.faults).length;
  const ofCluster = findings.filter(
    ({ node, condition }) => !node && !(condition === 'faultInjected' && areFaultsTold),
  );
  return [
    ...[...groups.values()].map((group) => together(group, status)),
    ...undos,
    ...ofCluster.map((finding) => atCluster(finding, status)),
  ].sort((a, b) => diagnosisKinds.indexOf(a.kind) - diagnosisKinds.indexOf(b.kind));
}

/** The advice of a condition's row, with the names of these nodes. */
export function adviceFor(condition: ConditionName, members: readonly MemberStatus[], status: ClusterStatus): Advice {
  const { advice: say, remedies = [], runbook, incident } = conditions[condition];
  const cluster = status.cluster.name;
  const each = (kind: Remedy['kind']): Remedy[] =>
    OF_CLUSTER.has(kind)
      ? [{ kind, cluster }]
      : members.map((member) => ({ kind, cluster, node: member.name, host: hostOf(status, member) }));
  return advice(
    say?.(placesOf(members, status)) ?? '',
    ...(incident?.[0] === 'certificates' ? [wayToRenew(cluster, status.keys)] : remedies.flatMap(each)),
    ...(runbook ? [{ kind: 'readRunbook', runbook } as const] : []),
  );
}

/** null: it is not about a member, or a running change has caused it. */
function atNode(finding: Finding, status: ClusterStatus): AtNode | null {
  const { condition, node, alarm } = finding;
  const member = status.members.find(({ nodeId }) => nodeId === node?.nodeId);
  if (member === undefined || member.standing === 'outside' || isOfChange(finding, verdictOf(status).situation))
    return null;
  // A node cannot tell an injected fault from a real one, so its own words would mislead.
  const injected = injectedReason(finding, member, status);
  if (injected !== null) return { condition: 'faultInjected', member, reason: injected, advice: null };
  if (alarm)
    return {
      condition,
      member,
      reason: reasonIn(finding),
      advice: condition === 'diskFull' ? null : adviceUnder(status, member, alarm),
    };
  const works = status.working.includes(member.memberSlot) || finding.ofClients !== undefined;
  const reason =
    works ||
    condition in refusalConditions ||
    condition === 'nodeCrashing' ||
    condition === 'nodeCutOff' ||
    condition === 'nodeStarved' ||
    condition === 'diskSlow'
      ? reasonIn(finding)
      : reasonOf(member, status);
  return { condition, member, reason, advice: ownAdvice(finding, member, status) };
}

function injectedReason({ condition, node }: Finding, member: MemberStatus, status: ClusterStatus): Reason | null {
  const by = (what: string) => ({ one: `is ${what} by an injected fault`, many: `are ${what} by an injected fault` });
  if (node?.isDisabled && member.fresh) return reasonOf(member, status);
  if (condition === 'portBlocked') return hasClientFault(member, status) ? by('cut off from clients') : null;
  if (conditions[condition].diagnosis?.[0] === 'cutOff' && !(condition in refusalConditions))
    return isCutByFault(member, status) ? by('cut off') : null;
  const holdsFault = holdingFaults(status.faults).some(({ nodes }) =>
    nodes.some(({ nodeId }) => nodeId === member.nodeId),
  );
  return (condition === 'diskSlow' || condition === 'nodeStarved') && holdsFault ? by('slowed') : null;
}

function reasonIn(finding: Finding): Reason {
  const { alarm, condition, text } = finding;
  if (alarm && conditions[condition].diagnosis?.[0] === 'alarm')
    return { one: `reports: ${alarm.text}`, many: `report: ${alarm.text}` };
  const more = alarm || condition === 'nodeCutOff' ? '' : `: ${text[0].charAt(0).toLowerCase()}${text[0].slice(1)}`;
  return { one: `${predicateOf(finding, 1)}${more}`, many: `${predicateOf(finding, 2)}${more}` };
}

function ownAdvice({ condition, node }: Finding, member: MemberStatus, status: ClusterStatus): Advice | null {
  if (condition === 'nodeMissing') return adviceWhileMissing(status, member);
  if (condition === 'nodeFrozen' || condition === 'nodeStarved') return adviceWhileStarved(status, member);
  if (condition === 'diskSlow') {
    const slow = status.members.filter(({ nodeId }) =>
      verdictOf(status).findings.some((one) => one.condition === condition && one.node?.nodeId === nodeId),
    );
    return adviceForSharedStorage(slow.map((one) => hostOf(status, one)));
  }
  if (node?.absence === 'exited' || node?.absence === 'stopped')
    return (
      adviceWhileDown(status, member, member.service?.exitReason) ??
      (member.service?.state === 'restarting' ? seeLog({ cluster: status.cluster.name, node: member.name }) : null)
    );
  if (conditions[condition].diagnosis?.[0] === 'cutOff') return adviceWhileCutOff(status, member);
  if (member.fresh && conditions[condition].diagnosis?.[0] === 'notReporting')
    return adviceWhileStarved(status, member);
  return member.fresh ? null : adviceWhileUnreported(status, member);
}

function together(group: readonly AtNode[], status: ClusterStatus): Diagnosis {
  const [{ condition, reason }] = group as [AtNode];
  const members = [...new Set(group.map(({ member }) => member))];
  const { nodes, hosts } = placesOf(members, status);
  const own = new Map(group.flatMap((one) => (one.advice ? [[textOf(one.advice), one.advice]] : [])));
  const others = group.filter((one) => one.advice === null).map(({ member }) => member);
  const next = joined([
    ...own.values(),
    ...(others.length > 0 ? [adviceFor(condition, [...new Set(others)], status)] : []),
  ]);
  const isAll = members.length > 1 && members.length === status.members.length;
  const subject = isAll ? `All ${members.length} nodes` : `${nodes} on ${hosts}`;
  return diagnosis(condition, {
    cause: sentenceOf(`${subject} ${members.length === 1 ? reason.one : reason.many}`),
    members,
    next,
  });
}

function atCluster({ condition, text: [cause], ofClients }: Finding, status: ClusterStatus): Diagnosis {
  const hasExpired = ({ sample }: MemberStatus) =>
    (sample?.certificates?.expireAtUnixMs ?? Infinity) < status.nowUnixMs;
  const members = condition === 'certificatesExpired' ? status.members.filter(hasExpired) : [];
  const holders = adviceForHolders(status, verdictOf(status).situation, (ofClients && SCARCE[ofClients.kind]) ?? []);
  const next =
    holders.length > 0
      ? joined(holders)
      : adviceFor(ofClients && isInjected(ofClients, status) ? 'faultInjected' : condition, members, status);
  const isOutage = ofClients && verdictOf(status).situation.clients.state === 'stopped';
  return { ...diagnosis(condition, { cause, members, next }), ...(isOutage && { level: 'bad' }) };
}

/** Waiting does not end these. */
function ofFailedUndos({ faults, cluster }: ClusterStatus): Diagnosis[] {
  return holdingFaults(faults).flatMap(({ title, command }) => {
    if (!command?.failure) return [];
    const cause = `${title} may still be in effect. ${command.failure.message}`;
    const next = advice(command.failure.nextStep, { kind: 'healFaults', cluster: cluster.name });
    return diagnosis('faultInjected', { cause, members: [], next });
  });
}

function diagnosis(
  condition: ConditionName,
  { cause, members, next }: { cause: string; members: readonly MemberStatus[]; next: Advice },
): Diagnosis {
  const [kind, level] = conditions[condition].diagnosis ?? ['alarm', 'warn'];
  return {
    kind,
    level,
    cause,
    nodeIds: members.map(({ nodeId }) => nodeId),
    nextStep: textOf(next),
    ...remediesOf([next]),
  };
}

function placesOf(members: readonly MemberStatus[], status: ClusterStatus) {
  const all = (part: (member: MemberStatus) => string) => listed([...new Set(members.map(part))]);
  return {
    nodes: all(({ name }) => name),
    hosts: all((member) => hostOf(status, member)),
    ports: all(({ clientPort }) => String(clientPort)),
  };
}
