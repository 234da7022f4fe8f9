/** The call or change without which a page or a dialog is of no use. The contract says which role that takes. */
import type { ChangeRequest } from '../../electron/contract/change-kinds.ts';
import type { AlertChange } from '../../electron/contract/changes/alerts.ts';
import { isAllowed, type Need } from '../state/person.ts';
import type { NavDestination } from './destinations.ts';
import { type ClusterTab, clusterTabs, type HostTab } from './route.ts';

/** A cluster's and a host's tab `journal` make the same call. */
export const tabNeeds: Partial<Record<ClusterTab | HostTab, Need>> = {
  log: 'slots.window',
  journal: 'journal.watch',
  data: 'keys.list',
  access: 'users.get',
};

export const allowedClusterTabs = () => clusterTabs.filter((tab) => isAllowed(tabNeeds[tab]));

/** The contract's rule reads only the kind of each change. */
export const needOfAlertChange = (kind: AlertChange['kind']): Need =>
  ({ kind: 'alertSettings', clusterId: '', changes: [{ kind }] }) as ChangeRequest;

export const dialogNeeds: Record<NonNullable<NavDestination['dialog']>, Need> = {
  restart: 'clusterRestart',
  timeouts: 'clusters.configure',
  settings: 'clusters.configure',
  recordChanges: 'clusters.configure',
  clientCertificates: 'clusters.configure',
  backupSchedule: 'backupSettings',
  backupDestination: 'backupSettings',
  backupRetention: 'backupSettings',
  proxy: needOfAlertChange('proxy'),
  apply: 'clusterApply',
  file: 'clusterFiles.write',
  rotate: 'certificatesRotate',
  exportKeys: 'clusters.exportKeys',
  backup: 'backups.take',
  backupNow: 'backups.test',
  verifyBackup: 'restores.rehearse',
  restoreToTime: 'clusterRestore',
  restoreInPlace: 'clusterRestore',
  recover: 'clusterRecover',
  limit: 'clientLimit',
  addHost: 'hosts.add',
  importHosts: 'hosts.add',
  checkHosts: 'hosts.preflight',
  rebootHosts: 'hostReboot',
  createCluster: 'clusterCreate',
  applyFile: 'clusterFileApply',
  restore: 'clusterRestoreAsNew',
  standby: 'standbyCreate',
  adopt: 'clusters.adopt',
  importKeys: 'clusters.importKeys',
  cas: 'cas.add',
  stopLab: 'lab.down',
};

export function needOfDestination(destination: Pick<NavDestination, 'tab' | 'dialog'>): Need | undefined {
  if ('change' in destination) return 'membersChange';
  const { tab, dialog } = destination;
  return dialog ? dialogNeeds[dialog] : tab && tabNeeds[tab];
}
