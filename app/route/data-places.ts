/** The views of the tab Data, and their addresses. */
import { formatRoute } from './route.ts';

export const dataTabViews = [
  { value: 'keys', label: 'Keys' },
  { value: 'changes', label: 'Changes' },
  { value: 'sizes', label: 'Sizes' },
  { value: 'leases', label: 'Leases' },
  { value: 'locks', label: 'Locks and elections' },
] as const;

export function dataTabViewInQuery(query: string): (typeof dataTabViews)[number]['value'] {
  const named = new URLSearchParams(query).get('view');
  return dataTabViews.find(({ value }) => value === named)?.value ?? 'keys';
}

export const linkToKey = (clusterId: string, key: string) =>
  formatRoute({ screen: 'cluster', clusterId, tab: 'data', key });
export const linkToKeyChanges = (clusterId: string, prefix = '') =>
  `${linkToKey(clusterId, '')}?view=changes${prefix === '' ? '' : `&prefix=${encodeURIComponent(prefix)}`}`;
export const linkToLease = (clusterId: string, lease: string) =>
  `${linkToKey(clusterId, '')}?view=leases&lease=${lease}`;
export const linkToLock = (clusterId: string, name: string) =>
  `${linkToKey(clusterId, '')}?view=locks&lock=${encodeURIComponent(name)}`;
export const linkToRevokeClientLeases = (clusterId: string, client: string) =>
  `${linkToKey(clusterId, '')}?view=leases&revokeBy=${encodeURIComponent(client)}`;
