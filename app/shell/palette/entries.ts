/** The entries of the command palette. Actions open their usual dialog; nothing runs immediately. */
import type { Offer } from '../../../electron/contract/actions.ts';
import type { FleetSnapshot } from '../../../electron/contract/fleet.ts';
import type { ClusterView, HostView } from '../../../electron/contract/model.ts';
import { type Runbook, runbookSchema, runbookTitles } from '../../../cluster-node/contract/runbooks.ts';
import { askRecovery } from '../../actions/recovery/recovery-dialog.tsx';
import { ask, openDialog, type ScreenDialog } from '../../actions/requests.ts';
import { type ClusterTab, clusterTabs, formatRoute, type Route } from '../../route/route.ts';
import { goTo } from '../../route/router.ts';
import { openTerminal } from '../../terminal/open-terminals.ts';
import { openedRunbook } from '../../ui/runbook-link.tsx';
import { tabAliases } from './aliases.ts';
import type { Findable } from './search.ts';

export interface PaletteEntry extends Findable {
  readonly kind: 'go' | 'act';
  readonly run: () => void;
}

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
        .map((tab) => go({ screen: 'cluster', clusterId, tab }, `${name} ${tab}`, 'cluster', tabAliases[tab])),
    ),
    ...hosts.map(({ hostId, name, address }) =>
      go({ screen: 'host', hostId, tab: 'overview' }, name, `host ${address}`, 'server machine'),
    ),
    ...hosts.map(terminal),
    go({ screen: 'incidents' }, 'Incidents', 'what happened, and the cause', 'outage explain bundle'),
    go({ screen: 'audit' }, 'Audit', 'who did what, when and why', 'history operations results trail'),
    go({ screen: 'settings' }, 'Settings', 'theme, times, notifications', 'preferences options dark light timezone'),
    dialog({ name: 'addHost' }, 'Add host', 'fleet', 'new server machine ssh'),
    dialog({ name: 'importHosts' }, 'Import hosts from ~/.ssh/config or an Ansible inventory', 'fleet'),
    ...(hasHosts ? [dialog({ name: 'checkHosts' }, 'Check hosts', 'fleet', 'preflight verify test')] : []),
    ...(hasHosts ? [dialog({ name: 'rebootHosts' }, 'Reboot hosts', 'fleet', 'patch maintenance')] : []),
    ...(hasHosts ? [dialog({ name: 'createCluster' }, 'Create cluster', 'fleet', 'new provision deploy install')] : []),
    ...(hasHosts ? [dialog({ name: 'restore' }, 'Restore a backup into a new cluster', 'fleet')] : []),
    ...(hasHosts ? [dialog({ name: 'adopt' }, 'Take over a cluster found on hosts', 'fleet')] : []),
    dialog({ name: 'applyFile' }, 'Open a cluster file', 'fleet', 'yaml'),
    dialog({ name: 'cas' }, 'Company CAs', 'fleet'),
    dialog({ name: 'importKeys' }, 'Import keys from another console', 'fleet'),
    ...runbookSchema.options.map(runbook),
  ];
}

function ofCluster({ clusterId, name }: ClusterView, offers: readonly Offer[]): PaletteEntry[] {
  return [
    ...offers.map((offer) => act(offer, name)),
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
    dialog({ name: 'file', clusterId }, `Show the file of ${name}`, 'as YAML'),
    dialog({ name: 'timeouts', clusterId }, `Change the timeouts of ${name}`, 'heartbeat, election'),
    dialog({ name: 'settings', clusterId }, `Change the settings of ${name}`, 'compaction, quota, metrics port'),
    dialog(
      { name: 'exportKeys', clusterId, tab: 'access' },
      `Export the authority's key of ${name}`,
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

/** Opens a terminal below the current screen. */
function terminal({ hostId, name }: HostView): PaletteEntry {
  const run = () => openTerminal({ hostId, host: name });
  return {
    id: `terminal ${hostId}`,
    kind: 'go',
    title: `Terminal on ${name}`,
    about: 'host',
    alias: 'shell ssh console bash',
    run,
  };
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
  return { id: `${action.kind} ${targetId}`, kind: 'act', title, about, alias, run: () => ask(action) };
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
