/** What to do if a cluster has lost its quorum forever. Pure. */

import { type Advice, advice } from './advice.ts';
import type { ClusterStatus } from './cluster-status.ts';

/** Advice to create a new cluster from the most advanced node that answers. null: no node answers, or a quorum does. */
export function wayToNewCluster({ members, quorumSize, cluster: { name: cluster } }: ClusterStatus): Advice | null {
  const answering = members.filter(({ sample }) => sample !== null);
  const decided = ({ sample }: ClusterStatus['members'][number]) => sample?.decidedUpTo ?? 0;
  const [furthest] = answering.toSorted((one, other) => decided(other) - decided(one));
  if (furthest === undefined || answering.length >= quorumSize) return null;
  return advice(
    `If the other nodes are gone for good, back up what ${furthest.name} knows, restore that into a new cluster, and destroy this one.`,
    { kind: 'backUpFromNode', cluster, node: furthest.name },
    { kind: 'restoreBackup' },
    { kind: 'destroyCluster', cluster },
  );
}
