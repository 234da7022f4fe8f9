/** Waits for nodes as long as they advance: while they start, fetch or load a snapshot, or catch up. */
import type { NodeWorkProgress } from '../../../../cluster-node/shared/contract/common/node-work.ts';
import { formatBytes } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { ClusterStatus } from '../../monitoring/status/cluster-status.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import type { StatusWaitOptions } from '../../monitoring/telemetry/observations.ts';
import { progressTimeoutsMs } from '../../state/failures/limits.ts';
import type { StepProgressReporter } from '../../state/operations/operations.ts';
import { createTransferReporter } from '../../state/operations/transfer.ts';
import { type StatusSource, waitForStatus, hasCaughtUp, catchUpTargetSlot } from './follow.ts';

/** A node that begins more snapshots than this in one wait is going in circles. */
const MAX_SNAPSHOTS = 5;
/** A node that does not answer counts as alive for this long after its CPU time has grown. */
const COMPUTES_FOR_MS = 5000;

const doing: Record<NodeWorkProgress['kind'], string> = {
  compute: 'does not respond',
  check: 'is verifying the backup',
  import: 'is reading the backup',
  write: 'is writing its first snapshot',
  fetch: 'is fetching a snapshot',
  load: 'is loading a snapshot',
  replay: 'is replaying its log',
};

export interface NodeProgressTarget {
  /** Default: all members. */
  readonly nodeId?: string;
  /** Decided and applied slots count as progress up to this slot. Default: the highest slot at the start. */
  readonly head?: number;
  readonly report?: StepProgressReporter | undefined;
}

/** Like `waitForStatus`, but the timeout counts from the last progress of a node. */
export function waitWhileProgressing<T>(
  port: StatusSource,
  wait: StatusWaitOptions & NodeProgressTarget,
  probe: (status: ClusterStatus) => T | null,
) {
  let last = port.status(wait.clusterId);
  const watch = new NodeProgressMonitor(last, wait);
  // If observations stop arriving, the last observation must not keep extending the wait.
  let heardAtMs = performance.now();
  const isSlow = () => watch.isSlow && performance.now() - heardAtMs < progressTimeoutsMs.reports;
  return waitForStatus(port, { ...wait, isSlow, hasProgressed: () => watch.hasProgressed(last) }, (status) => {
    heardAtMs = performance.now();
    return probe((last = status));
  });
}

export class NodeProgressMonitor {
  /** A node is working but reports no progress: it only uses CPU, or its host is too busy. */
  isSlow = false;
  readonly #watched: NodeProgressTarget;
  readonly #head: number;
  /** The highest progress seen for each task. A node that crashes and starts over does not exceed it. */
  readonly #marks = new Map<string, number>();
  #computedAtUnixMs = -Infinity;
  readonly #snapshots = new Set<number>();
  #shown: { readonly key: string; readonly tell: ReturnType<typeof createTransferReporter> } | null = null;

  constructor(first: ClusterStatus, watched: NodeProgressTarget = {}) {
    this.#watched = watched;
    this.#head = watched.head ?? catchUpTargetSlot(first);
    this.hasProgressed(first);
  }

  /** True if a node has made progress since the last call. */
  hasProgressed({ members: all, nowUnixMs }: ClusterStatus): boolean {
    const members = all.filter(({ nodeId }) => nodeId === (this.#watched.nodeId ?? nodeId));
    if (members.filter((member) => this.#hasComputed(member)).length > 0) this.#computedAtUnixMs = nowUnixMs;
    this.isSlow =
      members.some(
        (one) =>
          isTooBusyToReport(one) && nowUnixMs - (one.observation?.observedAtUnixMs ?? 0) < progressTimeoutsMs.start,
      ) || nowUnixMs - this.#computedAtUnixMs < COMPUTES_FOR_MS;
    this.#show(members);
    return members.flatMap((member) => [this.#hasAdvanced(member), this.#hasWorked(member)]).includes(true);
  }

  #hasAdvanced({ nodeId, sample }: MemberStatus): boolean {
    if (sample === null) return false;
    const hasDecided = this.#passes(`${nodeId} decided`, Math.min(sample.decidedUpTo, this.#head));
    const hasApplied = this.#passes(`${nodeId} applied`, Math.min(sample.appliedUpTo, this.#head));
    return hasDecided || hasApplied;
  }

  #hasWorked(member: MemberStatus): boolean {
    const work = workOf(member);
    if (!work || work.kind === 'compute') return false;
    if (work.slot !== undefined && this.#snapshots.add(work.slot).size > MAX_SNAPSHOTS) return false;
    return this.#passes(keyOf(member, work), work.done);
  }

  #hasComputed(member: MemberStatus): boolean {
    // A late sample counts too.
    const work = member.observation?.service.work;
    if (work?.kind !== 'compute') return false;
    const isFirst = !this.#marks.has(keyOf(member, work));
    return this.#passes(keyOf(member, work), work.done) && !isFirst;
  }

  #passes(key: string, figure: number): boolean {
    if (figure <= (this.#marks.get(key) ?? -1)) return false;
    this.#marks.set(key, figure);
    return true;
  }

  #show(members: readonly MemberStatus[]): void {
    const { report } = this.#watched;
    if (report === undefined) return;
    const member =
      members.find((one) => hasBytes(workOf(one))) ?? members.find((one) => describeNodeWork(one) !== null);
    if (member === undefined) return this.#showSlots(members, report);
    const work = workOf(member);
    if (!work || !hasBytes(work)) return report.progress(0, `${member.name} ${describeNodeWork(member)}`);
    const progress: StepProgressReporter['progress'] = (ratio, figures) =>
      report.progress(ratio, `${member.name} ${doing[work.kind]}: ${figures}`);
    const key = keyOf(member, work);
    if (this.#shown?.key !== key) this.#shown = { key, tell: createTransferReporter({ progress }) };
    const isAbout = work.kind === 'import' || work.kind === 'write' || work.done > (work.total ?? 0);
    this.#shown.tell({ sentBytes: work.done, totalBytes: work.total, isAbout });
  }

  #showSlots(members: readonly MemberStatus[], report: StepProgressReporter): void {
    const behind = members.find((member) => member.sample !== null && !hasCaughtUp(member, this.#head));
    const applied = behind?.sample?.appliedUpTo ?? 0;
    report.progress(
      0,
      behind ? `${behind.name} has applied ${applied} of ${this.#head} slots` : 'waiting for the nodes',
    );
  }
}

/** Describes the node's long-running work, as a predicate to follow its name. null: no such work is known. */
export function describeNodeWork(member: MemberStatus): string | null {
  const work = workOf(member);
  if (!work || work.kind === 'compute') return null;
  const [done, total] = [work.done, work.total].map((one) => (one !== null && hasBytes(work) ? formatBytes(one) : one));
  return `${doing[work.kind]} (${done}${total === null ? '' : ` of ${total}`}${hasBytes(work) ? '' : ' slots'})`;
}

const workOf = ({ sample, service }: MemberStatus) => (sample ?? service)?.work;
const keyOf = ({ nodeId }: MemberStatus, { kind, slot }: NodeWorkProgress) => `${nodeId} ${kind} ${slot}`;
const hasBytes = (work: NodeWorkProgress | null | undefined) =>
  !!work && work.kind !== 'compute' && work.kind !== 'replay';

/** The node's host reports, but is so short of CPU that neither node nor service manager answers in time. */
export function isTooBusyToReport({ observation }: MemberStatus): boolean {
  return observation?.isHostBusy === true && observation.sample === null && observation.service.state === 'unknown';
}
