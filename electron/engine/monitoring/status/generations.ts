/** Each generation numbers its ballots and configurations separately, so their reports must not be mixed. Pure. */

import type { NodeSample } from '../../../../cluster-node/shared/contract/calls/sample.ts';
import { type Advice, advice } from '../../state/failures/pure/advice.ts';
import type { GenerationStart } from '../../state/store/records.ts';
import type { NodeObservation, ObservedCluster } from './observed-cluster.ts';

const ownOf = ({ cluster }: ObservedCluster) => cluster.generation?.number ?? 1;

function newestOf(observed: ObservedCluster): number {
  const { members, observations } = observed;
  return Math.max(ownOf(observed), ...members.map(({ nodeId }) => observations.get(nodeId)?.sample?.generation ?? 1));
}

/** The number of the newest generation that is known to have served. `samples`: those of the members. */
export function newestServedGeneration(
  {
    beginnings = [],
  }: { readonly beginnings?: readonly Pick<GenerationStart, 'generation' | 'hasServed'>[] | undefined },
  samples: readonly Pick<NodeSample, 'generation' | 'hasServed'>[],
): number {
  // Samples may be of a generation that this console does not know yet.
  const served = [...beginnings, ...samples].filter(({ hasServed }) => hasServed);
  return Math.max(1, ...served.map(({ generation = 1 }) => generation));
}

/** A node of an earlier generation counts as one that does not answer. */
export function inNewestGeneration(observed: ObservedCluster): ObservedCluster {
  const newest = newestOf(observed);
  if (newest === 1) return observed;
  const observations = new Map<string, NodeObservation>();
  for (const { nodeId } of observed.members) {
    const seen = observed.observations.get(nodeId);
    if (seen === undefined) continue;
    const isCurrent = seen.sample === null || (seen.sample.generation ?? 1) === newest;
    observations.set(nodeId, isCurrent ? seen : { ...seen, sample: null, answeredPid: null });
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
