/** Members of the cluster for which this console has no node: an etcd client has added them. */

import { type Advice, advice } from '../../state/failures/pure/advice.ts';
import { type ClusterStatus, newestConfiguration } from './cluster-status.ts';

/** Ascending. null: the configuration or the current record is unknown. */
function unmanagedSlots(status: ClusterStatus): number[] | null {
  const { cluster, members, leaving } = status;
  const configuration = newestConfiguration(status);
  if (configuration === null || cluster.lifecycle === 'destroying' || status.behind || status.runningElsewhere)
    return null;
  const managed = new Set([...members, ...leaving].map(({ memberSlot }) => memberSlot));
  return [...configuration.voters, ...configuration.learners]
    .filter((slot) => !managed.has(slot))
    .sort((a, b) => a - b);
}

/** True if the cluster's record and its nodes disagree about the unmanaged members. */
export function hasUnrecordedMembers(status: ClusterStatus): boolean {
  const slots = unmanagedSlots(status);
  const recorded = status.cluster.unmanaged ?? [];
  return slots !== null && slots.join() !== recorded.map(({ memberSlot }) => memberSlot).join();
}

/** Describes each unmanaged member, with what to do about it. */
export function describeUnmanagedMembers(status: ClusterStatus): Advice[] {
  const cluster = status.cluster.name;
  return (unmanagedSlots(status) ?? []).map((slot) => {
    const member = status.cluster.unmanaged?.find(({ memberSlot }) => memberSlot === slot);
    if (member === undefined)
      return advice(`Member ${slot} is not in the cluster's record. If an etcd client added it, apply the plan.`, {
        kind: 'applyPlan',
        cluster,
      });
    const { name, nodeId, address, peerPort, clientPort } = member;
    const added = `${name} (${nodeId}) at ${address}, ports ${peerPort} and ${clientPort}, was added by an etcd client and is not monitored by this console.`;
    if (status.voters.includes(slot)) return added;
    return advice(`${added} If it has never run, add a node on that host with these ports to install it.`, {
      kind: 'addNode',
      cluster,
    });
  });
}
