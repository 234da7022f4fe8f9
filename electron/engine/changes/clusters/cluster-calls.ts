import { implement } from '@orpc/server';
import type { RestoreRequest } from '../../../contract/backup.ts';
import { clusterCalls } from '../../../contract/clusters.ts';
import type { Operation } from '../../../contract/model.ts';
import { clusterSeries } from '../../monitoring/telemetry/series.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { previewAdoption } from '../adoption/adoption.ts';
import type { RecordSyncer } from '../adoption/follower.ts';
import { adoptCluster, exportCaKey, importCaKey, noteKeysSaved } from '../adoption/sharing.ts';
import { readBackup } from '../backup/backup-file.ts';
import { rotationChange } from '../certificates/rotation.ts';
import { findPlan } from '../install/cluster/planning.ts';
import { destroyClusterChange } from '../install/cluster/removal.ts';
import { rollingRestartChange } from '../install/cluster/restart.ts';
import type { ProvisioningParts } from '../install/cluster/rollout.ts';
import { beginMembersChange, previewMembers } from '../members/members.ts';
import { viewSharedRecord } from '../cluster-record/shared-record.ts';
import type { AcceptedRisks } from '../runner/change.ts';
import { beginChange } from '../runner/runner.ts';
import { getClientAccess, configureCluster } from './cluster-acts.ts';
import { createClusterChange, previewCreation, restoreAsNew } from './new-cluster.ts';
import { applyChange, previewApply } from './provisioning.ts';

const os = implement(clusterCalls);

export function clusterHandlers(parts: ProvisioningParts, follower: RecordSyncer) {
  return os.router({
    plan: os.plan.handler(({ input }) =>
      'clusterId' in input ? previewApply(parts, parts.store.cluster(input.clusterId)) : previewCreation(parts, input),
    ),
    create: os.create.handler(async ({ input }) =>
      started(await beginChange(parts, createClusterChange, { order: input })),
    ),
    apply: os.apply.handler(async ({ input }) => started(await beginApply(parts, input))),
    resume: os.resume.handler(({ input }) => resume(parts, input.clusterId)),
    restart: os.restart.handler(({ input }) => beginChange(parts, rollingRestartChange, { ...input, order: input })),
    previewMembers: os.previewMembers.handler(({ input }) => previewMembers(parts, input)),
    changeMembers: os.changeMembers.handler(({ input }) => beginMembersChange(parts, input)),
    rotateCertificates: os.rotateCertificates.handler(({ input }) =>
      beginChange(parts, rotationChange, { order: input, why: input.why, consent: input.consent }),
    ),
    configure: os.configure.handler(({ input }) => configureCluster(parts, input)),
    access: os.access.handler(({ input }) => getClientAccess(parts, input)),
    shared: os.shared.handler(({ input }) => viewSharedRecord(parts, parts.store.cluster(input.clusterId))),
    lookToAdopt: os.lookToAdopt.handler(({ input }) => previewAdoption(parts, input)),
    adopt: os.adopt.handler(async ({ input }) => {
      const adoption = await adoptCluster(parts, input);
      await follower.follow(adoption.clusterId, { isForced: true });
      return adoption;
    }),
    exportKeys: os.exportKeys.handler(({ input }) => exportCaKey(parts, input)),
    noteKeysSaved: os.noteKeysSaved.handler(({ input }) => noteKeysSaved(parts, input)),
    importKeys: os.importKeys.handler(({ input }) => importCaKey(parts, input)),
    series: os.series.handler(({ input, signal }) => clusterSeries(parts, { ...input, signal })),
  });
}

/** `plan`: the hash of the approved plan. null: whatever is necessary now. An outdated plan makes the operation fail. */
function beginApply(
  parts: ProvisioningParts,
  { name, plan, ...accepted }: AcceptedRisks & { name: string; plan: string | null },
): Promise<Operation> {
  const existing = parts.store.listClusters().find((cluster) => cluster.name === name);
  const planned = findPlan(parts, name, plan);
  if (existing && (plan === null || planned !== null)) {
    const order = { clusterId: existing.clusterId, agreed: plan === null ? null : planned };
    return beginChange(parts, applyChange, { ...accepted, order });
  }
  if (planned?.draft)
    return beginChange(parts, createClusterChange, { ...accepted, order: { planned, isAgreed: plan !== null } });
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

/** Resumes creating or destroying the cluster. A destruction was already confirmed when it began. */
function resume(parts: ProvisioningParts, clusterId: string): Promise<Operation> {
  const { name, lifecycle } = parts.store.cluster(clusterId);
  return lifecycle === 'destroying'
    ? beginChange(parts, destroyClusterChange, { order: { clusterId }, confirmName: name })
    : beginChange(parts, applyChange, { order: { clusterId, title: `Provision ${name} again` } });
}

/** Throws FailureError `badBackup`, `refused`, `busy`. */
export async function beginRestoreAsNew(parts: ProvisioningParts, request: RestoreRequest) {
  const manifest = await readBackup(request.path);
  const order = { ...request, manifest };
  const operation = await parts.seeds.newClusters(() => beginChange(parts, restoreAsNew, { order }));
  return { operation, clusterId: started(operation).clusterId, manifest };
}

function started({ operationId, clusterId }: Operation) {
  if (clusterId === null) throw new Error(`the change ${operationId} names no cluster`);
  return { operationId, clusterId };
}
