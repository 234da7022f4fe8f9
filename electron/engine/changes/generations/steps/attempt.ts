/**
 * What happens after a restore or recovery was interrupted. Every console decides it from the cluster's record, which
 * holds the attempt, and from the nodes' disks.
 *
 * | the attempt   | recovering again                                   | restoring again     | abandoning  |
 * |---------------|----------------------------------------------------|---------------------|-------------|
 * | `committed`   | finishes it, or begins anew if it has no quorum    | finishes it         | is refused  |
 * | `uncommitted` | begins anew                                        | continues it        | discards it |
 * | `unknown`     | begins anew, and can then no longer be abandoned   | continues it        | is refused  |
 *
 * A restore reads its source again only if it has not begun its generation. A recovery also reads what its console has
 * copied in earlier attempts. The record lists those values, so a console that lacks them requires consent to a loss.
 * So does a recovery that can read none of the attempt's founders.
 *
 * `phases.ts` has the steps, and `generation-order.ts` decides which of several records counts.
 */
import {
  generationIdOf,
  nextGeneration,
  parseGenerationId,
} from '../../../../../cluster-node/shared/contract/cluster/generation.ts';
import { nodeAddressesOf } from '../../../../contract/model/host-network.ts';
import type { ReseedCommand } from '../../../../contract/model/reseed-command.ts';
import { isAmong, lineageOf } from '../../../state/store/pure/generation-order.ts';
import { baseGenerationOf, servedState, unfinishedReseed } from '../../../state/store/pure/reseed-states.ts';
import {
  generationOf,
  withNewAddresses,
  type StoredReseedRequest,
  type StoredCluster,
} from '../../../state/store/records.ts';
import type { FleetStore } from '../../../state/store/store.ts';
import type { SurveyedNode } from '../data-folders/find-disks.ts';

export interface AttemptState {
  readonly kind: 'committed' | 'uncommitted' | 'unknown';
  /** The nodes whose disks prove nothing. */
  readonly unproven: readonly SurveyedNode[];
}

/** Classifies the unfinished attempt together with those that it has replaced. Pure. */
export function classifyAttempt(cluster: StoredCluster, nodes: readonly SurveyedNode[]): AttemptState {
  const { order, beginnings = [] } = cluster;
  if (order === undefined || order.abandon) return { kind: 'uncommitted', unproven: [] };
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
  if (states.includes('yes')) return { kind: 'committed', unproven };
  return {
    kind: order.cannotBeAbandoned || states.includes('maybe') || unproven.length > 0 ? 'unknown' : 'uncommitted',
    unproven,
  };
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

export interface AttemptRequest {
  readonly command: ReseedCommand;
  /** The state of the unfinished attempt. Default: it has begun no generation, or is stored as committed. */
  readonly replaces?: AttemptState['kind'];
  /** The highest generation on the hosts' disks. Another console's attempt may have left it there. */
  readonly above?: number;
}

/** Stores nothing. Every attempt gets a new generation id, because the last one may have begun out of sight. */
export function newAttemptOf(
  store: FleetStore,
  clusterId: string,
  { command, replaces = 'uncommitted', above = 1, nowUnixMs }: AttemptRequest & { nowUnixMs: number },
): StoredReseedRequest {
  const [cluster, nodes] = [store.cluster(clusterId), store.listNodes(clusterId)];
  const { lifecycle, runtimeVersion, releaseVersion, founders, generation: current, unmanaged, order } = cluster;
  const next = nextGeneration(cluster, nodes, Math.max(nowUnixMs, (order?.generation.startedAtUnixMs ?? 0) + 1));
  const generation = { ...next, number: Math.max(next.number, above + 1) };
  const stage = unfinishedReseed(cluster)?.stage;
  if (order && (stage === 'stopping' || (stage === 'begun' && replaces !== 'committed'))) {
    const earlierIds = [...(order.earlierIds ?? []), generationIdOfOrder(cluster, order)];
    return {
      ...order,
      command,
      generation,
      earlierIds,
      ...(replaces !== 'uncommitted' && { cannotBeAbandoned: true }),
    };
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
