/** The one wait for a started node to catch up with the others. It lasts as long as the node makes progress. */
import { formatDuration } from '../../../cluster-node/contract/wording.ts';
import { FailureError } from '../failures/failure.ts';
import { asNextStep, seeLog } from '../status/advice.ts';
import type { ClusterStatus } from '../status/cluster-status.ts';
import type { MemberStatus } from '../status/member-status.ts';
import { follow, isLevel, memberOf } from './follow.ts';
import type { NodePort } from './node-port.ts';
import { hostOf } from './stop-obstacles.ts';

const PROGRESS_WITHIN_MS = 60_000;

export interface CatchUp {
  readonly clusterId: string;
  readonly nodeId: string;
  /** The slot to reach: `headNow` before the node was started. */
  readonly head: number;
  /** Its old process, whose samples do not count. */
  readonly exceptPid?: number | null;
  readonly signal: AbortSignal;
  /** True if there is no point in waiting longer. Asked only once the new process reports. */
  readonly isPointless?: (status: ClusterStatus) => boolean;
}

export type CaughtUp =
  | { readonly kind: 'caughtUp' | 'pointless'; readonly decidedUpTo: number }
  /** `why` continues the sentence "node-2 was restarted, but …". */
  | { readonly kind: 'logDiffers' | 'stalled'; readonly why: string };

export async function awaitCatchUp(port: NodePort, wanted: CatchUp): Promise<CaughtUp> {
  const { clusterId, nodeId, head, exceptPid = null, signal, isPointless } = wanted;
  let reached = -1;
  const probe = (status: ClusterStatus): CaughtUp | number | null => {
    const member = memberOf(status, nodeId);
    if (member.sample === null || member.sample.pid === exceptPid) return null;
    const { activeAlarms, decidedUpTo } = member.sample;
    if (activeAlarms.some(({ kind }) => kind === 'logDiffers'))
      return { kind: 'logDiffers', why: "its log differs from the majority's, so it does not take part" };
    if (isLevel(member, { head, exceptPid })) return { kind: 'caughtUp', decidedUpTo };
    if (isPointless?.(status)) return { kind: 'pointless', decidedUpTo };
    return reached < head && decidedUpTo > reached ? decidedUpTo : null;
  };
  for (;;) {
    const seen = await follow(port, { clusterId, timeoutMs: PROGRESS_WITHIN_MS, signal }, probe);
    if (seen === null) return { kind: 'stalled', why: sayStalled(memberOf(port.status(clusterId), nodeId), head) };
    if (typeof seen !== 'number') return seen;
    reached = seen;
  }
}

/** Like `awaitCatchUp`, as the result of a step. `did`: what the node did, such as "was restarted". Throws FailureError `notLevel`. */
export async function requireCatchUp(port: NodePort, wanted: CatchUp, did: string) {
  const result = await awaitCatchUp(port, wanted);
  if ('decidedUpTo' in result) return { state: 'succeeded', detail: `decided up to ${result.decidedUpTo}` } as const;
  const status = port.status(wanted.clusterId);
  const member = memberOf(status, wanted.nodeId);
  throw new FailureError({
    kind: 'notLevel',
    host: hostOf(status, member),
    message: `${member.name} ${did}, but ${result.why}.`,
    ...asNextStep(seeLog({ cluster: status.cluster.name, node: member.name })),
  });
}

function sayStalled(member: MemberStatus, head: number): string {
  return `has not caught up, and made no progress for ${formatDuration(PROGRESS_WITHIN_MS)}: ${sayDistance(member, head)}`;
}

function sayDistance({ fresh, sample, service }: MemberStatus, head: number): string {
  if (!fresh) return 'it is not reporting';
  if (sample === null) return service?.reason ?? `its service is ${service?.state ?? 'unknown'} and it does not answer`;
  if (!sample.quorumConnected) return 'it cannot reach a quorum';
  return `decided up to ${sample.decidedUpTo} of ${head}${sample.behind === null ? '' : ` (${sample.behind})`}`;
}
