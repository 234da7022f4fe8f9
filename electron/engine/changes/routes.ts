/** Routes calls to the changes that they preview or begin. Handlers with more logic are in the `*-calls.ts` of their feature. */
import { setTimeout as sleep } from 'node:timers/promises';
import { implement } from '@orpc/server';
import { actionCalls } from '../../contract/changes/actions.ts';
import { backupCalls } from '../../contract/changes/backup.ts';
import { clusterFileCalls } from '../../contract/changes/cluster-files.ts';
import { fromRecoveryConsent } from '../../contract/changes/consent.ts';
import { hostChangeCalls } from '../../contract/changes/host-change.ts';
import { labCalls } from '../../contract/changes/lab.ts';
import { maintenanceCalls } from '../../contract/changes/maintenance.ts';
import { plannedStepsCalls } from '../../contract/changes/planned-steps.ts';
import { type PreflightRequest, preflightCalls } from '../../contract/changes/preflight.ts';
import { recoveryCalls } from '../../contract/changes/recovery.ts';
import type { HostContext } from '../hosts/registry/context.ts';
import { localMachineIdentity } from '../state/computer/identity.ts';
import { FailureError } from '../state/failures/failure.ts';
import { remediesOf, adviceText } from '../state/failures/pure/advice.ts';
import type { StoredCluster } from '../state/store/records.ts';
import { type ActionContext, beginAction, availableActionsOf, previewAction } from './actions/actions.ts';
import { alertSettingsChange } from './clusters/alerts/changes.ts';
import { readBackup } from '../backups/backup-file.ts';
import { type BackupDeps, beginBackup, listTakenBackups } from '../backups/backups.ts';
import { browseFolder } from '../backups/browse-folder.ts';
import type { FetchedBackups } from '../backups/fetched.ts';
import {
  mergeBackupListings,
  listBackupsAt,
  listBackupsPerLocation,
  backupLocationsOf,
  type ScheduledBackupDeps,
  withArchivedSegments,
} from '../backups/scheduled.ts';
import { testBackup } from '../backups/test-backup.ts';
import { certificateRotationChange } from './certificates/rotation.ts';
import { applyClusterFileChange } from './cluster-file/apply-file.ts';
import { addClusterFileHosts, resolveClusterFileHosts } from './cluster-file/file-hosts.ts';
import type { ClusterFileDeps } from './cluster-file/parts.ts';
import { observeClusterFile, clusterFilePlanOf } from './cluster-file/plan-file.ts';
import { readClusterFile } from './cluster-file/read-file.ts';
import { exportClusterFile } from './cluster-file/write-file.ts';
import { backupSettingsChange } from './clusters/backup-settings.ts';
import { beginRestoreAsNew } from './clusters/cluster-calls.ts';
import { beginHostChange, type HostChangeDeps, previewHostChange } from './hosts/address/host-change.ts';
import { rollingRestartChange } from './install/cluster/restart.ts';
import type { ProvisioningDeps } from './install/cluster/rollout.ts';
import { endMaintenance, enterMaintenance, type MaintenanceDeps } from './hosts/maintenance/maintenance.ts';
import { type RebootDeps, rebootChange } from './hosts/maintenance/reboot.ts';
import { type RebootTargetDeps, SshRebootTarget } from './hosts/maintenance/reboot-host.ts';
import { beginHostFix } from './hosts/checks/fix.ts';
import { singleHostPreflight, runPreflight } from './hosts/checks/preflight.ts';
import { recoveryPreviewOf, recoveryChange } from './generations/recover/recovery.ts';
import { deleteOldGenerationsChange } from './generations/restore/delete-set-aside.ts';
import { saveOldGeneration } from './generations/restore/save-set-aside.ts';
import { planChange, previewOfPlan } from './runner/admission.ts';
import type { Change } from './runner/change.ts';
import { refuseIfConflicting } from './runner/conflicts.ts';
import { beginChange } from './runner/runner.ts';
import { beginLabDown, beginLabUp, beginTrialCluster, type LabDeps, viewLab } from './hosts/lab/lab-fleet.ts';
import { generateTrialLoad } from './hosts/lab/lab-load.ts';

const REBOOT_POLL_MS = 1000;

export function actionHandlers(deps: ActionContext) {
  const os = implement(actionCalls);
  return os.router({
    offers: os.offers.handler(({ input }) => availableActionsOf(deps.nodes.status(input.clusterId))),
    preview: os.preview.handler(({ input }) => previewAction(deps, input)),
    run: os.run.handler(({ input: { why, consent, ...order } }) => beginAction(deps, { order, consent, why })),
  });
}

export function preflightHandlers(deps: HostContext) {
  const os = implement(preflightCalls);
  const { hostView } = deps;
  const check = async (request: PreflightRequest, signal = new AbortController().signal) => {
    const { hosts, links } = await runPreflight(deps, request, signal);
    return { hosts: hosts.map(({ hostId, items }) => ({ host: hostView(hostId), items })), links };
  };
  return os.router({
    check: os.check.handler(async ({ input: { hostId }, signal }) => {
      const { hosts } = await check(singleHostPreflight(hostId), signal);
      return hosts[0] ?? { host: hostView(hostId), items: [] };
    }),
    preflight: os.preflight.handler(({ input, signal }) => check(input, signal)),
    fix: os.fix.handler(({ input }) => beginHostFix(deps, input)),
  });
}

export function hostChangeHandlers(deps: HostChangeDeps) {
  const os = implement(hostChangeCalls);
  return os.router({
    previewChange: os.previewChange.handler(({ input }) => previewHostChange(deps, input)),
    change: os.change.handler(async ({ input }) => {
      const { operations, waiting } = await beginHostChange(deps, input);
      return {
        host: deps.hostView(input.hostId),
        operationIds: operations.map(({ operationId }) => operationId),
        waiting: waiting.map(adviceText),
        ...remediesOf(waiting),
      };
    }),
  });
}

type MaintenanceCallDeps = MaintenanceDeps & RebootTargetDeps & Pick<RebootDeps, 'clock'>;

function rebootParts(deps: MaintenanceCallDeps): RebootDeps {
  return {
    ...deps,
    hostOf: (hostId, signal = new AbortController().signal) => new SshRebootTarget(deps, hostId, signal),
    ownIdentity: localMachineIdentity,
    pause: (signal) => sleep(REBOOT_POLL_MS, undefined, { signal }),
  };
}

export function maintenanceHandlers(deps: MaintenanceCallDeps) {
  const os = implement(maintenanceCalls);
  return os.router({
    enter: os.enter.handler(({ input }) => beginChange(deps, enterMaintenance, { order: input, why: input.why })),
    exit: os.exit.handler(({ input }) => beginChange(deps, endMaintenance, { order: input, why: input.why })),
    reboot: os.reboot.handler(({ input }) =>
      beginChange(rebootParts(deps), rebootChange, { order: input, why: input.why }),
    ),
  });
}

export function backupHandlers(deps: ProvisioningDeps & ScheduledBackupDeps, fetched: FetchedBackups) {
  const os = implement(backupCalls);
  const taking: BackupDeps = { ...deps, fromDisks: (request, at) => saveOldGeneration(deps, request, at) };
  return os.router({
    take: os.take.handler(({ input }) => beginBackup(taking, input)),
    list: os.list.handler(({ input }) => listTakenBackups(taking, input.clusterId)),
    browse: os.browse.handler(({ input }) => browseFolder(input.folder)),
    verify: os.verify.handler(({ input }) => readBackup(input.path)),
    restore: os.restore.handler(async ({ input }) => {
      const { operation, clusterId, manifest } = await beginRestoreAsNew(deps, input);
      return { operationId: operation.operationId, clusterId, manifest };
    }),
    configure: os.configure.handler(({ input: { why, ...order } }) =>
      beginChange(deps, backupSettingsChange, { order, why }),
    ),
    test: os.test.handler(({ input }) => testBackup(deps, input.clusterId)),
    scheduled: os.scheduled.handler(async ({ input: { clusterId } }) => {
      const locations = await backupLocationsOf(deps, deps.store.cluster(clusterId));
      const found = mergeBackupListings(await withArchivedSegments(await listBackupsPerLocation(locations, clusterId)));
      const { behind, cluster } = deps.nodes.status(clusterId);
      const newer = behind && { place: `new locations of ${cluster.name}`, reason: behind.message.replace(/\.$/, '') };
      return newer ? { ...found, unknown: [...found.unknown, newer] } : found;
    }),
    stored: os.stored.handler(({ input }) => listBackupsAt(deps, input.location, input.login)),
    open: os.open.handler(async ({ input }) => ({ path: await fetched.open(input) })),
    save: os.save.handler(async ({ input }) => ({ path: await fetched.save(input, input.to) })),
  });
}

export function recoveryHandlers(deps: ProvisioningDeps) {
  const os = implement(recoveryCalls);
  return os.router({
    preview: os.preview.handler(async ({ input, signal }) => {
      refuseIfConflicting(deps.operations, { cluster: deps.store.cluster(input.clusterId) });
      return recoveryPreviewOf((await planChange(deps, recoveryChange, { order: { ...input, signal } })).facts);
    }),
    run: os.run.handler(({ input: { clusterId, without, confirmName, why, consent, acceptDowngrade, ...agreed } }) =>
      beginChange(deps, recoveryChange, {
        order: { clusterId, without, agreed },
        confirmName,
        why,
        acceptDowngrade,
        consent: consent && fromRecoveryConsent(clusterId, consent),
      }),
    ),
  });
}

export function clusterFileHandlers(deps: ClusterFileDeps) {
  const os = implement(clusterFileCalls);
  return os.router({
    write: os.write.handler(async ({ input }) => ({ text: await exportClusterFile(deps, input.clusterId) })),
    plan: os.plan.handler(async ({ input }) => clusterFilePlanOf(await observeClusterFile(deps, input))),
    addHosts: os.addHosts.handler(async ({ input: { text, source, folder } }) => ({
      waiting: await addClusterFileHosts(
        deps,
        await resolveClusterFileHosts(deps, readClusterFile(text, source), folder),
      ),
    })),
    apply: os.apply.handler(({ input }) =>
      beginChange(deps, applyClusterFileChange, {
        order: input,
        why: input.why,
        acceptDowngrade: input.acceptDowngrade,
      }),
    ),
  });
}

export function labHandlers(deps: LabDeps) {
  const os = implement(labCalls);
  return os.router({
    status: os.status.handler(() => viewLab(deps)),
    createTrialCluster: os.createTrialCluster.handler(({ input }) => beginTrialCluster(deps, input.nodes)),
    up: os.up.handler(({ input }) => beginLabUp(deps, input.hosts)),
    load: os.load.handler(({ input, signal }) => generateTrialLoad(deps, input.clusterId, signal)),
    down: os.down.handler(() => beginLabDown(deps)),
  });
}

export function plannedStepsHandlers(shared: ProvisioningDeps) {
  const os = implement(plannedStepsCalls);
  const deps = { ...rebootParts(shared), ...shared };
  async function stepsOf<Order, Facts, Cluster extends StoredCluster | null>(
    change: Change<Order, Facts, typeof deps, Cluster>,
    order: Order,
  ) {
    const { plan } = await planChange(deps, change, { order });
    const lasting = plan.refusals?.find((one) => !(one instanceof FailureError && one.failure.kind === 'busy'));
    return previewOfPlan({ ...plan, refusals: lasting ? [lasting] : [] });
  }
  return os.router({
    steps: os.steps.handler(({ input }) => {
      switch (input.kind) {
        case 'restart':
          return stepsOf(rollingRestartChange, input);
        case 'deleteSetAside':
          return stepsOf(deleteOldGenerationsChange, input);
        case 'alertSettings':
          return stepsOf(alertSettingsChange, input);
        case 'backupSettings':
          return stepsOf(backupSettingsChange, input);
        case 'rotation':
          return stepsOf(certificateRotationChange, input);
        case 'enterMaintenance':
          return stepsOf(enterMaintenance, input);
        case 'endMaintenance':
          return stepsOf(endMaintenance, input);
        case 'reboot':
          return stepsOf(rebootChange, { ...input, isPreview: true });
      }
    }),
  });
}
