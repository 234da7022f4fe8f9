/** Forgets a host that will never answer again, with its nodes, if no cluster needs them any longer. */
import type { AgentPool } from '../../hosts/agents/agents.ts';
import { hostInUseError, isRemovedMember, adviceToCleanUpNode } from '../../hosts/registry/host-in-use.ts';
import type { NodeReader } from '../../monitoring/live/node-port.ts';
import { blockingReseedAdvice } from '../../monitoring/status/unfinished.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { advice, asNextStep, joinAdvice } from '../../state/failures/pure/advice.ts';
import type { StoredHost, StoredMember } from '../../state/store/records.ts';
import type { FleetStore } from '../../state/store/store.ts';
import { refuseIfUnfinished } from '../runner/conflicts.ts';
import { rememberOrphanedNodes } from './returned-host.ts';

export interface ForgetNodesDeps {
  readonly hosts: {
    readonly get: (hostId: string) => StoredHost;
    /** Rejects if the host does not answer. */
    readonly gather: (hostId: string, signal: AbortSignal) => Promise<unknown>;
  };
  readonly store: FleetStore;
  readonly nodes: Pick<NodeReader, 'status'>;
  readonly agents: Pick<AgentPool, 'detach'>;
  /** Called after the cluster's last node was forgotten. */
  readonly forgetCluster: (clusterId: string) => Promise<void>;
}

/** Throws FailureError `notConfirmed`, `hostInUse`, `hostAnswers`. */
export async function forgetNodesOn(
  deps: ForgetNodesDeps,
  { hostId, confirmName }: { hostId: string; confirmName: string | null },
): Promise<void> {
  const { hosts, store, nodes, agents, forgetCluster } = deps;
  const host = hosts.get(hostId);
  const members = store.listMembersOnHost(hostId);
  const counted = members.find((member) => !isRemovedMember(store, member));
  if (counted !== undefined) throw hostInUseError(store, host, counted);
  // Refuse during an unfinished recovery, because abandoning it would put its former members back into the cluster.
  for (const { clusterId } of members) refuseIfUnfinished(blockingReseedAdvice(nodes.status(clusterId)));
  if (confirmName !== host.name)
    throw new FailureError({
      kind: 'notConfirmed',
      host: host.name,
      message: `Files would stay on ${host.name} permanently, and its name was not typed to confirm that.`,
      nextStep: `Type ${host.name} to confirm.`,
    });
  await refuseWhereItAnswers(deps, host, members);
  await agents.detach(hostId);
  rememberOrphanedNodes(store, host, members);
  for (const { nodeId, clusterId } of members) {
    store.removeMember(nodeId);
    // Without this node, a destruction can no longer be abandoned.
    store.putCluster({ ...store.cluster(clusterId), beforeDestroy: undefined });
    if (store.listNodes(clusterId).length === 0) await forgetCluster(clusterId);
  }
}

async function refuseWhereItAnswers(
  { hosts, store }: Pick<ForgetNodesDeps, 'hosts' | 'store'>,
  { hostId, name }: StoredHost,
  members: readonly StoredMember[],
): Promise<void> {
  const hasAnswered = await hosts.gather(hostId, new AbortController().signal).then(
    () => true,
    () => false,
  );
  if (!hasAnswered) return;
  const remedies = members.map((member) => adviceToCleanUpNode(store, member));
  const remove = advice('The host has no Synod files. Remove it from the fleet in the usual way.', {
    kind: 'removeHost',
    host: name,
  });
  throw new FailureError({
    kind: 'hostAnswers',
    host: name,
    message: `${name} responds, so it is not gone and can be cleaned up. Nothing was changed.`,
    ...asNextStep(remedies.length === 0 ? remove : joinAdvice(remedies)),
  });
}
