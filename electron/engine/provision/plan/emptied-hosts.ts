/**
 * On a host that was set up again, a node cannot know that it has run before. Its peers refuse it. But a majority of
 * such founders would elect a leader among themselves, and serve an empty store under the cluster's name. Pure.
 */
import { listed } from '../../../../cluster-node/contract/wording.ts';
import { type Advice, advice } from '../../status/advice.ts';
import type { StoredCluster, StoredMember } from '../../store/records.ts';

/** What a host has of its node. */
export interface Holding {
  readonly config: boolean;
  readonly data: boolean;
}

interface SeenMember extends Pick<StoredMember, 'name' | 'joined'> {
  readonly host: string;
  /** Missing: its host was not examined. */
  readonly holds?: Holding | undefined;
}

interface KnownCluster extends Pick<StoredCluster, 'name' | 'lifecycle'> {
  readonly founders: readonly unknown[];
  readonly beginnings?: readonly { readonly hasServed: boolean }[] | undefined;
}

/** Why the missing nodes must not be installed again. null: they may. */
export function emptiedMajority(known: KnownCluster, members: readonly SeenMember[]): Advice | null {
  const { name: cluster, lifecycle, founders, beginnings } = known;
  // A creation starts no node before a majority is installed. An unfinished generation brings its own data.
  const hasRun = beginnings?.at(-1)?.hasServed ?? members.some(({ holds }) => holds?.data);
  if (lifecycle !== 'provisioned' && !hasRun) return null;
  const emptied = members.filter(({ holds }) => holds !== undefined && !holds.config && !holds.data);
  if (emptied.filter(({ joined }) => joined === null).length <= (founders.length || members.length) / 2) return null;
  const nodes = listed(emptied.map(({ name, host }) => `${name} on ${host}`));
  const cause = `Nothing is left of ${nodes}. Installing that again would start ${cluster} without its data. If a disk is not mounted, mount it.`;
  if (emptied.length >= members.length / 2)
    return advice(`${cause} Otherwise recover the cluster.`, { kind: 'recoverCluster', cluster });
  const ways = emptied.map(({ name: node, host }) => ({ kind: 'replaceNode', cluster, node, host }) as const);
  return advice(`${cause} Otherwise replace what is lost.`, ...ways);
}
