import { expect, test } from 'vitest';
import type { ClusterSettings } from '../../../../contract/model/settings.ts';
import { firewallHints } from './firewall.ts';
import { type MetricsPortInput, metricsPortProblem } from './metrics-port.ts';

const member = { address: '192.0.2.1', peerPort: 2380, clientPort: 2379 };
const clusterWith = (listenMetrics: ClusterSettings['listenMetrics']) => ({
  name: 'orders',
  settings: { listenMetrics },
});
const listeners = [{ address: '192.0.2.1', port: 2381 }];
const onLoopback = clusterWith({ address: '127.0.0.1', port: 2381 });

test.for<[string, Partial<MetricsPortInput>, string]>([
  ['a free port', {}, 'accepted'],
  ['the client port', { cluster: clusterWith({ port: 2379 }) }, 'peer or client port'],
  ["another cluster's port", { memberPorts: [{ port: 2381, cluster: 'locks' }] }, 'cluster locks'],
  ['a foreign listener', { listeners }, 'in use'],
  ['a foreign listener beside the running node', { listeners, runningConfig: '{}' }, 'in use'],
  ['the running node itself', { listeners, runningConfig: '{"listenMetrics":{"port":2381}}' }, 'accepted'],
  ['a running node with a damaged file', { listeners, runningConfig: '{' }, 'accepted'],
  ['a listener on another address', { listeners, cluster: onLoopback }, 'accepted'],
  [
    'all addresses, one of them taken',
    { listeners, cluster: clusterWith({ address: '0.0.0.0', port: 2381 }) },
    'in use',
  ],
  ['one address for all nodes of a lab', { sharesNetwork: true, cluster: onLoopback }, 'shared by all nodes'],
])('a metrics port is accepted or refused with its reason: %s', ([, given, expected]) => {
  const host = {
    listeners: [],
    memberPorts: [{ port: 2381, cluster: 'orders' }],
    sharesNetwork: false,
    runningConfig: null,
  };
  const problem = metricsPortProblem({ cluster: clusterWith({ port: 2381 }), member, ...host, ...given });
  expect(problem?.found ?? 'accepted').toContain(expected);
});

test.for(['firewalld', 'ufw', 'nftables'])('firewall advice for %s names a non-loopback metrics port', (firewall) => {
  const hints = (cluster: typeof onLoopback) =>
    firewallHints([firewall], { cluster, member, members: [member] }).join();
  expect(hints(clusterWith({ port: 2381 }))).toContain('2381');
  expect(hints(onLoopback)).toBe(hints(clusterWith(undefined)));
});
