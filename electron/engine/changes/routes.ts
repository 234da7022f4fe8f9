/** Routes calls to the changes that they preview or begin. Handlers with more logic are in the `*-calls.ts` of their feature. */
import { setTimeout as sleep } from 'node:timers/promises';
import { implement } from '@orpc/server';
import { actionCalls } from '../../contract/actions.ts';
import { backupCalls } from '../../contract/backup.ts';
import { clusterFileCalls } from '../../contract/cluster-files.ts';
import { fromRecoveryConsent } from '../../contract/consent.ts';
import { hostChangeCalls } from '../../contract/host-change.ts';
import { labCalls } from '../../contract/lab.ts';
import { maintenanceCalls } from '../../contract/maintenance.ts';
import { planCalls } from '../../contract/planned-steps.ts';
import { type PreflightRequest, preflightCalls } from '../../contract/preflight.ts';
import { recoveryCalls } from '../../contract/recovery.ts';
import type { HostContext } from '../hosts/registry/context.ts';
import { ownIdentity } from '../state/computer/identity.ts';
import { FailureError } from '../state/failures/failure.ts';
import { remediesOf, adviceText } from '../state/failures/pure/advice.ts';
import type { StoredCluster } from '../state/store/records.ts';
import { type ActionContext, beginAction, availableActionsOf, previewAction } from './actions/actions.ts';
import { alertSettingsChange } from './alerts/changes.ts';
import { readBackup } from './backup/backup-file.ts';
import { type BackupParts, beginBackup, listTakenBackups } from './backup/backups.ts';
import { browseFolder } from './backup/browse-folder.ts';
import type { FetchedBackups } from './backup/fetched.ts';
import {
  mergeBackupListings,
  listBackupsAt,
  listEachLocation,
  backupLocationsOf,
  type ScheduledBackupParts,
  withSegments,
} from './backup/scheduled.ts';
import { testBackup } from './backup/test-backup.ts';
import { rotationChange } from './certificates/rotation.ts';
import { applyFile } from './cluster-file/apply-file.ts';
import { addFileHosts, hostsOfFile } from './cluster-file/file-hosts.ts';
import type { ClusterFileParts } from './cluster-file/parts.ts';
import { observeFile, showPlan } from './cluster-file/plan-file.ts';
import { readClusterFile } from './cluster-file/read-file.ts';
import { exportClusterFile } from './cluster-file/write-file.ts';
import { backupSettings } from './clusters/backup-settings.ts';
import { beginRestoreAsNew } from './clusters/cluster-calls.ts';
import { beginHostChange, type HostChangeParts, previewHostChange } from './host-address/host-change.ts';
import { rollingRestartChange } from './install/cluster/restart.ts';
import type { ProvisioningParts } from './install/cluster/rollout.ts';
import { endMaintenance, enterMaintenance, type MaintenanceParts } from './maintenance/maintenance.ts';
import { type RebootParts, rebootChange } from './maintenance/reboot.ts';
import { type RebootHostParts, SshRebootHost } from './maintenance/reboot-host.ts';
import { beginFix } from './preflight/fix.ts';
import { singleHostPreflight, preflight } from './preflight/preflight.ts';
import { recoveryPreviewOf, recoveryChange } from './recover/recovery.ts';
import { setAsideDeletion } from './restore/delete-set-aside.ts';
import { saveSetAside } from './restore/save-set-aside.ts';
import { planChange, previewOfPlan } from './runner/admission.ts';
import type { Change } from './runner/change.ts';
import { refuseConflict } from './runner/conflicts.ts';
import { beginChange } from './runner/runner.ts';
import { beginLabDown, beginLabUp, beginTrial, type LabParts, viewLab } from './trial/lab-fleet.ts';
import { lightLoad } from './trial/lab-load.ts';

const REBOOT_POLL_MS = 1000;

export function actionHandlers(parts: ActionContext) {
  const os = implement(actionCalls);
  return os.router({
    offers: os.offers.handler(({ input }) => availableActionsOf(parts.nodes.status(input.clusterId))),
    preview: os.preview.handler(({ input }) => previewAction(parts, input)),
    run: os.run.handler(({ input: { why, consent, ...order } }) => beginAction(parts, { order, consent, why })),
  });
}

export function preflightHandlers(parts: HostContext) {
  const os = implement(preflightCalls);
  const { hostView } = parts;
  const check = async (request: PreflightRequest, signal = new AbortController().signal) => {
    const { hosts, links } = await preflight(parts, request, signal);
    return { hosts: hosts.map(({ hostId, items }) => ({ host: hostView(hostId), items })), links };
  };
  return os.router({
    check: os.check.handler(async ({ input: { hostId }, signal }) => {
      const { hosts } = await check(singleHostPreflight(hostId), signal);
      return hosts[0] ?? { host: hostView(hostId), items: [] };
    }),
    preflight: os.preflight.handler(({ input, signal }) => check(input, signal)),
    fix: os.fix.handler(({ input }) => beginFix(parts, input)),
  });
}

export function hostChangeHandlers(parts: HostChangeParts) {
  const os = implement(hostChangeCalls);
  return os.router({
    previewChange: os.previewChange.handler(({ input }) => previewHostChange(parts, input)),
    change: os.change.handler(async ({ input }) => {
      const { operations, waiting } = await beginHostChange(parts, input);
      return {
        host: parts.hostView(input.hostId),
        operationIds: operations.map(({ operationId }) => operationId),
        waiting: waiting.map(adviceText),
        ...remediesOf(waiting),
      };
    }),
  });
}

type MaintenanceCallParts = MaintenanceParts & RebootHostParts & Pick<RebootParts, 'clock'>;

function rebootParts(parts: MaintenanceCallParts): RebootParts {
  return {
    ...parts,
    hostOf: (hostId, signal = new AbortController().signal) => new SshRebootHost(parts, hostId, signal),
    ownIdentity,
    pause: (signal) => sleep(REBOOT_POLL_MS, undefined, { signal }),
  };
}

export function maintenanceHandlers(parts: MaintenanceCallParts) {
  const os = implement(maintenanceCalls);
  return os.router({
    enter: os.enter.handler(({ input }) => beginChange(parts, enterMaintenance, { order: input, why: input.why })),
    exit: os.exit.handler(({ input }) => beginChange(parts, endMaintenance, { order: input, why: input.why })),
    reboot: os.reboot.handler(({ input }) =>
      beginChange(rebootParts(parts), rebootChange, { order: input, why: input.why }),
    ),
  });
}

export function backupHandlers(parts: ProvisioningParts & ScheduledBackupParts, fetched: FetchedBackups) {
  const os = implement(backupCalls);
  const taking: BackupParts = { ...parts, fromDisks: (request, at) => saveSetAside(parts, request, at) };
  return os.router({
    take: os.take.handler(({ input }) => beginBackup(taking, input)),
    list: os.list.handler(({ input }) => listTakenBackups(taking, input.clusterId)),
    browse: os.browse.handler(({ input }) => browseFolder(input.folder)),
    verify: os.verify.handler(({ input }) => readBackup(input.path)),
    restore: os.restore.handler(async ({ input }) => {
      const { operation, clusterId, manifest } = await beginRestoreAsNew(parts, input);
      return { operationId: operation.operationId, clusterId, manifest };
    }),
    configure: os.configure.handler(({ input: { why, ...order } }) =>
      beginChange(parts, backupSettings, { order, why }),
    ),
    test: os.test.handler(({ input }) => testBackup(parts, input.clusterId)),
    scheduled: os.scheduled.handler(async ({ input: { clusterId } }) =>
      mergeBackupListings(
        await withSegments(
          await listEachLocation(await backupLocationsOf(parts, parts.store.cluster(clusterId)), clusterId),
        ),
      ),
    ),
    stored: os.stored.handler(({ input }) => listBackupsAt(parts, input.location, input.login)),
    open: os.open.handler(async ({ input }) => ({ path: await fetched.open(input) })),
    save: os.save.handler(async ({ input }) => ({ path: await fetched.save(input, input.to) })),
  });
}

export function recoveryHandlers(parts: ProvisioningParts) {
  const os = implement(recoveryCalls);
  return os.router({
    preview: os.preview.handler(async ({ input, signal }) => {
      refuseConflict(parts.operations, { cluster: parts.store.cluster(input.clusterId) });
      return recoveryPreviewOf((await planChange(parts, recoveryChange, { order: { ...input, signal } })).facts);
    }),
    run: os.run.handler(({ input: { clusterId, without, confirmName, why, consent, acceptDowngrade, ...agreed } }) =>
      beginChange(parts, recoveryChange, {
        order: { clusterId, without, agreed },
        confirmName,
        why,
        acceptDowngrade,
        consent: consent && fromRecoveryConsent(clusterId, consent),
      }),
    ),
  });
}

export function clusterFileHandlers(parts: ClusterFileParts) {
  const os = implement(clusterFileCalls);
  return os.router({
    write: os.write.handler(async ({ input }) => ({ text: await exportClusterFile(parts, input.clusterId) })),
    plan: os.plan.handler(async ({ input }) => showPlan(await observeFile(parts, input))),
    addHosts: os.addHosts.handler(async ({ input: { text, source, folder } }) => ({
      waiting: await addFileHosts(parts, await hostsOfFile(parts, readClusterFile(text, source), folder)),
    })),
    apply: os.apply.handler(({ input }) =>
      beginChange(parts, applyFile, { order: input, why: input.why, acceptDowngrade: input.acceptDowngrade }),
    ),
  });
}

export function labHandlers(parts: LabParts) {
  const os = implement(labCalls);
  return os.router({
    status: os.status.handler(() => viewLab(parts)),
    tryIt: os.tryIt.handler(({ input }) => beginTrial(parts, input.nodes)),
    up: os.up.handler(({ input }) => beginLabUp(parts, input.hosts)),
    load: os.load.handler(({ input, signal }) => lightLoad(parts, input.clusterId, signal)),
    down: os.down.handler(() => beginLabDown(parts)),
  });
}

export function planHandlers(shared: ProvisioningParts) {
  const os = implement(planCalls);
  const parts = { ...rebootParts(shared), ...shared };
  async function stepsOf<Order, Facts, Cluster extends StoredCluster | null>(
    change: Change<Order, Facts, typeof parts, Cluster>,
    order: Order,
  ) {
    const { plan } = await planChange(parts, change, { order });
    const lasting = plan.refusals?.find((one) => !(one instanceof FailureError && one.failure.kind === 'busy'));
    return previewOfPlan({ ...plan, refusals: lasting ? [lasting] : [] });
  }
  return os.router({
    steps: os.steps.handler(({ input }) => {
      switch (input.kind) {
        case 'restart':
          return stepsOf(rollingRestartChange, input);
        case 'deleteSetAside':
          return stepsOf(setAsideDeletion, input);
        case 'alertSettings':
          return stepsOf(alertSettingsChange, input);
        case 'backupSettings':
          return stepsOf(backupSettings, input);
        case 'rotation':
          return stepsOf(rotationChange, input);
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
