/**
 * Hands leadership over. The leader does the work: it stops proposing, brings the target up to date and tells it to
 * start a higher ballot. The operation succeeds when a majority follows the target. Otherwise it reports what happened
 * instead.
 */
import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { isOutcomeUnknown } from '../../hosts/agents/agent-error.ts';
import type { NodeAccess } from '../../monitoring/live/node-port.ts';
import { healthOf } from '../../monitoring/status/cluster-health.ts';
import { type ClusterStatus, hostNameOf, isServing, leaderMember } from '../../monitoring/status/cluster-status.ts';
import { isInLeaderSite } from '../../monitoring/status/leader-site.ts';
import { maintenanceOf } from '../../monitoring/status/maintenance.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import { undoRemedies } from '../../monitoring/status/undo-remedies.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { progressTimeoutsMs } from '../../state/failures/limits.ts';
import { type Advice, advice, remediesOf, adviceText } from '../../state/failures/pure/advice.ts';
import type { OperationBody, OperationRun } from '../../state/operations/operations.ts';
import { waitForStatus, leaderChangeAfter, memberOf } from '../runner/follow.ts';
import { staysWithoutQuorum } from '../runner/stop-obstacles.ts';

const TRANSFER_TIMEOUT_MS = 5000;
/** The maximum number of transfer requests to one leader. */
const MAX_ATTEMPTS = 3;
/**
 * The maximum number of leaders to ask in turn. If a sync takes about an election timeout, a third node often wins the
 * target's election, and must be asked next.
 */
const MAX_LEADERS = 6;
/** How long to wait for the new leader if leadership has moved by itself. */
const NEXT_WITHIN_MS = 2000;
const HAND_OVER = 'Transfer leadership';
const CONFIRM = { hostId: null, host: null, step: 'Confirm the new leader' };

/** `isChosen`: the operator wants this leader. Otherwise leadership may return to a preferred site afterwards. */
export async function runFailover(
  port: NodeAccess,
  run: OperationRun,
  at: { clusterId: string; target: string; isChosen?: boolean },
): Promise<Awaited<ReturnType<OperationBody>>> {
  // Samples are taken at different times, so they briefly show no leader after a membership or ballot change.
  const settled = { clusterId: at.clusterId, timeoutMs: progressTimeoutsMs.election, signal: run.signal };
  const before =
    (await waitForStatus(port, settled, (now) => (now.leader !== null || staysWithoutQuorum(now) ? now : null))) ??
    port.status(at.clusterId);
  const target = memberOf(before, at.target);
  const leader = leaderMember(before);
  if (!leader) throw noLeader(before);
  if (leader === target) return `${target.name} is the leader.`;
  const host = hostNameOf(before, leader);
  const handOver = { hostId: leader.hostId, host, step: HAND_OVER };
  run.announce([handOver, CONFIRM]);
  const began = port.clock();
  let tookMs: number | null = null;
  let last: Led = { memberSlot: leader.memberSlot, ballot: before.leader?.ballot ?? 0 };
  await run.step(handOver, async () => {
    const transferred = await transfer(port, run, { ...at, leader, target, onMoved: (led) => (last = led) });
    if (!transferred)
      return { state: 'unknown', detail: 'no response in time; checking which leader the majority follows' };
    tookMs = port.clock() - began;
    return { state: 'succeeded', detail: `responded after ${tookMs.toFixed(0)} ms` };
  });
  const ballot = await confirm(port, run, { ...at, last });
  const since = { clusterId: at.clusterId, sinceUnixMs: began - 1, signal: run.signal };
  const change = await leaderChangeAfter(port, since);
  // Use the gap only if it ended with the target's ballot. After a failed attempt, the old leader led again in between.
  const gapMs = change?.ballot === ballot ? change.gapMs : null;
  const pauseMs = gapMs ?? tookMs;
  const measured = pauseMs === null ? '' : `; writes paused for about ${Math.ceil(pauseMs)} ms`;
  return `${target.name} is the leader now. It took over from ${leader.name}${measured}.`;
}

/** The working node that should take over: the most up-to-date in the preferred site, or else in the cluster. */
export function leaderSuccessorOf(status: ClusterStatus, memberSlot: number): MemberStatus | undefined {
  const leaving = maintenanceOf(status)?.nodeId;
  const others = status.members.filter(
    (one) => one.memberSlot !== memberSlot && one.nodeId !== leaving && status.working.includes(one.memberSlot),
  );
  const ranked = others.toSorted((a, b) => (b.sample?.decidedUpTo ?? 0) - (a.sample?.decidedUpTo ?? 0));
  const isPreferred = (one: MemberStatus) => isInLeaderSite(status, one) && one.sample?.behind === null;
  return ranked.find(isPreferred) ?? ranked[0];
}

/** The refusal for a cluster without a leader. It names the missing nodes. */
export function noLeaderRefusal(status: ClusterStatus): Advice {
  return advice(
    `There is no leader, so leadership cannot be transferred. ${healthOf(status).detail}`,
    ...undoRemedies(status),
  );
}

function noLeader(status: ClusterStatus): FailureError {
  const { working, quorumSize } = status;
  const refusal = noLeaderRefusal(status);
  return new FailureError({
    kind: 'refused',
    message: adviceText(refusal),
    nextStep:
      working.length < quorumSize
        ? `Bring nodes back until ${quorumSize} are working; they then elect a leader automatically.`
        : 'Try again in a few seconds: an election should be over by then.',
    ...remediesOf([refusal]),
  });
}

interface Led {
  readonly memberSlot: number;
  readonly ballot: number;
}

interface Transfer {
  readonly clusterId: string;
  readonly leader: MemberStatus;
  readonly target: MemberStatus;
  readonly isChosen?: boolean;
  /** Called when another node has become leader in the meantime. That node is asked next. */
  readonly onMoved: (led: Led) => void;
}

/**
 * Returns true if a leader confirms the hand-over, false if the outcome is unknown. If leadership moves by itself
 * meanwhile, asks the new leader. Throws FailureError if the hand-over certainly did not happen.
 */
async function transfer(port: NodeAccess, run: OperationRun, at: Transfer): Promise<boolean> {
  const { clusterId, leader, target } = at;
  let from = leader;
  for (let leaders = 1; ; leaders += 1) {
    const host = hostNameOf(port.status(clusterId), from);
    const outcome = await askToHandOver(
      port,
      { ...from, host },
      { target: target.memberSlot, isPassing: !at.isChosen },
      target.name,
    );
    if (outcome !== 'notLeader') return outcome === 'transferred';
    const { memberSlot } = from;
    const wait = { clusterId, timeoutMs: NEXT_WITHIN_MS, signal: run.signal };
    const now = await waitForStatus(port, wait, (status) =>
      status.leader && status.leader.memberSlot !== memberSlot ? { status, leader: status.leader } : null,
    );
    if (now?.leader.memberSlot === target.memberSlot) return true;
    const next = now?.status.members.find((one) => one.memberSlot === now.leader.memberSlot);
    if (!now || !next || leaders === MAX_LEADERS) throw moved(port, clusterId, from);
    at.onMoved(now.leader);
    from = next;
  }
}

function moved(port: NodeAccess, clusterId: string, { nodeId, name, hostId }: MemberStatus): FailureError {
  const leader = leaderMember(port.status(clusterId));
  return new FailureError({
    kind: 'notLeader',
    host: hostNameOf(port.status(clusterId), { hostId }),
    command: commandOf(nodeId),
    message: `${name} is no longer the leader: leadership moved in the meantime.`,
    nextStep:
      leader && leader.nodeId !== nodeId
        ? `${leader.name} leads now. Try again if you still want another node to lead.`
        : 'Check which node is the leader now, then try again.',
  });
}

async function askToHandOver(
  port: NodeAccess,
  { nodeId, hostId, name, host, memberSlot }: MemberStatus & { host: string },
  request: { target: number; isPassing: boolean },
  targetName: string,
): Promise<'transferred' | 'unknown' | 'notLeader'> {
  const ask = () =>
    port.agents.call(hostId, 'transferLeadership', { nodeId, ...request, timeoutMs: TRANSFER_TIMEOUT_MS });
  try {
    let answer = await ask();
    // If the target was too busy to take over, the old leader still leads. Try again: the target may be ready now.
    for (let attempt = 2; answer.outcome === 'failed' && attempt <= MAX_ATTEMPTS; attempt += 1) answer = await ask();
    if (answer.outcome !== 'failed') return answer.outcome;
    // A third node has won the election that the last attempt began.
    if (answer.believedLeader !== 0 && answer.believedLeader !== memberSlot) return 'notLeader';
    throw new FailureError({
      kind: 'transferFailed',
      host,
      command: commandOf(nodeId),
      message: `${name} could not transfer leadership: ${answer.reason}`,
      nextStep:
        answer.believedLeader === memberSlot
          ? `${name} is still the leader. Check that ${targetName} is running and in sync, then try again.`
          : 'Wait until the nodes have elected a leader, then try again.',
    });
  } catch (error) {
    if (isOutcomeUnknown(error)) return 'unknown';
    throw error;
  }
}

function commandOf(nodeId: string): string {
  return `synod-node agent: transferLeadership ${nodeId}`;
}

/**
 * Waits until a quorum follows the target, and returns the new ballot. It must exceed the ballot of the `last` leader
 * asked, which may have led again between two attempts. Throws FailureError.
 */
async function confirm(
  port: NodeAccess,
  run: OperationRun,
  at: { clusterId: string; target: string; last: Led },
): Promise<number> {
  const confirmed = await run.step(CONFIRM, async () => {
    const wait = { clusterId: at.clusterId, timeoutMs: progressTimeoutsMs.election, signal: run.signal };
    const isNew = ({ memberSlot, ballot }: Led) => ballot > at.last.ballot && memberSlot !== at.last.memberSlot;
    const found = await waitForStatus(port, wait, (status) =>
      status.leader && isNew(status.leader) && isServing(status) ? { status, leader: status.leader } : null,
    );
    const status = found?.status ?? port.status(at.clusterId);
    const target = memberOf(status, at.target);
    if (found?.leader.memberSlot !== target.memberSlot) throw elsewhere(status, target.name);
    const { believedBy, asked, ballot } = found.leader;
    return { state: 'succeeded', detail: `${believedBy} of ${asked} nodes follow ${target.name}`, ballot };
  });
  return confirmed.ballot;
}

function elsewhere(status: ClusterStatus, wanted: string): FailureError {
  const leader = leaderMember(status);
  return new FailureError({
    kind: 'transferFailed',
    message: leader
      ? `${leader.name} is the leader, not ${wanted}.`
      : `There is still no leader ${formatDuration(progressTimeoutsMs.election)} after the leadership transfer to ${wanted}.`,
    nextStep: leader ? 'Fail over again if you still want that node to lead.' : 'Check which nodes can reach a quorum.',
  });
}
