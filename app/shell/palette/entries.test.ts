import { expect, it } from 'vitest';
import type { ChangeOffer } from '../../../electron/contract/change-kinds.ts';
import type { ClusterView, HostView } from '../../../electron/contract/model/model.ts';
import { paletteEntries } from './entries.ts';
import { fuzzySearch } from './search.ts';

const cluster = { clusterId: 'c-1', name: 'orders' } as ClusterView;
const offers = [
  { title: 'Make node-2 the leader', alias: 'failover promote', targetId: 'n-2', request: { kind: 'failover' } },
  { title: 'Restart node-1', alias: 'reboot bounce', targetId: 'n-1', request: { kind: 'nodeRestart' } },
  { title: 'Restart node-2', alias: 'reboot bounce', targetId: 'n-2', request: { kind: 'nodeRestart' } },
  { title: 'Destroy orders', alias: 'delete remove', targetId: 'c-1', request: { kind: 'clusterDestroy' } },
] as ChangeOffer[];
const host = { hostId: 'h-1', name: 'db-1', address: '10.0.0.1' } as HostView;
const titles = (query: string) =>
  fuzzySearch(
    paletteEntries({ clusters: [cluster], hosts: [host] }, () => offers),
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
  ['who makes load', 'Clients of orders'],
  ['who deleted', 'List key changes of orders'],
  ['who deleted my key?', 'List key changes of orders'],
  ['write a key', 'Read or write a key of orders'],
  ['read a key', 'Read or write a key of orders'],
  ['new key', 'Read or write a key of orders'],
  ['set a value', 'Read or write a key of orders'],
  ['put key', 'Read or write a key of orders'],
  ['limit', 'Limit a client of orders'],
  ['rate limit', 'Limit a client of orders'],
  ['point-in-time restore', 'Restore a point in time into orders'],
  ['restore to a point in time', 'Restore a point in time into orders'],
  ['what happened last week?', 'Incidents'],
  ['how do I connect', 'Connect a client to orders'],
  ['retention', 'Change the backup retention of orders'],
  ['rehearse', 'Test the backups of orders'],
  ['check backup', 'Test the backups of orders'],
  ['dark mode', 'Preferences'],
  ['license', 'About Synod'],
  ['destroy', 'Destroy orders'],
  ['delete cluster', 'Destroy orders'],
])('the palette\'s first result for "%s" is "%s"', (query, title) => {
  expect(titles(query)[0]).toBe(title);
});

it('the command palette lists only pages for an empty query, even if an action on a node was used last', () => {
  const entries = paletteEntries({ clusters: [cluster], hosts: [host] }, () => offers);
  const first = fuzzySearch(entries, { query: '', recent: ['nodeRestart n-1'], limit: 15 });
  expect(first.map(({ kind }) => kind)).toEqual(Array(15).fill('go'));
});

it.each(['', 'orders', 'de', 'do', 'delete', 'remove', 'restroy'])('the palette hides Destroy for "%s"', (query) => {
  expect(titles(query)).not.toContain('Destroy orders');
});
