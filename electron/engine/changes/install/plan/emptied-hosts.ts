/**
 * On a host that was set up again, a node cannot know that it has run before. Its peers refuse it. But a majority of
 * such founders would elect a leader among themselves, and serve an empty store under the cluster's name. Once installed,
 * such a node looks like any other, so even the first is refused: hosts may be emptied in turn. Pure.
 */
import * as z from 'zod';
import { isMajority } from '../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { listed } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { isUnproven } from '../../../monitoring/status/unfinished-order.ts';
import { type Advice, advice } from '../../../state/failures/pure/advice.ts';
import type { StoredCluster, StoredMember } from '../../../state/store/records.ts';

/** What a host has of its node. */
export interface Holding {
  readonly config: boolean;
  readonly data: boolean;
  /** The snapshot that the present generation begins with. */
  readonly seed: boolean;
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

interface KnownCluster extends Pick<StoredCluster, 'name' | 'lifecycle' | 'wasProvisioned' | 'beginnings'> {
  readonly founders: readonly unknown[];
}

/** The members of which nothing is left, if one of them may have voted. They must not be installed again. */
export function emptiedMembers<Member extends SeenMember>(known: KnownCluster, members: readonly Member[]): Member[] {
  const { lifecycle, founders, beginnings, wasProvisioned } = known;
  const isCreation = lifecycle !== 'provisioned' && wasProvisioned !== true && beginnings === undefined;
  // A creation starts no node before a majority is installed.
  if (isCreation && members.every(({ holds }) => holds?.data === false)) return [];
  // A host that was empty before a restore has its fence as data. From an earlier release it has only the seed.
  const isLeft = ({ config, data, seed }: Holding) => config || data || (seed && isUnproven(known));
  const emptied = members.filter(({ holds }) => holds !== undefined && !isLeft(holds));
  const founding = emptied.filter(({ joined }) => joined === null);
  // An unfinished creation or addition may not have reached a host yet.
  const wasInstalled = ({ memberSlot, joined }: Member) =>
    (!isCreation && joined === null) || members.some(({ holds }) => holds?.met.includes(memberSlot));
  return isMajority(founding.length, founders.length || members.length) || emptied.some(wasInstalled) ? emptied : [];
}

/** Why an apply must not install the missing nodes. null: it may. */
export function emptiedRefusal(known: KnownCluster, members: readonly SeenMember[]): Advice | null {
  const emptied = emptiedMembers(known, members);
  const hasMajority = isMajority(members.length - emptied.length, members.length);
  // Only an apply finishes the restore of an earlier release, and no node can be replaced before that.
  if (emptied.length === 0 || (hasMajority && isUnproven(known))) return null;
  return sayEmptied(known.name, emptied, hasMajority ? 'replace' : 'recover');
}

export function sayEmptied(cluster: string, emptied: readonly SeenMember[], way: 'replace' | 'recover'): Advice {
  const nodes = listed(emptied.map(({ name, host }) => `${name} on ${host}`));
  const cause = `Nothing is left of ${nodes}. Reinstalling would start ${way === 'replace' ? 'a voter' : cluster} without its data. If a disk is not mounted, mount it.`;
  if (way === 'recover') return advice(`${cause} Otherwise recover the cluster.`, { kind: 'recoverCluster', cluster });
  const ways = emptied.map(({ name: node, host }) => ({ kind: 'replaceNode', cluster, node, host }) as const);
  return advice(`${cause} Otherwise replace each lost node.`, ...ways);
}
