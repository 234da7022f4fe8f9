import { expect, it } from 'vitest';
import type { Offer } from '../../../electron/contract/actions.ts';
import type { ClusterView, HostView } from '../../../electron/contract/model.ts';
import { entriesOf } from './entries.ts';
import { search } from './search.ts';

const cluster = { clusterId: 'c-1', name: 'orders' } as ClusterView;
const offers = [
  { title: 'Make node-2 the leader', alias: 'failover promote', targetId: 'n-2', action: { kind: 'failover' } },
  { title: 'Restart node-1', alias: 'reboot bounce', targetId: 'n-1', action: { kind: 'nodeRestart' } },
  { title: 'Restart node-2', alias: 'reboot bounce', targetId: 'n-2', action: { kind: 'nodeRestart' } },
  { title: 'Destroy orders', alias: 'delete remove', targetId: 'c-1', action: { kind: 'clusterDestroy' } },
] as Offer[];
const host = { hostId: 'h-1', name: 'db-1', address: '10.0.0.1' } as HostView;
const titles = (query: string) =>
  search(
    entriesOf({ clusters: [cluster], hosts: [host] }, () => offers),
    { query, recent: [], limit: 100 },
  ).map(({ title }) => title);

it.each([
  ['failover', 'Make node-2 the leader'],
  ['terminal', 'Terminal on db-1'],
  ['ssh', 'Terminal on db-1'],
  ['logs', 'Logs of orders'],
  ['restart node-2', 'Restart node-2'],
  ['reboot', 'Reboot hosts'],
  ['termnial', 'Terminal on db-1'],
  ['charts', 'Charts of orders'],
  ['alert', 'Alerts of orders'],
  ['lock', 'Locks and elections of orders'],
  ['defrag', 'Change the settings of orders'],
  ['maintenance', 'Maintenance of db-1'],
  ['replace', 'Replace a node of orders'],
  ['deleted key', 'Deleted keys of orders'],
  ['license', 'About Synod'],
  ['destroy', 'Destroy orders'],
  ['delete cluster', 'Destroy orders'],
])('"%s" leads to "%s"', (query, title) => {
  expect(titles(query)[0]).toBe(title);
});

it.each(['', 'orders', 'de', 'do', 'delete', 'remove', 'restroy'])('does not offer to destroy for "%s"', (query) => {
  expect(titles(query)).not.toContain('Destroy orders');
});
