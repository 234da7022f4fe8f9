import { expect, test } from 'vitest';
import { parseHostProbe } from '../probes/probe.ts';
import { firewallCheck } from './system-items.ts';

const zone = (name: string, ...lines: string[]) => [name, ...lines].map((line) => `zone=${line}\n`).join('');
const standard = (...lines: string[]) => zone('public (default, active)', '  target: default', ...lines);
const rich = (...rules: string[]) => ['  rich rules: ', ...rules.map((rule) => `\trule ${rule}`)];
const SERVICES = `service=etcd-client
service=  ports: 2379/tcp
service=etcd-server
service=  ports: 2380/tcp
service=kube-control-plane
service=  ports: 
service=  includes: etcd-client etcd-server
`;
const both = '  ports: 2379-2380/tcp';
const port = 'port port="2379-2380" protocol="tcp"';
const [open, shut] = [
  'pass: firewalld lets 2380 and 2379 through',
  'warn: firewalld has no rule that allows 2380 and 2379',
];

function judged(zones: string) {
  const stdout = `rights=root\ndataAt=/\nfirewall=firewalld\ndefaultZone=public\n${zones}${SERVICES}interface=eth1 10.1.0.5\n`;
  return firewallCheck(parseHostProbe(stdout, 'db1'), { address: '10.1.0.5', ports: [2380, 2379] });
}

test.for<[string, string, string]>([
  ['services', standard('  services: etcd-client etcd-server'), open],
  ['one service', standard('  services: etcd-client'), 'warn: firewalld has no rule that allows 2380'],
  ['included services', standard('  services: kube-control-plane'), open],
  [
    'a service that was not read',
    standard('  services: own'),
    'unknown: firewalld has rules that may affect 2380 and 2379 and could not be evaluated',
  ],
  ['all of TCP', standard('  protocols: tcp'), open],
  ['source ports', standard('  source-ports: 2379-2380/tcp', ...rich(`source-${port} accept`)), shut],
  ['a rich rule', standard(...rich(`${port} accept`)), open],
  ['one for UDP', standard(...rich('port port="2379-2380" protocol="udp" accept')), shut],
  ['one that only logs', standard(...rich(`${port} log prefix="we accept it" level="info"`)), shut],
  ['one for IPv6', standard(...rich(`family="ipv6" ${port} accept`)), shut],
  ['one for this network', standard(...rich(`family="ipv4" destination address="10.1.0.0/16" ${port} accept`)), open],
  ['one for another', standard(...rich(`family="ipv4" destination address="10.2.0.0/16" ${port} accept`)), shut],
  [
    'one for some senders',
    standard(
      '  services: etcd-client',
      ...rich('family="ipv4" source address="10.1.0.0/24" service name="etcd-server" accept'),
    ),
    'pass: firewalld lets 2380 through only from 10.1.0.0/24; 2379 through',
  ],
  [
    'a banned sender',
    standard(both, ...rich('family="ipv4" source address="10.9.9.9" drop')),
    `${open} except from 10.9.9.9`,
  ],
  ['a denial', standard(both, ...rich(`${port} reject`)), `warn: firewalld denies 2380: rule ${port} reject`],
  ['a later denial', standard(both, ...rich(`priority="10" ${port} drop`)), open],
  ['an earlier permission', standard(...rich(`${port} drop`, `priority="-1" ${port} accept`)), open],
  [
    'a zone for sources',
    standard() + zone('trusted (active)', '  target: ACCEPT', '  sources: ipset:db'),
    `${open} only from ipset:db`,
  ],
  ["the interface's zone", standard(both) + zone('internal (active)', '  interfaces: eth1'), shut],
  ["another interface's zone", standard(both) + zone('internal (active)', '  interfaces: eth2'), open],
])('the ports are reported open or closed as firewalld decides with %s', ([, zones, expected]) => {
  const { verdict, found } = judged(zones);
  expect(`${verdict}: ${found}`).toBe(expected);
});

test("the fix for ports that firewalld blocks opens them in the interface's zone, and is not offered if a rule explicitly drops them", () => {
  expect(judged(standard() + zone('internal (active)', '  interfaces: eth1')).fix?.commands[0]).toContain(
    '--zone=internal --permanent --add-port=2380/tcp',
  );
  expect(judged(standard(...rich(`${port} drop`))).fix).toBeNull();
});
