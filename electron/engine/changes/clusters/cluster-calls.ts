import { implement } from '@orpc/server';
import type { RestoreRequest } from '../../../contract/changes/backup.ts';
import { clusterCalls } from '../../../contract/changes/clusters.ts';
import type { Operation } from '../../../contract/model/model.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { previewAdoption } from '../sharing/adoption/adoption.ts';
import type { ClusterRecordSyncer } from '../sharing/adoption/follower.ts';
import { adoptCluster, exportCaKey, importCaKey, recordCaKeyExport } from '../sharing/adoption/sharing.ts';
import { readBackup } from '../../backups/backup-file.ts';
import { certificateRotationChange } from '../certificates/rotation.ts';
import { findStoredPlan } from '../install/cluster/planning.ts';
import { rollingRestartChange } from '../install/cluster/restart.ts';
import type { ProvisioningDeps } from '../install/cluster/rollout.ts';
import { beginMembershipChange, previewMembershipChange } from '../members/members.ts';
import { readClusterRecordStatus } from '../sharing/record/shared-record.ts';
import type { AcceptedRisks } from '../runner/change.ts';
import { beginChange } from '../runner/runner.ts';
import { getClientAccess, configureCluster, withWantedSettings } from './cluster-acts.ts';
import { createClusterChange, previewClusterCreation, restoreAsNewClusterChange } from './new-cluster.ts';
import { clusterApplyChange, type ClusterApplyOptions, previewApply } from './provisioning.ts';

const os = implement(clusterCalls);

export function clusterHandlers(deps: ProvisioningDeps, follower: ClusterRecordSyncer) {
  return os.router({
    plan: os.plan.handler(({ input }) =>
      'clusterId' in input
        ? previewApply(deps, withWantedSettings(deps.store.cluster(input.clusterId), input.configure))
        : previewClusterCreation(deps, input),
    ),
    create: os.create.handler(async ({ input: { why = null, ...order } }) =>
      started(await beginChange(deps, createClusterChange, { order, why })),
    ),
    apply: os.apply.handler(async ({ input }) => started(await beginApply(deps, input))),
    restart: os.restart.handler(({ input }) => beginChange(deps, rollingRestartChange, { ...input, order: input })),
    previewMembers: os.previewMembers.handler(({ input }) => previewMembershipChange(deps, input)),
    changeMembers: os.changeMembers.handler(({ input }) => beginMembershipChange(deps, input)),
    rotateCertificates: os.rotateCertificates.handler(({ input }) =>
      beginChange(deps, certificateRotationChange, { order: input, why: input.why, consent: input.consent }),
    ),
    configure: os.configure.handler(({ input }) => configureCluster(deps, input)),
    access: os.access.handler(({ input }) => getClientAccess(deps, input)),
    shared: os.shared.handler(({ input }) => readClusterRecordStatus(deps, deps.store.cluster(input.clusterId))),
    previewAdoption: os.previewAdoption.handler(({ input }) => previewAdoption(deps, input)),
    adopt: os.adopt.handler(async ({ input }) => {
      const adoption = await adoptCluster(deps, input);
      await follower.follow(adoption.clusterId, { isForced: true });
      return adoption;
    }),
    exportKeys: os.exportKeys.handler(({ input }) => exportCaKey(deps, input)),
    noteKeysSaved: os.noteKeysSaved.handler(({ input }) => recordCaKeyExport(deps, input)),
    importKeys: os.importKeys.handler(({ input }) => importCaKey(deps, input)),
  });
}

type ApplyRequest = AcceptedRisks &
  Pick<ClusterApplyOptions, 'acceptUpgradeOutage'> & { name: string; plan: string | null };

/** `plan`: the hash of the approved plan. null: whatever is necessary now. An outdated plan makes the operation fail. */
function beginApply(
  deps: ProvisioningDeps,
  { name, plan, acceptUpgradeOutage, ...accepted }: ApplyRequest,
): Promise<Operation> {
  const existing = deps.store.listClusters().find((cluster) => cluster.name === name);
  const planned = findStoredPlan(deps, name, plan);
  if (existing && (plan === null || planned !== null)) {
    const order = { clusterId: existing.clusterId, agreed: plan === null ? null : planned, acceptUpgradeOutage };
    return beginChange(deps, clusterApplyChange, { ...accepted, order });
  }
  if (planned?.draft)
    return beginChange(deps, createClusterChange, { ...accepted, order: { planned, isAgreed: plan !== null } });
  throw new FailureError({
    kind: 'noPlan',
    message:
      plan === null
        ? `There is no cluster ${name}, and none was planned.`
        : `This console has no plan ${plan} for ${name}.`,
    nextStep: 'Create a plan first.',
    remedies: [{ kind: existing ? 'showPlan' : 'planNewCluster', cluster: name }],
  });
}

/** Throws FailureError `badBackup`, `refused`, `busy`. */
export async function beginRestoreAsNew(deps: ProvisioningDeps, request: RestoreRequest) {
  const manifest = await readBackup(request.path);
  const order = { ...request, manifest };
  const operation = await deps.seeds.newClusters(() => beginChange(deps, restoreAsNewClusterChange, { order }));
  return { operation, clusterId: started(operation).clusterId, manifest };
}

function started({ operationId, clusterId }: Operation) {
  if (clusterId === null) throw new Error(`the change ${operationId} names no cluster`);
  return { operationId, clusterId };
}
