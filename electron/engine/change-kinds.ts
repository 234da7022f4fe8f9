/** Implements each kind of change in `contract/change-kinds.ts`. */
import { implement } from '@orpc/server';
import {
  type ChangeKind,
  type ChangeOffer,
  changeCalls,
  type ParsedChangeRequest,
  type PreviewOf,
  type ResultOf,
} from '../contract/change-kinds.ts';
import type { Action } from '../contract/changes/actions.ts';
import { type ActionContext, actionChange, previewAction } from './changes/actions/actions.ts';
import { certificateRotationChange } from './changes/certificates/rotation.ts';
import { trustChange } from './changes/certificates/trust-change.ts';
import { applyClusterFileChange, previewClusterFile } from './changes/cluster-file/apply-file.ts';
import type { ClusterFileDeps } from './changes/cluster-file/parts.ts';
import { alertSettingsChange } from './changes/clusters/alerts/changes.ts';
import { backupSettingsChange } from './changes/clusters/backup-settings.ts';
import { clusterApplyCalls, clusterCreationCalls, restoreAsNewCalls } from './changes/clusters/apply-calls.ts';
import { keepOneCalls } from './changes/clusters/keep-one.ts';
import { recoveryCalls } from './changes/generations/recover/recovery.ts';
import { deleteOldGenerationsChange } from './changes/generations/restore/delete-set-aside.ts';
import { restoreInPlaceCalls } from './changes/generations/restore/restore-calls.ts';
import { hostChangeCalls } from './changes/hosts/address/host-change.ts';
import { hostFixCalls } from './changes/hosts/checks/fix.ts';
import { endMaintenance, enterMaintenance } from './changes/hosts/maintenance/maintenance.ts';
import { type RebootDeps, rebootChange } from './changes/hosts/maintenance/reboot.ts';
import { rollingRestartChange } from './changes/install/cluster/restart.ts';
import { membershipCalls } from './changes/members/members.ts';
import { type ChangeCalls, callsOf } from './changes/runner/change-calls.ts';
import { standbyCreationCalls } from './changes/standby/create-standby.ts';
import { destroySideChange } from './changes/standby/destroy-side.ts';
import { detachSourceChange } from './changes/standby/detach-source.ts';
import { promoteStandbyChange } from './changes/standby/promote-standby.ts';
import { withStandbyUpdates } from './changes/standby/update-standby.ts';
import { type AccessChangeDeps, accessChangeCalls } from './keys/users/access.ts';

export type ChangeDeps = ActionContext & ClusterFileDeps & RebootDeps & AccessChangeDeps;

type CallsOf<Kind extends ChangeKind> = ChangeCalls<
  Extract<ParsedChangeRequest, { kind: Kind }>,
  ChangeDeps,
  PreviewOf<Kind>,
  ResultOf<Kind>
>;

const actionCalls = { ...callsOf(actionChange), preview: previewAction };

const changeKinds: { readonly [Kind in Exclude<ChangeKind, Action['kind']>]: CallsOf<Kind> } = {
  clusterCreate: clusterCreationCalls,
  clusterApply: {
    ...clusterApplyCalls,
    preview: async (deps, order) => withStandbyUpdates(deps, await clusterApplyCalls.preview(deps, order)),
  },
  clusterFileApply: { ...callsOf(applyClusterFileChange), preview: previewClusterFile },
  clusterRestart: callsOf(rollingRestartChange),
  clusterDestroy: callsOf(destroySideChange),
  membersChange: membershipCalls,
  clusterRestore: restoreInPlaceCalls,
  clusterRestoreAsNew: restoreAsNewCalls,
  clusterRecover: recoveryCalls,
  clusterKeep: keepOneCalls,
  standbyCreate: standbyCreationCalls,
  standbyPromote: callsOf(promoteStandbyChange),
  standbyDetach: callsOf(detachSourceChange),
  setAsideDelete: callsOf(deleteOldGenerationsChange),
  certificatesRotate: callsOf(certificateRotationChange),
  trustChange: callsOf(trustChange),
  usersChange: accessChangeCalls,
  backupSettings: callsOf(backupSettingsChange),
  alertSettings: callsOf(alertSettingsChange),
  hostChange: hostChangeCalls,
  hostFix: hostFixCalls,
  hostReboot: callsOf(rebootChange),
  maintenanceEnter: callsOf(enterMaintenance),
  maintenanceExit: callsOf(endMaintenance),
};

function callsFor({ kind }: ParsedChangeRequest) {
  const named: Partial<Record<ChangeKind, unknown>> = changeKinds;
  return (named[kind] ?? actionCalls) as CallsOf<ChangeKind>;
}

export function changeHandlers(deps: ChangeDeps) {
  const os = implement(changeCalls);
  return os.router({
    offers: os.offers.handler(({ input }) => {
      const status = deps.nodes.status(input.clusterId);
      // First the changes of the whole cluster, then those of each node, then those that delete data.
      const placeOf = ({ tone, targetId }: ChangeOffer) =>
        tone === 'danger' ? status.members.length : status.members.findIndex(({ nodeId }) => nodeId === targetId);
      return [actionCalls, ...Object.values(changeKinds)]
        .flatMap(({ offers }) => offers?.(status) ?? [])
        .filter(({ request }) => !status.upgrade || request.kind === 'clusterDestroy')
        .sort((one, other) => placeOf(one) - placeOf(other));
    }),
    preview: os.preview.handler(({ input, signal }) => callsFor(input).preview(deps, input, signal)),
    run: os.run.handler(async ({ input: { request, accepted, why = null } }) => ({
      ...(await callsFor(request).begin(deps, { order: request, ...accepted, why })),
    })),
  });
}
