/** Nodes that prevent a host's removal, and what to do about them. */
import { FailureError } from '../failures/failure.ts';
import type { StoredHost, StoredMember } from '../store/records.ts';
import type { FleetStore } from '../store/store.ts';

/** True if the cluster has removed the node, or is being destroyed. */
export function isGivenUp(store: FleetStore, member: StoredMember): boolean {
  return member.isLeaving || store.getCluster(member.clusterId)?.lifecycle === 'destroying';
}

/** Advice for a host that will never answer again. */
export function wayToForget(host: string): string {
  return `If ${host} is gone for good, forget it: synod host remove ${host} --gone --confirm ${host}`;
}

/** Advice for a running cluster if the host of one of its nodes will never answer again. */
export function wayWithout({ cluster, node, host }: Readonly<Record<'cluster' | 'node' | 'host', string>>): string {
  return `If ${host} is gone for good, take its node out first: synod cluster remove-node ${cluster} ${node}. Or replace the node on another host (synod cluster replace-node ${cluster} ${node} HOST).`;
}

/** Command that removes the files of such a node from its host. */
export function commandToClean(store: FleetStore, { clusterId, name, isLeaving }: StoredMember): string {
  const cluster = store.getCluster(clusterId)?.name ?? clusterId;
  return isLeaving ? `synod cluster remove-node ${cluster} ${name}` : `synod cluster destroy ${cluster}`;
}

/** Why the host cannot be removed, and the steps after which it can. */
export function hostInUse(store: FleetStore, { name }: StoredHost, member: StoredMember): FailureError {
  const cluster = store.getCluster(member.clusterId);
  const clusterName = cluster?.name ?? member.clusterId;
  const facts = { kind: 'hostInUse', host: name };
  if (isGivenUp(store, member))
    return new FailureError({
      ...facts,
      message: `${name} still carries ${member.name} of ${clusterName}, which was removed but not cleaned away.`,
      nextStep: `Clean the host: ${commandToClean(store, member)}. ${wayToForget(name)}`,
    });
  // This is refused until the cluster has removed the node.
  const forget = `Then forget the host: synod host remove ${name}, with --gone if it will never answer again.`;
  const isOnly = store.listMembers(member.clusterId).length === 1;
  return new FailureError({
    ...facts,
    message: `${name} carries ${member.name}, ${isOnly ? 'the only node' : 'a node'} of ${clusterName}.`,
    nextStep: isOnly
      ? `To keep its data, let another host take the node over: synod cluster replace-node ${clusterName} ${member.name} HOST. Else destroy the cluster: synod cluster destroy ${clusterName}. ${forget}`
      : `Take the node out of the cluster, which goes on: synod cluster remove-node ${clusterName} ${member.name}. Or replace the node on another host (synod cluster replace-node ${clusterName} ${member.name} HOST). ${forget}`,
  });
}
