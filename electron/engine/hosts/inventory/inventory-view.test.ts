import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { writeFiles } from '../../../../test/fixtures/inventories/recording.ts';
import { hostNetworkOf } from '../../../contract/model/host-network.ts';
import {
  type InventoryRequest,
  inventoryRequestSchema,
  inventoryViewSchema,
} from '../../../contract/hosts/inventory.ts';
import { describeSkippedHosts } from '../../../shared/host-import.ts';
import { SshTargetResolver, type SshTargetResolverOptions } from '../registry/host-targets.ts';
import { localSshConfigEnvironment } from '../ssh/config/world.ts';
import { inventoryView } from './inventory-view.ts';

const home = mkdtempSync(join(tmpdir(), 'sy-inventory-'));
afterAll(() => rmSync(home, { recursive: true }));
writeFiles(home, { config: 'Host short\n HostName 192.0.2.9\n Port 2209\n ProxyJump gate\nHost *\n User ops\n' });

/** The result is parsed like the call's. */
async function view(text: string, request: Partial<InventoryRequest> = {}, fleet: object[] = []) {
  writeFiles(home, { 'site/hosts': text });
  const world = localSshConfigEnvironment({
    home,
    files: [{ path: join(home, 'config'), kind: 'user' }],
    environment: {},
  });
  const options = { world, store: { listHosts: () => fleet }, knownHostsPath: join(home, 'known_hosts') };
  const targets = new SshTargetResolver(options as unknown as SshTargetResolverOptions);
  return inventoryViewSchema.parse(await inventoryView({ path: '~/site/hosts', ...request }, { targets, world }));
}

const withVariable = (line: string) => `db:\n  hosts:\n    db1:\n      ${line}\n`;

it('an Ansible inventory import takes what the inventory omits from the SSH configuration', async () => {
  const { hosts } = await view(
    'a ansible_host=short\nb ansible_host=short ansible_user=root ansible_port=22\nC.example\n',
  );
  expect(hosts.map(({ login }) => login)).toMatchObject([
    { name: 'a', alias: 'short', address: '192.0.2.9', port: 2209, user: 'ops', via: null },
    { name: 'b', alias: 'short', address: '192.0.2.9', port: 22, user: 'root' },
    { name: 'c-example', address: 'c.example', port: 22, user: 'ops', auth: { kind: 'default' } },
  ]);
  expect(hosts[0]?.via).toBe('ops@gate:22');
});

it('an Ansible inventory import recognizes already registered hosts by their SSH login, not by their address alone', async () => {
  const text = 'a ansible_host=short\nb ansible_host=short ansible_port=2210\n';
  const fleet = [{ ...(await view(text)).hosts[0]?.login, name: 'known', hostId: 'h-00000000' }];
  expect((await view(text, {}, fleet)).hosts.map(({ inFleetAs }) => inFleetAs)).toEqual(['known', null]);
});

it('an Ansible inventory import gives each host a unique, valid name', async () => {
  const long = 'x'.repeat(32);
  const { hosts } = await view(`db.1\ndb_1\ndb-1-2\n${long}.[a:b]\nсервер ansible_host=192.0.2.1\n`);
  expect(hosts.map(({ login }) => login.name)).toEqual([
    'db-1',
    'db-1-3',
    'db-1-2',
    long,
    `${long.slice(0, 26)}-4`,
    'host',
  ]);
});

it('an Ansible inventory import resolves SSH key paths from the working directory and the home directory', async () => {
  const text = 'a ansible_private_key_file=keys/a\nb ansible_private_key_file=~/b\n';
  const keys = async (request = {}) => (await view(text, request)).hosts.flatMap(({ identityFiles }) => identityFiles);
  expect(await keys()).toEqual([join(home, 'site/keys/a'), join(home, 'b')]);
  expect(await keys({ workingFolder: '~' })).toEqual([join(home, 'keys/a'), join(home, 'b')]);
});

it.for([
  ['-o ProxyCommand="ssh -W %h:%p -q ops@gate"', 'ops@gate'],
  ['-o "ProxyCommand /usr/bin/ssh gate -p 2200 -l ops -qW [%h]:%p"', 'ops@gate:2200'],
  ['-o ProxyCommand="ssh -J outer -W %h:%p 2001:db8::1"', 'outer,[2001:db8::1]'],
  ['-J gate -o ProxyCommand="nc %h %p"', 'gate'],
  ['-o ProxyCommand=none', 'none'],
  ['-C -o ControlMaster=auto', null],
])('an Ansible inventory import finds the jump host, if any, in %s', async ([words, via]) => {
  const { hosts } = await view(withVariable(`ansible_ssh_common_args: '${words}'`));
  expect(hosts).toMatchObject([{ login: { via }, warnings: [] }]);
});

it.for([
  ['ansible_user: "{{ hunter2 }}"', 'ansible_user is a Jinja template'],
  ['ansible_host: !vault hunter2', 'ansible_host is encrypted'],
  ['ansible_host: [hunter2]', 'a list or a map'],
  ['ansible_host: ops:hunter2@db1', 'ansible_host is not a valid address'],
  ['ansible_host: $(hunter2)', 'ansible_host is not a valid address'],
  ['ansible_host: -hunter2', 'ansible_host is not a valid address'],
  ['ansible_host: 192.0.2.010', 'use 192.0.2.10 instead'],
  ['ansible_port: hunter2', 'not a valid port from 1 to 65535'],
  ['ansible_port: 65536', 'not a valid port from 1 to 65535'],
  ['ansible_user: ops;hunter2', 'not a valid user name'],
  ['ansible_user: no', 'true or false'],
  ['ansible_private_key_file: "-----BEGIN hunter2"', 'not a valid key file path'],
  [`ansible_private_key_file: ${'a'.repeat(2001)}`, 'more than 2000'],
  ['ansible_connection: winrm', 'ansible_connection is not ssh'],
  ['ansible_ssh_common_args: -J {{ hunter2 }}', 'Jinja template'],
  ['ansible_ssh_common_args: -J ops:hunter2@gate', 'not a valid list of jump hosts in the form'],
  ['ansible_ssh_common_args: -o ProxyCommand="sshpass -p hunter2 ssh -W %h:%p gate"', 'does not run'],
  ['ansible_ssh_common_args: -o ProxyCommand="ssh -W other:22 gate"', 'does not run'],
  ['ansible_ssh_extra_args: -F hunter2', 'another SSH configuration'],
  ['ansible_ssh_extra_args: hunter2', 'not a list of options'],
] as const)('an Ansible import skips a host with an unusable variable, hiding the value (%#)', async ([line, says]) => {
  const seen = await view(`${withVariable(line)}    db2:\n`);
  expect(seen.hosts.map(({ alias }) => alias)).toEqual(['db2']);
  expect(seen.skipped).toMatchObject([
    { alias: 'db1', groups: ['db'], failure: { message: expect.stringContaining(says) } },
  ]);
  expect(seen.skipped[0]?.failure.message).toContain('hosts, line 4: ');
  expect(JSON.stringify(seen)).not.toContain('hunter2');
});

it('in an Ansible inventory import, the user, key and jump host that the operator gives replace variables that cannot be read', async () => {
  const text =
    'db[1:6]\n[all:vars]\nansible_user={{ a }}\nansible_private_key_file={{ b }}\nansible_ssh_common_args=-J {{ c }}\n';
  expect(describeSkippedHosts((await view(text)).skipped)).toMatchObject([
    { sentence: expect.stringMatching(/^db1, db2, db3 and 3 more are skipped: /) },
  ]);
  const { hosts, skipped } = await view(text, { user: 'root', keyFile: '/key', via: 'gate' });
  expect(skipped).toEqual([]);
  expect(hosts[0]?.login).toMatchObject({ user: 'root', auth: { kind: 'key', path: '/key' }, via: 'gate' });
});

it('an Ansible inventory import warns of ignored passwords and SSH options, and returns no other variable', async () => {
  const words = '-o StrictHostKeyChecking=no -o ProxyCommand="ssh -i hunter2 -W %h:%p gate"';
  const seen = await view(
    `db1 ansible_ssh_pass=hunter2 ansible_become_pass=hunter2 token=hunter2 ansible_ssh_common_args='${words}'\n`,
  );
  expect(seen.hosts[0]?.warnings).toEqual([
    expect.stringMatching(
      /line 1: .*StrictHostKeyChecking and the jump host's IdentityFile.*always verifies host keys/,
    ),
    expect.stringContaining('line 1: ansible_ssh_pass is not read'),
  ]);
  expect(JSON.stringify(seen)).not.toContain('hunter2');
});

it('an inventory import warns that an upper-case Ansible variable is ignored', async () => {
  const [host] = (await view('short ANSIBLE_USER=other\n')).hosts;
  expect(host).toMatchObject({ user: 'ops', warnings: [expect.stringContaining('line 1: ANSIBLE_USER is ignored')] });
});

it('an Ansible inventory import takes host labels from variables, and warns of unreadable ones without showing them', async () => {
  const text = 'a rack=R1\nb rack=7 dc=west\nc rack="{{ hidden }}"\nd rack="hidden row"\n[all:vars]\ndc=east\n';
  const { hosts, warnings } = await view(text, { labelFrom: 'site=dc,room' });
  expect(hosts.map(({ login }) => login.labels)).toEqual([
    { site: 'east', rack: 'r1' },
    { site: 'west', rack: '7' },
    { site: 'east' },
    { site: 'east' },
  ]);
  expect(hosts.map((host) => host.warnings?.length)).toEqual([0, 0, 1, 1]);
  expect(JSON.stringify(hosts)).not.toContain('hidden');
  expect(warnings).toEqual(['No host has the variable room, so no host gets the label room.']);
  expect(inventoryRequestSchema.safeParse({ path: '/a', labelFrom: 'x=ansible_password' }).success).toBe(false);
});

it.each([
  'a rack=1.1\nb rack=1.10\nc rack=010\nd\n[all:vars]\nrack=1E3 # east\n',
  'all:\n  hosts: {a: {rack: 1.1}, b: {rack: 1.10}, c: {rack: 010}, d: {rack: 1E3}}\n',
])('a host label from Ansible that looks like a number is kept as written: %j', async (text) => {
  expect((await view(text)).hosts.map(({ login }) => login.labels?.['rack'])).toEqual(['1.1', '1.10', '010', '1e3']);
});

it('an Ansible inventory import explains if an INI comment has become part of a value', async () => {
  const { skipped } = await view('a\n[all:vars]\nansible_user=ops # ours\n');
  expect(skipped[0]?.failure.message).toMatch(/line 3: ansible_user .* the comment as part of the value/);
});

it.each([
  ['ip=10.0.0.1', { peerAddress: '10.0.0.1' }, ''],
  ['ip=192.0.2.1 access_ip=192.0.2.1', {}, ''],
  ['access_ip=10.0.0.2', { peerAddress: '10.0.0.2' }, ''],
  ['ip=10.0.0.1 access_ip=10.0.0.2', { peerAddress: '10.0.0.2', listenPeer: '10.0.0.1' }, ''],
  ['ip=10.0.0.1 access_ip=192.0.2.1', { listenPeer: '10.0.0.1' }, ''],
  ['ip="{{ private }}" access_ip=10.0.0.2', {}, 'ip is a Jinja template'],
  ['ip=dhcp', {}, 'nodes listen on the SSH address'],
  ['ip6=fd00::1', {}, 'ip6 is not used'],
])("an inventory import uses Kubespray's %s, or warns that it does not", async (variables, network, says) => {
  const [host] = (await view(`a ansible_host=192.0.2.1 ${variables}\n`)).hosts;
  expect(hostNetworkOf(host?.login ?? {})).toEqual(network);
  expect(host?.warnings?.join()).toMatch(says || /^$/);
});

it('an Ansible inventory import warns of a bastion host that is not used as the jump host', async () => {
  const text = 'a\n[bastion]\nbastion ansible_host=192.0.2.7 ansible_user=gate\n';
  expect((await view(text)).warnings).toEqual([expect.stringContaining('specify gate@192.0.2.7:22 as the jump host')]);
  for (const via of ['gate@192.0.2.7:22', 'none']) expect((await view(text, { via })).warnings).toEqual([]);
});
