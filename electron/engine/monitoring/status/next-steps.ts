/** Advice that depends on what only a console knows, such as an unfinished change. The rest is in the catalog of causes. Pure. */
import { type Alarm, stoppedByAlarm } from '../../../../cluster-node/shared/contract/common/alarms.ts';
import { nodeErrorKindOf } from '../../../../cluster-node/shared/contract/common/error-kinds.ts';
import type { ExitReason } from '../../../../cluster-node/shared/contract/common/exit-codes.ts';
import type { Runbook } from '../../../../cluster-node/shared/contract/common/runbooks.ts';
import { type CauseName, causeOfExit } from '../../../../cluster-node/shared/judgement/causes/catalog.ts';
import type { CauseDetails } from '../../../../cluster-node/shared/judgement/causes/description.ts';
import { adviceOnDiagnosis } from '../../../../cluster-node/shared/judgement/causes/diagnosis.ts';
import { causeOfShortage } from '../../../../cluster-node/shared/judgement/detectors/shortage.ts';
import { causeSignOfAlarm } from '../../../../cluster-node/shared/judgement/node-conditions.ts';
import type { FailureKind } from '../../../contract/model/failure-kinds.ts';
import type { Remedy } from '../../../contract/model/remedies.ts';
import { type Advice, advice, adviceText } from '../../state/failures/pure/advice.ts';
import { type ClusterStatus, hostNameOf, memberBySlot, memberById } from './cluster-status.ts';
import { hasLostMajority, isMissingVoter } from './lost-quorum.ts';
import type { MemberStatus } from './member-status.ts';
import { isBlockingFailure } from './observed-cluster.ts';
import { type RefusedDataNames, refusedDataAdvice } from './refused-data.ts';
import { assessUnfinishedReseed, unfinishedGenerationAdvice } from './unfinished-order.ts';
import { unfinishedReseed } from '../../state/store/pure/reseed-states.ts';
import { undoRemedies } from './undo-remedies.ts';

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

const runbook = (name: Runbook): Remedy => ({ kind: 'readRunbook', runbook: name });
const replace = ({ cluster, node, host }: RefusedDataNames): Remedy => ({ kind: 'replaceNode', cluster, node, host });

export const remediesInCluster = (cluster: string, remedies: readonly Remedy[]) =>
  remedies.map((remedy) => (remedy.kind === 'readRunbook' ? remedy : { ...remedy, cluster }));

function fromCatalog(name: CauseName, { cluster, node, host }: RefusedDataNames, details: CauseDetails = {}): Advice {
  const nodes = [{ name: node, hostId: host }];
  const { text, remedies } = adviceOnDiagnosis({ name, nodes, details: { isDown: true, ...details } });
  return advice(text, ...remediesInCluster(cluster, remedies));
}

/** The node cannot run again until the cause is removed. */
const LASTING_EXITS: ReadonlySet<ExitReason> = new Set([
  'badConfig',
  'keyUnreadable',
  'outOfMemory',
  'diskFull',
  'outOfDescriptors',
  'diskStoodDown',
  'superseded',
  'portUnavailable',
]);

/** For the alarm `peerLog`, which is about the member in `memberSlot`. null: it is another alarm. */
export function adviceOnLostWrites(status: ClusterStatus, { kind, memberSlot }: Alarm): Advice | null {
  const member = kind === 'peerLog' && memberSlot !== undefined && memberBySlot(status, memberSlot);
  if (!member) return null;
  const names = namesOf(status, member);
  const cause = `The disk of ${names.node} on ${names.host} has lost writes that it had confirmed, or holds an older copy of its data: check the drive's write cache`;
  // The quorum needs this node for as long as another node is unavailable.
  const isNeeded = status.members.some(({ sample }) => sample?.activeAlarms.some(({ kind }) => kind === 'logDiffers'));
  return isNeeded
    ? advice(`${cause}, and replace this node last.`, runbook('replicas-differ'))
    : advice(`${cause}, and replace the node.`, replace(names), runbook('replicas-differ'));
}

const recover = ({ cluster, node }: RefusedDataNames) =>
  advice(
    `Check the end of the log of ${node} to see what is wrong with its data. Replacing a node requires a quorum: if too few nodes can be brought back, recover the cluster.`,
    { kind: 'showLog', cluster, node },
    { kind: 'recoverCluster', cluster },
  );

export function adviceWhileMissing(status: ClusterStatus, member: MemberStatus): Advice {
  const names = namesOf(status, member);
  const { cluster } = names;
  const kept = `If a disk on ${names.host} is not mounted, mount it. If the host was reinstalled and its data was kept, apply the plan.`;
  const apply: Remedy = { kind: 'applyPlan', cluster };
  return hasLostMajority(status)
    ? advice(`${kept} Otherwise recover the cluster.`, apply, { kind: 'recoverCluster', cluster })
    : advice(`${kept} Otherwise replace ${names.node}.`, apply, replace(names));
}

function afterViolation(names: RefusedDataNames, status: ClusterStatus): Advice {
  const { cluster, node, host } = names;
  // Only a quorum can replace a node.
  const isLost = hasLostMajority(status);
  return advice(
    `Save the log of ${node} for a bug report, then start the node. If it stops again, test the memory of ${host} and ${isLost ? 'recover the cluster' : 'replace the node'}.`,
    { kind: 'showLog', cluster, node },
    { kind: 'startNode', cluster, node },
    isLost ? runbook('majority-lost') : replace(names),
  );
}

const afterExit: Readonly<Partial<Record<ExitReason, (names: RefusedDataNames, status: ClusterStatus) => Advice>>> = {
  dataRefused: (names, status) => (hasLostMajority(status) ? recover(names) : refusedDataAdvice(names)),
  invariantViolated: afterViolation,
};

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
  const ofExit = isLasting
    ? fromCatalog(causeOfExit(error), names, { error })
    : ((exit && afterExit[exit]?.(names, status)) ?? null);
  if (exit !== 'dataRefused' && exit !== 'superseded' && ofExit !== null) return ofExit;
  // An unfinished restore or recovery takes precedence: resuming it gives the node its data, and abandoning it removes the
  // fence.
  const isAbandoned = unfinishedReseed(status.cluster)?.stage === 'abandoned' && exit === 'superseded';
  const isFenced = isAbandoned || unfinishedGenerationAdvice(status.cluster) !== null;
  return (isFenced ? assessUnfinishedReseed(status)?.said : null) ?? ofExit;
}

function namesOf(status: ClusterStatus, { name, hostId }: MemberStatus): RefusedDataNames {
  return { cluster: status.cluster.name, node: name, host: hostNameOf(status, { hostId }) };
}

/** In the order in which to try them. Empty: no cause is known. */
export function nextStepsOf(status: ClusterStatus): Advice[] {
  const { cluster, certificatesExpireAtUnixMs, nowUnixMs } = status;
  // The nodes of a cluster that is being destroyed are stopped and wiped deliberately, so no repair applies.
  if (cluster.lifecycle === 'destroying') return [];
  const undone = undoRemedies(status).map((remedy) =>
    advice(remedy.kind === 'startNode' ? `Start ${remedy.node}.` : 'Heal the injected faults.', remedy),
  );
  const expired =
    (certificatesExpireAtUnixMs ?? Number.POSITIVE_INFINITY) <= nowUnixMs
      ? [advice('Replace the expired certificates.', { kind: 'rotateCertificates', cluster: cluster.name })]
      : [];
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
  if (service?.state === 'failed') return [fromCatalog('stopped', namesOf(status, member))];
  return (sample?.activeAlarms ?? []).flatMap((alarm) => adviceForAlarm(status, member, alarm) ?? []);
}

/** For an alarm that `member` raises. null: it is only a warning. This must not use the verdict, which asks for next steps. */
function adviceForAlarm(status: ClusterStatus, member: MemberStatus, alarm: Alarm): Advice | null {
  const { settings = {} } = status.cluster.lastApplied ?? status.cluster;
  const { name, details, nodes } = causeSignOfAlarm(alarm, { nodes: status.evidence, settings });
  if (name === 'alarmRaised' && stoppedByAlarm[alarm.kind] === null && !nodes) return null;
  const about = memberById(status, nodes?.[0]?.nodeId) ?? member;
  return adviceOnLostWrites(status, alarm) ?? fromCatalog(name, namesOf(status, about), details);
}

/** For a node that stalls. null: its host has not reported that it waits for CPU or memory. */
export function adviceWhileStarved(status: ClusterStatus, member: MemberStatus): Advice | null {
  const shortage = member.observation?.service.shortage;
  if (shortage === undefined) return null;
  const names = namesOf(status, member);
  const resource = shortage === 'cpu' ? 'CPU' : 'memory';
  const raise = adviceText(fromCatalog(causeOfShortage[shortage], names));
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
  const showHost: Remedy = { kind: 'showHost', ...names };
  const failure = status.hosts.get(member.hostId)?.failure;
  // Adds the cluster to the remedies, because a host's failure does not name a cluster.
  const named = (remedy: Remedy) => (remedy.kind === 'applyPlan' ? { ...remedy, cluster: names.cluster } : remedy);
  if (failure && (isBlockingFailure(failure) || LOGIN_FAILURES.has(failure.kind)))
    return advice(failure.nextStep, ...(failure.remedies ?? []).map(named), showHost);
  const starved = adviceWhileStarved(status, member);
  if (starved) return starved;
  if (!status.vouchedFor.includes(member.memberSlot) && failure?.kind !== 'refused') return null;
  return advice(
    `${names.host} is up. Check its SSH server and the network path from this console. A lack of CPU or memory can also keep it from responding.`,
    showHost,
  );
}

/** The steps for the known causes, or else `otherwise`. */
export function nextStepsOrDefault(status: ClusterStatus, otherwise: Advice): Advice[] {
  const steps = nextStepsOf(status);
  return steps.length > 0 ? steps : [otherwise];
}
