/**
 * Creates a cluster. Its desired state (node ids, member slots, ports) is stored before any host
 * is changed. So any apply continues an interrupted creation, and nodes keep their numbers and data.
 */
import type { ClusterPlan } from '../../../contract/changes/clusters.ts';
import { FailureError } from '../../state/failures/failure.ts';
import type { StoredMember } from '../../state/store/records.ts';
import {
  type NewClusterOptions,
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
import { type ClusterApplyFacts, type ClusterApplyOptions, planApply } from './provisioning.ts';
import type { IntermediateIssuer } from '../../state/certificates/issuer.ts';

export interface NewClusterFacts extends ClusterApplyFacts {
  readonly members: readonly StoredMember[];
  /** The intermediate CA that signs the cluster's certificates. */
  readonly issuer: IntermediateIssuer | null;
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
  options?: NewClusterOptions,
): Promise<ClusterPlan> {
  const plan = await planNewCluster(deps, request, options);
  const record = plan.hash === null ? null : findStoredPlan(deps, request.name, plan.hash);
  if (record === null) return plan;
  return {
    ...plan,
    runs: previewStepsOf(createClusterChange.plan({ planned: record, isAgreed: true }, observeNew(deps, record))),
  };
}

/** Throws FailureError `refused` with all reasons. */
export async function planned(
  deps: ClusterContext,
  request: ParsedNewClusterRequest,
  options?: NewClusterOptions,
): Promise<StoredPlan> {
  const plan = await planNewCluster(deps, request, options);
  const record = plan.hash === null ? null : findStoredPlan(deps, request.name, plan.hash);
  if (plan.refusals.length > 0 || record === null) throw refusalError(plan);
  return record;
}

export function observeNew(deps: ClusterContext, { draft, name }: StoredPlan): NewClusterFacts {
  const { hosts, clock } = deps;
  if (draft === null) throw new Error(`the plan of ${name} makes no cluster`);
  const { cluster, members } = clusterOfDraft(deps, draft);
  const placed = members.map(({ hostId }) => hosts.get(hostId));
  const issuer = draft.ca === undefined ? null : deps.cas.get(draft.ca);
  return { before: cluster, wanted: cluster, members, hosts: placed, issuer, nowUnixMs: clock() };
}

export function planNew(options: ClusterApplyOptions, facts: NewClusterFacts): ChangePlan<ProvisioningDeps> {
  // A new cluster can conflict only by its name, which `storeNew` checks.
  return {
    ...planApply(options, { ...facts, isNew: true }),
    touches: { needs: [] },
    admit: (deps) => storeNew(deps, facts),
  };
}

function storeNew({ store, keysOf, seeds }: ClusterContext, facts: NewClusterFacts): void {
  const { before: cluster, members, issuer, seed } = facts;
  // Check the name here: identical plans have the same ids, so the store would mistake a second cluster for the first.
  if (store.listClusters().some(({ name }) => name === cluster.name))
    throw new FailureError({
      kind: 'busy',
      message: `Another command has already started creating ${cluster.name}. This command changed nothing.`,
      nextStep: 'Wait for the other command to finish.',
    });
  keysOf(cluster.clusterId).issuers.begin(issuer);
  store.transaction(() => {
    store.putCluster(cluster);
    for (const member of members) store.putMember(member);
    if (seed) seeds.put(cluster.clusterId, seed);
  });
}
