/**
 * The address of each screen. It is kept in the URL's fragment, so screens can be linked to and the back button works.
 */

/** The pages of a cluster: the name of each one's tab, and of its section if the tab has several. */
export const clusterTabNames = {
  overview: ['Overview'],
  charts: ['Charts'],
  nodes: ['Nodes', 'Status'],
  log: ['Nodes', 'Paxos log'],
  journal: ['Nodes', 'Logs'],
  clients: ['Clients'],
  data: ['Data'],
  faults: ['Testing', 'Faults'],
  drills: ['Testing', 'Drills'],
  backups: ['Backups and alerts', 'Backups'],
  alerts: ['Backups and alerts', 'Alerts'],
  settings: ['Settings', 'General'],
  access: ['Settings', 'Access'],
} as const;
export type ClusterTab = keyof typeof clusterTabNames;
export const clusterTabs = Object.keys(clusterTabNames) as readonly ClusterTab[];

/** A page's name for use outside its tab. The sections "Status" and "General" would be unclear, so they use the tab's name. */
export function clusterPageName(tab: ClusterTab): string {
  const [name, section = name] = clusterTabNames[tab];
  return tab === 'nodes' || tab === 'settings' ? name : section;
}

export const hostTabs = ['overview', 'hardware', 'journal', 'setup'] as const;
export type HostTab = (typeof hostTabs)[number];

/** Screens without a subject: their address is their name. */
const plainScreens = ['fleet', 'audit', 'people', 'settings', 'about', 'bundle'] as const;

export type Route =
  | { readonly screen: (typeof plainScreens)[number] }
  /** Without a cluster: all incidents, or a period of the first cluster. */
  | { readonly screen: 'incidents'; readonly clusterId?: string }
  | { readonly screen: 'host'; readonly hostId: string; readonly tab: HostTab }
  | {
      readonly screen: 'cluster';
      readonly clusterId: string;
      readonly tab: ClusterTab;
      /** Tab `log`: the selected slot, from 1. */
      readonly slot?: number;
      /** Tab `data`: the selected key or folder. */
      readonly key?: string;
      /** Tab `journal`: the node whose lines are shown first. */
      readonly nodeId?: string;
    };

export type ClusterRoute = Extract<Route, { screen: 'cluster' }>;

/** "#/cluster/c-ab12cd34/nodes" → its route. An unknown address gives the fleet screen. */
export function parseRoute(hash: string): Route {
  const [path = ''] = hash.replace(/^#\/?/, '').split('?');
  const [screen, id = '', name, detail = ''] = path.split('/');
  if (screen === 'incidents') return id === '' ? { screen } : { screen, clusterId: id };
  if (screen === 'host' && id !== '')
    return { screen, hostId: id, tab: hostTabs.find((known) => known === name) ?? 'overview' };
  if (screen !== 'cluster' || id === '') return { screen: plainScreens.find((known) => known === screen) ?? 'fleet' };
  const tab = clusterTabs.find((known) => known === name) ?? 'overview';
  const slot = tab === 'log' && /^[1-9]\d{0,14}$/.test(detail) ? { slot: Number(detail) } : {};
  const key = tab === 'data' && detail !== '' ? { key: decoded(detail) } : {};
  const node = tab === 'journal' && detail !== '' ? { nodeId: detail } : {};
  return { screen, clusterId: id, tab, ...slot, ...key, ...node };
}

export function formatRoute(route: Route): string {
  if (route.screen === 'host') return `#/host/${route.hostId}/${route.tab}`;
  if (route.screen === 'incidents' && route.clusterId !== undefined) return `#/incidents/${route.clusterId}`;
  if (route.screen !== 'cluster') return `#/${route.screen}`;
  const detail = route.slot ?? route.nodeId ?? encodeURIComponent(route.key ?? '');
  return `#/cluster/${route.clusterId}/${route.tab}${detail === '' ? '' : `/${detail}`}`;
}

export const clusterUrl = (clusterId: string, tab: ClusterTab) => formatRoute({ screen: 'cluster', clusterId, tab });
export const hostUrl = (hostId: string) => formatRoute({ screen: 'host', hostId, tab: 'overview' });

/** The address of `route` with the period and the selected time of `query`, if the screen has a time. */
export function formatRouteAtTime(route: Route, query: string): string {
  // Only the route of a cluster or host keeps the period. Without a cluster, the Incidents page just lists incidents.
  const hasTime = 'clusterId' in route || 'hostId' in route;
  // Drop "last" for the Incidents page, which would otherwise explain that period instead of showing its table.
  const kept = route.screen === 'incidents' ? /^(from|to|at)=/ : /^(from|to|at|last)=/;
  const time = query.split('&').filter((part) => hasTime && kept.test(part));
  return time.length === 0 ? formatRoute(route) : `${formatRoute(route)}?${time.join('&')}`;
}

/** `query` with some settings replaced. null removes one. */
export function withQueryChanges(query: string, changes: Readonly<Record<string, string | null>>): string {
  const settings = new URLSearchParams(query);
  for (const [name, value] of Object.entries(changes))
    if (value === null) settings.delete(name);
    else settings.set(name, value);
  return settings.toString().replaceAll('%3A', ':');
}

/** Decodes a part of the address. A typed address may be encoded wrongly; it is then taken as it is. */
function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
