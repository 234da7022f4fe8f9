/**
 * Creates a cluster, empty or from a backup. Its desired state (node ids, member slots, ports) is stored before any host
 * is changed. So any apply continues an interrupted creation, and nodes keep their numbers and data.
 */
import { stat } from 'node:fs/promises';
import { type BackupContent, DEFAULT_REVISION_BUMP, type RestoreRequest } from '../../../contract/changes/backup.ts';
import type { ClusterPlan } from '../../../contract/changes/clusters.ts';
import { FailureError } from '../../state/failures/failure.ts';
import type { StoredCluster, StoredMember } from '../../state/store/records.ts';
import {
  type ParsedNewClusterRequest,
  clusterOfDraft,
  findStoredPlan,
  planNewCluster,
} from '../install/cluster/planning.ts';
import type { ProvisioningDeps } from '../install/cluster/rollout.ts';
import type { ClusterContext } from '../install/host/context.ts';
import type { SeedFile } from '../install/plan/desired.ts';
import type { StoredPlan } from '../install/plan/plan-record.ts';
import { refusalError, previewStepsOf } from '../runner/admission.ts';
import type { Change, ChangePlan } from '../runner/change.ts';
import { type ClusterApplyFacts, type ClusterApplyOptions, readClusterApplyFacts, planApply } from './provisioning.ts';

const REVISIONS_PER_MS = 10;

export interface NewClusterFacts extends ClusterApplyFacts {
  readonly members: readonly StoredMember[];
  /** The name of the intermediate CA that signs the cluster's certificates. */
  readonly ca: string | undefined;
  readonly seed?: SeedFile;
}

/** `planned`: an earlier plan. With `isAgreed`, the hosts must still need exactly its steps. */
type CreateOrder = ParsedNewClusterRequest | { readonly planned: StoredPlan; readonly isAgreed: boolean };

export const createClusterChange: Change<CreateOrder, NewClusterFacts, ProvisioningDeps> = {
  name: 'create',
  observe: async (deps, order) => observeNew(deps, 'planned' in order ? order.planned : await planned(deps, order)),
  plan(order, facts) {
    const agreed = 'planned' in order && order.isAgreed ? order.planned : null;
    return planNew({ title: `Create ${facts.before.name}`, agreed }, facts);
  },
};

export async function previewClusterCreation(
  deps: ClusterContext,
  request: ParsedNewClusterRequest,
): Promise<ClusterPlan> {
  const plan = await planNewCluster(deps, request);
  const record = plan.hash === null ? null : findStoredPlan(deps, request.name, plan.hash);
  if (record === null) return plan;
  return {
    ...plan,
    runs: previewStepsOf(createClusterChange.plan({ planned: record, isAgreed: true }, observeNew(deps, record))),
  };
}

type RestoreOrder = RestoreRequest & { readonly manifest: BackupContent };

/** Repeating the same request resumes a restore that left its cluster unfinished. */
export const restoreAsNewClusterChange: Change<RestoreOrder, NewClusterFacts | ClusterApplyFacts, ProvisioningDeps> = {
  name: 'restoreAsNew',
  async observe(deps, order) {
    const begun = deps.store.listClusters().find((cluster) => isBegunBy(deps, order, cluster));
    if (begun) return readClusterApplyFacts(deps, begun.clusterId);
    const facts = observeNew(deps, await planned(deps, order));
    const wanted = { path: order.path, revisionBump: await revisionBumpOf(order, deps.clock()) };
    return { ...facts, seed: (await deps.seeds.take(facts.before.clusterId, wanted)).seed };
  },
  plan(_, facts) {
    const options = { title: `Restore ${facts.before.name}` };
    return 'members' in facts ? planNew(options, facts) : planApply(options, facts);
  },
};

/**
 * No console knows all clusters that were restored from a file. So the default grows with the backup's age, faster than
 * such a cluster writes on average, and a later restore begins above the revisions that clients have seen there.
 */
async function revisionBumpOf({ revisionBump, manifest, path }: RestoreOrder, nowUnixMs: number): Promise<number> {
  if (revisionBump !== DEFAULT_REVISION_BUMP) return revisionBump;
  const takenAtUnixMs = 'createdAtUnixMs' in manifest ? manifest.createdAtUnixMs : (await stat(path)).mtimeMs;
  return revisionBump + REVISIONS_PER_MS * Math.max(0, Math.round(nowUnixMs - takenAtUnixMs));
}

function isBegunBy({ seeds, store }: ClusterContext, order: RestoreOrder, cluster: StoredCluster): boolean {
  const seed = cluster.generation === undefined && cluster.lifecycle === 'incomplete' ? seeds.of(cluster) : null;
  const hostIds = store.listMembers(cluster.clusterId).map(({ hostId }) => hostId);
  const isSameSeed =
    seed?.isPlanted === false &&
    seed.sha256 === order.manifest.snapshotSha256 &&
    (order.revisionBump === DEFAULT_REVISION_BUMP
      ? seed.revisionBump >= order.revisionBump
      : seed.revisionBump === order.revisionBump);
  return cluster.name === order.name && isSameSeed && hostIds.toSorted().join() === order.hostIds.toSorted().join();
}

/** Throws FailureError `refused` with all reasons. */
async function planned(deps: ClusterContext, request: ParsedNewClusterRequest): Promise<StoredPlan> {
  const plan = await planNewCluster(deps, request);
  const record = plan.hash === null ? null : findStoredPlan(deps, request.name, plan.hash);
  if (plan.refusals.length > 0 || record === null) throw refusalError(plan);
  return record;
}

function observeNew(deps: ClusterContext, { draft, name }: StoredPlan): NewClusterFacts {
  const { hosts, clock } = deps;
  if (draft === null) throw new Error(`the plan of ${name} makes no cluster`);
  const { cluster, members } = clusterOfDraft(deps, draft);
  const placed = members.map(({ hostId }) => hosts.get(hostId));
  return { before: cluster, wanted: cluster, members, hosts: placed, ca: draft.ca, nowUnixMs: clock() };
}

function planNew(options: ClusterApplyOptions, facts: NewClusterFacts): ChangePlan<ProvisioningDeps> {
  // A new cluster can conflict only by its name, which `storeNew` checks.
  return {
    ...planApply(options, { ...facts, isNew: true }),
    touches: { needs: [] },
    admit: (deps) => storeNew(deps, facts),
  };
}

function storeNew({ store, keysOf, cas, seeds }: ClusterContext, facts: NewClusterFacts): void {
  const { before: cluster, members, ca, seed } = facts;
  // Check the name here: identical plans have the same ids, so the store would mistake a second cluster for the first.
  if (store.listClusters().some(({ name }) => name === cluster.name))
    throw new FailureError({
      kind: 'busy',
      message: `Another command has already started creating ${cluster.name}. This command changed nothing.`,
      nextStep: 'Wait for the other command to finish.',
    });
  keysOf(cluster.clusterId).issuers.begin(ca === undefined ? null : cas.get(ca));
  store.transaction(() => {
    store.putCluster(cluster);
    for (const member of members) store.putMember(member);
    if (seed) seeds.put(cluster.clusterId, seed);
  });
}
