/** Advice that depends on what only a console knows, such as an unfinished change. The rest is in the catalog of causes. Pure. */
import { type Alarm, stoppedByAlarm } from '../../../../cluster-node/shared/contract/common/alarms.ts';
import { nodeErrorKindOf } from '../../../../cluster-node/shared/contract/common/error-kinds.ts';
import type { ExitReason } from '../../../../cluster-node/shared/contract/common/exit-codes.ts';
import { causeOfExit } from '../../../../cluster-node/shared/judgement/causes/catalog.ts';
import { adviceOnDiagnosis, type Diagnosis } from '../../../../cluster-node/shared/judgement/causes/diagnosis.ts';
import { causeOfShortage } from '../../../../cluster-node/shared/judgement/detectors/shortage.ts';
import { adviceOnFinding, type HealthFinding } from '../../../../cluster-node/shared/judgement/judge.ts';
import { causeSignOfAlarm } from '../../../../cluster-node/shared/judgement/node-conditions.ts';
import type { FailureKind } from '../../../contract/model/failure-kinds.ts';
import type { Remedy } from '../../../contract/model/remedies.ts';
import { type Advice, advice, adviceText, joinAdvice, remediesOf } from '../../state/failures/pure/advice.ts';
import { type ClusterStatus, hostNameOf } from './cluster-status.ts';
import { freezeRemediesOf } from './freeze-remedies.ts';
import { hasLostMajority, isMissingVoter } from './lost-quorum.ts';
import type { MemberStatus } from './member-status.ts';
import { isBlockingFailure } from './observed-cluster.ts';
import { assessAttempt, isBlockedByAttempt } from './unfinished-order.ts';
import { undoRemedies } from './undo-remedies.ts';
import { insteadOfStart } from './pair-status.ts';

/** These failures do not indicate a problem with the host's power or network. */
const LOGIN_FAILURES: ReadonlySet<string> = new Set<FailureKind>([
  'authFailed',
  'keyFileUnreadable',
  'passphraseNeeded',
  'hostKeyUnknown',
  'hostKeyChanged',
  'hostKeyRevoked',
  'badConfiguration',
  'noSshClient',
]);

const evidenceAbout = ({ evidence }: ClusterStatus, members: readonly { readonly nodeId: string }[]) =>
  evidence.filter(({ nodeId }) => members.some((member) => member.nodeId === nodeId));

function inCluster(status: ClusterStatus, found: ReturnType<typeof adviceOnDiagnosis>): Advice {
  const cluster = status.cluster.name;
  const instead = found.remedies.some(({ kind }) => kind === 'startNode') && insteadOfStart(status.cluster);
  if (instead) return instead;
  return advice(found.text, ...found.remedies.map((one) => (one.kind === 'readRunbook' ? one : { ...one, cluster })));
}

/** The judge's advice for these members. */
export function adviceForFinding(
  finding: Pick<HealthFinding, 'condition' | 'diagnosis'>,
  members: readonly MemberStatus[],
  status: ClusterStatus,
): Advice {
  const general = inCluster(status, adviceOnFinding(finding, evidenceAbout(status, members), status.evidence));
  const ofFreeze = freezeRemediesOf(finding.condition, status);
  return advice(adviceText(general), ...ofFreeze, ...(remediesOf([general]).remedies ?? []));
}

/** The catalog's advice for these members. */
export function adviceForCause(
  cause: Pick<Diagnosis, 'name' | 'details'>,
  members: readonly { readonly nodeId: string }[],
  status: ClusterStatus,
): Advice {
  return inCluster(status, adviceOnDiagnosis({ ...cause, nodes: evidenceAbout(status, members) }, status.evidence));
}

/** The causes whose advice is to heal the faults, to start nodes and to restart them. */
export const causeOfCure = {
  healFaults: { name: 'faultInjected' },
  startNode: { name: 'stopped', details: { isDown: true } },
  restartNode: { name: 'paused', details: { isDown: true } },
} as const;

/** After these exits, starting the node is not enough. */
const LASTING_EXITS: ReadonlySet<ExitReason> = new Set([
  'badConfig',
  'keyUnreadable',
  'notStarted',
  'outOfMemory',
  'diskFull',
  'outOfDescriptors',
  'diskStoodDown',
  'superseded',
  'portUnavailable',
  'dataRefused',
  'invariantViolated',
]);

export function adviceWhileMissing(status: ClusterStatus, member: MemberStatus): Advice {
  const names = namesOf(status, member);
  const { cluster } = names;
  const kept = `If a disk on ${names.host} is not mounted, mount it. If the host was reinstalled and its data was kept, apply the plan.`;
  const apply: Remedy = { kind: 'applyPlan', cluster };
  return hasLostMajority(status)
    ? advice(`${kept} Otherwise recover the cluster.`, apply, { kind: 'recoverCluster', cluster })
    : advice(`${kept} Otherwise replace ${names.node}.`, apply, { kind: 'replaceNode', ...names });
}

/** For a node that does not run. null: nothing is known to help. */
export function adviceWhileDown(
  status: ClusterStatus,
  member: MemberStatus,
  exit: ExitReason | undefined,
): Advice | null {
  const names = namesOf(status, member);
  // The node refuses to start while its data folder is renamed for a move, but nothing is lost.
  if (member.moving)
    return advice(`Apply the plan, which starts ${names.node} from the directory that has its complete data.`, {
      kind: 'applyPlan',
      cluster: names.cluster,
    });
  const systemError = member.service?.exitReason === exit ? member.service?.systemError : undefined;
  const error = { exitReason: exit, systemError };
  const isLasting = (exit && LASTING_EXITS.has(exit)) || nodeErrorKindOf(error) !== null;
  const details = { isDown: true, error, isMajorityLost: hasLostMajority(status) };
  const ofExit = isLasting ? adviceForCause({ name: causeOfExit(error), details }, [member], status) : null;
  if (exit !== 'dataRefused' && exit !== 'superseded' && ofExit !== null) return ofExit;
  // An unfinished restore or recovery takes precedence: resuming it gives the node its data, and abandoning it removes the
  // fence.
  const isAbandoned = status.cluster.order?.abandon !== undefined && exit === 'superseded';
  const isFenced = isAbandoned || isBlockedByAttempt(status.cluster);
  return (isFenced ? assessAttempt(status)?.said : null) ?? ofExit;
}

function namesOf(status: ClusterStatus, { name, hostId }: MemberStatus) {
  return { cluster: status.cluster.name, node: name, host: hostNameOf(status, { hostId }) };
}

/** In the order in which to try them. Empty: no cause is known. */
export function nextStepsOf(status: ClusterStatus): Advice[] {
  const { cluster, certificatesExpireAtUnixMs, nowUnixMs } = status;
  // The nodes of a cluster that is being destroyed are stopped and wiped deliberately, so no repair applies.
  if (cluster.lifecycle === 'destroying') return [];
  const undone = undoRemedies(status).map(({ kind, node }) => {
    const members = status.members.filter(({ name }) => name === node);
    return adviceForCause(kind === 'startNode' ? causeOfCure.startNode : causeOfCure.healFaults, members, status);
  });
  const hasExpired = (certificatesExpireAtUnixMs ?? Number.POSITIVE_INFINITY) <= nowUnixMs;
  const expired = hasExpired ? [adviceForCause({ name: 'certificatesExpired' }, [], status)] : [];
  // A node cannot tell an injected fault from a real one.
  const troubled = status.members.filter(({ disabledBy }) => disabledBy.length === 0);
  const all = [...undone, ...expired, ...troubled.flatMap((member) => stepsFor(member, status))];
  return [...new Map(all.map((one) => [adviceText(one), one])).values()];
}

function stepsFor(member: MemberStatus, status: ClusterStatus): Advice[] {
  const { service, sample } = member;
  if (isMissingVoter(status, member)) return [adviceWhileMissing(status, member)];
  const exit =
    service === null || service.state === 'running' ? null : adviceWhileDown(status, member, service.exitReason);
  if (exit !== null) return [exit];
  if (service?.state === 'failed') return [adviceForCause(causeOfCure.startNode, [member], status)];
  return (sample?.activeAlarms ?? []).flatMap((alarm) => adviceForAlarm(status, member, alarm) ?? []);
}

/** For an alarm that `member` raises. null: it is only a warning. This must not use the verdict, which asks for next steps. */
function adviceForAlarm(status: ClusterStatus, member: MemberStatus, alarm: Alarm): Advice | null {
  const { settings = {} } = status.cluster.lastApplied ?? status.cluster;
  const { name, details, nodes } = causeSignOfAlarm(alarm, { nodes: status.evidence, settings });
  if (name === 'alarmRaised' && stoppedByAlarm[alarm.kind] === null && !nodes) return null;
  // The alarm is about a former member.
  if (nodes?.length === 0) return null;
  return adviceForCause({ name, details }, nodes ?? [member], status);
}

/** For a node that stalls. null: its host has not reported that it waits for CPU or memory. */
export function adviceWhileStarved(status: ClusterStatus, member: MemberStatus): Advice | null {
  const shortage = member.observation?.service.shortage;
  if (shortage === undefined) return null;
  const names = namesOf(status, member);
  const resource = shortage === 'cpu' ? 'CPU' : 'memory';
  const raise = adviceText(adviceForCause({ name: causeOfShortage[shortage] }, [member], status));
  return advice(
    member.fresh
      ? `${names.node} is short of ${resource}. ${raise}`
      : `${names.node} was short of ${resource} when ${names.host} last reported. ${raise} If the host still does not respond, check its power, network and SSH access.`,
    { kind: 'showHost', ...names },
  );
}

/** For a node that is cut off. null: no alarm says why. */
export function adviceWhileCutOff(status: ClusterStatus, member: MemberStatus): Advice | null {
  const steps = status.members.flatMap((one) =>
    (one.sample?.activeAlarms ?? [])
      .filter(
        ({ kind, memberSlot }) => memberSlot === member.memberSlot || (kind === 'nameUnresolved' && one === member),
      )
      .flatMap((alarm) => adviceForAlarm(status, one, alarm) ?? []),
  );
  return steps[0] ?? null;
}

/** For a node that does not report. null: its host gives no sign of life, so power and network are to be checked. */
export function adviceWhileUnreported(status: ClusterStatus, member: MemberStatus): Advice | null {
  const names = namesOf(status, member);
  const failure = status.hosts.get(member.hostId)?.failure;
  // Adds the cluster to the remedies, because a host's failure does not name a cluster.
  const named = (remedy: Remedy) => (remedy.kind === 'applyPlan' ? { ...remedy, cluster: names.cluster } : remedy);
  if (failure && (isBlockingFailure(failure) || LOGIN_FAILURES.has(failure.kind)))
    return advice(failure.nextStep, ...(failure.remedies ?? []).map(named), { kind: 'showHost', ...names });
  const starved = adviceWhileStarved(status, member);
  if (starved) return starved;
  if (!status.vouchedFor.includes(member.memberSlot) && failure?.kind !== 'refused') return null;
  return joinAdvice([`${names.host} is up.`, adviceForFinding({ condition: 'nodeUnwatched' }, [member], status)]);
}

/** The steps for the known causes, or else `otherwise`. */
export function nextStepsOrDefault(status: ClusterStatus, otherwise: Advice): Advice[] {
  const steps = nextStepsOf(status);
  return steps.length > 0 ? steps : [otherwise];
}
