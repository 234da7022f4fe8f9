import { expect, it } from 'vitest';
import { recentClient, recentClients } from '../../../monitoring/clients/recent-clients-under-test.ts';
import { addressLockouts, dropsClientAddress } from './address-lockouts.ts';

const node = { nodeId: 'n-1', name: 'node-1', address: '192.0.2.1' };

it.for<[string, number, boolean, object, string[]]>([
  ['a recent client of the only node', 1, true, {}, ['n-1']],
  ['a client of a node that has moved already', 0, true, {}, []],
  ['a client that is connected to this node alone', 1, false, { isConnected: true }, ['n-1']],
  ['a client that another node serves too', 0, false, { isConnected: true, nodeIds: ['n-1', 'n-2'] }, ['n-1']],
  ['a client that made one call to one of several nodes', 0, false, {}, ['n-1']],
])('readdressing a node with %s gives %i client lockout warnings', ([, count, isOnlyNode, client, runningNodeIds]) => {
  const recent = recentClients([recentClient({ certificate: 'api' }, client)], { runningNodeIds });
  expect(addressLockouts(node, { isOnlyNode, recent })).toHaveLength(count);
});

it("changing a node's peer address does not count as removing its client address if it keeps serving clients at the old one", () => {
  const moved = { address: '192.0.2.9' };
  expect([
    dropsClientAddress(node, moved),
    dropsClientAddress(node, { ...moved, clientAddress: node.address }),
  ]).toEqual([true, false]);
});
