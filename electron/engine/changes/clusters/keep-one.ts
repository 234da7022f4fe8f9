/**
 * Keeps one of two clusters that consoles have recovered or restored on different hosts. The other's nodes are stopped
 * for good, and its data is saved as a backup. The record names the generations that were given up, so that every
 * console follows the kept cluster, whichever of the two ranks higher.
 */
import { join } from 'node:path';
import { generationIdOf } from '../../../../cluster-node/shared/contract/cluster/generation.ts';
import type { NodeConfig } from '../../../../cluster-node/shared/contract/cluster/node-config.ts';
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { definitionOfCluster } from '../../backups/definition.ts';
import { tryOrNull } from '../../state/basics/attempt.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { type ClusterHistory, isAmong, lineageOf } from '../../state/store/pure/generation-order.ts';
import { generationOf, type StoredCluster, type StoredMember } from '../../state/store/records.ts';
import { planSalvage } from '../generations/data-folders/pure/salvage-plan.ts';
import { connectToNodeHost, surveyDataFolder } from '../generations/data-folders/read-folder.ts';
import { firstConfigurationOf } from '../generations/data-folders/salvage.ts';
import { saveSalvagedBackup } from '../generations/restore/save-set-aside.ts';
import { fenceOutdatedNode } from '../generations/steps/fence-outdated.ts';
import { mapHostsInParallel } from '../install/cluster/all-hosts.ts';
import { CLUSTER_WIDE_STEP, type ClusterStepContext, type ProvisioningDeps } from '../install/cluster/rollout.ts';
import type { ClusterContext } from '../install/host/context.ts';
import { stepNameOnHost } from '../install/host/host-apply.ts';
import { admitChange, planChange } from '../runner/admission.ts';
import { type ChangeCalls, callsOf } from '../runner/change-calls.ts';
import type { Change } from '../runner/change.ts';
import { beginChange } from '../runner/runner.ts';
import { obstacleToImport } from '../sharing/adoption/follow-record.ts';
import { scanHost } from '../sharing/adoption/found-on-host.ts';
import { searchForClusterRecord } from '../sharing/adoption/search.ts';
import { importClusterRecord } from '../sharing/adoption/take-record.ts';
import { verifyClusterRecord } from '../sharing/record/cluster-record.ts';
import { confirmedRecipients } from './backup-recipients.ts';

interface Order {
  readonly clusterId: string;
  /** A host of the cluster to keep. Missing: this console's cluster. */
  readonly hostId?: string | undefined;
}

interface OtherNode {
  readonly member: StoredMember;
  readonly host: string;
  readonly config: NodeConfig;
}

interface Facts {
  readonly cluster: StoredCluster;
  /** null: the chosen host has no valid record. */
  readonly kept: ClusterHistory | null;
  /** The generations that the kept cluster does not continue. */
  readonly givenUp: NonNullable<StoredCluster['givenUp']>;
  /** The nodes in those generations, and the names of the ones whose hosts do not answer. */
  readonly others: readonly OtherNode[];
  readonly unreached: readonly string[];
}

const keepOneChange: Change<Order, Facts, ProvisioningDeps> = {
  name: 'keepOne',
  observe: findOtherCluster,
  plan(_, facts) {
    const { cluster, kept, givenUp, others, unreached } = facts;
    const { name } = cluster;
    const nodes = formatList(others.map(({ member, host }) => `${member.name} on ${host}`));
    const left = `${formatList(unreached)} cannot be reached, and may still serve clients or have later writes: power off ${unreached.length === 1 ? 'its host' : 'their hosts'}.`;
    const refusal =
      kept === null ? `That host has no record of ${name}.` : `No host that responds has a second cluster of ${name}.`;
    let saved = '';
    return {
      kind: 'membersChange',
      title: `Keep one of the two clusters of ${name}`,
      cluster,
      refusals: givenUp.length === 0 ? [refusal] : [],
      warnings: unreached.length === 0 ? [] : [left],
      risks: [
        {
          kind: 'deletion',
          subject: name,
          text: `This gives up the other cluster${nodes && `, ${nodes}`}, with its writes.`,
        },
      ],
      unfinished: 'judged',
      resume: { order: { kind: 'keepCluster', cluster: name }, skipsDone: true },
      lock: 'byStep',
      steps: [
        {
          id: 'giveUpOther',
          title: 'Record which cluster is kept',
          effect: 'none',
          run: (work) => giveUp(work, givenUp),
        },
        {
          id: 'stopAndSaveOther',
          title: "Stop the other cluster's nodes, and save its data",
          says: [`stop ${nodes} permanently, and keep the data there`, 'save that data as a backup on this computer'],
          applies: () => others.length > 0,
          async run(work) {
            await mapHostsInParallel(others, (node) => stop(work, node));
            saved = ` The data of ${nodes} was saved to ${await save(work, others)}.`;
          },
        },
      ],
      outcome: () => `${name} is one cluster again.${saved}${unreached.length === 0 ? '' : ` ${left}`}`,
    };
  },
};

export const keepOneCalls: ChangeCalls<Order, ProvisioningDeps> = {
  ...callsOf(keepOneChange),
  async begin(deps, request) {
    const { clusterId, hostId } = request.order;
    if (hostId !== undefined) {
      admitChange(deps, (await planChange(deps, keepOneChange, request)).plan, request);
      await switchToClusterOn(deps, deps.store.cluster(clusterId), hostId);
    }
    return beginChange(deps, keepOneChange, { ...request, order: { clusterId } });
  },
};

/** Takes this host's record, even if it ranks lower. One host's word is not enough to trust a new CA or host. */
async function switchToClusterOn(deps: ProvisioningDeps, { clusterId, place }: StoredCluster, hostId: string) {
  const silent = deps.store.listHosts().map((host) => host.hostId);
  const request = { hostIds: [hostId], cluster: clusterId, authority: null };
  const search = await searchForClusterRecord(deps, request, { withKeys: true, place, silent });
  const obstacle = obstacleToImport(deps, search);
  if (obstacle === null) return importClusterRecord(deps, search, {});
  throw new FailureError({
    kind: 'refused',
    message: `This console cannot take over the cluster on ${search.newest.host}: ${obstacle.cause}. Nothing was changed.`,
    nextStep: 'Keep that cluster from the console that has recovered it, without specifying a host.',
  });
}

async function findOtherCluster(deps: ClusterContext, { clusterId, hostId }: Order): Promise<Facts> {
  const { store } = deps;
  const cluster = store.cluster(clusterId);
  const options = { withKeys: false, place: cluster.place, signal: new AbortController().signal };
  // The other cluster may have added nodes on any host.
  const scans = await Promise.all(store.listHosts().map((host) => scanHost(deps, host, options).catch(() => [])));
  const { certificates } = await deps.keysOf(clusterId).authorityHere();
  const hosts = scans.flat().map((found) => ({
    ...found,
    record: tryOrNull(() => verifyClusterRecord(found.records.get(clusterId) ?? '', certificates).record),
  }));
  const kept = hostId === undefined ? cluster : hosts.find(({ host }) => host.hostId === hostId)?.record?.cluster;
  if (kept === undefined) return { cluster, kept: null, givenUp: [], others: [], unreached: [] };
  const isOther = (generation: StoredCluster['generation']) => generation && !isAmong(lineageOf(kept), generation);
  const rivals = hosts.flatMap(({ record }) => (record && isOther(record.cluster.generation) ? record : []));
  const recorded = rivals.flatMap(({ members }) => members.filter(({ isLeaving }) => !isLeaving));
  const others = hosts.flatMap(({ host, nodes }) =>
    nodes.flatMap(({ nodeId, config }) => {
      const member = recorded.find((one) => one.nodeId === nodeId) ?? store.getMember(nodeId);
      if (!member || config?.clusterId !== clusterId || !isOther(config.generation)) return [];
      const former = { hasStoodDown: false };
      return { member: { ...member, clusterId, hostId: host.hostId, former }, host: host.name, config };
    }),
  );
  const givenUp = [
    ...rivals.flatMap((one) => lineageOf(one.cluster)),
    ...others.flatMap(({ config }) => config.generation ?? []),
  ]
    .filter((one) => !isAmong(lineageOf(kept), one))
    .flatMap(({ number, startedAtUnixMs }) => (startedAtUnixMs === undefined ? [] : { number, startedAtUnixMs }));
  const unreached = recorded.filter(
    ({ nodeId }) => !hosts.some(({ nodes }) => nodes.some((one) => one.nodeId === nodeId)),
  );
  return { cluster, kept, givenUp, others, unreached: [...new Set(unreached.map(({ name }) => name))] };
}

/** The lock accepts the other cluster's record only once the store has the choice. */
async function giveUp(
  { deps: { store }, cluster, claim }: ClusterStepContext,
  others: Facts['givenUp'],
): Promise<void> {
  const { clusterId, givenUp: before } = cluster;
  const givenUp = [...(before ?? []), ...others].filter((one, at, all) => !isAmong(all.slice(0, at), one));
  store.putCluster({ ...store.cluster(clusterId), givenUp });
  await claim.take().catch((error: unknown) => {
    store.putCluster({ ...store.cluster(clusterId), givenUp: before });
    throw error;
  });
}

async function stop({ deps, cluster: { clusterId }, run, log }: ClusterStepContext, { member }: OtherNode) {
  await run.step(stepNameOnHost(deps.hosts.get(member.hostId), 'Stop node'), async () => {
    const cluster = deps.store.cluster(clusterId);
    await fenceOutdatedNode(deps, { cluster, member, generation: generationOf(cluster) }, { signal: run.signal, log });
    return { state: 'succeeded', detail: `${member.name} is permanently stopped` };
  });
}

/** Writes one file for each generation that the nodes are in, and returns the paths. */
async function save({ deps, cluster, run, log }: ClusterStepContext, others: readonly OtherNode[]): Promise<string> {
  const [recipients, definition] = [await confirmedRecipients(deps, cluster), await definitionOfCluster(deps, cluster)];
  const paths: string[] = [];
  await run.step({ ...CLUSTER_WIDE_STEP, step: 'Back up' }, async (report) => {
    const at = { signal: run.signal, log, report };
    for (const nodes of Map.groupBy(others, ({ config }) => generationIdOf(config)).values()) {
      const disks = await Promise.all(
        nodes.map(async ({ member }) => {
          const on = await connectToNodeHost(deps, { cluster, member }, run.signal);
          const source = { on, path: on.dataDir };
          return { memberSlot: member.memberSlot, source, survey: await surveyDataFolder(deps, source, at) };
        }),
      );
      const [plan, nowUnixMs] = [planSalvage(disks, firstConfigurationOf(deps, cluster)), deps.clock()];
      const nodeName = nodes[0]?.member.name ?? '';
      const path = join(deps.keysOf(cluster.clusterId).dir, `given-up-${nodeName}-${Math.floor(nowUnixMs)}.backup`);
      const file = { cluster, path, force: false, recipients: [...recipients], definition, nowUnixMs };
      await saveSalvagedBackup(deps, { ...file, plan, nodeName }, at);
      paths.push(path);
    }
    return { state: 'succeeded', detail: formatList(paths) };
  });
  return formatList(paths);
}
