/** The entries of the command palette. Actions open their usual dialog; nothing runs immediately. */
import { type Runbook, runbookSchema, runbookTitles } from '../../../cluster-node/shared/contract/common/runbooks.ts';
import type { ChangeOffer } from '../../../electron/contract/change-kinds.ts';
import type { FleetSnapshot } from '../../../electron/contract/fleet.ts';
import type { ClusterView, HostView } from '../../../electron/contract/model/model.ts';
import { dialogWrites } from '../../dialogs/dialog-writes.ts';
import { goToNavDestination, openChangeDialog } from '../../dialogs/requests.ts';
import { type NavDestination, navDestinations, opensDialog } from '../../route/destinations.ts';
import { allowedClusterTabs, needOfDestination, tabNeeds } from '../../route/needs.ts';
import {
  type ClusterTab,
  clusterPageName,
  clusterTabNames,
  formatRoute,
  type HostTab,
  type Route,
} from '../../route/route.ts';
import { goToRoute } from '../../route/router.ts';
import { desktopBridge } from '../../state/desktop.ts';
import { isAllowed, type Need } from '../../state/person.ts';
import { openTerminal } from '../../terminal/open-terminals.ts';
import { openedRunbook } from '../../ui/runbook-link.tsx';
import { type WriteKind, writeObstaclesOf } from '../../ui/write-obstacles.ts';
import type { SearchItem } from './search.ts';

export interface PaletteEntry extends SearchItem {
  readonly kind: 'go' | 'act';
  readonly run: () => void;
  /** A role that lacks this does not get the entry. */
  readonly needs?: Need | undefined;
}

/** What people call the pages of a cluster, and the things on them. */
const tabAliases: Record<ClusterTab, string> = {
  overview: 'status health dashboard monitoring cpu memory disk lag',
  nodes: 'members peers ballot term topology ports',
  charts: 'metrics graphs latency events history',
  log: 'slots raft index replicated entries',
  journal: 'journal messages output errors syslog',
  clients: 'who makes causes busiest top calls requests traffic load slow prefixes connections watchers',
  data: 'keys values kv etcd database browse delete import export',
  faults: 'partition isolate leader pause cut network split chaos inject delay loss slow disk',
  drills: 'run game day exercise simulate reports',
  backups: 'snapshots',
  alerts: 'alerting add receivers notifications webhook email slack pagerduty silence mute',
  settings: 'configuration',
  access: 'add create issue client certificates tls trust revoke users passwords roles permissions rbac authentication',
};

const listed = navDestinations.filter(({ words }) => words !== undefined);

/** The changes that the engine offers for a cluster now. */
type OffersLookup = (clusterId: string) => readonly ChangeOffer[];

export function paletteEntries(
  { clusters, hosts }: Pick<FleetSnapshot, 'clusters' | 'hosts'>,
  offersOf: OffersLookup,
): readonly PaletteEntry[] {
  const all: PaletteEntry[] = [
    go({ screen: 'fleet' }, 'Fleet', 'clusters and hosts', 'home start servers machines'),
    ...clusters.map(({ clusterId, name }) =>
      go({ screen: 'cluster', clusterId, tab: 'overview' }, name, 'overview', tabAliases.overview),
    ),
    go(
      { screen: 'incidents' },
      'Incidents',
      'what happened',
      'outage explain bundle post-mortem postmortem why cause last week night yesterday',
    ),
    go({ screen: 'audit' }, 'Audit', 'who did what', 'history finished operations results trail log stopped restarted'),
    ...clusters
      .filter(({ needsUpgrade }) => !needsUpgrade)
      .flatMap(({ clusterId, name }) =>
        allowedClusterTabs()
          .slice(1)
          .map((tab) =>
            go(
              { screen: 'cluster', clusterId, tab },
              `${clusterPageName(tab)} of ${name}`,
              clusterTabNames[tab][0],
              tabAliases[tab],
            ),
          ),
      ),
    ...clusters.flatMap((cluster) => ofCluster(cluster, offersOf(cluster.clusterId))),
    ...hosts.map(({ hostId, name, address }) =>
      go({ screen: 'host', hostId, tab: 'overview' }, name, `host ${address}`, 'server machine'),
    ),
    ...hosts.flatMap(ofHost),
    go(
      { screen: 'settings' },
      'Preferences',
      'theme, time zone, notifications',
      'settings dark light mode timezone utc',
    ),
    ...(desktopBridge === null ? [peopleEntry] : []),
    go({ screen: 'about' }, 'About Synod', 'version and licences', 'licenses notices copyright'),
    ...listed
      .filter((one) => one.tab === undefined && (hosts.length > 0 || !one.needsHosts))
      .map((one) => job(one, one.label)),
    ...runbookSchema.options.map(runbook),
  ];
  return all.filter(({ needs }) => isAllowed(needs));
}

/** Only a served console can be shared. */
const peopleEntry: PaletteEntry = {
  ...go({ screen: 'people' }, 'People', 'who may use this console', 'team share invite'),
  needs: 'people.list',
};

function ofCluster(cluster: ClusterView, offers: readonly ChangeOffer[]): PaletteEntry[] {
  const { clusterId, name, needsUpgrade } = cluster;
  const obstacles = writeObstaclesOf(cluster);
  const isRefused = (writes: WriteKind | undefined) => writes !== undefined && obstacles[writes] !== undefined;
  const jobs = listed
    .filter((one) => one.tab !== undefined)
    .filter(({ dialog }) => !needsUpgrade || dialog === 'apply')
    .filter(({ dialog }) => !isRefused(dialog && dialogWrites[dialog]))
    .map((one) => job(one, [one.label, one.preposition ?? 'of', name].filter(Boolean).join(' '), clusterId));
  return [...offers.map((offer) => act(offer, name)), ...jobs];
}

function ofHost({ hostId, name }: HostView): PaletteEntry[] {
  const page = (tab: HostTab, title: string, alias: string) => ({
    ...go({ screen: 'host', hostId, tab }, `${title} of ${name}`, 'host', alias),
    needs: tabNeeds[tab],
  });
  const run = () => openTerminal({ hostId, host: name });
  return [
    {
      id: `terminal ${hostId}`,
      kind: 'go',
      title: `Terminal on ${name}`,
      about: 'host',
      alias: 'shell ssh console bash',
      needs: 'terminals.open',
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
  return { id: formatRoute(route), kind: 'go', title, about, alias, run: () => goToRoute(route) };
}

function act({ request, title, run, targetId, alias }: ChangeOffer, about: string): PaletteEntry {
  // Actions are never listed for an empty query, even if recently used: the operator must search for Stop and Kill.
  const strictly =
    request.kind === 'clusterDestroy'
      ? { onlyFor: /\b(destroy|delete cluster)\b/i, alias: 'delete cluster' }
      : { onlyFor: /\S/ };
  return {
    id: `${request.kind} ${targetId}`,
    kind: 'act',
    title,
    about,
    alias,
    needs: request,
    run: () => openChangeDialog(request, run),
    ...strictly,
  };
}

function job(destination: NavDestination, title: string, clusterId = ''): PaletteEntry {
  const { label, tab, words: alias = '' } = destination;
  const about = tab ? clusterTabNames[tab][0] : 'Fleet';
  const kind = opensDialog(destination) ? 'act' : 'go';
  return {
    id: `${label} ${clusterId}`,
    kind,
    title,
    about,
    alias,
    needs: needOfDestination(destination),
    run: () => goToNavDestination(destination, clusterId),
  };
}
