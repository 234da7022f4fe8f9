/** What a click does for each of the engine's remedies: it opens a preview, a dialog or a screen. */
import { actionSchema } from '../../electron/contract/actions.ts';
import type { ClusterView } from '../../electron/contract/model.ts';
import type { Remedy } from '../../electron/contract/remedies.ts';
import { settingTexts } from '../../electron/contract/settings.ts';
import { linkToRevokeBy } from '../route/data-places.ts';
import { type ClusterTab, parseRoute } from '../route/route.ts';
import { goTo } from '../route/router.ts';
import type { MembersKind } from './members/members-form.tsx';
import { askRecovery } from './recovery/recovery-dialog.tsx';
import { ask, askLimit, type ClusterDialog, openClusterDialog, requestedMembers } from './requests.ts';

/** A label that ends in "…" opens a dialog. Nothing is changed before the operator agrees there. */
export interface Way {
  readonly label: string;
  readonly run: () => void;
}

type Cluster = Pick<ClusterView, 'clusterId' | 'nodes' | 'maintenance'> & Partial<Pick<ClusterView, 'leaving'>>;

/** In the order of the remedies, without those that have no place in the console. */
export function waysOf(remedies: readonly Remedy[] = [], cluster: Cluster): (Way & Pick<Remedy, 'kind'>)[] {
  // Raising a setting leads to the plan.
  const hasSetting = remedies.some(({ kind }) => kind === 'raiseQuota' || kind === 'raiseSetting');
  const ways = remedies.flatMap((remedy) => {
    const way = hasSetting && remedy.kind === 'applyPlan' ? undefined : wayOf(remedy, cluster);
    return way ? { ...way, kind: remedy.kind } : [];
  });
  return [...new Map(ways.map((way) => [way.label, way])).values()];
}

function wayOf(
  { kind, node: name, host, client, command, action, rate, setting }: Remedy,
  { clusterId, nodes, maintenance, leaving = [] }: Cluster,
): Way | undefined {
  if (kind === 'endMaintenance' && maintenance)
    return { label: `Go to ${host}`, run: () => goTo({ screen: 'host', hostId: maintenance.hostId, tab: 'overview' }) };
  const tab = (label: string, to: ClusterTab): Way => ({
    label,
    run: () => goTo({ screen: 'cluster', clusterId, tab: to }),
  });
  /** Dialogs belong to the cluster's screen. */
  const over = (label: string, open: () => void): Way => ({
    label,
    run: () => {
      if (parseRoute(location.hash).screen !== 'cluster') goTo({ screen: 'cluster', clusterId, tab: 'overview' });
      open();
    },
  });
  const dialog = (label: string, which: ClusterDialog) => over(label, () => openClusterDialog(which, clusterId));
  const editSettings = () => {
    goTo({ screen: 'cluster', clusterId, tab: 'settings' });
    openClusterDialog('settings', clusterId);
  };
  const toContinue = {
    restore: dialog('Continue the restore…', 'restoreInPlace'),
    undoRestore: tab('Continue under “Data set aside”', 'backups'),
    recover: { label: 'Continue the recovery…', run: () => askRecovery(clusterId) },
  };
  const interrupted = actionSchema.safeParse(action).data;
  const ofCluster: Partial<Record<Remedy['kind'], Way>> = {
    ...(command && { continueChange: toContinue[command.kind] }),
    ...(interrupted && { continueChange: { label: 'Continue…', run: () => ask(interrupted) } }),
    ...(client && {
      limitClient: {
        label: `${rate === 0 ? 'Block' : 'Limit'} ${client}…`,
        run: () => askLimit(clusterId, client, rate),
      },
      unlimitClient: {
        label: `Remove the limit on ${client}…`,
        run: () => ask({ kind: 'clientUnlimit', clusterId, client }),
      },
      revokeLeases: {
        label: `Revoke the leases of ${client}…`,
        run: () => location.assign(linkToRevokeBy(clusterId, client)),
      },
    }),
    showSetAside: tab('Data set aside', 'backups'),
    healFaults: { label: 'Heal everything…', run: () => ask({ kind: 'healAll', clusterId }) },
    disarmAlarms: { label: 'Disarm the alarm…', run: () => ask({ kind: 'alarmsDisarm', clusterId }) },
    abandonChange: { label: 'Abandon the change…', run: () => ask({ kind: 'abandon', clusterId }) },
    destroyCluster: {
      label: 'Destroy the cluster…',
      run: () => ask({ kind: 'clusterDestroy', clusterId, confirmName: '' }),
    },
    addNode: over('Add a node…', () => requestedMembers.set({ clusterId, kind: 'add', nodeId: '' })),
    recoverCluster: { label: 'Recover…', run: () => askRecovery(clusterId) },
    raiseQuota: { label: 'Raise the quota…', run: editSettings },
    ...(setting && { raiseSetting: { label: `Raise “${settingTexts[setting].label}”…`, run: editSettings } }),
    rotateCertificates: dialog('Replace the certificates…', 'rotate'),
    replaceAuthority: dialog('Replace the certificates…', 'rotate'),
    replaceLostAuthority: dialog('Replace the certificates…', 'rotate'),
    useCa: dialog('Replace the certificates…', 'rotate'),
    continueAuthority: dialog('Continue the CA replacement…', 'rotate'),
    finishAuthority: dialog('Finish the CA replacement…', 'rotate'),
    restoreInPlace: dialog('Restore a backup…', 'restoreInPlace'),
    restartCluster: dialog('Continue the restart…', 'restart'),
    adoptCluster: tab('Adopt the cluster again', 'settings'),
    showStatus: tab('Cluster status', 'overview'),
    showClients: tab('Show the clients', 'clients'),
    showAccess: tab('Client access', 'access'),
    showPlan: dialog('Review the plan…', 'apply'),
    applyPlan: dialog('Review the plan…', 'apply'),
    testAlerts: tab('Show the alert receivers', 'alerts'),
    unwatchPorts: tab('Show the client ports', 'nodes'),
    checkHosts: { label: 'Check hosts on Fleet', run: () => goTo({ screen: 'fleet' }) },
  };
  const node = [...nodes, ...leaving].find((one) => one.name === name);
  if (node === undefined) return ofCluster[kind];
  const { nodeId, hostId } = node;
  const members = (label: string, change: MembersKind) =>
    over(label, () => requestedMembers.set({ clusterId, kind: change, nodeId }));
  const ofNode: typeof ofCluster = {
    startNode: { label: `Start ${name}…`, run: () => ask({ kind: 'nodeStart', clusterId, nodeId }) },
    restartNode: { label: `Restart ${name}…`, run: () => ask({ kind: 'nodeRestart', clusterId, nodeId }) },
    moveNode: members(`Move ${name}…`, 'move'),
    replaceNode: members(`Replace ${name}…`, 'replace'),
    removeNode: members(`Remove ${name}…`, 'remove'),
    showLog: { label: `Logs of ${name}`, run: () => goTo({ screen: 'cluster', clusterId, tab: 'journal', nodeId }) },
    showHost: { label: `Go to ${host ?? 'its host'}`, run: () => goTo({ screen: 'host', hostId, tab: 'overview' }) },
  };
  return ofNode[kind] ?? ofCluster[kind];
}
