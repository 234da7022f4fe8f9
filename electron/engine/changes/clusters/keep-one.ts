/**
 * Keeps one of two clusters that consoles have recovered or restored on different hosts. The other's nodes are stopped
 * for good, and its data is saved as a backup. The record names the generations that were given up, so that every
 * console follows the kept cluster, whichever of the two ranks higher. It also names each of the other's nodes until a
 * backup has that node's writes.
 */
import { join } from 'node:path';
import { generationIdOf } from '../../../../cluster-node/shared/contract/cluster/generation.ts';
import { isCertificateRevoked } from '../../../../cluster-node/shared/contract/cluster/trust.ts';
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { definitionOfCluster } from '../../backups/definition.ts';
import { deleteRevokedCertificates } from '../../state/certificates/client-files.ts';
import { FailureError, failureOf } from '../../state/failures/failure.ts';
import { generationOf, type StoredCluster, type UnsavedNode } from '../../state/store/records.ts';
import { disksWithinPlan, planSalvage } from '../generations/data-folders/pure/salvage-plan.ts';
import { connectToNodeHost, surveyDataFolder } from '../generations/data-folders/read-folder.ts';
import { firstConfigurationOf } from '../generations/data-folders/salvage.ts';
import { saveSalvagedBackup } from '../generations/restore/save-set-aside.ts';
import { fenceOutdatedNode } from '../generations/steps/fence-outdated.ts';
import { mapHostsInParallel } from '../install/cluster/all-hosts.ts';
import { CLUSTER_WIDE_STEP, type ClusterStepContext, type ProvisioningDeps } from '../install/cluster/rollout.ts';
import { stepNameOnHost } from '../install/host/host-apply.ts';
import { callsOf } from '../runner/change-calls.ts';
import type { Change } from '../runner/change.ts';
import type { PlannedRisk } from '../runner/risks.ts';
import { obstacleToImport } from '../sharing/adoption/follow-record.ts';
import { importClusterRecord } from '../sharing/adoption/take-record.ts';
import { confirmedRecipients } from './backup-recipients.ts';
import { cannotTakeOver, findTwoClusters, type OtherNode, searchOnHosts, type TwoClusters } from './two-clusters.ts';

interface Order {
  readonly clusterId: string;
  /** A host of the cluster to keep. Missing: this console's cluster. */
  readonly hostId?: string | undefined;
}

type Facts = TwoClusters & { readonly cluster: StoredCluster; readonly refusal?: FailureError };

const describeNodes = (nodes: readonly UnsavedNode[]) => formatList(nodes.map((one) => `${one.name} on ${one.host}`));

const keepOneChange: Change<Order, Facts, ProvisioningDeps> = {
  name: 'keepOne',
  async observe(deps, { clusterId, hostId }) {
    const cluster = deps.store.cluster(clusterId);
    try {
      return { cluster, ...(await findTwoClusters(deps, cluster, hostId)) };
    } catch (refusal) {
      if (!(refusal instanceof FailureError)) throw refusal;
      return { cluster, refusal, givenUp: [], others: [], unreached: [], revoked: [] };
    }
  },
  plan(_, facts) {
    const { cluster, refusal, switchBetween, others, unreached } = facts;
    const { name } = cluster;
    const nodes = describeNodes(others);
    const which = switchBetween ? "this console's cluster" : 'the other cluster';
    const text = `This gives up ${which}${nodes && `, ${nodes}`}, with its writes.`;
    let paths: string[] = [];
    return {
      kind: 'membersChange',
      title: `Keep one of the two clusters of ${name}`,
      cluster,
      refusals: refusal ? [refusal] : [],
      risks: [{ kind: 'deletion', subject: name, text }, ...lossOfUnreached(facts)],
      unfinished: 'judged',
      resume: { order: { kind: 'keepCluster', cluster: name }, skipsDone: true },
      lock: 'byStep',
      steps: [
        {
          id: 'giveUpOther',
          title: 'Record which cluster is kept',
          says: refusal
            ? []
            : `keep ${switchBetween ? 'the other cluster' : "this console's cluster"} on every console`,
          effect: 'none',
          run: (work) => (switchBetween ? switchAndGiveUp(work, facts, switchBetween) : giveUp(work, facts)),
        },
        {
          id: 'stopAndSaveOther',
          title: "Stop the other cluster's nodes, and save its data",
          says: nodes
            ? [`stop ${nodes} permanently, and keep the data there`, 'save that data as a backup on this computer']
            : [],
          applies: () => others.length > 0,
          async run(work) {
            await mapHostsInParallel(others, (node) => stop(work, node));
            paths = await save(work, others);
          },
        },
      ],
      outcome({ deps }) {
        const { unsavedNodes = [], lifecycle } = deps.store.cluster(cluster.clusterId);
        const partly = others.filter(({ nodeId }) => unsavedNodes.some((one) => one.nodeId === nodeId));
        return [
          unreached.length === 0
            ? `${name} is one cluster again.`
            : `The choice is recorded, but ${describeNodes(unreached)} may still serve clients: keep clients away from there.`,
          paths.length > 0 && `The data of ${nodes} was saved to ${formatList(paths)}.`,
          partly.length > 0 && `The data of ${describeNodes(partly)} could not be saved completely, and stays there.`,
          lifecycle === 'incomplete' && 'Apply the plan to bring the nodes up to date.',
        ]
          .filter(Boolean)
          .join(' ');
      },
    };
  },
};

export const keepOneCalls = callsOf(keepOneChange);

/** No command removes a node that only the other cluster had. So a second consent to its loss ends the reports of it. */
function forgottenNodesOf({ cluster: { unsavedNodes = [] }, unreached }: Facts): UnsavedNode[] {
  return unreached.filter(({ nodeId, isAdded }) => isAdded && unsavedNodes.some((one) => one.nodeId === nodeId));
}

function lossOfUnreached(facts: Facts): PlannedRisk[] {
  if (facts.unreached.length === 0) return [];
  const forgotten = describeNodes(forgottenNodesOf(facts));
  const text = `${describeNodes(facts.unreached)} cannot be stopped or read from here, and may go on acknowledging writes that are not saved.${forgotten && ` The status will no longer report ${forgotten}.`}`;
  const nextStep =
    'Make each host reachable, or add it to this console. If a host is permanently lost or powered off, accept the loss.';
  return [{ kind: 'loss', text, ifRefused: { nextStep } }];
}

/** Takes the other cluster's record, even if it ranks lower, and this console's own again if the lock is refused. */
async function switchAndGiveUp(
  work: ClusterStepContext,
  facts: Facts,
  { own, kept }: NonNullable<Facts['switchBetween']>,
): Promise<void> {
  const { deps, cluster, run } = work;
  const takeRecordOf = async (hostIds: readonly string[]) => {
    const search = await searchOnHosts(deps, cluster, { hostIds, withKeys: true });
    const obstacle = obstacleToImport(deps, search);
    if (obstacle !== null) throw cannotTakeOver(search.newest.host, obstacle.cause);
    await importClusterRecord(deps, search, { askedBy: run.operationId });
  };
  await deps.refuseWhileHeld(cluster);
  await takeRecordOf(kept);
  try {
    await giveUp(work, facts);
  } catch (error) {
    await takeRecordOf(own).catch(() => {
      const failure = failureOf(error);
      const message = `${failure.message} However, this console now shows the cluster that was to be kept.`;
      throw new FailureError({ ...failure, message }, { cause: error });
    });
    throw error;
  }
}

/** The lock accepts the other cluster's record only once the store has the choice. */
async function giveUp({ deps, cluster: { clusterId }, claim }: ClusterStepContext, facts: Facts): Promise<void> {
  const { store } = deps;
  const before = store.cluster(clusterId);
  const forgotten = forgottenNodesOf(facts);
  const unsaved = [...facts.others, ...facts.unreached.filter((one) => !forgotten.includes(one))];
  const after = withUnsavedNodes({ ...withRevocations(before, facts.revoked), givenUp: facts.givenUp }, unsaved);
  store.putCluster(after);
  await claim.take().catch((error: unknown) => {
    store.putCluster(before);
    throw error;
  });
  await deleteRevokedCertificates(deps.keysOf(clusterId).dir, after.trust?.revoked ?? []);
}

/** A certificate that either cluster has revoked stays revoked. The nodes learn of it by an apply. */
function withRevocations(kept: StoredCluster, all: Facts['revoked']): StoredCluster {
  const { clientCas = [], revoked: own = [] } = kept.trust ?? {};
  const revoked = [...own];
  for (const one of all)
    if (!isCertificateRevoked(revoked, { serialNumber: one.serial, issuer: one.issuer })) revoked.push(one);
  return revoked.length === own.length ? kept : { ...kept, trust: { clientCas, revoked }, lifecycle: 'incomplete' };
}

function withUnsavedNodes(cluster: StoredCluster, nodes: readonly UnsavedNode[]): StoredCluster {
  const unsavedNodes = nodes.map(({ nodeId, name, host, isAdded }) => ({ nodeId, name, host, isAdded }));
  return { ...cluster, unsavedNodes: nodes.length === 0 ? undefined : unsavedNodes };
}

async function stop({ deps, cluster: { clusterId }, run, log }: ClusterStepContext, { member, host }: OtherNode) {
  await run.step(stepNameOnHost(deps.hosts.get(member.hostId), 'Stop node'), async () => {
    const cluster = deps.store.cluster(clusterId);
    const outdated = { cluster, member, generation: generationOf(cluster) };
    if ((await fenceOutdatedNode(deps, outdated, { signal: run.signal, log })) === 'stopped')
      return { state: 'succeeded', detail: `${member.name} is permanently stopped` };
    throw new FailureError({
      kind: 'twoClusters',
      host,
      message: `${member.name} on ${host} was not stopped, because another console has begun a new generation there.`,
      nextStep: 'Run this again when that console has finished.',
    });
  });
}

/** Writes one file for each generation that the nodes are in, and returns the paths. */
async function save({ deps, cluster: { clusterId }, run, log }: ClusterStepContext, others: readonly OtherNode[]) {
  const { store } = deps;
  const cluster = store.cluster(clusterId);
  const [recipients, definition] = [await confirmedRecipients(deps, cluster), await definitionOfCluster(deps, cluster)];
  const paths: string[] = [];
  await run.step({ ...CLUSTER_WIDE_STEP, step: 'Back up' }, async (report) => {
    const at = { signal: run.signal, log, report };
    for (const nodes of Map.groupBy(others, ({ config }) => generationIdOf(config)).values()) {
      const disks = await Promise.all(
        nodes.map(async ({ member, runtimeVersion }) => {
          const installed = { ...cluster, runtimeVersion: runtimeVersion ?? cluster.runtimeVersion };
          const on = await connectToNodeHost(deps, { cluster: installed, member }, run.signal);
          const source = { on, path: on.dataDir };
          return { memberSlot: member.memberSlot, source, survey: await surveyDataFolder(deps, source, at) };
        }),
      );
      const [plan, nowUnixMs] = [planSalvage(disks, firstConfigurationOf(deps, cluster)), deps.clock()];
      if (plan.upTo === 0) continue;
      const nodeName = nodes[0]?.name ?? '';
      const path = join(deps.keysOf(clusterId).dir, `given-up-${nodeName}-${Math.floor(nowUnixMs)}.backup`);
      const file = { cluster, path, force: false, recipients: [...recipients], definition, nowUnixMs };
      await saveSalvagedBackup(deps, { ...file, plan, nodeName }, at);
      paths.push(path);
      // A generation without an entry after its seed has not served. The writes are then in the data that it set aside.
      if (nodes.some(({ config }) => plan.upTo <= (config.seed?.slot ?? 0))) continue;
      const saved = new Set(disksWithinPlan(disks, plan).map(({ source }) => source.on.member.nodeId));
      const now = store.cluster(clusterId);
      store.putCluster(withUnsavedNodes(now, now.unsavedNodes?.filter(({ nodeId }) => !saved.has(nodeId)) ?? []));
    }
    return { state: 'succeeded', detail: formatList(paths) };
  });
  return paths;
}
