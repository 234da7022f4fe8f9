/** The entries of the command palette. Actions open their usual dialog; nothing runs immediately. */
import type { Offer } from '../../../electron/contract/actions.ts';
import type { FleetSnapshot } from '../../../electron/contract/fleet.ts';
import type { MembersChange } from '../../../electron/contract/members.ts';
import type { ClusterView, HostView } from '../../../electron/contract/model.ts';
import { type Runbook, runbookSchema, runbookTitles } from '../../../cluster-node/shared/contract/common/runbooks.ts';
import { askRecovery } from '../../actions/recovery/recovery-dialog.tsx';
import { ask, openDialog, requestedMembers, type ScreenDialog } from '../../actions/requests.ts';
import { type ClusterTab, clusterTabs, formatRoute, type HostTab, type Route, tabNames } from '../../route/route.ts';
import { goTo } from '../../route/router.ts';
import { openTerminal } from '../../terminal/open-terminals.ts';
import { openedRunbook } from '../../ui/runbook-link.tsx';
import type { Findable } from './search.ts';

export interface PaletteEntry extends Findable {
  readonly kind: 'go' | 'act';
  readonly run: () => void;
}

/** What people call the pages of a cluster, and the things on them. */
const tabAliases: Record<ClusterTab, string> = {
  overview: 'status health dashboard monitoring cpu memory disk lag',
  nodes: 'members peers ballot term topology ports',
  charts: 'metrics graphs latency events history',
  log: 'slots raft index replicated entries',
  journal: 'journal messages output errors syslog',
  clients: 'calls requests traffic load slow prefixes connections watchers',
  data: 'keys values kv etcd database browse get put edit delete import export',
  faults: 'partition isolate cut network split chaos inject delay loss slow disk',
  drills: 'run game day exercise simulate reports',
  backups: 'snapshots undo rollback schedule s3 store destination encryption',
  alerts: 'alerting add receivers notifications webhook email slack pagerduty silence mute',
  settings: 'changes upgrade update version configuration plan apply proxy',
  access:
    'add endpoints connect etcdctl certificates tls trust revoke users passwords roles permissions rbac authentication',
};

/** Actions that the engine offers for a cluster now. */
export type OffersOf = (clusterId: string) => readonly Offer[];

export function entriesOf(
  { clusters, hosts }: Pick<FleetSnapshot, 'clusters' | 'hosts'>,
  offersOf: OffersOf,
): readonly PaletteEntry[] {
  const hasHosts = hosts.length > 0;
  return [
    go({ screen: 'fleet' }, 'Fleet', 'clusters and hosts', 'home start servers machines'),
    ...clusters.map(({ clusterId, name }) =>
      go({ screen: 'cluster', clusterId, tab: 'overview' }, name, 'overview', tabAliases.overview),
    ),
    ...clusters.flatMap((cluster) => ofCluster(cluster, offersOf(cluster.clusterId))),
    ...clusters.flatMap(({ clusterId, name }) =>
      clusterTabs
        .slice(1)
        .map((tab) =>
          go(
            { screen: 'cluster', clusterId, tab },
            `${tabNames[tab].at(tab === 'settings' || tab === 'nodes' ? 0 : -1)} of ${name}`,
            tabNames[tab][0],
            tabAliases[tab],
          ),
        ),
    ),
    ...hosts.map(({ hostId, name, address }) =>
      go({ screen: 'host', hostId, tab: 'overview' }, name, `host ${address}`, 'server machine'),
    ),
    ...hosts.flatMap(ofHost),
    go({ screen: 'incidents' }, 'Incidents', 'what happened, and the cause', 'outage explain bundle'),
    go({ screen: 'audit' }, 'Audit', 'who did what, when and why', 'history operations results trail'),
    go({ screen: 'settings' }, 'Settings', 'theme, times, notifications', 'preferences options dark light timezone'),
    go({ screen: 'about' }, 'About Synod', 'version and licences', 'licenses notices copyright'),
    dialog({ name: 'addHost' }, 'Add host', 'fleet', 'new server machine ssh'),
    dialog({ name: 'importHosts' }, 'Import hosts from ~/.ssh/config or an Ansible inventory', 'fleet'),
    ...(hasHosts ? [dialog({ name: 'checkHosts' }, 'Check hosts', 'fleet', 'preflight verify test')] : []),
    ...(hasHosts ? [dialog({ name: 'rebootHosts' }, 'Reboot hosts', 'fleet', 'patch maintenance')] : []),
    ...(hasHosts ? [dialog({ name: 'createCluster' }, 'Create cluster', 'fleet', 'new provision deploy install')] : []),
    ...(hasHosts ? [dialog({ name: 'restore' }, 'Restore a backup into a new cluster', 'fleet')] : []),
    ...(hasHosts ? [dialog({ name: 'adopt' }, 'Adopt a cluster', 'manage it here', 'take over found on hosts')] : []),
    dialog({ name: 'applyFile' }, 'Open a cluster file', 'fleet', 'yaml'),
    dialog({ name: 'cas' }, 'Company CAs', 'fleet'),
    dialog({ name: 'importKeys' }, 'Import a CA key from another console', 'fleet'),
    ...runbookSchema.options.map(runbook),
  ];
}

function ofCluster({ clusterId, name }: ClusterView, offers: readonly Offer[]): PaletteEntry[] {
  const members = (kind: MembersChange['kind'], title: string, alias: string): PaletteEntry => {
    const run = () => {
      goTo({ screen: 'cluster', clusterId, tab: 'nodes' });
      requestedMembers.set({ clusterId, kind, nodeId: '' });
    };
    return { id: `${kind} ${clusterId}`, kind: 'act', title, about: 'members', alias, run };
  };
  const data = (query: string, title: string, alias: string): PaletteEntry => {
    const id = `${formatRoute({ screen: 'cluster', clusterId, tab: 'data' })}?${query}`;
    return { id, kind: 'go', title: `${title} of ${name}`, about: 'keys', alias, run: () => location.assign(id) };
  };
  return [
    ...offers.map((offer) => act(offer, name)),
    members('add', `Add a node to ${name}`, 'scale grow join learner'),
    members('replace', `Replace a node of ${name}`, 'dead broken failed host disk swap'),
    members('remove', `Remove a node from ${name}`, 'scale shrink decommission delete'),
    members('move', `Move a node of ${name} to another disk`, 'directory folder migrate'),
    data('view=changes', 'Key changes', 'undo who when author missing mistake revert'),
    data('view=locks', 'Locks and elections', 'holder mutex unlock'),
    data('view=leases', 'Leases', 'ttl revoke sessions'),
    data('view=sizes', 'Sizes', 'largest prefixes space usage'),
    data('deleted', 'Deleted keys', 'undelete restore lost history'),
    dialog({ name: 'verifyBackup', clusterId, tab: 'backups' }, 'Verify a backup', name, 'check snapshot'),
    dialog(
      { name: 'restart', clusterId },
      `Restart ${name} one node at a time`,
      'all nodes, one after the other',
      'rolling reboot',
    ),
    dialog(
      { name: 'backup', clusterId, tab: 'backups' },
      `Back up ${name}`,
      'into a file',
      'backup snapshot dump save',
    ),
    dialog({ name: 'restoreInPlace', clusterId, tab: 'backups' }, `Restore a backup into ${name}`, 'in place'),
    dialog(
      { name: 'rotate', clusterId, tab: 'access' },
      `Replace the certificates of ${name}`,
      'rotate keys',
      'tls renew expired',
    ),
    dialog({ name: 'file', clusterId }, `Show the cluster file for ${name}`, 'as YAML'),
    dialog({ name: 'timeouts', clusterId }, `Change the timeouts of ${name}`, 'heartbeat, election'),
    dialog(
      { name: 'settings', clusterId },
      `Change the settings of ${name}`,
      'compaction, quota, metrics port',
      'defragment space history limits prometheus',
    ),
    dialog(
      { name: 'exportKeys', clusterId, tab: 'access' },
      `Export the CA key of ${name}`,
      'for another console',
      'keys',
    ),
    {
      id: `recover ${clusterId}`,
      kind: 'act',
      title: `Recover ${name}`,
      about: 'from a lost majority',
      alias: 'quorum disaster force new cluster',
      run: () => askRecovery(clusterId),
    },
  ];
}

function ofHost({ hostId, name }: HostView): PaletteEntry[] {
  const page = (tab: HostTab, title: string, alias: string) =>
    go({ screen: 'host', hostId, tab }, `${title} of ${name}`, 'host', alias);
  const run = () => openTerminal({ hostId, host: name });
  return [
    {
      id: `terminal ${hostId}`,
      kind: 'go',
      title: `Terminal on ${name}`,
      about: 'host',
      alias: 'shell ssh console bash',
      run,
    },
    { ...page('overview', 'Maintenance', 'drain cordon patch mode end'), id: `maintenance ${hostId}` },
    page('hardware', 'Hardware', 'smart drives raid temperature'),
    page('journal', 'Logs', 'journal syslog kernel'),
    page('setup', 'Setup', 'login labels address remove forget'),
  ];
}

function runbook(name: Runbook): PaletteEntry {
  const title = `Runbook: ${runbookTitles[name]}`;
  return {
    id: `runbook ${name}`,
    kind: 'go',
    title,
    about: 'what to do',
    alias: 'help',
    run: () => openedRunbook.set(name),
  };
}

function go(route: Route, title: string, about: string, alias = ''): PaletteEntry {
  return { id: formatRoute(route), kind: 'go', title, about, alias, run: () => goTo(route) };
}

function act({ action, title, targetId, alias }: Offer, about: string): PaletteEntry {
  const strictly = action.kind === 'clusterDestroy' && {
    onlyFor: /\b(destroy|delete cluster)\b/i,
    alias: 'delete cluster',
  };
  return { id: `${action.kind} ${targetId}`, kind: 'act', title, about, alias, run: () => ask(action), ...strictly };
}

/** Goes to the screen that contains the dialog, and opens it. */
function dialog(
  {
    name,
    clusterId = null,
    tab = 'settings',
  }: Partial<ScreenDialog & { tab: ClusterTab }> & Pick<ScreenDialog, 'name'>,
  title: string,
  about: string,
  alias = '',
): PaletteEntry {
  const run = () => {
    goTo(clusterId === null ? { screen: 'fleet' } : { screen: 'cluster', clusterId, tab });
    openDialog({ name, clusterId });
  };
  return { id: `${name} ${clusterId ?? ''}`, kind: 'act', title, about, alias, run };
}
