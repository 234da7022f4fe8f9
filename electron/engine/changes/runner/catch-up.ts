/** The one wait for a started node to catch up with the others. It lasts as long as the node makes progress. */
import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { NodePort } from '../../monitoring/live/node-port.ts';
import { type ClusterStatus, hostOf } from '../../monitoring/status/cluster-status.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { limitMs } from '../../state/failures/limits.ts';
import { asNextStep, seeLog } from '../../state/failures/pure/advice.ts';
import type { StepReport } from '../../state/operations/operations.ts';
import { headNow, isLevel, memberOf } from './follow.ts';
import { followWork, sayWork } from './work-watch.ts';

/** The others go on meanwhile. After a longer round than this, the node must reach their new slot too. */
const SHORT_ROUND_MS = 15_000;
/** A node that is no closer after this many rounds will never be. */
const ROUNDS_IN_VAIN = 3;

export interface CatchUp {
  readonly clusterId: string;
  readonly nodeId: string;
  /** The slot to reach: `headNow` before the node was started. */
  readonly head: number;
  /** Its old process, whose samples do not count. */
  readonly exceptPid?: number | null;
  readonly signal: AbortSignal;
  readonly report?: StepReport;
  /** True if there is no point in waiting longer. Asked only once the new process reports. */
  readonly isPointless?: (status: ClusterStatus) => boolean;
}

export type CaughtUp =
  | { readonly kind: 'caughtUp' | 'pointless'; readonly appliedUpTo: number }
  /** `why` continues the sentence "node-2 was restarted, but …". */
  | { readonly kind: 'logDiffers' | 'stalled' | 'outrun'; readonly why: string };

export async function awaitCatchUp(port: NodePort, wanted: CatchUp): Promise<CaughtUp> {
  let { head } = wanted;
  let [leastGap, inVain] = [Infinity, 0];
  for (;;) {
    const beganAtUnixMs = port.clock();
    const result = await reach(
      port,
      { ...wanted, head },
      leastGap === Infinity ? Infinity : beganAtUnixMs + limitMs.catchUp,
    );
    if (result.kind !== 'caughtUp' || port.clock() - beganAtUnixMs <= SHORT_ROUND_MS) return result;
    head = headNow(port.status(wanted.clusterId));
    const gap = head - result.appliedUpTo;
    inVain = gap < leastGap ? 0 : inVain + 1;
    leastGap = Math.min(leastGap, gap);
    if (inVain < ROUNDS_IN_VAIN) continue;
    const why = `cannot catch up, because the cluster writes faster than the node can replicate: it was ${leastGap} slots behind, and now is ${gap}`;
    return { kind: 'outrun', why };
  }
}

/** After `endAtUnixMs`, any further slot ends the round. Otherwise each round of a node that falls behind would be longer. */
async function reach(port: NodePort, wanted: CatchUp, endAtUnixMs: number): Promise<CaughtUp> {
  const { clusterId, nodeId, head, exceptPid = null, signal, report, isPointless } = wanted;
  let before = Infinity;
  const probe = (status: ClusterStatus): CaughtUp | null => {
    const member = memberOf(status, nodeId);
    if (member.sample === null || member.sample.pid === exceptPid) return null;
    const { activeAlarms, appliedUpTo } = member.sample;
    if (activeAlarms.some(({ kind }) => kind === 'logDiffers'))
      return { kind: 'logDiffers', why: "its log differs from the majority's, so it does not participate" };
    const isOver = appliedUpTo > before && port.clock() > endAtUnixMs;
    before = appliedUpTo;
    if (isOver || isLevel(member, { head, exceptPid })) return { kind: 'caughtUp', appliedUpTo };
    return isPointless?.(status) ? { kind: 'pointless', appliedUpTo } : null;
  };
  const seen = await followWork(port, { clusterId, nodeId, head, report, timeoutMs: limitMs.catchUp, signal }, probe);
  return seen ?? { kind: 'stalled', why: sayStalled(memberOf(port.status(clusterId), nodeId), head) };
}

/** Like `awaitCatchUp`, as the result of a step. `did`: what the node did, such as "was restarted". Throws FailureError `notLevel`. */
export async function requireCatchUp(port: NodePort, wanted: CatchUp, did: string) {
  const result = await awaitCatchUp(port, wanted);
  if ('appliedUpTo' in result)
    return { state: 'succeeded', detail: `applied up to slot ${result.appliedUpTo}` } as const;
  const status = port.status(wanted.clusterId);
  const member = memberOf(status, wanted.nodeId);
  throw new FailureError({
    kind: 'notLevel',
    host: hostOf(status, member),
    message: `${member.name} ${did}, but ${result.why}.`,
    ...asNextStep(
      result.kind === 'outrun'
        ? 'Wait until clients write less, or give the host a faster link or disk.'
        : seeLog({ cluster: status.cluster.name, node: member.name }),
    ),
  });
}

function sayStalled(member: MemberStatus, head: number): string {
  const work = sayWork(member);
  const distance = `${sayDistance(member, head)}${work === null ? '' : `; it ${work}`}`;
  return `has not caught up, and has shown no progress for at least ${formatDuration(limitMs.catchUp)}: ${distance}`;
}

function sayDistance({ fresh, sample, service }: MemberStatus, head: number): string {
  if (!fresh) return 'it is not reporting';
  if (sample === null)
    return service?.reason ?? `its service is ${service?.state ?? 'unknown'} and it does not respond`;
  if (!sample.quorumConnected) return 'it cannot reach a quorum';
  return `applied up to slot ${sample.appliedUpTo} of ${head}${sample.behind === null ? '' : ` (${sample.behind})`}`;
}
