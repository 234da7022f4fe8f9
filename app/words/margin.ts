import type { ClusterView } from '../../electron/contract/model/model.ts';

/** "3 of 3 working, 1 more can fail": how many more nodes a cluster can lose and keep its quorum. */
export function describeFaultTolerance(quorum: ClusterView['quorum']): string {
  const working = `${quorum.working} of ${quorum.voters}`;
  if (quorum.tolerates === null) return `${working} seen, fault tolerance unknown`;
  if (quorum.tolerates < 0) return `${working} working, ${quorum.size} needed`;
  return `${working} working, ${quorum.tolerates} more can fail`;
}

/** Writes work, but nodes are missing and all others are needed. */
export function hasNoFaultTolerance({ tolerates, working, voters }: ClusterView['quorum']): boolean {
  return tolerates === 0 && working < voters;
}
