/**
 * On a host that was set up again, a node cannot know that it has run before. Its peers refuse it. But a majority of
 * such founders would elect a leader among themselves, and serve an empty store under the cluster's name. Once installed,
 * such a node looks like any other, so even the first is refused: hosts may be emptied in turn. Pure.
 */
import * as z from 'zod';
import { listed } from '../../../../cluster-node/contract/wording.ts';
import { type Advice, advice } from '../../status/advice.ts';
import type { StoredCluster, StoredMember } from '../../store/records.ts';

/** What a host has of its node. */
export interface Holding {
  readonly config: boolean;
  readonly data: boolean;
  /** Member slots of the peers that its node has met. */
  readonly met: readonly number[];
}

const knownDisksSchema = z.object({ disks: z.record(z.string(), z.unknown()) });

/** The member slots in the text of `KNOWN_DISKS_FILE`. None if it is missing or damaged. */
export function membersMetIn(text = ''): number[] {
  try {
    return Object.keys(knownDisksSchema.parse(JSON.parse(text)).disks).map(Number);
  } catch {
    return [];
  }
}

interface SeenMember extends Pick<StoredMember, 'name' | 'joined' | 'memberSlot'> {
  readonly host: string;
  /** Missing: its host was not examined. */
  readonly holds?: Holding | undefined;
}

interface KnownCluster extends Pick<StoredCluster, 'name' | 'lifecycle' | 'wasProvisioned'> {
  readonly founders: readonly unknown[];
  readonly beginnings?: readonly { readonly hasServed: boolean }[] | undefined;
}

/** Why the missing nodes must not be installed again. null: they may. */
export function emptiedMajority(known: KnownCluster, members: readonly SeenMember[]): Advice | null {
  const { name: cluster, lifecycle, founders, beginnings, wasProvisioned } = known;
  const wasWhole = lifecycle === 'provisioned' || (wasProvisioned === true && beginnings === undefined);
  // A creation starts no node before a majority is installed. An unfinished generation brings its own data.
  const hasRun = beginnings?.at(-1)?.hasServed ?? members.some(({ holds }) => holds?.data);
  if (!wasWhole && !hasRun) return null;
  const emptied = members.filter(({ holds }) => holds !== undefined && !holds.config && !holds.data);
  const founding = emptied.filter(({ joined }) => joined === null);
  const isMajority = founding.length > (founders.length || members.length) / 2;
  // An unfinished creation may not have reached a host yet.
  const wasInstalled = ({ memberSlot }: SeenMember) =>
    wasWhole || members.some(({ holds }) => holds?.met.includes(memberSlot));
  if (!isMajority && !founding.some(wasInstalled)) return null;
  const nodes = listed(emptied.map(({ name, host }) => `${name} on ${host}`));
  const cause = `Nothing is left of ${nodes}. Installing that again would start ${isMajority ? cluster : 'a voter'} without its data. If a disk is not mounted, mount it.`;
  if (emptied.length >= members.length / 2)
    return advice(`${cause} Otherwise recover the cluster.`, { kind: 'recoverCluster', cluster });
  const ways = emptied.map(({ name: node, host }) => ({ kind: 'replaceNode', cluster, node, host }) as const);
  return advice(`${cause} Otherwise replace what is lost.`, ...ways);
}
