/** Nodes that prevent a host's removal, and what to do about them. */

import { type Remedy } from '../../../contract/model/remedies.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { type Advice, advice, asNextStep, joinAdvice } from '../../state/failures/pure/advice.ts';
import type { StoredHost, StoredMember } from '../../state/store/records.ts';
import type { FleetStore } from '../../state/store/store.ts';

/** True if the cluster has removed the node, or is being destroyed. */
export function isRemovedMember(store: FleetStore, member: StoredMember): boolean {
  return member.isLeaving || store.getCluster(member.clusterId)?.lifecycle === 'destroying';
}

/** Advice for a host that will never answer again. */
export function adviceToForgetHost(host: string): Advice {
  return advice(`If ${host} is permanently lost, remove it from the fleet.`, { kind: 'forgetHost', host });
}

/** Advice for a running cluster if the host of one of its nodes will never answer again. */
export function lostHostAdvice({ cluster, node, host }: Readonly<Record<'cluster' | 'node' | 'host', string>>): Advice {
  return advice(
    `If ${host} is permanently lost, first remove ${node} from the cluster, or replace it with a node on another host.`,
    { kind: 'removeNode', cluster, node },
    { kind: 'replaceNode', cluster, node },
  );
}

/** Advice that deletes the files of a node that is given up. */
export function adviceToCleanUpNode(store: FleetStore, { clusterId, name: node, isLeaving }: StoredMember): Advice {
  const cluster = store.getCluster(clusterId)?.name ?? clusterId;
  return isLeaving
    ? advice(`Remove ${node} from ${cluster} again to clean up the host.`, { kind: 'removeNode', cluster, node })
    : advice(`Destroy ${cluster} again to clean up the host.`, { kind: 'destroyCluster', cluster });
}

/** Why the host cannot be removed, and the steps after which it can. */
export function hostInUseError(store: FleetStore, { name }: StoredHost, member: StoredMember): FailureError {
  const cluster = store.getCluster(member.clusterId);
  const clusterName = cluster?.name ?? member.clusterId;
  const facts = { kind: 'hostInUse', host: name } as const;
  if (isRemovedMember(store, member))
    return new FailureError({
      ...facts,
      message: `${name} still has ${member.name} of ${clusterName}, which was removed but not cleaned up.`,
      ...asNextStep(joinAdvice([adviceToCleanUpNode(store, member), adviceToForgetHost(name)])),
    });
  const names = { cluster: clusterName, node: member.name };
  const isOnly = store.listMembers(member.clusterId).length === 1;
  const replace: Remedy = { kind: 'replaceNode', ...names };
  const remedies: Remedy[] = isOnly
    ? [replace, { kind: 'destroyCluster', cluster: clusterName }]
    : [{ kind: 'removeNode', ...names }, replace];
  return new FailureError({
    ...facts,
    message: `${name} runs ${member.name}, ${isOnly ? 'the only node' : 'a node'} of ${clusterName}.`,
    nextStep: isOnly
      ? 'To keep its data, replace the node with a node on another host. Otherwise destroy the cluster. Then remove the host.'
      : 'Remove the node from the cluster, which keeps running, or replace it with a node on another host. Then remove the host.',
    remedies: [...remedies, { kind: 'removeHost', host: name }, { kind: 'forgetHost', host: name }],
  });
}
