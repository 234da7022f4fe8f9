/** What a click does for each of the engine's remedies: it opens a preview, a dialog or a screen. */
import type { ChangeRequest } from '../../electron/contract/change-kinds.ts';
import type { ClusterView } from '../../electron/contract/model/model.ts';
import type { Remedy } from '../../electron/contract/model/remedies.ts';
import { settingTexts } from '../../electron/contract/model/settings.ts';
import { fleetStore } from '../live/fleet.ts';
import { linkToKeyChanges, linkToRevokeClientLeases } from '../route/data-places.ts';
import { navDestinationOf, opensDialog } from '../route/destinations.ts';
import { dialogNeeds, needOfDestination, tabNeeds } from '../route/needs.ts';
import { goToRoute } from '../route/router.ts';
import type { Need } from '../state/person.ts';
import { goToNavDestination, openChangeDialog, openClientLimitDialog, openStandbyDialog } from './requests.ts';

/** A label that ends in "…" opens a dialog. Nothing is changed before the operator agrees there. */
export interface RemedyAction {
  readonly label: string;
  readonly run: () => void;
  readonly needs?: Need | undefined;
}

export function changeAction(label: string, change: ChangeRequest, verb?: string): RemedyAction {
  return { label, needs: change, run: () => openChangeDialog(change, verb) };
}

type Cluster = Pick<ClusterView, 'clusterId' | 'nodes' | 'maintenance'> & Partial<Pick<ClusterView, 'leaving'>>;

/** In the order of the remedies, without those that have no place in the console. */
export function remedyActionsOf(
  remedies: readonly Remedy[] = [],
  cluster: Cluster,
): (RemedyAction & Pick<Remedy, 'kind'>)[] {
  // Raising a setting already leads to the plan, so the remedy `applyPlan` then needs no button.
  const hasSetting = remedies.some(({ kind }) => kind === 'raiseQuota' || kind === 'raiseSetting');
  const actions = remedies.flatMap((remedy) => {
    const action = hasSetting && remedy.kind === 'applyPlan' ? undefined : actionOf(remedy, cluster);
    return action ? { ...action, kind: remedy.kind } : [];
  });
  return [...new Map(actions.map((action) => [action.label, action])).values()];
}

/** All that can be done with a cluster that needs an upgrade. Empty while a change runs. */
export function upgradeActionsOf(cluster: ClusterView): RemedyAction[] {
  const { remedies = [] } = cluster.wayOut ?? {};
  return remedies.length === 0 ? [] : remedyActionsOf([...remedies, { kind: 'destroyCluster' }], cluster);
}

function actionOf(
  { kind, cluster: named, node: name, host, client, command, rate, setting, source }: Remedy,
  { clusterId, nodes, maintenance, leaving = [] }: Cluster,
): RemedyAction | undefined {
  if (kind === 'endMaintenance' && maintenance)
    return {
      label: `Go to ${host}`,
      run: () => goToRoute({ screen: 'host', hostId: maintenance.hostId, tab: 'overview' }),
    };
  const toJob = (job: Remedy['kind'], label?: string, nodeId?: string): RemedyAction | undefined => {
    const destination = navDestinationOf(job);
    if (destination === undefined) return undefined;
    return {
      label: `${label ?? destination.label}${opensDialog(destination) ? '…' : ''}`,
      needs: needOfDestination(destination),
      run: () => goToNavDestination(destination, clusterId, nodeId),
    };
  };
  const namedHost = fleetStore.get()?.hosts.find((one) => one.name === host);
  const toContinue = {
    restore:
      command?.kind === 'restore' && command.isStandby
        ? toJob('createStandby')
        : toJob('restoreInPlace', 'Continue the restore'),
    undoRestore: toJob('undoRestore', 'Continue under “Data set aside”'),
    recover: toJob('recoverCluster', 'Continue the recovery'),
  };
  // A lost cluster's advice names its standby.
  const standby = kind === 'promoteStandby' && fleetStore.get()?.clusters.find((one) => one.name === named);
  const formerSource = kind === 'exportWrites' && fleetStore.get()?.clusters.find((one) => one.name === named);
  const ofCluster: Partial<Record<Remedy['kind'], RemedyAction | undefined>> = {
    ...(command && { continueChange: toContinue[command.kind] }),
    ...(client && {
      limitClient: {
        label: `${rate === 0 ? 'Block' : 'Limit'} ${client}…`,
        needs: dialogNeeds.limit,
        run: () => openClientLimitDialog(clusterId, client, rate),
      },
      unlimitClient: changeAction(`Remove the limit on ${client}…`, { kind: 'clientUnlimit', clusterId, client }),
      revokeLeases: {
        label: `Revoke the leases of ${client}…`,
        needs: 'leases.revokeBy',
        run: () => location.assign(linkToRevokeClientLeases(clusterId, client)),
      },
    }),
    ...(standby && {
      promoteStandby: changeAction(
        `Promote ${named}…`,
        { kind: 'standbyPromote', clusterId: standby.clusterId },
        'Promote',
      ),
    }),
    ...(named && {
      createStandby: {
        label: source === undefined ? `Create ${named} again…` : 'Make it a standby…',
        needs: dialogNeeds.standby,
        run: () => openStandbyDialog({ standby: named, source }),
      },
    }),
    ...(formerSource && {
      exportWrites: {
        label: `Changes in ${named}`,
        needs: tabNeeds.data,
        run: () => location.assign(linkToKeyChanges(formerSource.clusterId)),
      },
    }),
    healFaults: changeAction('Heal everything…', { kind: 'healAll', clusterId }),
    disarmAlarms: changeAction('Disarm the alarm…', { kind: 'alarmsDisarm', clusterId }),
    thawCluster: changeAction('Thaw the cluster…', { kind: 'alarmsDisarm', clusterId }),
    keepCluster: changeAction("Keep this console's cluster…", { kind: 'clusterKeep', clusterId }, 'Keep'),
    ...(namedHost && {
      keepClusterOnHost: changeAction(
        `Keep the cluster on ${host}…`,
        { kind: 'clusterKeep', clusterId, hostId: namedHost.hostId },
        'Keep',
      ),
    }),
    detachSource: changeAction('Detach the former source…', { kind: 'standbyDetach', clusterId }, 'Detach'),
    abandonChange: changeAction('Abandon the change…', { kind: 'abandon', clusterId }),
    destroyCluster: changeAction('Destroy the cluster…', { kind: 'clusterDestroy', clusterId }, 'Destroy'),
    ...(setting && { raiseSetting: toJob(kind, `Raise “${settingTexts[setting].label}”`) }),
    restartCluster: toJob(kind, 'Continue the restart'),
    adoptCluster: {
      label: 'Adopt the cluster again',
      needs: dialogNeeds.adopt,
      run: () => goToRoute({ screen: 'cluster', clusterId, tab: 'settings' }),
    },
  };
  const node = [...nodes, ...leaving].find((one) => one.name === name);
  const { nodeId = '', hostId = '' } = node ?? {};
  const ofNode: typeof ofCluster = {
    startNode: changeAction(`Start ${name}…`, { kind: 'nodeStart', clusterId, nodeId }),
    restartNode: changeAction(`Restart ${name}…`, { kind: 'nodeRestart', clusterId, nodeId }),
    moveNode: toJob(kind, `Move ${name}`, nodeId),
    replaceNode: toJob(kind, `Replace ${name}`, nodeId),
    replaceWithOtherPorts: toJob(kind, `Replace ${name}`, nodeId),
    removeNode: toJob(kind, `Remove ${name}`, nodeId),
    showLog: {
      label: `Logs of ${name}`,
      needs: tabNeeds.journal,
      run: () => goToRoute({ screen: 'cluster', clusterId, tab: 'journal', nodeId }),
    },
    showHost: {
      label: `Go to ${host ?? 'its host'}`,
      run: () => goToRoute({ screen: 'host', hostId, tab: 'overview' }),
    },
  };
  // A post-mortem may name a node that has left since.
  return kind in ofNode ? node && ofNode[kind] : (ofCluster[kind] ?? toJob(kind));
}
