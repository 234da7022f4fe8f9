/** The changes that install a cluster's desired state. Their previews examine the hosts, as the first steps of a run do. */
import { isDeepStrictEqual } from 'node:util';
import type * as z from 'zod';
import type { RestoredCluster, RestoreRequest } from '../../../contract/changes/backup.ts';
import type { applyRequestSchema, ClusterPlan } from '../../../contract/changes/clusters.ts';
import type { Operation } from '../../../contract/model/model.ts';
import { readBackup } from '../../backups/backup-file.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { findStoredPlan, type ParsedNewClusterRequest } from '../install/cluster/planning.ts';
import type { ProvisioningDeps } from '../install/cluster/rollout.ts';
import { refusalError } from '../runner/admission.ts';
import type { ChangeCalls } from '../runner/change-calls.ts';
import { beginChange } from '../runner/runner.ts';
import { withWantedSettings, refuseMisfits } from './cluster-acts.ts';
import { createClusterChange, previewClusterCreation } from './new-cluster.ts';
import { clusterApplyChange, previewApply, withRestartRisks } from './provisioning.ts';
import {
  findBegunCluster,
  inspectRestore,
  previewRestoreAsNew,
  restoreAsNewClusterChange,
} from './restore/restore-as-new.ts';
import { describeInheritance } from './restore/notes.ts';
import { refuseUnacceptedRisks } from '../runner/risks.ts';
import { refusalAndWarningFields } from '../../state/failures/pure/advice.ts';

type Started = ReturnType<typeof started>;
type Calls<Order, Result = Started> = ChangeCalls<Order, ProvisioningDeps, ClusterPlan, Result>;

export const clusterCreationCalls: Calls<ParsedNewClusterRequest> = {
  preview: (deps, order) => previewClusterCreation(deps, order),
  begin: async (deps, request) => started(await beginChange(deps, createClusterChange, request)),
};

/** An outdated `plan` makes the operation fail. */
export const clusterApplyCalls: Calls<z.output<typeof applyRequestSchema>> = {
  async preview(deps, { cluster, configure }) {
    const stored = findCluster(deps, cluster) ?? deps.store.cluster(cluster);
    if (configure) refuseMisfits(deps, stored.clusterId, configure);
    const plan = await previewApply(deps, withWantedSettings(stored, configure));
    return withRestartRisks(plan, deps.nodes.status(stored.clusterId));
  },
  async begin(deps, { order: { cluster, plan, configure }, ...request }) {
    const existing = findCluster(deps, cluster);
    const name = existing?.name ?? cluster;
    if (existing && configure && !isDeepStrictEqual(withWantedSettings(existing, configure), existing))
      throw refusalError({ refusals: [`These settings of ${name} are not saved. Save them first.`] });
    const planned = findStoredPlan(deps, name, plan);
    if (existing && (plan === null || planned !== null)) {
      const order = { clusterId: existing.clusterId, agreed: plan === null ? null : planned };
      return started(await beginChange(deps, clusterApplyChange, { ...request, order }));
    }
    if (planned?.draft) {
      const order = { planned, isAgreed: plan !== null };
      return started(await beginChange(deps, createClusterChange, { ...request, order }));
    }
    throw new FailureError({
      kind: 'noPlan',
      message:
        plan === null
          ? `There is no cluster ${name}, and none was planned.`
          : `This console has no plan ${plan} for ${name}.`,
      nextStep: 'Create a plan first.',
      remedies: [{ kind: existing ? 'showPlan' : 'planNewCluster', cluster: name }],
    });
  },
};

export const restoreAsNewCalls: Calls<RestoreRequest, Started & RestoredCluster> = {
  async preview(deps, order) {
    const begun = findBegunCluster(deps, order.name);
    if (begun?.lifecycle !== 'incomplete') return previewRestoreAsNew(deps, order);
    return withRestartRisks(await previewApply(deps, begun), deps.nodes.status(begun.clusterId));
  },
  async begin(deps, request) {
    const manifest = await readBackup(request.order.path);
    return deps.seeds.newClusters(async () => {
      const isResumed = findBegunCluster(deps, request.order.name) !== undefined;
      const { inheritance, refusals, risks } = await inspectRestore(deps, request.order);
      // Checked here, because the change writes keys before it is admitted.
      if (refusals.length > 0) throw refusalError(refusalAndWarningFields(refusals, []));
      refuseUnacceptedRisks(risks, request.risks ?? []);
      const begun = started(
        await beginChange(deps, restoreAsNewClusterChange, { ...request, order: { inheritance, manifest } }),
      );
      const cluster = deps.store.cluster(begun.clusterId);
      const { revisionBump = 0 } = deps.seeds.of(cluster) ?? {};
      // The notes would describe a new console, and not the one that began the next generation.
      const said = isResumed && cluster.generation ? [] : describeInheritance(inheritance);
      const { warnings: notes, remedies } = refusalAndWarningFields([], said);
      return { ...begun, manifest, firstRevision: manifest.revision + revisionBump, notes, remedies };
    });
  },
};

function findCluster({ store }: ProvisioningDeps, nameOrId: string) {
  return store.listClusters().find(({ name }) => name === nameOrId) ?? store.getCluster(nameOrId);
}

function started({ operationId, clusterId }: Operation) {
  if (clusterId === null) throw new Error(`the change ${operationId} names no cluster`);
  return { operationId, clusterId };
}
