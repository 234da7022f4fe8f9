/** Where each job is done. Hints, the buttons of remedies, the fleet's menu and the palette all read this table. */
import type { MembershipChange } from '../../electron/contract/changes/members.ts';
import type { Remedy } from '../../electron/contract/model/remedies.ts';
import { type ClusterTab, clusterUrl, formatRoute } from './route.ts';

/** The dialogs that every tab of a cluster can show. */
export type ClusterDialogKind =
  | 'restart'
  | 'timeouts'
  | 'settings'
  | 'backupSchedule'
  | 'backupDestination'
  | 'recordChanges'
  | 'clientCertificates'
  | 'proxy'
  | 'apply'
  | 'file'
  | 'rotate'
  | 'exportKeys'
  | 'backup'
  | 'backupNow'
  | 'backupRetention'
  | 'verifyBackup'
  | 'restoreToTime'
  | 'restoreInPlace';

export type FleetDialogKind =
  | 'addHost'
  | 'importHosts'
  | 'checkHosts'
  | 'rebootHosts'
  | 'createCluster'
  | 'applyFile'
  | 'restore'
  | 'standby'
  | 'adopt'
  | 'importKeys'
  | 'cas'
  | 'stopLab';

interface Job {
  /** Must be an imperative if the job has `remedies`, because hints use the label in a sentence. */
  readonly label: string;
  /** Additional search terms. A job without search terms is not listed in the command palette. */
  readonly words?: string;
  readonly remedies?: readonly Remedy['kind'][];
}

interface ClusterDestination extends Job {
  /** Joins the label and the cluster's name. The default is "of". */
  readonly preposition?: string;
  readonly tab: ClusterTab;
  readonly query?: string;
  readonly dialog?: ClusterDialogKind | 'recover' | 'limit';
  /** Opens the dialog for this change of members. */
  readonly change?: MembershipChange['kind'];
}

interface FleetDestination extends Job {
  readonly tab?: undefined;
  readonly dialog: FleetDialogKind;
  readonly needsHosts?: boolean;
}

export type NavDestination = ClusterDestination | FleetDestination;

export const navDestinations: readonly NavDestination[] = [
  {
    label: 'Add a node',
    preposition: 'to',
    tab: 'nodes',
    change: 'add',
    words: 'scale grow join learner member',
    remedies: ['addNode'],
  },
  {
    label: 'Replace a node',
    tab: 'nodes',
    change: 'replace',
    words: 'dead broken failed host disk swap member',
    remedies: ['replaceNode', 'replaceWithOtherPorts'],
  },
  {
    label: 'Remove a node',
    preposition: 'from',
    tab: 'nodes',
    change: 'remove',
    words: 'scale shrink decommission delete member',
    remedies: ['removeNode'],
  },
  {
    label: 'Move a node',
    tab: 'nodes',
    change: 'move',
    words: 'another disk directory folder migrate',
    remedies: ['moveNode'],
  },
  { label: 'Show the client ports', tab: 'nodes', remedies: ['unwatchPorts'] },
  { label: 'Show the status', tab: 'overview', remedies: ['showStatus'] },
  { label: 'Show the clients', tab: 'clients', remedies: ['showClients'] },
  { label: 'Limit a client', tab: 'clients', dialog: 'limit', words: 'throttle block rate flood noisy' },
  {
    label: 'Connect a client',
    preposition: 'to',
    tab: 'access',
    words: 'endpoints etcdctl application connection string',
    remedies: ['showAccess'],
  },
  { label: 'Read or write a key', tab: 'data', words: 'get put set add create new edit update find keys values' },
  {
    label: 'List key changes',
    tab: 'data',
    query: 'view=changes',
    words: 'undo who when deleted changed wrote keys author mistake revert',
    remedies: ['showChanges', 'undoDeletion'],
  },
  { label: 'Locks and elections', tab: 'data', query: 'view=locks', words: 'who holds holder mutex unlock stuck' },
  { label: 'Leases', tab: 'data', query: 'view=leases', words: 'ttl revoke sessions' },
  { label: 'Sizes', tab: 'data', query: 'view=sizes', words: 'largest keys prefixes space usage' },
  { label: 'Deleted keys', tab: 'data', query: 'deleted', words: 'undelete restore lost missing history' },
  { label: 'Take a backup', tab: 'backups', dialog: 'backup', words: 'back up now snapshot dump save' },
  { label: 'Run the scheduled backup', tab: 'backups', dialog: 'backupNow', words: 'back up now take send' },
  {
    label: 'Schedule backups',
    tab: 'backups',
    dialog: 'backupSchedule',
    words: 'automatic',
    remedies: ['scheduleBackups'],
  },
  { label: 'Change the backup retention', tab: 'backups', dialog: 'backupRetention', words: 'keep' },
  {
    label: 'Test the backups',
    tab: 'backups',
    dialog: 'verifyBackup',
    words: 'verify check a backup rehearse restore',
  },
  {
    label: 'Restore a backup',
    preposition: 'into',
    tab: 'backups',
    dialog: 'restoreInPlace',
    words: 'recovery rollback',
    remedies: ['restoreInPlace'],
  },
  {
    label: 'Restore a point in time',
    preposition: 'into',
    tab: 'backups',
    dialog: 'restoreToTime',
    words: 'point-in-time pitr recovery',
  },
  {
    label: 'Change the backup destination',
    tab: 'backups',
    dialog: 'backupDestination',
    words: 's3 bucket encryption',
    remedies: ['giveS3Ca', 'giveS3Login'],
  },
  {
    label: 'Show the data set aside',
    preposition: 'by',
    tab: 'backups',
    words: 'undo restore',
    remedies: ['showSetAside', 'undoRestore'],
  },
  {
    label: 'Recover',
    preposition: '',
    tab: 'backups',
    dialog: 'recover',
    words: 'recovery lost majority quorum disaster force',
    remedies: ['recoverCluster'],
  },
  { label: 'Show the alert receivers', tab: 'alerts', remedies: ['testAlerts', 'addReceiver'] },
  {
    label: 'Review the plan',
    tab: 'settings',
    dialog: 'apply',
    words: 'upgrade update version apply',
    remedies: ['showPlan', 'applyPlan'],
  },
  { label: 'Upgrade the cluster', tab: 'overview', dialog: 'apply', remedies: ['upgradeCluster'] },
  {
    label: 'Change the settings',
    tab: 'settings',
    dialog: 'settings',
    words: 'compaction defragment history prometheus metrics port',
    remedies: ['raiseSetting', 'keepHistory'],
  },
  {
    label: 'Raise the quota',
    tab: 'settings',
    dialog: 'settings',
    words: 'database full nospace increase',
    remedies: ['raiseQuota'],
  },
  { label: 'Record changes', tab: 'settings', dialog: 'recordChanges', remedies: ['recordChanges'] },
  {
    label: 'Set the proxy',
    tab: 'settings',
    dialog: 'proxy',
    words: 'http',
    remedies: ['setProxy', 'setProxyPassword'],
  },
  { label: 'Change the timeouts', tab: 'settings', dialog: 'timeouts', words: 'heartbeat election' },
  {
    label: 'Restart all nodes',
    tab: 'settings',
    dialog: 'restart',
    words: 'rolling cluster',
    remedies: ['restartCluster'],
  },
  { label: 'Show the cluster file', tab: 'settings', dialog: 'file', words: 'yaml export' },
  {
    label: 'Replace the certificates',
    tab: 'access',
    dialog: 'rotate',
    words: 'rotate tls certs renew expired',
    remedies: ['rotateCertificates', 'replaceAuthority', 'replaceLostAuthority', 'useCa', 'useOwnCa', 'replaceRoot'],
  },
  {
    label: 'Admit clients with only a password',
    tab: 'access',
    dialog: 'clientCertificates',
    words: 'login without certificate optional',
  },
  { label: 'Continue the CA replacement', tab: 'access', dialog: 'rotate', remedies: ['continueAuthority'] },
  { label: 'Finish the CA replacement', tab: 'access', dialog: 'rotate', remedies: ['finishAuthority'] },
  {
    label: 'Export the CA key',
    tab: 'access',
    dialog: 'exportKeys',
    words: 'keys share another console',
    remedies: ['exportKeys', 'saveKeys'],
  },
  { label: 'Add host', dialog: 'addHost', words: 'new server machine ssh' },
  {
    label: 'Check hosts',
    dialog: 'checkHosts',
    needsHosts: true,
    words: 'preflight verify test',
    remedies: ['checkHosts'],
  },
  { label: 'Create cluster', dialog: 'createCluster', needsHosts: true, words: 'new provision deploy install' },
  {
    label: 'Create a standby',
    dialog: 'standby',
    needsHosts: true,
    words: 'migrate move etcd mirror replica disaster site',
    remedies: ['createStandby'],
  },
  { label: 'Import hosts from ~/.ssh/config or Ansible', dialog: 'importHosts', words: 'inventory' },
  { label: 'Open a cluster file', dialog: 'applyFile', words: 'yaml' },
  {
    label: 'Restore a backup into a new cluster',
    dialog: 'restore',
    needsHosts: true,
    words: 'point-in-time clone copy',
  },
  {
    label: 'Adopt a cluster from its hosts',
    dialog: 'adopt',
    needsHosts: true,
    words: 'take over manage',
    remedies: ['adoptCluster'],
  },
  { label: 'Import a CA key from another console', dialog: 'importKeys', words: 'keys', remedies: ['importKeys'] },
  { label: 'Manage company CAs', dialog: 'cas', words: 'intermediate authority', remedies: ['importCa'] },
  { label: 'Reboot hosts', dialog: 'rebootHosts', needsHosts: true, words: 'patch maintenance' },
  { label: 'Remove the trial cluster', dialog: 'stopLab', remedies: ['removeLab'] },
];

export const navDestinationOf = (kind: Remedy['kind']) =>
  navDestinations.find(({ remedies }) => remedies?.includes(kind));

export const opensDialog = (destination: NavDestination) => 'dialog' in destination || 'change' in destination;

export function linkToNavDestination(destination: NavDestination, clusterId: string): string {
  if (destination.tab === undefined) return formatRoute({ screen: 'fleet' });
  const { tab, query } = destination;
  return clusterUrl(clusterId, tab) + (query ? `?${query}` : '');
}
