/** Members of the cluster for which this console has no node: an etcd client or another console has added them. */
import { newestConfiguration, type Picture } from './picture.ts';

/** Ascending. null: no configuration is known. */
function unmanagedSlots({ situation }: Picture): number[] | null {
  const configuration = newestConfiguration(situation);
  if (configuration === null || situation.cluster.lifecycle === 'destroying') return null;
  const managed = new Set([...situation.members, ...situation.leaving].map(({ memberSlot }) => memberSlot));
  return [...configuration.voters, ...configuration.learners]
    .filter((slot) => !managed.has(slot))
    .sort((a, b) => a - b);
}

/** True if the cluster's record names other such members than the nodes do. */
export function hasUnrecordedMembers(picture: Picture): boolean {
  const slots = unmanagedSlots(picture);
  const recorded = picture.situation.cluster.unmanaged ?? [];
  return slots !== null && slots.join() !== recorded.map(({ memberSlot }) => memberSlot).join();
}

/** Describes each unmanaged member, with what to do about it. */
export function sayUnmanaged(picture: Picture): string[] {
  const cluster = picture.situation.cluster.name;
  return (unmanagedSlots(picture) ?? []).map((slot) => {
    const member = picture.situation.cluster.unmanaged?.find(({ memberSlot }) => memberSlot === slot);
    if (member === undefined)
      return `Member ${slot} was added elsewhere. If an etcd client added it, apply the plan (synod cluster apply ${cluster}). If another console did, take over the record (synod cluster adopt --host HOST).`;
    const { name, nodeId, address, peerPort, clientPort } = member;
    const way = picture.voters.includes(slot)
      ? ''
      : ` If it has never run, add a node on that host with these ports to install it (synod cluster add-node ${cluster} HOST).`;
    return `${name} (${nodeId}) at ${address}, ports ${peerPort} and ${clientPort}, was added by an etcd client and is not watched here.${way}`;
  });
}
