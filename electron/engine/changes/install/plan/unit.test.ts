import { expect, it } from 'vitest';
import { dataDirUnder, hostPaths } from '../../../../../cluster-node/shared/contract/host/host-layout.ts';
import { type NodeUnitInput, nodeUnitText } from './unit.ts';

const nodeId = 'n-aaaaaaaa';

function systemNode(change: Partial<NodeUnitInput> = {}): NodeUnitInput {
  const place = hostPaths('system').node(nodeId);
  const names = { nodeId, nodeName: 'node-1', clusterName: 'orders' };
  return { ...names, place, dataDir: place.dataDir, peerPort: 2380, clientPort: 2379, ...change };
}

/** All values of a setting, in order. */
function settings(text: string, name: string): string[] {
  return text.split('\n').flatMap((line) => (line.startsWith(`${name}=`) ? [line.slice(name.length + 1)] : []));
}

it('the systemd unit starts the node through the symbolic links to its Node.js runtime and its release', () => {
  const dir = `/opt/synod/nodes/${nodeId}`;
  const command = `${dir}/runtime/node ${dir}/release/synod-node.cjs run --config /etc/synod/nodes/${nodeId}/config.json`;
  expect(settings(nodeUnitText(systemNode()), 'ExecStart')).toEqual([command]);
});

it('the systemd unit does not restart a node whose exit status says that a restart cannot help', () => {
  expect(settings(nodeUnitText(systemNode()), 'RestartPreventExitStatus')).toEqual(['2 5 8 14 16']);
});

it('the systemd unit lets a node write to its state and data directories, and waits for their mounts', () => {
  const own = nodeUnitText(systemNode());
  expect(settings(own, 'ReadWritePaths')).toEqual([`/var/lib/synod/${nodeId}`]);
  const chosen = nodeUnitText(systemNode({ dataDir: dataDirUnder('/srv/fast disk', nodeId) }));
  const data = `"/srv/fast disk/synod/${nodeId}/data"`;
  expect(settings(chosen, 'ReadWritePaths')).toEqual([`/var/lib/synod/${nodeId} ${data}`]);
  expect(settings(chosen, 'RequiresMountsFor')[0]).toContain(data);
});

it('the systemd unit grants CAP_NET_BIND_SERVICE only for a privileged port, and no other capability', () => {
  expect(settings(nodeUnitText(systemNode()), 'CapabilityBoundingSet')).toEqual(['']);
  const low = nodeUnitText(systemNode({ clientPort: 379 }));
  expect(settings(low, 'CapabilityBoundingSet')).toEqual(['CAP_NET_BIND_SERVICE']);
  expect(settings(low, 'AmbientCapabilities')).toEqual(['CAP_NET_BIND_SERVICE']);
});

it('the systemd unit escapes paths so that systemd does not expand them', () => {
  const place = hostPaths('home', '/home/50% $off "x"').node(nodeId);
  const [command] = settings(nodeUnitText(systemNode({ place })), 'ExecStart');
  expect(command).toContain(`/usr/bin/env "/home/50%% $$off \\"x\\"/.synod/nodes/${nodeId}/runtime/node"`);
});
