/** What the steps of all changes of members share. */
import { pluralize } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { DEFAULT_ETCD_TIMEOUTS, EtcdClient } from '../../hosts/etcd/client.ts';
import { type ClusterStatus, leaderMember } from '../../monitoring/status/cluster-status.ts';
import { loggedAddressOf, type StoredCluster, type StoredHost, type StoredMember } from '../../state/store/records.ts';
import { QUORUM_STEP, WRITE_AND_READ_STEP } from '../install/cluster/phases.ts';
import type { ClusterStep, ClusterStepContext, ProvisioningDeps } from '../install/cluster/rollout.ts';
import { verifyServing, waitForQuorum } from '../install/host/serving.ts';
import type { ChangePlan } from '../runner/change.ts';
import { awaitHostReports } from '../runner/follow.ts';
import { withSettingsInForce } from '../../monitoring/status/running-settings.ts';

export type NamedHost = Pick<StoredHost, 'hostId' | 'name'>;

/** The part of a plan that differs between the kinds of changes. */
export type StepSequence = Pick<ChangePlan<ProvisioningDeps>, 'steps' | 'outcome' | 'onFailure'>;

/**
 * Stores the member. Also stores the cluster's founders if they are not stored yet, because configuration files always
 * list them.
 */
export function putMember({ deps: { store }, cluster }: ClusterStepContext, member: StoredMember): void {
  const { clusterId } = cluster;
  store.transaction(() => {
    const now = store.getCluster(clusterId);
    if (now !== null && now.founders.length === 0)
      store.putCluster({ ...now, founders: store.listMembers(clusterId).map(loggedAddressOf) });
    store.putMember(member);
    const unmanaged = now?.unmanaged?.filter(({ nodeId }) => nodeId !== member.nodeId);
    if (unmanaged) store.putCluster({ ...store.cluster(clusterId), unmanaged });
  });
}

/** The cluster's current record in the store. */
export function currentCluster({ deps, cluster }: ClusterStepContext): StoredCluster {
  return deps.store.getCluster(cluster.clusterId) ?? cluster;
}

/** What a single node is installed with. Saved settings wait for an apply, which gives them to all nodes. */
export function clusterForOneNode(work: ClusterStepContext): StoredCluster {
  return withSettingsInForce(currentCluster(work), work.deps.nodes.status(work.cluster.clusterId));
}

/** `including`: a node that must be among those that follow the leader. */
export function checkServingStep(including?: () => Pick<StoredMember, 'memberSlot'>): ClusterStep {
  return {
    id: 'checkClusterServes',
    title: 'Check that the cluster serves',
    effect: 'none',
    says: 'check that a leader has a quorum, and that every working node reads a test write',
    rows: [QUORUM_STEP, WRITE_AND_READ_STEP],
    async run(work) {
      const { deps, cluster, run } = work;
      const { clusterId } = cluster;
      const wanted = including === undefined ? { clusterId } : { clusterId, including: including() };
      await run.step(QUORUM_STEP, (report) => waitForQuorum(deps.nodes, { ...wanted, report }, run.signal));
      await run.step(WRITE_AND_READ_STEP, async () => {
        const status = deps.nodes.status(clusterId);
        const members = deps.store
          .listMembers(clusterId)
          .filter(({ memberSlot }) => status.working.includes(memberSlot));
        const listening = await Promise.all(members.map((member) => atPresentAddress(work, member)));
        return verifyServing(await deps.routes.toPorts(cluster, listening), status, run.signal);
      });
    },
  };
}

/**
 * Finds the address at which the node answers. A node keeps its old address until an apply moves it to its host's new
 * address. That apply may be refused until a lost member is replaced, so a membership change must not depend on it.
 */
async function atPresentAddress(work: ClusterStepContext, member: StoredMember): Promise<StoredMember> {
  const cluster = currentCluster(work);
  if (cluster.lifecycle === 'provisioned' || member.formerAddresses === undefined) return member;
  const former = member.formerAddresses.map((clientAddress) => ({ ...member, clientAddress, listenClient: undefined }));
  for (const route of await work.deps.routes.toPorts(cluster, [member, ...former])) {
    work.run.signal.throwIfAborted();
    const client = new EtcdClient(route, { ...DEFAULT_ETCD_TIMEOUTS, isPatient: false });
    const answer = await client.status().catch(() => null);
    client.close();
    if (answer !== null) return route.member;
  }
  return member;
}

/**
 * True if all voters work with a leader of the newest configuration. A new configuration begins with an election, and
 * samples from before or during it do not show who follows afterwards.
 */
function isWhole(status: ClusterStatus): boolean {
  const { configId, voters, working } = status;
  return leaderMember(status)?.sample?.configuration.configId === configId && working.length === voters.length;
}

/** Waits for a while until all voters work, then reports how many more may fail. */
export async function reportFaultTolerance({ deps: { nodes }, cluster, run }: ClusterStepContext): Promise<string> {
  const { voters, working, quorumSize } = await awaitHostReports(nodes, { ...cluster, signal: run.signal }, isWhole);
  const spare = Math.max(0, working.length - quorumSize);
  const failures = spare === 0 ? 'no failure' : pluralize(spare, 'failure');
  return `${cluster.name} has ${pluralize(voters.length, 'voter')}, ${working.length} of them working: ${failures} can be tolerated.`;
}
