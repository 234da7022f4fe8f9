import { expect, test } from 'vitest';
import { listenAddressesOf } from '../../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import { hostNetworkChangeSchema, nodeAddressesOf } from '../../../../contract/model/host-network.ts';
import type { GatheredHostFacts } from '../../../hosts/registry/facts.ts';
import {
  foundingMemberFields,
  hasAddressChanged,
  loggedAddressOf,
  withNewAddresses,
  type StoredMember,
  storedHostSchema,
} from '../../../state/store/records.ts';
import { addressFindings } from '../../install/plan/address-fitness.ts';
import { hostMoveOf, portConflicts } from './host-move.ts';

const login = { name: 'db1', address: '192.0.2.1', port: 22, user: 'ops', auth: { kind: 'agent' } };
const plain = storedHostSchema.parse({
  ...login,
  hostId: 'h-00000001',
  origin: 'operator',
  addedAtUnixMs: 0,
  facts: null,
  place: null,
});
const managed = { ...plain, peerAddress: '10.1.0.1' };
const memberOn = (host: typeof plain): StoredMember => ({
  ...foundingMemberFields,
  ...nodeAddressesOf(host),
  nodeId: 'n-00000001',
  clusterId: 'c-00000001',
  hostId: host.hostId,
  memberSlot: 1,
  name: 'node-1',
  peerPort: 2380,
  clientPort: 2379,
  dataFolder: null,
});
const usable = (resolved: string) => ({ state: 'usable', resolved, hostsLine: null, reachedAt: null }) as const;

test.for([
  [{}, 'a', 'a'],
  [{ listenPeer: '::' }, '::', '::'],
  [{ listenPeer: '::', clientAddress: 'c' }, '::', 'c'],
  [{ clientAddress: 'c', listenClient: '::' }, 'a', '::'],
] as const)('a node with address "a" and %j listens on %s for peers and %s for clients', ([given, peer, client]) => {
  expect(listenAddressesOf({ address: 'a', ...given })).toEqual({ peer, client });
});

test.for([
  ['follows the login of a plain host', plain, { address: '192.0.2.2' }, true, '192.0.2.2'],
  ['stays at its own peer address', managed, { address: '192.0.2.2' }, false, '10.1.0.1'],
  [
    'stays if it is given its present address',
    plain,
    { address: '192.0.2.2', peerAddress: '192.0.2.1' },
    false,
    '192.0.2.1',
  ],
  ['returns to the address of the login', managed, { peerAddress: null }, true, '192.0.2.1'],
  ['goes on with a change that is repeated', managed, { peerAddress: '10.1.0.1' }, true, '10.1.0.1'],
  ['is not concerned by a new name', managed, { name: 'db2' }, false, '10.1.0.1'],
] as const)("after its host's addresses are edited, a node %s", ([, host, given, moves, address]) => {
  const move = hostMoveOf(host, given, [memberOn(host)]);
  expect([move.moves, nodeAddressesOf(move.wanted).address]).toEqual([moves, address]);
});

test("editing a host keeps its node's peer address even if this admin console reaches the host over SSH at a different address", () => {
  expect(hostMoveOf(plain, { listenClient: '::' }, [memberOn(managed)]).wanted.peerAddress).toBe('10.1.0.1');
});

test('a node with a new client address keeps its address in the Paxos log, and remembers former client addresses until the change is done', () => {
  const founder = memberOn(plain);
  const to = (clientAddress: string) => ({ address: founder.address, clientAddress });
  const first = withNewAddresses(founder, to('a'), true);
  expect([hasAddressChanged(first), loggedAddressOf(first)]).toStrictEqual([true, loggedAddressOf(founder)]);
  expect(withNewAddresses(first, to('a'), true).formerAddresses).toEqual([founder.address]);
  expect(withNewAddresses(first, to('b'), true).formerAddresses).toEqual(['a']);
  expect(withNewAddresses(first, to('b'), false).formerAddresses).toEqual(['a', founder.address]);
  expect(hasAddressChanged(withNewAddresses(first, { address: founder.address }, true))).toBe(false);
  expect(hasAddressChanged(withNewAddresses(founder, { address: founder.address, listenPeer: '::' }, true))).toBe(
    false,
  );
  expect(loggedAddressOf(withNewAddresses({ ...founder, clientAddress: 'a' }, founder, true)).clientAddress).toBe('a');
});

test.for([
  ['10.1.0.1', ['192.0.2.1'], 0],
  ['0.0.0.0', ['192.0.2.1'], 0],
  ['10.1.0.1', ['192.0.2.1', '127.0.0.1'], 0],
  ['192.0.2.1', ['192.0.2.1', '127.0.0.1'], 0],
  ['10.1.0.1', ['192.0.2.1', '10.1.0.1'], 1],
  ['0.0.0.0', ['192.0.2.1', '127.0.0.1'], 1],
] as const)('moving a node to address %s, with its port in use on %j, has %i port conflicts', ([to, taken, count]) => {
  const listeners: GatheredHostFacts['listeners'] = taken.map((address) => ({ address, port: 2379 }));
  const [was, is] = [{ ownAddress: usable('192.0.2.1') }, { ownAddress: usable(to), listeners }];
  expect(portConflicts(memberOn(plain), { was, is })).toHaveLength(count);
});

test.for([
  [{ address: '203.0.113.1', listenPeer: '0.0.0.0' }, ['pass']],
  [{ address: 'fd00::1', listenPeer: '0.0.0.0' }, ['fail']],
  [{ address: '10.1.0.1', listenPeer: '127.0.0.1' }, ['fail']],
  [{ address: '10.1.0.1', listenClient: '127.0.0.1' }, ['pass', 'pass']],
  [{ address: '10.1.0.1', clientAddress: 'fd00::1', listenClient: '0.0.0.0' }, ['pass', 'fail']],
] as const)("the check of a node's advertised and listen addresses %j gives %j", ([node, verdicts]) => {
  const { peer, client } = listenAddressesOf(node);
  const findings = addressFindings(node, { ownAddress: usable(peer), ownClientAddress: usable(client) });
  expect(findings.map(({ verdict }) => verdict)).toEqual(verdicts);
});

test("a node's advertised address is refused unless it is a single address that can be connected to", () => {
  const texts = ['0.0.0.0', '::', '0::0', 'a,b', 'db1:2380', 'https://db1', 'fe80::1%eth0', '1:2:3', '10.1', '$(id)'];
  expect(texts.filter((peerAddress) => hostNetworkChangeSchema.safeParse({ peerAddress }).success)).toEqual([]);
  expect(hostNetworkChangeSchema.parse({ listenPeer: '[::]' })).toEqual({ listenPeer: '::' });
});
