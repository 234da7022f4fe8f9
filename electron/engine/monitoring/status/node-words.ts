/** Says how many nodes work, which do not, and why. It has no figures that change every second, such as ages. */
import { DISK_HANGS_AFTER_MS } from '../../../../cluster-node/shared/contract/common/conditions.ts';
import { faultName } from '../../../../cluster-node/shared/contract/faults/fault.ts';
import { formatDuration, formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { linkInvolves } from '../../../../cluster-node/shared/judgement/peer-refusals.ts';
import { reachableUnreportedNodes } from '../../../../cluster-node/shared/judgement/quorum.ts';
import type { Failure } from '../../../contract/model/model.ts';
import { formatZonedTime } from '../../../shared/times.ts';
import { type ClusterStatus, nodeConditionOf } from './cluster-status.ts';
import { membersReachingQuorum } from './links.ts';
import { hasLostMajority, isMissingVoter } from './lost-quorum.ts';
import { isSilentMember, type MemberStatus, isVotingMember } from './member-status.ts';
import { possiblyActiveFaults, isBlockingFailure } from './observed-cluster.ts';
import { reasonOfNodeError } from './system-errors.ts';
import { healthVerdictOf } from './verdict.ts';

export function describeQuorum(status: ClusterStatus): string[] {
  const { members, hosts, voters, evidence: nodes, consoleProbes: consolePaths = [] } = status;
  if (members.some(({ fresh }) => fresh))
    return [margin(status), ...indispensable(status), ...describeFailedMembers(status)];
  const answering = reachableUnreportedNodes({ voters, nodes, consolePaths }).map(({ name }) => name);
  const reads = answering.length === 0 ? [] : [`Quorum reads work on ${formatList(answering)}.`];
  if (members.some((member) => isMissingVoter(status, member))) return [...describeFailedMembers(status), ...reads];
  const count = new Set(members.map((member) => member.hostId)).size;
  const obstacles = [...hosts.values()].flatMap(({ failure }) =>
    failure && isBlockingFailure(failure) ? toSentence(failure.message) : [],
  );
  const silence = `${count === 1 ? 'Its host has not' : `None of its ${count} hosts has`} reported in the last few seconds.`;
  return [silence, ...reads, ...new Set(obstacles)];
}

function margin(status: ClusterStatus): string {
  const { members, leader, voters, quorumSize } = status;
  const { quorum } = healthVerdictOf(status).situation;
  const working = [...new Set([...status.working, ...quorum.working, ...status.vouchedFor])];
  const spare = working.length - quorumSize;
  const need = `writes need ${quorumSize}`;
  const nodes = `of ${voters.length} nodes`;
  if (quorum.hasQuorum === null)
    return voters.length === 1
      ? "This console cannot confirm that the cluster's only node is working."
      : `This console sees ${working.length} ${nodes} working, ${need}.`;
  if (voters.length === 1)
    return working.length === 0
      ? 'The only node is not working.'
      : 'The only node is working; no failure can be tolerated.';
  if (working.length === 0) return `None of the ${voters.length} nodes works, ${need}.`;
  const verb = working.length === 1 ? 'works' : 'work';
  const voting = members.filter((member) => member.standing === 'voter' && isVotingMember(member));
  // Several groups may be equally large, so no single group can be called the working group.
  if (spare < 0 && leader === null && voting.length > working.length)
    return `${working.length === 1 ? 'No two' : `At most ${working.length}`} ${nodes} work together, ${need}.`;
  if (spare < 0) return `Only ${working.length} ${nodes} ${verb}, ${need}.`;
  return `${working.length} ${nodes} ${verb}, ${need}; tolerates ${spare}${working.length < voters.length ? ' more' : ''} ${spare === 1 ? 'failure' : 'failures'}.`;
}

/** In a partial partition, the node count overstates the margin: every quorum may depend on one node. */
function indispensable({ members, working, voters, cut, quorumSize }: ClusterStatus): string[] {
  if (working.length <= quorumSize) return [];
  const voting = members.filter((member) => voters.includes(member.memberSlot) && isVotingMember(member));
  const goesOnWithout = (lost: MemberStatus | null) => {
    const others = voting.filter((member) => member !== lost);
    const slots = others.map(({ memberSlot }) => memberSlot);
    const couldLead = membersReachingQuorum(slots, cut, quorumSize);
    return others.some(({ memberSlot, sample }) => couldLead.includes(memberSlot) && sample?.quorumConnected);
  };
  const needed = goesOnWithout(null) ? voting.filter((member) => !goesOnWithout(member)) : [];
  return needed.map(({ name }) => `Writes stop if ${name} fails: the others cannot reach a quorum without it.`);
}

const VOUCHED: ReasonPhrase = {
  one: '; its peers confirm that it is working',
  many: '; their peers confirm that they are working',
};

/** One sentence for each reason why members do not work. */
export function describeFailedMembers(status: ClusterStatus): string[] {
  const works = ({ memberSlot, sample }: MemberStatus) =>
    status.working.includes(memberSlot) && (status.leader !== null || sample?.quorumConnected);
  const lost = status.members.filter((member) => member.standing === 'voter' && !works(member));
  const say = (member: MemberStatus, count: keyof ReasonPhrase) =>
    `${memberFailureReason(member, status)[count]}${status.vouchedFor.includes(member.memberSlot) ? VOUCHED[count] : ''}`;
  const groups = Map.groupBy(lost, (member) => say(member, 'many'));
  const sentences = [...groups].map(([many, same]) =>
    toSentence(
      `${formatList(same.map(({ name }) => name))} ${same[0] && same.length === 1 ? say(same[0], 'one') : many}`,
    ),
  );
  const isUnseen = possiblyActiveFaults(status.faults).length > 0 && groups.size === 0;
  return isUnseen ? ['An injected fault is active.'] : sentences;
}

/**
 * Alarms of the nodes, in their own words. Damage in several places of a log is only counted. Nodes that say the same
 * share a sentence.
 */
export function describeAlarms({ members }: ClusterStatus): string[] {
  const said = members.flatMap(({ name, sample, disabledBy }) => {
    // The node cannot tell an injected fault from a real one, so its advice would mislead.
    if (disabledBy.length > 0) return [];
    const alarms = sample?.activeAlarms ?? [];
    const damages = alarms.filter(({ kind }) => kind === 'logDamaged').length;
    const counted = `the disk damaged the log ${damages} times`;
    const texts = alarms.map(({ kind, text }) => (kind === 'logDamaged' && damages > 1 ? counted : text));
    return [...new Set(texts)].map((text) => ({ name, sentence: toSentence(text) }));
  });
  return [...Map.groupBy(said, ({ sentence }) => sentence)].map(
    ([sentence, nodes]) => `${formatList(nodes.map(({ name }) => name))}: ${sentence}`,
  );
}

export function toSentence(text: string): string {
  const line = withoutLog(text);
  return line.endsWith('?') ? line : `${line}.`;
}

/** Keeps the first line, which has the reason. The others are from the node's log. */
function withoutLog(text: string): string {
  return (text.split('\n', 1)[0] ?? text).replace(/\.$/, '');
}

/** A predicate in singular and plural. */
export interface ReasonPhrase {
  readonly one: string;
  readonly many: string;
}

const be = (what: string): ReasonPhrase => ({ one: `is ${what}`, many: `are ${what}` });

const pending = `a write has been pending for more than ${formatDuration(DISK_HANGS_AFTER_MS)}`;
const hangingDisk: ReasonPhrase = {
  one: `is not voting, because its disk hangs: ${pending}`,
  many: `are not voting, because their disks hang: ${pending}`,
};

/** A sentence about the voters whose disks hang, unless an injected fault explains it. Empty if there are none. */
export function describeHangingDisks({ members }: ClusterStatus): string[] {
  const names = members
    .filter(
      ({ isDiskHanging, standing, disabledBy }) => isDiskHanging && standing === 'voter' && disabledBy.length === 0,
    )
    .map(({ name }) => name);
  return names.length === 0 ? [] : [`${formatList(names)} ${names.length === 1 ? hangingDisk.one : hangingDisk.many}.`];
}

export function memberFailureReason(member: MemberStatus, status: ClusterStatus): ReasonPhrase {
  const [fault] = member.disabledBy;
  if (fault && member.fresh)
    return be(`disabled by an injected fault (${faultName(fault.kind)}) until ${timeOf(fault.healsAtUnixMs)}`);
  if (isMissingVoter(status, member))
    return {
      one: 'is not found on its host, which may have been wiped or may be missing a disk',
      many: 'are not found on their hosts, which may have been wiped or may be missing a disk',
    };
  if (isSilentMember(member) && status.vouchedFor.includes(member.memberSlot)) return be('too busy to report');
  if (isSilentMember(member))
    return {
      one: 'is frozen: its process is running but does not respond',
      many: 'are frozen: their processes are running but do not respond',
    };
  if (member.isDiskHanging) return hangingDisk;
  if (member.sample !== null && !isVotingMember(member)) return { one: 'is not voting', many: 'are not voting' };
  switch (nodeConditionOf(member, status.leader)) {
    case 'paused':
      return be(`paused until ${timeOf(member.pausedBy?.healsAtUnixMs ?? 0)}`);
    case 'stopped':
      return be('stopped');
    case 'failed':
      return reasonOfNodeError(member.service) ?? failedFor(member.service, status);
    case 'starting':
      return reasonOfNodeError(member.service) ?? startingFor(member.service);
    case 'unknown':
      return notHeardFor(status.hosts.get(member.hostId)?.failure ?? null, member);
    case 'minority':
      return reasonOfMinority(member, status);
    default:
      return reasonOfStray(member, status);
  }
}

function notHeardFor(failure: Failure | null, { observation }: MemberStatus): ReasonPhrase {
  if (failure?.kind === 'notStarted')
    return be('not reporting, because programs are missing on the host: apply the plan to install them');
  if (failure !== null && isBlockingFailure(failure)) return be(`not reporting: ${withoutLog(failure.message)}`);
  if (failure !== null && ['unreachable', 'refused', 'timeout'].includes(failure.kind))
    return { one: 'is on a host that cannot be reached', many: 'are on hosts that cannot be reached' };
  return observation === null
    ? { one: 'has not reported yet', many: 'have not reported yet' }
    : be('not reporting: state unknown');
}

/** To the nearest second: a deadline is known to some milliseconds. */
function timeOf(unixMs: number): string {
  return formatZonedTime(unixMs + 500, 'UTC');
}

function failedFor(service: MemberStatus['service'], status: ClusterStatus): ReasonPhrase {
  const remedy = (nodes: string) => (hasLostMajority(status) ? 'recover the cluster' : `replace the ${nodes}`);
  if (service?.exitReason === 'dataRefused')
    return {
      one: `refuses to start with its data; its log says why. If that cannot be repaired, ${remedy('node')}`,
      many: `refuse to start with their data; their logs say why. If that cannot be repaired, ${remedy('nodes')}`,
    };
  if (service?.exitReason === 'invariantViolated')
    return {
      one: 'stopped to protect its data after an internal safety check failed; its log names the violated invariant',
      many: 'stopped to protect their data after internal safety checks failed; their logs name the violated invariants',
    };
  if (service?.exitReason === 'superseded')
    return be('out of service: the cluster was recovered or restored in the meantime');
  const why = service?.reason ? `: ${withoutLog(service.reason)}` : '';
  return { one: `has failed${why}`, many: `have failed${why}` };
}

function startingFor(service: MemberStatus['service']): ReasonPhrase {
  if (service?.state !== 'restarting' || service.reason === null) return be('starting');
  return be(`being restarted: ${withoutLog(service.reason)}`);
}

function reasonOfStray({ memberSlot }: MemberStatus, { leader, cut }: ClusterStatus): ReasonPhrase {
  if (leader === null) return { one: 'is taking part in an election', many: 'are taking part in an election' };
  return cut.bothDirections(memberSlot, leader.memberSlot)
    ? { one: 'is not following the leader', many: 'are not following the leader' }
    : be('cut off from the leader by an injected fault');
}

function reasonOfMinority(member: MemberStatus, status: ClusterStatus): ReasonPhrase {
  if (isCutByFault(member, status)) return be('cut off by an injected fault');
  if (healthVerdictOf(status).situation.refusedLinks.some((link) => linkInvolves(link, member.memberSlot)))
    return be('without a quorum, because peer connections are refused');
  const alive = status.members.filter((one) => one.alive === true && one.standing === 'voter').length;
  return alive >= status.quorumSize
    ? be('cut off from the quorum')
    : { one: 'is waiting for a quorum', many: 'are waiting for a quorum' };
}

/** True if an injected fault cuts the member off from another member. */
export function isCutByFault(member: MemberStatus, status: ClusterStatus): boolean {
  const self = member.memberSlot;
  return status.members.some(
    (other) => other.memberSlot !== self && !status.cut.bothDirections(self, other.memberSlot),
  );
}
