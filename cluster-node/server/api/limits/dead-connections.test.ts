import { expect, it } from 'vitest';
import { deadConnectionsAmong } from './dead-connections.ts';

const row = (remote: string, { retransmissions = '00000000', probes = 0, state = '01' }) =>
  `  12: 0100007F:094B ${remote} ${state} 00000000:00000000 02:000003A1 ${retransmissions}  1000 ${String(probes).padStart(8)} 4711 2 0000000000000000 20 4 1 10 -1\n`;
const from = (remoteAddress: string, remotePort: number) => ({ localPort: 2379, remoteAddress, remotePort });

it('client connections that have not acknowledged TCP probes or data for 40 s are found as dead, the longest silence first', () => {
  const tables = [
    row('0700000A:0001', {}),
    row('0700000A:0002', { probes: 4 }),
    row('0700000A:0003', { probes: 5 }),
    row('0700000A:0004', { retransmissions: '00000007' }),
    row('0700000A:0005', { retransmissions: '0000000A' }),
    row('0700000A:0006', { probes: 50, state: '04' }),
    row('0800000A:0001', { probes: 50 }),
  ].join('');
  const connections = [1, 2, 3, 4, 5, 6].map((port) => from('10.0.0.7', port));
  expect(deadConnectionsAmong(connections, tables).map(({ remotePort }) => remotePort)).toEqual([5, 3]);
});

it.each([
  ['2001:db8::7', 'B80D0120000000000000000007000000'],
  ['::ffff:10.0.0.7', '0000000000000000FFFF00000700000A'],
  ['fe80::7%eth0', '000080FE000000000000000007000000'],
])("a dead connection from the IPv6 address %s is found in the kernel's TCP table", (address, words) => {
  expect(deadConnectionsAmong([from(address, 1)], row(`${words}:0001`, { probes: 9 }))).toHaveLength(1);
});
