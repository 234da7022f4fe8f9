/**
 * The stored state of an attempt at a restore or recovery. Pure.
 *
 *     uncommitted ══▶ committed ──▶ (finished)
 *          └──▶ abandoning ──▶ (as before)
 *
 * The commit point (══▶) is the new generation's first log entry, which only a console can make. Before it, the attempt
 * holds no acknowledged write: a new attempt replaces it, and abandoning that one discards both.
 */
import { majorityOf } from '../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import {
  type Generation,
  generationHasServed,
} from '../../../../../cluster-node/shared/contract/cluster/generation.ts';
import type { SalvageSurvey } from '../../../../../cluster-node/shared/contract/cluster/salvage.ts';
import type { ReseedCommand } from '../../../../contract/model/reseed-command.ts';
import type { GenerationStart, SeedOrigin, StoredCluster, StoredReseedRequest } from '../records.ts';
import { lineageOf } from './generation-order.ts';
import { seedRoleOf } from './pairs.ts';

/** A `StoredCluster` fits. */
export interface ReseededCluster extends Pick<StoredCluster, 'lifecycle'> {
  readonly generation?: Generation | undefined;
  /** How each generation after the first began. */
  readonly beginnings?:
    | readonly (Pick<GenerationStart, 'generation' | 'startedAtUnixMs' | 'kind' | 'beganAtUnixMs' | 'hasServed'> & {
        readonly seed?: Pick<GenerationStart['seed'], 'slot' | 'isStandby'>;
      })[]
    | undefined;
  /** A restore or recovery that has not finished. */
  readonly order?:
    | (Pick<StoredReseedRequest, 'command' | 'generation' | 'abandon' | 'cannotBeAbandoned'> & {
        readonly fenced: Readonly<StoredReseedRequest['fenced']>;
      })
    | undefined;
}

/** `unknown`: the attempt, or one that it has replaced, may have committed. */
export type CommitState = 'uncommitted' | 'unknown' | 'committed';

export interface UnfinishedAttempt {
  readonly command: ReseedCommand;
  readonly state: CommitState | 'abandoning';
  /** Its generation is the desired state, and a restore's seed is on the hosts. Until then, it has only stopped nodes. */
  readonly hasBegun: boolean;
}

/**
 * `seen`: what the nodes show, because a console may die between a commit and its record. null also after an
 * abandonment that has only left out hosts (`nodesAwaitingDataRollback`).
 */
export function unfinishedAttempt(
  { order, generation, beginnings }: ReseededCluster,
  seen: CommitState = 'uncommitted',
): UnfinishedAttempt | null {
  if (order === undefined || order.abandon === 'abandoned') return null;
  const { command } = order;
  if (order.abandon) return { command, state: 'abandoning', hasBegun: false };
  const hasBegun = generation?.number === order.generation.number;
  if (hasBegun && (seen === 'committed' || beginnings?.at(-1)?.hasServed))
    return { command, state: 'committed', hasBegun };
  return { command, state: seen === 'uncommitted' && !order.cannotBeAbandoned ? seen : 'unknown', hasBegun };
}

/** The number of the generation that was current before the unfinished attempts. */
export function baseGenerationOf({ before }: StoredReseedRequest): number {
  return before.generation?.number ?? 1;
}

/** `maybe`: a disk has a value of the generation, which may have been acknowledged. Only `yes` supersedes older data. */
export type ServedState = 'yes' | 'maybe' | 'no';

/** Whether a generation has served clients, as far as the record and the disks of its own nodes show. */
export function servedState(
  start: { readonly hasServed: boolean; readonly seed?: { readonly slot: number } },
  surveys: readonly Pick<SalvageSurvey, 'chosenUpTo' | 'accepted' | 'damaged'>[],
): ServedState {
  if (start.hasServed) return 'yes';
  if (surveys.some(({ chosenUpTo }) => generationHasServed(chosenUpTo, start.seed))) return 'yes';
  return surveys.some(({ accepted, damaged }) => accepted.length + damaged.length > 0) ? 'maybe' : 'no';
}

/** True until the store says that the current generation has served. */
export function isUnprovenGeneration({ beginnings }: Pick<ReseededCluster, 'beginnings'>): boolean {
  return beginnings?.at(-1)?.hasServed === false;
}

/** The nodes whose data an abandoned restore or recovery has not put back. Their current data is still set aside. */
export function nodesAwaitingDataRollback({ order }: Pick<ReseededCluster, 'order'>): string[] {
  return order?.abandon === undefined ? [] : order.fenced.map(({ nodeId }) => nodeId);
}

/** The values that recoveries have read since a generation last served for the first time. */
export function copiedValuesOf({ copiedValues = [], beginnings = [] }: StoredCluster): SeedOrigin[] {
  return [...copiedValues, ...beginnings.flatMap(({ origin }) => origin ?? [])];
}

/** Before the first node stops. */
export function withRequestStored(cluster: StoredCluster, order: StoredReseedRequest): StoredCluster {
  return { ...cluster, lifecycle: 'provisioning', order };
}

export interface NextGenerationStart
  extends Omit<GenerationStart, 'generation' | 'startedAtUnixMs' | 'kind' | 'hasServed'> {
  /** The seed has every acknowledged write, so clients keep their leases. */
  readonly isComplete?: boolean;
}

/** Makes the attempt's generation the desired state. The members at that time become the founders. */
export function withGenerationBegun(
  cluster: StoredCluster,
  { command: { kind }, generation: next }: StoredReseedRequest,
  { isComplete, ...start }: NextGenerationStart,
): StoredCluster {
  const { unmanaged: _, ...before } = cluster;
  const seed = start.seed.isStandby ? start.seed : { ...start.seed, ...seedRoleOf(cluster) };
  // A standby's leases are its source's, whose holders have lost nothing.
  const takenBackTo = start.seed.isStandby ? undefined : isComplete ? before.generation?.takenBackTo : start.seed.slot;
  const { formerQuorum, earlierQuorums = [] } = (isUnprovenGeneration(before) && before.generation) || {};
  const quorum = majorityOf(start.membersBefore);
  // The list has one size for each number, also for those that were skipped.
  const skipped = Array.from({ length: next.number - (before.generation?.number ?? 1) - 1 }, () => quorum);
  const earlier = formerQuorum ? [...skipped, formerQuorum, ...earlierQuorums] : skipped;
  const quorums = kind === 'recover' && {
    formerQuorum: quorum,
    ...(earlier.length > 0 && { earlierQuorums: earlier }),
  };
  const name = { generation: next.number, startedAtUnixMs: next.startedAtUnixMs };
  return {
    ...before,
    founders: [],
    generation: { ...next, ...(takenBackTo && { takenBackTo }), ...quorums },
    beginnings: [...(before.beginnings ?? []), { ...start, ...name, seed, kind, hasServed: false }],
  };
}

/** To `committed`. `isPlanted`: all first members have started from the seed. */
export function withGenerationServed(cluster: StoredCluster, isPlanted: boolean): StoredCluster {
  const beginnings = cluster.beginnings?.map((one, at, { length }) => {
    const { origin: _, ...start } = one;
    return at < length - 1 ? start : { ...start, seed: { ...start.seed, isPlanted }, hasServed: true };
  });
  return { ...cluster, beginnings, copiedValues: undefined };
}

/** From `committed`, once a change has brought all nodes to the desired state. */
export function withRequestFinished(cluster: StoredCluster): StoredCluster {
  return { ...cluster, order: undefined };
}

/** To `abandoning`: the desired state is again what it was before the attempts. */
export function withAbandonBegun(cluster: StoredCluster, order: StoredReseedRequest): StoredCluster {
  const { nodes: _, generation, unmanaged, ...fields } = order.before;
  const earlier = cluster.beginnings?.filter((start) => start.generation <= baseGenerationOf(order));
  const before = { ...cluster, ...fields, generation, unmanaged, beginnings: earlier?.length ? earlier : undefined };
  const copied = copiedValuesOf(cluster);
  const begun = lineageOf(cluster).flatMap(({ number, startedAtUnixMs }) =>
    number > baseGenerationOf(order) && startedAtUnixMs !== undefined ? { number, startedAtUnixMs } : [],
  );
  const kept = {
    ...(copied.length > 0 && { copiedValues: copied }),
    ...(begun.length > 0 && { abandoned: [...(cluster.abandoned ?? []), ...begun] }),
  };
  return withRequestStored({ ...before, ...kept }, { ...order, abandon: 'abandoning' });
}

/** The request stays stored for the nodes in `left`, whose data is not back. */
export function withAbandonEnded(
  cluster: StoredCluster,
  order: StoredReseedRequest,
  left: readonly string[],
): StoredCluster {
  const fenced = order.fenced.filter(({ nodeId }) => left.includes(nodeId));
  const rest = fenced.length === 0 ? undefined : ({ ...order, abandon: 'abandoned', fenced } as const);
  const lifecycle = order.abandon === 'abandoned' ? cluster.lifecycle : order.before.lifecycle;
  return { ...cluster, lifecycle, order: rest };
}
