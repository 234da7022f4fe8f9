/** Each generation numbers its ballots and configurations separately, so their reports must not be mixed. Pure. */

import { type Advice, advice } from '../../state/failures/pure/advice.ts';
import { reportedCommits } from '../../state/store/pure/generation-order.ts';
import type { NodeObservation, ObservedCluster } from './observed-cluster.ts';

const ownOf = ({ cluster }: ObservedCluster) => cluster.generation?.number ?? 1;

/** Another console's attempt counts only once it has committed. */
function newestOf(observed: ObservedCluster): number {
  const samples = observed.members.flatMap(({ nodeId }) => observed.observations.get(nodeId)?.sample ?? []);
  return Math.max(ownOf(observed), ...reportedCommits([observed.cluster], samples).map(({ number }) => number));
}

/** A node of another generation counts as one that does not answer. */
export function inNewestGeneration(observed: ObservedCluster): ObservedCluster {
  const newest = newestOf(observed);
  const isOther = ({ sample }: Pick<NodeObservation, 'sample'>) =>
    sample !== null && (sample.generation ?? 1) !== newest;
  const seenOf = ({ nodeId }: { nodeId: string }) => observed.observations.get(nodeId) ?? { sample: null };
  if (newest === 1 && !observed.members.map(seenOf).some(isOther)) return observed;
  const observations = new Map<string, NodeObservation>();
  for (const { nodeId } of observed.members) {
    const seen = observed.observations.get(nodeId);
    if (seen === undefined) continue;
    observations.set(nodeId, isOther(seen) ? { ...seen, sample: null, answeredPid: null } : seen);
  }
  return { ...observed, observations };
}

/** Empty if this console knows the generation that the nodes are in. */
export function describeLaterGeneration(observed: ObservedCluster): Advice[] {
  const newest = newestOf(observed);
  const member = observed.members.find(
    ({ nodeId }) => observed.observations.get(nodeId)?.sample?.generation === newest,
  );
  if (newest === ownOf(observed) || member === undefined) return [];
  const host = observed.hosts.get(member.hostId)?.name;
  const text = `Another console has recovered or restored ${observed.cluster.name}. Adopt the cluster again.`;
  return [advice(text, { kind: 'adoptCluster', host })];
}

/** Text to follow the name of a former member on which another console has begun a separate generation. */
export function describeRivalGeneration(cluster: string): string {
  return `was not stopped: another console has recovered ${cluster} there too, so two clusters may acknowledge writes`;
}

/** `host` has a node of the other cluster. */
export function keepOneAdvice(cluster: string, host: string): Advice {
  return advice(
    "Keep one of them, which stops the other's nodes and saves its data as a backup.",
    { kind: 'keepCluster', cluster },
    { kind: 'keepClusterOnHost', cluster, host },
  );
}
