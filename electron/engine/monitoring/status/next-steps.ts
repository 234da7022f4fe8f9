/** What mends each trouble that the observations show. Failures and views take their advice from here, so it follows from the cause. Pure. */
import { LONG_PAUSE_MS } from '../../../../cluster-node/shared/contract/common/conditions.ts';
import type { Alarm, AlarmKind } from '../../../../cluster-node/shared/contract/common/alarms.ts';
import type { ExitReason } from '../../../../cluster-node/shared/contract/common/exit-codes.ts';
import type { Runbook } from '../../../../cluster-node/shared/contract/common/runbooks.ts';
import { wayToRenew } from '../../../contract/certificates.ts';
import type { FailureKind } from '../../../contract/failure-kinds.ts';
import type { Remedy } from '../../../contract/remedies.ts';
import { type Advice, advice, textOf } from '../../state/failures/pure/advice.ts';
import type { ClusterStatus } from './cluster-status.ts';
import { hasLostMajority, isMissing } from './lost-quorum.ts';
import type { MemberStatus } from './member-status.ts';
import { isObstacle } from './observed-cluster.ts';
import { type Refusing, wayOut } from './refused-data.ts';
import { adviceOnError } from './system-errors.ts';
import { sayUnfinishedReseed, unfinishedGeneration, unfinishedReseed } from './unfinished-order.ts';
import { waysBack } from './ways-back.ts';
import { adviceForLeaseHolder } from './holder-advice.ts';

/** These say nothing against the host's power or network. */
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
const replace = ({ cluster, node, host }: Refusing): Remedy => ({ kind: 'replaceNode', cluster, node, host });

const freeSpace = ({ node, host }: Refusing) =>
  advice(`Free up some space on ${host}; ${node} resumes automatically.`, runbook('disk-full'));
const raiseLimit = ({ node, host }: Refusing) =>
  `Raise the open file limit for ${node} on ${host}; the node resumes automatically.`;
const writeFiles = ({ cluster, node }: Refusing) =>
  advice(`Apply the plan to rewrite the configuration and keys of ${node}.`, { kind: 'applyPlan', cluster });

const saveAndReplace = ({ node }: Refusing) =>
  advice(
    `Back up the data on ${node}, which may be the only copy of acknowledged writes. Then replace the node.`,
    runbook('replicas-differ'),
  );

function mendDisk(names: Refusing, { members }: ClusterStatus): Advice {
  const cause = `The disk of ${names.node} on ${names.host} has lost writes that it had confirmed, or holds an older copy of its data: check the drive's write cache`;
  // The quorum needs this node for as long as another is out.
  const isNeeded = members.some(({ sample }) => sample?.activeAlarms.some(({ kind }) => kind === 'logDiffers'));
  return isNeeded
    ? advice(`${cause}, and replace this node last.`, runbook('replicas-differ'))
    : advice(`${cause}, and replace the node.`, replace(names), runbook('replicas-differ'));
}

const recover = ({ cluster, node }: Refusing) =>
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

function afterViolation(names: Refusing, status: ClusterStatus): Advice {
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

const afterExit: Readonly<Partial<Record<ExitReason, (names: Refusing, status: ClusterStatus) => Advice>>> = {
  dataRefused: (names, status) => (hasLostMajority(status) ? recover(names) : wayOut(names)),
  superseded: ({ cluster, node }) =>
    advice(`Apply the plan, which gives ${node} the current data and sets its old data aside.`, {
      kind: 'applyPlan',
      cluster,
    }),
  badConfig: writeFiles,
  keyUnreadable: writeFiles,
  outOfMemory: (names) =>
    advice(
      `Check what is using memory on ${names.host}, and free or add memory; ${names.node} recovers automatically.`,
      {
        kind: 'showHost',
        ...names,
      },
    ),
  diskFull: freeSpace,
  outOfDescriptors: raiseLimit,
  portUnavailable: ({ cluster, node, host }) =>
    advice(`Free the port on ${host} that is named in the log of ${node}; the node recovers automatically.`, {
      kind: 'showLog',
      cluster,
      node,
    }),
  invariantViolated: afterViolation,
  diskStoodDown: (names) =>
    advice(
      `Check the disk of ${names.node}. Start the node if the disk is healthy; otherwise replace the node.`,
      { kind: 'startNode', cluster: names.cluster, node: names.node },
      runbook('disk-or-host-dead'),
    ),
};

/** The names are those of the member that the alarm is about. */
const underAlarm: Readonly<Partial<Record<AlarmKind, (names: Refusing, status: ClusterStatus) => Advice>>> = {
  diskFull: freeSpace,
  outOfDescriptors: raiseLimit,
  memoryShort: ({ cluster }, status) =>
    adviceForLeaseHolder(status) ??
    (status.cluster.settings?.quotaBytes === undefined
      ? advice('Delete keys and compact the history, or add memory to the hosts.', runbook('quota-reached'))
      : advice(
          'Raise the quota and apply the plan, or delete keys and compact the history.',
          { kind: 'raiseQuota', cluster },
          { kind: 'applyPlan', cluster },
          runbook('quota-reached'),
        )),
  activated: ({ cluster }) =>
    advice(
      'Disarm the alarm that a client has activated.',
      { kind: 'disarmAlarms', cluster },
      runbook('quota-reached'),
    ),
  peerDisk: (names) => advice(`${names.node} has lost its data: replace it.`, replace(names)),
  peerLog: mendDisk,
  logDiffers: saveAndReplace,
  peerLogDiffers: saveAndReplace,
  logsSplit: () =>
    advice(
      'Start the nodes that are down, so that a majority can agree on one version of the data. If no majority agrees, back up each version and restore the version that you want to keep.',
      runbook('replicas-differ'),
    ),
  peerRelease: ({ cluster, node }) => advice(`Apply the plan to upgrade ${node}.`, { kind: 'applyPlan', cluster }),
};

/** For a node that does not run. null: nothing is known to help. */
export function adviceWhileDown(
  status: ClusterStatus,
  member: MemberStatus,
  exit: ExitReason | undefined,
): Advice | null {
  const names = namesOf(status, member);
  // It refuses its data while they are renamed, but nothing is lost.
  if (member.moving)
    return advice(`Apply the plan, which starts ${names.node} from the directory that has its complete data.`, {
      kind: 'applyPlan',
      cluster: names.cluster,
    });
  const systemError = member.service?.exitReason === exit ? member.service?.systemError : undefined;
  const ofExit =
    adviceOnError(names, { exitReason: exit, systemError }) ?? (exit && afterExit[exit]?.(names, status)) ?? null;
  if (exit !== 'dataRefused' && exit !== 'superseded' && ofExit !== null) return ofExit;
  // Continuing brings the node its data, and abandoning takes its fence away.
  const isAbandoned = unfinishedReseed(status.cluster)?.stage === 'abandoned' && exit === 'superseded';
  return (isAbandoned ? sayUnfinishedReseed : unfinishedGeneration)(status.cluster) ?? ofExit;
}

function namesOf(status: ClusterStatus, { name, hostId }: MemberStatus): Refusing {
  return { cluster: status.cluster.name, node: name, host: status.hosts.get(hostId)?.name ?? hostId };
}

/** In the order in which to try them. Empty: no cause is known. */
export function nextStepsOf(status: ClusterStatus): Advice[] {
  const { cluster, certificatesExpireAtUnixMs, nowUnixMs } = status;
  // Its nodes are stopped and emptied on purpose, and no repair brings them back.
  if (cluster.lifecycle === 'destroying') return [];
  const undone = waysBack(status).map((remedy) =>
    advice(remedy.kind === 'startNode' ? `Start ${remedy.node}.` : 'Heal the injected faults.', remedy),
  );
  const expired =
    (certificatesExpireAtUnixMs ?? Number.POSITIVE_INFINITY) <= nowUnixMs
      ? [advice('Replace the expired certificates.', wayToRenew(cluster.name, status.keys))]
      : [];
  // A node cannot tell an injected fault from a real one.
  const troubled = status.members.filter(({ disabledBy }) => disabledBy.length === 0);
  const all = [...undone, ...expired, ...troubled.flatMap((member) => stepsFor(member, status))];
  return [...new Map(all.map((one) => [textOf(one), one])).values()];
}

function stepsFor(member: MemberStatus, status: ClusterStatus): Advice[] {
  const { service, sample } = member;
  if (isMissing(status, member)) return [adviceWhileMissing(status, member)];
  const exit =
    service === null || service.state === 'running' ? null : adviceWhileDown(status, member, service.exitReason);
  if (exit !== null) return [exit];
  if (service?.state === 'failed')
    return [advice(`Start ${member.name}.`, { kind: 'startNode', cluster: status.cluster.name, node: member.name })];
  return (sample?.activeAlarms ?? []).flatMap((alarm) => adviceUnder(status, member, alarm) ?? []);
}

/** For an alarm that `member` raises. null: its own text is all that is known. */
export function adviceUnder(
  status: ClusterStatus,
  member: MemberStatus,
  { kind, memberSlot = member.memberSlot, systemError }: Alarm,
): Advice | null {
  const about = status.members.find((one) => one.memberSlot === memberSlot);
  return (
    adviceOnError(namesOf(status, member), { systemError }) ??
    (about && underAlarm[kind]?.(namesOf(status, about), status)) ??
    null
  );
}

const limits = {
  cpu: { resource: 'CPU', settings: 'CPUQuota' },
  memory: { resource: 'memory', settings: 'MemoryHigh and MemoryMax' },
};

/** For a node that stalls. null: its host has not reported that it waits for CPU or memory. */
export function adviceWhileStarved(status: ClusterStatus, member: MemberStatus): Advice | null {
  const shortage = member.observation?.service.shortage;
  if (shortage === undefined) return null;
  const names = namesOf(status, member);
  const { resource, settings } = limits[shortage];
  const raise = `Raise any ${resource} limit on it (${settings} of its unit or slice, or the limit of its container), or limit the other programs on ${names.host}.`;
  return advice(
    member.fresh
      ? `${names.node} is short of ${resource}. ${raise}`
      : `${names.node} was short of ${resource} when ${names.host} last reported. ${raise} If the host still does not respond, check its power, network and SSH access.`,
    { kind: 'showHost', ...names },
  );
}

/** For a node that is cut off. null: neither an alarm nor a stall says why. */
export function adviceWhileCutOff(status: ClusterStatus, member: MemberStatus): Advice | null {
  const steps = status.members.flatMap((one) =>
    (one.sample?.activeAlarms ?? [])
      .filter(
        ({ kind, memberSlot }) => memberSlot === member.memberSlot || (kind === 'nameUnresolved' && one === member),
      )
      .flatMap((alarm) => adviceUnder(status, one, alarm) ?? []),
  );
  const known = steps[0] ?? adviceWhileStarved(status, member);
  if (known || (member.sample?.eventLoopLagMs ?? 0) < LONG_PAUSE_MS) return known;
  const names = namesOf(status, member);
  return advice(
    `${member.name} is stalling, so it may miss heartbeats. Check the CPU and memory of ${names.host} and their limits, and then the network.`,
    { kind: 'showHost', ...names },
  );
}

/** For a node that does not report. null: its host gives no sign of life, so power and network are to be checked. */
export function adviceWhileUnreported(status: ClusterStatus, member: MemberStatus): Advice | null {
  const names = namesOf(status, member);
  const showHost: Remedy = { kind: 'showHost', ...names };
  const failure = status.hosts.get(member.hostId)?.failure;
  // A host's failure knows no cluster.
  const named = (remedy: Remedy) => (remedy.kind === 'applyPlan' ? { ...remedy, cluster: names.cluster } : remedy);
  if (failure && (isObstacle(failure) || LOGIN_FAILURES.has(failure.kind)))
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
export function nextStepsOr(status: ClusterStatus, otherwise: Advice): Advice[] {
  const steps = nextStepsOf(status);
  return steps.length > 0 ? steps : [otherwise];
}
