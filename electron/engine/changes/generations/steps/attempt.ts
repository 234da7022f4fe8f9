/**
 * What happens after a restore or recovery was interrupted. Every console decides it with `judgeRerun`, from the
 * cluster's record, which holds the attempt, and from the nodes' disks. Pure, except for reading the store.
 *
 * A run that fails abandons its own attempt if that has only stopped nodes, or if a recovery's lost majority has returned.
 * `reseed-states.ts` has the attempt's states, and `phases.ts` has its steps.
 */
import {
  generationIdOf,
  nextGeneration,
  parseGenerationId,
} from '../../../../../cluster-node/shared/contract/cluster/generation.ts';
import { nodeAddressesOf } from '../../../../contract/model/host-network.ts';
import { isSameReseedCommand, type ReseedCommand } from '../../../../contract/model/reseed-command.ts';
import { isAmong, lineageOf } from '../../../state/store/pure/generation-order.ts';
import {
  baseGenerationOf,
  type CommitState,
  servedState,
  type UnfinishedAttempt,
  unfinishedAttempt,
} from '../../../state/store/pure/reseed-states.ts';
import {
  generationOf,
  withNewAddresses,
  type StoredReseedRequest,
  type StoredCluster,
} from '../../../state/store/records.ts';
import type { FleetStore } from '../../../state/store/store.ts';
import type { SurveyedNode } from '../data-folders/find-disks.ts';

/**
 * `begins`: a new attempt starts from the current generation. `replaces`: a new attempt takes this one's place, and
 * reads its source or the disks again. `continues`: the remaining steps run. `discards`: the old data is put back.
 */
export type Rerun = 'begins' | 'replaces' | 'continues' | 'discards' | 'refused';

/**
 * The rows are the states of the unfinished attempt, and the columns are requests. `same…`: the attempt's own command.
 *
 * A recovery never continues before its commit, because a lost host may have returned with newer data. It also reads
 * what earlier attempts have staged on the hosts, and requires consent if that is gone, or if it can read no founder.
 * `recover/unfinished.ts` refuses it where finishing a restore, or abandoning, is possible and loses less.
 */
// biome-ignore format: a table
const RERUNS = {
  uncommitted: { sameRestore: 'continues', restore: 'refused', sameRecovery: 'replaces',  recovery: 'replaces', abandon: 'discards' },
  unknown:     { sameRestore: 'continues', restore: 'refused', sameRecovery: 'replaces',  recovery: 'replaces', abandon: 'refused' },
  committed:   { sameRestore: 'continues', restore: 'begins',  sameRecovery: 'continues', recovery: 'begins',   abandon: 'refused' },
  abandoning:  { sameRestore: 'refused',   restore: 'refused', sameRecovery: 'refused',   recovery: 'refused',  abandon: 'discards' },
} as const;

export interface RerunEvidence {
  /** What the disks show (`classifyAttempt`). A restore reads no disks, so for it the record decides. */
  readonly seen?: CommitState | undefined;
  /** Its nodes cannot serve, so finishing it would not help. */
  readonly lacksQuorum?: boolean;
}

export function judgeRerun(
  cluster: StoredCluster,
  request: ReseedCommand | 'abandon',
  { seen, lacksQuorum = false }: RerunEvidence = {},
): Rerun {
  const attempt = unfinishedAttempt(cluster, seen);
  if (attempt === null) return 'begins';
  const rerun = RERUNS[attempt.state][request === 'abandon' ? request : columnOf(request, attempt)];
  if (rerun !== 'continues') return rerun;
  // Only once a restore has begun its generation is its seed known to be on the hosts.
  if (!attempt.hasBegun) return 'replaces';
  return lacksQuorum ? 'begins' : rerun;
}

function columnOf(request: ReseedCommand, { command, hasBegun }: UnfinishedAttempt) {
  const isSame = isSameReseedCommand(command, request);
  if (request.kind === 'recover') return isSame ? 'sameRecovery' : 'recovery';
  // Another console replays the log again, and may end in another slot of the same revision.
  const isReplayedAgain =
    !hasBegun && restorePointOf(request) !== null && restorePointOf(request) === restorePointOf(command);
  return isSame || isReplayedAgain ? 'sameRestore' : 'restore';
}

function restorePointOf(command: ReseedCommand): string | null {
  return command.kind === 'restore' && command.revision !== undefined ? command.file : null;
}

export interface DiskEvidence {
  readonly seen: CommitState;
  /** The nodes whose disks prove nothing. */
  readonly unproven: readonly SurveyedNode[];
}

/** What the disks show of the unfinished attempt, together with those that it has replaced. */
export function classifyAttempt(cluster: StoredCluster, nodes: readonly SurveyedNode[]): DiskEvidence {
  const { order, beginnings = [] } = cluster;
  if (order === undefined) return { seen: 'uncommitted', unproven: [] };
  const [base, lineage] = [baseGenerationOf(order), lineageOf(cluster)];
  const disks = nodes.flatMap((node) => node.disks);
  const states = beginnings
    .filter(({ generation }) => generation > base)
    .map((start) => {
      const name = lineage.filter(({ number }) => number === start.generation);
      const own = disks.filter(({ survey }) => isAmong(name, parseGenerationId(survey.generationId ?? '')));
      return servedState(
        start,
        own.map(({ survey }) => survey),
      );
    });
  // A wiped host answers, but reveals no more than an unreachable one.
  const isUnreadFounder = ({ member, trouble, unread, isEmptied }: SurveyedNode) =>
    states.length > 0 && !member.isLeaving && (trouble !== null || unread !== undefined || isEmptied === true);
  // Only the attempt that has set a node's data aside can put it back.
  const isInOtherAttempt = (node: SurveyedNode) =>
    wasMemberBefore(order, node) && generationsOn([node]).some((one) => one.number > base && !isAmong(lineage, one));
  const unproven = nodes.filter((node) => isUnreadFounder(node) || isInOtherAttempt(node));
  if (states.includes('yes')) return { seen: 'committed', unproven };
  return { seen: states.includes('maybe') || unproven.length > 0 ? 'unknown' : 'uncommitted', unproven };
}

export function wasMemberBefore({ before }: StoredReseedRequest, { member }: SurveyedNode): boolean {
  return before.nodes.some(({ nodeId, isLeaving }) => nodeId === member.nodeId && !isLeaving);
}

export function generationsOn(nodes: readonly SurveyedNode[]) {
  return nodes.flatMap(({ disks }) => disks.map(({ survey }) => parseGenerationId(survey.generationId ?? '')));
}

/** Whether the attempt, or one that it has replaced, has begun a generation. */
export function hasBegunGeneration(cluster: StoredCluster): boolean {
  return cluster.order !== undefined && generationOf(cluster) > baseGenerationOf(cluster.order);
}

export interface AttemptRequest extends Pick<RerunEvidence, 'seen'> {
  readonly command: ReseedCommand;
  /** The highest generation on the hosts' disks. Another console's attempt may have left it there. */
  readonly above?: number;
}

/** Stores nothing. Every attempt gets a new generation id, because the last one may have begun out of sight. */
export function newAttemptOf(
  store: FleetStore,
  clusterId: string,
  { command, seen, above = 1, nowUnixMs }: AttemptRequest & { nowUnixMs: number },
): StoredReseedRequest {
  const [cluster, nodes] = [store.cluster(clusterId), store.listNodes(clusterId)];
  const { lifecycle, runtimeVersion, releaseVersion, founders, generation: current, unmanaged, order } = cluster;
  const next = nextGeneration(cluster, nodes, Math.max(nowUnixMs, (order?.generation.startedAtUnixMs ?? 0) + 1));
  const generation = { ...next, number: Math.max(next.number, above + 1) };
  const state = unfinishedAttempt(cluster, seen)?.state;
  if (order && (state === 'uncommitted' || state === 'unknown')) {
    const earlierIds = [...(order.earlierIds ?? []), generationIdOfOrder(cluster, order)];
    return { ...order, command, generation, earlierIds, ...(state === 'unknown' && { cannotBeAbandoned: true }) };
  }
  const before = { lifecycle, runtimeVersion, releaseVersion, founders, generation: current, unmanaged, nodes };
  return { command, generation, fenced: [], before };
}

export function generationIdOfOrder({ clusterId }: StoredCluster, { generation }: StoredReseedRequest): string {
  return generationIdOf({ clusterId, generation });
}

/** The nodes before the restore or recovery. Hosts that have moved since keep their new addresses. */
export function nodesBeforeReseed(store: FleetStore, { clusterId }: StoredCluster, { before }: StoredReseedRequest) {
  return store.listNodes(clusterId).map((now) => {
    const was = before.nodes.find(({ nodeId }) => nodeId === now.nodeId);
    return was ? withNewAddresses({ ...was, clusterId, hostId: now.hostId }, nodeAddressesOf(now), false) : now;
  });
}
