/**
 * The stages of an attempt at a restore or recovery. Pure.
 *
 *     stopping ──▶ begun ══▶ served ──▶ (finished)
 *        └───────────┴──▶ abandoning ──▶ abandoned, or (as before)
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

/**
 * `stopping`: nodes may be stopped and fenced, and no data was touched. `begun`: the new generation is the desired
 * state. `served`: it may have acknowledged writes, so it cannot be abandoned. `abandoning`: the old data is being put
 * back. `abandoned`: that is done, except on hosts that did not answer.
 */
export type ReseedStage = 'stopping' | 'begun' | 'served' | 'abandoning' | 'abandoned';

export interface UnfinishedReseed {
  readonly kind: ReseedCommand['kind'];
  readonly stage: ReseedStage;
  readonly sinceUnixMs: number;
  readonly command: ReseedCommand;
}

export function unfinishedReseed(cluster: ReseededCluster): UnfinishedReseed | null {
  const { order, generation, beginnings } = cluster;
  if (order === undefined) return null;
  const last = beginnings?.at(-1);
  const begun = generation?.number !== order.generation.number ? 'stopping' : last?.hasServed ? 'served' : 'begun';
  const { command, abandon } = order;
  return { kind: command.kind, stage: abandon ?? begun, sinceUnixMs: order.generation.startedAtUnixMs, command };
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

/** The values that recoveries have copied to their consoles since a generation last served for the first time. */
export function copiedValuesOf({ copiedValues = [], beginnings = [] }: StoredCluster): SeedOrigin[] {
  return [...copiedValues, ...beginnings.flatMap(({ origin }) => origin ?? [])];
}

/** To `stopping`, before the first node stops. */
export function withRequestStored(cluster: StoredCluster, order: StoredReseedRequest): StoredCluster {
  return { ...cluster, lifecycle: 'provisioning', order };
}

export interface NextGenerationStart
  extends Omit<GenerationStart, 'generation' | 'startedAtUnixMs' | 'kind' | 'hasServed'> {
  /** The seed has every acknowledged write, so clients keep their leases. */
  readonly isComplete?: boolean;
}

/** To `begun`. The members at that time become the founders. */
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

/** To `served`. `isPlanted`: all first members have started from the seed. */
export function withGenerationServed(cluster: StoredCluster, isPlanted: boolean): StoredCluster {
  const beginnings = cluster.beginnings?.map((one, at, { length }) => {
    const { origin: _, ...start } = one;
    return at < length - 1 ? start : { ...start, seed: { ...start.seed, isPlanted }, hasServed: true };
  });
  return { ...cluster, beginnings, copiedValues: undefined };
}

/** From `served`, once a change has brought all nodes to the desired state. */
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

/** To `abandoned`, as long as the data of the nodes in `left` is not back. */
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
