/** Waits for a started node to catch up with its peers, for as long as it makes progress. All changes use this wait. */
import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { NodeAccess } from '../../monitoring/live/node-port.ts';
import { type ClusterStatus, hostNameOf } from '../../monitoring/status/cluster-status.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { progressTimeoutsMs } from '../../state/failures/limits.ts';
import { asNextStep, seeLogAdvice } from '../../state/failures/pure/advice.ts';
import type { StepProgressReporter } from '../../state/operations/operations.ts';
import { catchUpTargetSlot, isInSync, memberOf } from './follow.ts';
import { waitWhileProgressing, describeNodeWork } from './progress-monitor.ts';

/**
 * Peers keep deciding slots while a node catches up. If a round takes longer than this, another round follows, up to
 * the peers' new slot.
 */
const SHORT_ROUND_MS = 15_000;
/** Give up on a node that has come no closer after this many rounds. */
const ROUNDS_IN_VAIN = 3;

export interface CatchUpTarget {
  readonly clusterId: string;
  readonly nodeId: string;
  /** The slot to reach: `catchUpTargetSlot` before the node was started. */
  readonly head: number;
  /** The node's old process, whose samples do not count. */
  readonly exceptPid?: number | null;
  readonly signal: AbortSignal;
  readonly report?: StepProgressReporter;
  /** True if there is no point in waiting longer. Asked only once the new process reports. */
  readonly isPointless?: (status: ClusterStatus) => boolean;
}

export type CatchUpResult =
  | { readonly kind: 'caughtUp' | 'pointless'; readonly appliedUpTo: number }
  /** `why` continues the sentence "node-2 was restarted, but …". */
  | { readonly kind: 'logDiffers' | 'stalled' | 'outrun'; readonly why: string };

export async function awaitCatchUp(port: NodeAccess, wanted: CatchUpTarget): Promise<CatchUpResult> {
  let { head } = wanted;
  let [leastGap, inVain] = [Infinity, 0];
  for (;;) {
    const beganAtUnixMs = port.clock();
    const result = await reach(
      port,
      { ...wanted, head },
      leastGap === Infinity ? Infinity : beganAtUnixMs + progressTimeoutsMs.catchUp,
    );
    if (result.kind !== 'caughtUp' || port.clock() - beganAtUnixMs <= SHORT_ROUND_MS) return result;
    head = catchUpTargetSlot(port.status(wanted.clusterId));
    const gap = head - result.appliedUpTo;
    inVain = gap < leastGap ? 0 : inVain + 1;
    leastGap = Math.min(leastGap, gap);
    if (inVain < ROUNDS_IN_VAIN) continue;
    const why = `cannot catch up, because the cluster writes faster than the node can replicate: it was ${leastGap} slots behind, and now is ${gap}`;
    return { kind: 'outrun', why };
  }
}

/**
 * Runs one round. After `endAtUnixMs`, the round ends as soon as the node applies another slot. Otherwise the rounds of
 * a node that is falling behind would grow longer and longer.
 */
async function reach(port: NodeAccess, wanted: CatchUpTarget, endAtUnixMs: number): Promise<CatchUpResult> {
  const { clusterId, nodeId, head, exceptPid = null, signal, report, isPointless } = wanted;
  let before = Infinity;
  const probe = (status: ClusterStatus): CatchUpResult | null => {
    const member = memberOf(status, nodeId);
    if (member.sample === null || member.sample.pid === exceptPid) return null;
    const { activeAlarms, appliedUpTo } = member.sample;
    if (activeAlarms.some(({ kind }) => kind === 'logDiffers'))
      return { kind: 'logDiffers', why: "its log differs from the majority's, so it does not participate" };
    const isOver = appliedUpTo > before && port.clock() > endAtUnixMs;
    before = appliedUpTo;
    if (isOver || isInSync(member, { head, exceptPid })) return { kind: 'caughtUp', appliedUpTo };
    return isPointless?.(status) ? { kind: 'pointless', appliedUpTo } : null;
  };
  const seen = await waitWhileProgressing(
    port,
    { clusterId, nodeId, head, report, timeoutMs: progressTimeoutsMs.catchUp, signal },
    probe,
  );
  return seen ?? { kind: 'stalled', why: describeStalled(memberOf(port.status(clusterId), nodeId), head) };
}

/** Like `awaitCatchUp`, as the result of a step. `did`: what the node did, such as "was restarted". Throws FailureError `notLevel`. */
export async function requireCatchUp(port: NodeAccess, wanted: CatchUpTarget, did: string) {
  const result = await awaitCatchUp(port, wanted);
  if ('appliedUpTo' in result)
    return { state: 'succeeded', detail: `applied up to slot ${result.appliedUpTo}` } as const;
  const status = port.status(wanted.clusterId);
  const member = memberOf(status, wanted.nodeId);
  throw new FailureError({
    kind: 'notLevel',
    host: hostNameOf(status, member),
    message: `${member.name} ${did}, but ${result.why}.`,
    ...asNextStep(
      result.kind === 'outrun'
        ? 'Wait until clients write less, or give the host a faster link or disk.'
        : seeLogAdvice({ cluster: status.cluster.name, node: member.name }),
    ),
  });
}

function describeStalled(member: MemberStatus, head: number): string {
  const work = describeNodeWork(member);
  const distance = `${describeDistance(member, head)}${work === null ? '' : `; it ${work}`}`;
  return `has not caught up, and has shown no progress for at least ${formatDuration(progressTimeoutsMs.catchUp)}: ${distance}`;
}

function describeDistance({ fresh, sample, service }: MemberStatus, head: number): string {
  if (!fresh) return 'it is not reporting';
  if (sample === null)
    return service?.reason ?? `its service is ${service?.state ?? 'unknown'} and it does not respond`;
  if (!sample.quorumConnected) return 'it cannot reach a quorum';
  return `applied up to slot ${sample.appliedUpTo} of ${head}${sample.behind === null ? '' : ` (${sample.behind})`}`;
}
