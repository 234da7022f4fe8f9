/** The states of a restore or recovery, as the stored cluster shows them. Pure. */
import type { Generation } from '../../../../../cluster-node/shared/contract/cluster/generation.ts';
import type { ReseedCommand } from '../../../../contract/model/reseed-command.ts';
import type { GenerationStart, StoredCluster, StoredReseedRequest } from '../records.ts';

/** A `StoredCluster` fits. */
export interface ReseededCluster extends Pick<StoredCluster, 'lifecycle' | 'wasProvisioned'> {
  readonly generation?: Generation | undefined;
  /** How each generation after the first began. */
  readonly beginnings?:
    | readonly (Pick<GenerationStart, 'kind' | 'beganAtUnixMs' | 'hasServed'> & {
        readonly seed?: { readonly isPlanted: boolean };
      })[]
    | undefined;
  /** A restore or recovery that has not finished. */
  readonly order?:
    | (Pick<StoredReseedRequest, 'command' | 'generation' | 'abandon'> & {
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
  /** null: an earlier release began the restore or recovery, and stored no request. */
  readonly command: ReseedCommand | null;
}

export function unfinishedReseed(cluster: ReseededCluster): UnfinishedReseed | null {
  const { order, generation, beginnings } = cluster;
  if (order === undefined) return leftByEarlierRelease(cluster);
  const last = beginnings?.at(-1);
  const begun = generation?.number !== order.generation.number ? 'stopping' : last?.hasServed ? 'served' : 'begun';
  const { command, abandon } = order;
  return { kind: command.kind, stage: abandon ?? begun, sinceUnixMs: order.generation.startedAtUnixMs, command };
}

/** Earlier releases stored no request and no `takenBackTo`. Their restores stay unfinished even after serving. */
function leftByEarlierRelease({
  lifecycle,
  wasProvisioned,
  generation,
  beginnings,
}: ReseededCluster): UnfinishedReseed | null {
  const last = beginnings?.at(-1);
  if (last === undefined) return null;
  const found = { kind: last.kind, sinceUnixMs: last.beganAtUnixMs, command: null };
  if (!last.hasServed) return { ...found, stage: 'begun' };
  const isCutOff = lifecycle === 'incomplete' && !wasProvisioned && last.seed?.isPlanted === false;
  const isEarlierRestore = last.kind !== 'recover' && generation?.takenBackTo === undefined;
  return isCutOff && isEarlierRestore ? { ...found, stage: 'served' } : null;
}

/** True while the present generation is not known to have served. Until then, it supersedes no generation. */
export function isUnprovenGeneration({ beginnings }: Pick<ReseededCluster, 'beginnings'>): boolean {
  return beginnings?.at(-1)?.hasServed === false;
}

/** The nodes whose data an abandoned restore or recovery has not put back. Their current data is still set aside. */
export function nodesAwaitingDataRollback({ order }: Pick<ReseededCluster, 'order'>): string[] {
  return order?.abandon === undefined ? [] : order.fenced.map(({ nodeId }) => nodeId);
}
