/** Waits, sample by sample, until a cluster or a node reaches an expected state. */
import type { NodeReader } from '../../monitoring/live/node-port.ts';
import { type ClusterStatus, memberById, memberBySlot } from '../../monitoring/status/cluster-status.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import type { LeaderChange } from '../../monitoring/telemetry/leader-changes.ts';
import type { StatusWaitOptions } from '../../monitoring/telemetry/observations.ts';
import { progressTimeoutsMs } from '../../state/failures/limits.ts';

export type StatusSource = Pick<NodeReader, 'observations' | 'status'>;

/**
 * Calls `probe` with each new status of the cluster until it returns a value. Returns null after the timeout, which is
 * stretched while an agent starts.
 */
export function waitForStatus<T>(
  port: StatusSource,
  wait: StatusWaitOptions,
  probe: (status: ClusterStatus) => T | null,
): Promise<T | null> {
  const isSlow = () => wait.isSlow?.() === true || hasStartingAgent(port, wait.clusterId);
  return port.observations.waitFor(() => probe(port.status(wait.clusterId)), { ...wait, isSlow });
}

/**
 * The status once `holds` is true of it, or once all hosts have had time to report. None reports before an upgrade.
 * Without a signal, it rejects when the engine closes.
 */
export async function awaitHostReports(
  port: StatusSource,
  { clusterId, signal = port.observations.closing }: { clusterId: string; signal?: AbortSignal | undefined },
  holds: (status: ClusterStatus) => boolean,
): Promise<ClusterStatus> {
  const wait = { clusterId, timeoutMs: progressTimeoutsMs.reports, signal };
  return (await waitForStatus(port, wait, (now) => (now.upgrade || holds(now) ? now : null))) ?? port.status(clusterId);
}

function hasStartingAgent(port: StatusSource, clusterId: string): boolean {
  try {
    return [...port.status(clusterId).hosts.values()].some(({ isAgentStarting }) => isAgentStarting);
  } catch {
    // The cluster is gone, which the caller finds out after its wait.
    return false;
  }
}

export function memberOf(status: ClusterStatus, nodeId: string): MemberStatus {
  const member = memberById(status, nodeId);
  if (!member) throw new RangeError(`node ${nodeId} is not a member of ${status.cluster.name}`);
  return member;
}

/**
 * The slot that a node must reach to have caught up: the highest that any reporting node has decided. 0: none reports.
 */
export function catchUpTargetSlot(status: ClusterStatus): number {
  return Math.max(0, ...status.members.map((member) => member.sample?.decidedUpTo ?? 0));
}

/** Deciding a slot is not enough. For example, a new node refuses clients until it has applied the slot that added it. */
export function hasCaughtUp({ sample }: MemberStatus, head: number): boolean {
  return sample !== null && sample.appliedUpTo >= head;
}

/** The node runs, reaches a quorum, and has caught up. `exceptPid`: its old process, which does not count. */
export function isInSync(member: MemberStatus, at: { head: number; exceptPid: number | null }): boolean {
  const sample = member.sample;
  return sample !== null && sample.pid !== at.exceptPid && sample.quorumConnected && hasCaughtUp(member, at.head);
}

/**
 * True if the status is recent enough to conclude that a node does not work. A cluster that has just started may serve
 * before the samples show it, and a node's state also depends on the leader's sample. So all reporting nodes must
 * either work or have reported after `sinceUnixMs`.
 */
export function hasReportsSince({ members, working }: ClusterStatus, sinceUnixMs: number): boolean {
  if (members.some(({ observation }) => observation === null)) return false;
  const reporting = members.filter(({ fresh }) => fresh);
  return (
    reporting.every(({ memberSlot }) => working.includes(memberSlot)) ||
    reporting.every(({ observation }) => (observation?.observedAtUnixMs ?? 0) > sinceUnixMs)
  );
}

/** The first leader change after the given time. Waits briefly for the new leader's own report. null: none is known. */
export async function leaderChangeAfter(
  port: NodeReader,
  at: { clusterId: string; sinceUnixMs: number; signal: AbortSignal },
): Promise<LeaderChange | null> {
  const change = () => port.leaders.firstAfter(at.clusterId, at.sinceUnixMs);
  const wait = { ...at, timeoutMs: progressTimeoutsMs.nextSample };
  return (await port.observations.waitFor(() => (change()?.isByLeader ? change() : null), wait)) ?? change();
}

/** "node-2 is the leader, after 212 ms without a leader."; "" when nothing changed. */
export function describeLeaderChange(status: ClusterStatus, change: LeaderChange | null): string {
  const leader = memberBySlot(status, change?.memberSlot);
  if (!change || !leader) return '';
  const gap = change.gapMs === null ? '' : `, after ${change.gapMs} ms without a leader`;
  return ` ${leader.name} is the leader${gap}.`;
}
