/**
 * Restarts running nodes one by one while the cluster keeps working. Followers come first, and the leader last, after
 * it has handed over. The next node waits until the previous one has caught up. If a node does not recover, all
 * restarted nodes get their previous files back.
 */
import { formatDuration } from '../../../../cluster-node/contract/wording.ts';
import { follow, headNow, isLevel, memberOf } from '../../actions/follow.ts';
import { heirOf, runFailover } from '../../actions/hand-over.ts';
import type { NodePort } from '../../actions/node-port.ts';
import { FailureError, failureOf } from '../../failures/failure.ts';
import { wayWithout } from '../../hosts/host-in-use.ts';
import type { OperationRun } from '../../operations/operations.ts';
import { type Advice, advice, asNextStep, remediesOf, seeLog } from '../../status/advice.ts';
import { isCutByFault, losses } from '../../status/cluster-health.ts';
import type { ClusterStatus, MemberStatus } from '../../status/cluster-status.ts';
import { maintenanceCautions } from '../../status/maintenance.ts';
import { nextStepsOf } from '../../status/next-steps.ts';
import type { StoredMember } from '../../store/records.ts';

const LEVEL_WITHIN_MS = 60_000;
/** Number of unexpected changes of leader before the operation fails. */
const HAND_OVERS = 10;
/** How long to wait for the first sample of nodes that were just started. */
const SETTLED_WITHIN_MS = 10_000;

export interface Turn {
  readonly member: StoredMember;
  readonly host: { readonly hostId: string; readonly name: string };
  /** Throws FailureError. */
  readonly restart: () => Promise<void>;
  /**
   * Restores the previous files, and restarts the node if it was restarted. Returns false if there is nothing to
   * restore. Throws FailureError.
   */
  readonly goBack: (wasRestarted: boolean) => Promise<boolean>;
}

export interface Rolling {
  readonly clusterId: string;
  readonly turns: readonly Turn[];
  /** The restarts may take the quorum for a moment, because clients cannot write without them either. */
  readonly isRepair?: boolean;
  /** Member slots of the nodes whose hosts were found not to answer. */
  readonly away?: readonly number[];
}

/**
 * Throws FailureError `wouldLoseQuorum` and `cutByFault` before the next restart, `notLevel`, and the errors of a
 * restart.
 */
export async function restartInTurn(port: NodePort, rolling: Rolling, run: OperationRun): Promise<void> {
  const restarted: Turn[] = [];
  const left = [...rolling.turns];
  try {
    for (let lost = 0; left.length > 0; ) {
      const found = await leaderAwaited(port, rolling.clusterId, run);
      const turn = next(found, left);
      // If the leader has changed meanwhile, another node may be next.
      if (!(await makeWay(port, { ...rolling, found, turn, isLast: ++lost === HAND_OVERS }, run))) continue;
      lost = 0;
      left.splice(left.indexOf(turn), 1);
      restarted.push(turn);
      await restart(port, { clusterId: rolling.clusterId, turn }, run);
    }
  } catch (error) {
    if (run.signal.aborted) throw error;
    throw await allBack(port, { ...rolling, restarted, left, error }, run);
  }
}

/** The status once it shows a leader, or once waiting for one is in vain. */
async function leaderAwaited(port: NodePort, clusterId: string, { signal }: OperationRun): Promise<ClusterStatus> {
  const wait = { clusterId, timeoutMs: SETTLED_WITHIN_MS, signal };
  const status = await follow(port, wait, (now) => (now.leader !== null || staysWithoutQuorum(now) ? now : null));
  return status ?? port.status(clusterId);
}

/**
 * The next node. First those that do not work, because restarting them costs nothing and the others may need them.
 * Then followers.
 */
function next(status: ClusterStatus, left: readonly Turn[]): Turn {
  const isOut = ({ member }: Turn) => !status.working.includes(member.memberSlot);
  const isFollower = ({ member }: Turn) => member.memberSlot !== status.leader?.memberSlot;
  const turn = left.find(isOut) ?? left.find(isFollower) ?? left[0];
  if (turn === undefined) throw new RangeError('no turn is left');
  return turn;
}

/**
 * Checks that the others are a quorum without this node. If it leads, hands leadership over first. Returns false if
 * the leader has changed meanwhile.
 */
async function makeWay(
  port: NodePort,
  at: Rolling & { found: ClusterStatus; turn: Turn; isLast: boolean },
  run: OperationRun,
): Promise<boolean> {
  const { clusterId, turn } = at;
  const { memberSlot } = turn.member;
  const others = (now: ClusterStatus) => now.working.filter((slot) => slot !== memberSlot);
  const wait = { clusterId, timeoutMs: SETTLED_WITHIN_MS, signal: run.signal };
  const isReady = (now: ClusterStatus) => others(now).length >= now.quorumSize;
  const isHopeless = (now: ClusterStatus) =>
    now.leader !== null && staysWithoutQuorum(now, { ...at, without: memberSlot });
  const status =
    at.found.leader === null
      ? at.found
      : ((await follow(port, wait, (now) => (isReady(now) || isHopeless(now) ? now : null))) ?? port.status(clusterId));
  const ready = isReady(status);
  if (!ready && !at.isRepair && !isUnavoidable(status)) throw wouldLoseQuorum(status, turn);
  if (isKeptOut(status, turn)) throw cutByFault(status, turn);
  if (ready && !at.isRepair) refuseBesideMaintenance(status, turn);
  if (status.leader?.memberSlot !== memberSlot) return true;
  const heir = heirOf(status, memberSlot);
  if (!heir || !ready) return true;
  try {
    await runFailover(port, run, { clusterId, target: heir.nodeId });
    return true;
  } catch (error) {
    const hasMoved = error instanceof FailureError && ['notLeader', 'transferFailed'].includes(error.failure.kind);
    if (at.isLast || !hasMoved) throw error;
    // The current observations are older than the hand-over. So waits for newer ones that show who leads.
    await follow(port, wait, (now) => (isHeardAgain(now, status, memberSlot) ? now : null));
    return false;
  }
}

/** True if waiting cannot bring a quorum of working nodes: too few voters, but for `without`, run or will start by themselves. */
function staysWithoutQuorum(
  { members, voters, quorumSize }: ClusterStatus,
  { away = [], without }: Pick<Rolling, 'away'> & { without?: number } = {},
): boolean {
  // The failure that follows says why each node is missing, so all hosts that answer must have reported.
  if (members.some(({ fresh, memberSlot }) => !fresh && !away.includes(memberSlot))) return false;
  const staysOut = ({ service }: MemberStatus) => service === null || ['stopped', 'failed'].includes(service.state);
  const out = new Set([without, ...members.filter(staysOut).map(({ memberSlot }) => memberSlot)]);
  return voters.filter((slot) => !out.has(slot)).length < quorumSize;
}

/** True if the node has sent a new sample, or others follow another leader. */
function isHeardAgain(now: ClusterStatus, before: ClusterStatus, memberSlot: number): boolean {
  const heardAt = (status: ClusterStatus) =>
    status.members.find((member) => member.memberSlot === memberSlot)?.observation?.observedAtUnixMs ?? 0;
  return heardAt(now) > heardAt(before) || now.leader?.ballot !== before.leader?.ballot;
}

/**
 * True if writes stop anyway: with one or two voters, no node can be missing, and without a leader, there are no
 * writes.
 */
function isUnavoidable({ members, quorumSize, leader }: ClusterStatus): boolean {
  return members.length - 1 < quorumSize || leader === null;
}

function wouldLoseQuorum(status: ClusterStatus, { member, host }: Turn): FailureError {
  const out = status.members.filter((one) => !status.working.includes(one.memberSlot));
  const isByFault = out.some((one) => one.pausedBy !== null || one.disabledBy.length > 0 || isCutByFault(one, status));
  return new FailureError({
    kind: 'wouldLoseQuorum',
    host: host.name,
    message: `To restart ${member.name} now would leave fewer than ${status.quorumSize} nodes working. ${losses(status).join(' ')}`,
    ...(isByFault
      ? asNextStep(healFirst(status))
      : asNextStep(
          { text: 'Bring back the nodes that do not work, then run this again.', ...remediesOf(nextStepsOf(status)) },
          ...waysWithout(status, out),
        )),
  });
}

/** A node in maintenance may go down at any moment, so the quorum must not need it. */
function refuseBesideMaintenance(status: ClusterStatus, { member, host }: Turn): void {
  const [held] = maintenanceCautions(status);
  if (held === undefined || !status.working.includes(member.memberSlot)) return;
  const going = new Set([member.nodeId, ...held.nodeIds]);
  const staying = status.members.filter((one) => status.working.includes(one.memberSlot) && !going.has(one.nodeId));
  if (staying.length >= status.quorumSize) return;
  throw new FailureError({
    kind: 'wouldLoseQuorum',
    host: host.name,
    message: `To restart ${member.name} now could stop writes. ${held.cause}`,
    nextStep: 'End the maintenance, then run this again.',
    remedies: held.remedies,
  });
}

function healFirst({ cluster }: ClusterStatus): Advice {
  return advice('Heal the fault, then run this again.', { kind: 'healFaults', cluster: cluster.name });
}

/** Advice for hosts that do not answer and may never return. */
function waysWithout({ cluster, hosts }: ClusterStatus, out: readonly MemberStatus[]): Advice[] {
  const unheard = out.filter(({ alive }) => alive === null);
  return unheard.map(({ name, hostId }) =>
    wayWithout({ cluster: cluster.name, node: name, host: hosts.get(hostId)?.name ?? hostId }),
  );
}

/** True if the node is cut off, so its recovery could not be seen with any files. */
function isKeptOut(status: ClusterStatus, { member: { memberSlot, nodeId } }: Turn): boolean {
  // A fault is known a moment before the node is seen to suffer from it.
  const reached = status.voters.filter((other) => status.cut.bothWays(memberSlot, other));
  if (reached.length < status.quorumSize) return true;
  return !status.working.includes(memberSlot) && isCutByFault(memberOf(status, nodeId), status);
}

function cutByFault(status: ClusterStatus, { member, host }: Turn): FailureError {
  return new FailureError({
    kind: 'cutByFault',
    host: host.name,
    message: `An injected fault cuts ${member.name} off from the others, so it could not be seen to work after a restart.`,
    ...asNextStep(healFirst(status)),
  });
}

async function restart(port: NodePort, at: { clusterId: string; turn: Turn }, run: OperationRun): Promise<void> {
  const { clusterId, turn } = at;
  const before = port.status(clusterId);
  const exceptPid = memberOf(before, turn.member.nodeId).service?.pid ?? null;
  const head = headNow(before);
  await turn.restart();
  await run.step({ ...turn.host, host: turn.host.name, step: 'Catch up' }, async () => {
    const wait = { clusterId, timeoutMs: LEVEL_WITHIN_MS, signal: run.signal };
    const level = await follow(port, wait, (now) => {
      const member = memberOf(now, turn.member.nodeId);
      return isLevel(member, { head, exceptPid }) || (isUnavoidable(now) && member.sample !== null) ? member : null;
    });
    if (level) return { state: 'succeeded', detail: `decided up to ${level.sample?.decidedUpTo ?? head}` };
    const status = port.status(clusterId);
    if (isKeptOut(status, turn)) throw cutByFault(status, turn);
    const { sample, service } = memberOf(status, turn.member.nodeId);
    const state = sample ? `decided up to ${sample.decidedUpTo} of ${head}` : (service?.reason ?? 'it does not answer');
    throw new FailureError({
      kind: 'notLevel',
      host: turn.host.name,
      message: `${turn.member.name} was restarted and has not caught up with the others after ${formatDuration(LEVEL_WITHIN_MS)}: ${state}.`,
      ...asNextStep(seeLog({ cluster: status.cluster.name, node: turn.member.name })),
    });
  });
}

/** Undoes the restarts, last one first. Returns the failure with the result of that. */
async function allBack(
  port: NodePort,
  at: Rolling & { restarted: readonly Turn[]; left: readonly Turn[]; error: unknown },
  run: OperationRun,
): Promise<FailureError> {
  const failure = failureOf(at.error);
  const back: string[] = [];
  const failed: string[] = [];
  for (const turn of [...at.restarted.toReversed(), ...at.left]) {
    try {
      const wasRestarted = at.restarted.includes(turn);
      if (!(await turn.goBack(wasRestarted))) continue;
      if (wasRestarted)
        await follow(port, { clusterId: at.clusterId, timeoutMs: LEVEL_WITHIN_MS, signal: run.signal }, (now) =>
          now.working.includes(turn.member.memberSlot) ? turn : null,
        );
      back.push(turn.member.name);
    } catch (error) {
      failed.push(`${turn.member.name} (${failureOf(error).message})`);
    }
  }
  const said = [
    back.length > 0 ? ` What ${back.join(', ')} ran on before was put back.` : '',
    failed.length > 0 ? ` The rollback failed on ${failed.join(', ')}.` : '',
  ];
  return new FailureError({ ...failure, message: `${failure.message}${said.join('')}` }, { cause: at.error });
}
