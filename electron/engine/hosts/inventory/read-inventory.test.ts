/** Compares with the recorded answers of the real Ansible, and tries what it is not asked about. */
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import {
  type Listed,
  type Recording,
  recordingPath,
  samplesDigest,
  writeFiles,
} from '../../../../test/fixtures/inventories/recording.ts';
import { refused, type Sample, samples } from '../../../../test/fixtures/inventories/samples.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { MAX_INVENTORY_BYTES } from './files.ts';
import { inventoryLogin } from './login.ts';
import { type ParsedInventory, readInventory } from './read-inventory.ts';

const recording = JSON.parse(readFileSync(recordingPath, 'utf8')) as Recording;
const root = mkdtempSync(join(tmpdir(), 'sy-inventory-'));
afterAll(() => rmSync(root, { recursive: true }));

function read(inventory: string, files: Parameters<typeof writeFiles>[1]): Promise<ParsedInventory> {
  const folder = mkdtempSync(join(root, 'case-'));
  writeFiles(folder, files);
  return readInventory(join(folder, inventory), folder);
}

const refusal = (reading: Promise<unknown>) => reading.then(() => null, failureOf);
const refusalOf = (name: string, text: string | Uint8Array) => refusal(read(name, { [name]: text }));

/** Each host with all groups that contain it, and its variables. */
function ansibles({ groups, hostvars }: Listed) {
  const hostsIn = (name: string): string[] => [
    ...(groups[name]?.hosts ?? []),
    ...(groups[name]?.children ?? []).flatMap(hostsIn),
  ];
  const names = [...new Set(Object.values(groups).flatMap(({ children = [] }) => children))].sort();
  const hosts = hostsIn('all').map((host) => {
    const variables = Object.entries(hostvars[host] ?? {}).map(([name, value]) => [name, comparable(value)]);
    return [
      host,
      { groups: names.filter((group) => hostsIn(group).includes(host)), variables: Object.fromEntries(variables) },
    ];
  });
  return { groups: names, hosts: Object.fromEntries(hosts) };
}

/** Synod does not look into lists, maps and encrypted values. In INI, a list stays text. */
function comparable(value: unknown): unknown {
  if (value === '[1, 2]') return { unread: 'collection' };
  if (typeof value !== 'object' || value === null || 'unread' in value) return value;
  return { unread: '__ansible_vault' in value ? 'vault' : 'collection' };
}

/** Asks for each word of the sample, so a variable that Ansible does not have is noticed too. */
function synods({ groups, hosts }: ParsedInventory, { files }: Sample) {
  const words = [...new Set(Object.values(files).join('\n').match(/\w+/g)), 'ansible_port'];
  const described = hosts.map(({ name, groups: own, variable }) => {
    const variables = words.flatMap((word) => variable(word) ?? []).map((one) => [one.name, comparable(one.value)]);
    return [name, { groups: own.toSorted(), variables: Object.fromEntries(variables) }];
  });
  return { groups: groups.toSorted(), hosts: Object.fromEntries(described) };
}

const listedBy = (name: string) => ansibles(recording.listed[name] ?? { groups: {}, hostvars: {} });

describe(`the Ansible inventory reader, compared with a recording of ${recording.version},`, () => {
  it('has a recording of the current samples; otherwise run test/fixtures/inventories/main.ts', () => {
    expect(recording.samplesDigest).toBe(samplesDigest);
  });

  it.for(Object.entries(samples))('finds the same hosts, groups and variables: %s', async ([name, sample]) => {
    expect(synods(await read(sample.inventory, sample.files), sample)).toEqual(listedBy(name));
  });

  it.for(Object.entries(samples))('reads the output of ansible-inventory --list: %s', async ([name, sample]) => {
    const { hostvars, groups } = recording.listed[name] as Listed;
    const files = { 'listed.json': JSON.stringify({ _meta: { hostvars }, ...groups }, null, 4) };
    expect(synods(await read('listed.json', files), sample)).toEqual(listedBy(name));
  });

  it('derives the same SSH login settings', async () => {
    const { hosts } = await read(samples.logins.inventory, samples.logins.files);
    const logins = hosts.map((host) => {
      const { address, port, user, keyFile, via } = inventoryLogin(host, {});
      return [host.name, { hostname: address, port: port?.toString(), user, identityfile: keyFile, proxyjump: via }];
    });
    expect(Object.fromEntries(logins)).toEqual(recording.logins);
  });

  it.for(Object.entries(refused))('refuses %s, with its line and no value', async ([name, [text, line, says]]) => {
    expect(recording.refused).toContain(name);
    const failure = await refusalOf(name, text);
    expect(failure).toMatchObject({ kind: 'badInventory', line, message: expect.stringContaining(says) });
    expect(failure?.message).toContain(`${name}, line ${line}: `);
    expect(JSON.stringify(failure)).not.toContain('hunter2');
  });
});

const saved: Record<string, (text: string) => Uint8Array> = {
  'UTF-16 with CRLF': (text) => Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le'),
  'Windows-1252 with CR': (text) => Buffer.from(text.replaceAll('\n', '\r'), 'latin1'),
  'a byte order mark and no-break spaces': (text) => Buffer.from(`\ufeff${text.replaceAll(' ', '\u00a0')}`),
};

it.for(Object.entries(saved))('an Ansible inventory saved with %s is read the same', async ([, save]) => {
  for (const name of ['ini', 'yaml', 'folder'] as const) {
    const sample: Sample = samples[name];
    const files = Object.entries(sample.files).map(([path, text]) => [path, save(text)]);
    expect(synods(await read(sample.inventory, Object.fromEntries(files)), sample)).toEqual(listedBy(name));
  }
});

it('the Ansible inventory reader warns with the line number of each entry that it skips', async () => {
  const lines = async ({ inventory, files }: Sample) =>
    (await read(inventory, files)).warnings.map((one) => /line (\d+)/.exec(one)?.[1]);
  expect(await lines(samples.ini)).toEqual(['30']);
  expect(await lines(samples.yaml)).toEqual(['31', '57']);
});

it.for([
  ['hosts', '[db]\nansible_password=hunter2\n', 'line 2: found a variable where'],
  ['hosts', 'db:\n  hosts: db1 ansible_password=hunter2\n', 'line 2: found a variable where'],
  ['hosts', '```yaml\ndb:\n```\n', 'line 1: remove the ```'],
  ['hosts', Buffer.from('[db]\n\xf1\xe5\xf0\xe2\n', 'latin1'), 'line 2: the text is not in UTF-8'],
] as const)('an inventory line that is not a host name is refused without its value', async ([name, text, says]) => {
  const failure = await refusalOf(name, text);
  expect(failure?.message).toContain(says);
  expect(JSON.stringify(failure)).not.toContain('hunter2');
});

describe('an inventory source that only Ansible itself can read:', () => {
  const vault = '$ANSIBLE_VAULT;1.1;AES256\n3030\n';
  const unread = {
    'cloud.py': ['#!/usr/bin/env python3\n', 'script'],
    'aws_ec2.yml': ['plugin: amazon.aws.aws_ec2\n', 'plugin'],
    'hosts.toml': ['[db.hosts]\n', 'TOML'],
    secret: [vault, 'Vault'],
  } as const;

  it.for(Object.entries(unread))('%s is refused alone, and warned of in a folder', async ([name, [text, says]]) => {
    expect(await refusalOf(name, text)).toMatchObject({
      message: expect.stringContaining(says),
      nextStep: expect.stringContaining('ansible-inventory -i'),
    });
    const { hosts, warnings } = await read('.', { [name]: text, hosts: 'db1\n' });
    expect(hosts.map((host) => host.name)).toEqual(['db1']);
    expect(warnings).toEqual([expect.stringMatching(`${name}: .*${says}`)]);
  });

  it('an encrypted variables file gives a warning, and the other files still apply', async () => {
    const files = { hosts: 'db1\n', 'group_vars/all/main': 'ansible_user: ops\n', 'group_vars/all/vault': vault };
    const { hosts, warnings } = await read('hosts', files);
    expect(hosts[0]?.variable('ansible_user')?.value).toBe('ops');
    expect(warnings).toEqual([expect.stringMatching(/all.vault: .*Vault/)]);
  });
});

describe('the Ansible inventory reader', () => {
  const times = (count: number, line: (at: number) => string) =>
    Array.from({ length: count }, (_, at) => line(at)).join('');

  it('accepts 10,000 hosts, and a chain of 10,000 groups', async () => {
    expect((await read('hosts', { hosts: 'db[1:100]-[1:100]\n' })).hosts).toHaveLength(10_000);
    const chain = `${times(9999, (at) => `[g${at}:children]\ng${at + 1}\n`)}[g9999]\ndb1\n`;
    expect((await read('hosts', { hosts: chain })).hosts[0]?.groups).toHaveLength(10_000);
  });

  it.for<[what: string, text: () => string, says: string]>([
    ['hosts in one range', () => 'db[1:999999999][1:999999999]\n', '10000 hosts'],
    ['hosts in all', () => 'db[1:10000]\nweb\n', 'line 2: an inventory can have at most 10000 hosts'],
    ['groups', () => times(50_000, (at) => `[g${at}]\n`), '50000 groups'],
    ['variables of ranges', () => `db[1:100]${' a=1'.repeat(10_001)}\n`, '1000000 entries'],
    [
      'aliases',
      () => `a0: &a0 [1]\n${times(30, (at) => `a${at + 1}: &a${at + 1} [*a${at}, *a${at}]\n`)}`,
      '700000 values',
    ],
    ['values of JSON', () => `{"a":[${'0,'.repeat(2e6)}0]}`, '700000 values'],
    ['lines of JSON', () => `{"a":1${'\n'.repeat(2e6)}}`, '2000000 lines'],
    ['a string of escapes', () => `{"a":"${'\\n'.repeat(8e6)}",}`, 'too long for YAML'],
    ['tokens of YAML', () => `a: [${'0,'.repeat(2e6)}0]`, 'too long for YAML'],
    ['long JSON that is cut off', () => `{"a":[${'0,\n'.repeat(20_000)}`, 'line 20001: this is not valid'],
    ['nesting', () => `a: ${'['.repeat(5000)}`, '64 levels deep'],
    ['bytes', () => '#'.repeat(MAX_INVENTORY_BYTES + 1), '4 MiB'],
    ['a name', () => 'a'.repeat(254), '253 characters'],
  ])('refuses input that exceeds its limit on %s', async ([, text, says]) => {
    expect((await refusalOf('hosts', text()))?.message).toContain(says);
  });

  it('stops at its depth limit in a directory that links to itself', async () => {
    const folder = mkdtempSync(join(root, 'loop-'));
    symlinkSync('.', join(folder, 'again'));
    expect((await refusal(readInventory(folder)))?.message).toContain('16 levels deep');
  });

  it('reads only regular files that exist', async () => {
    expect((await refusal(readInventory('/dev/null')))?.message).toContain('not a regular file');
    expect((await refusal(read('hosts', {})))?.message).toContain('hosts: there is no such file');
  });
});

describe('the output of ansible-inventory --list', () => {
  const listing = (groups: object, hostvars: unknown = {}) =>
    JSON.stringify({ _meta: { hostvars }, ...groups }, null, 1);

  it('is read for 400 hosts with 150 variables each', async () => {
    const named = (count: number, name: string, value: unknown) =>
      Object.fromEntries(Array.from({ length: count }, (_, at) => [`${name}${at}`, value]));
    const hostvars = named(400, 'db', named(150, 'postgresql_setting_number_', ['/var/lib/postgresql/data', 5432]));
    const text = JSON.stringify({ _meta: { hostvars } }, null, 4);
    expect(text.length).toBeGreaterThan(2 * MAX_INVENTORY_BYTES);
    expect((await read('listed.json', { 'listed.json': text })).hosts).toHaveLength(400);
  });

  it('keeps quotes and backslashes in strings', async () => {
    const texts = ['', '"', '\\', '\\"', 'a\\\\', '"\\" ", "'];
    const text = listing({}, Object.fromEntries(texts.map((note, at) => [`db${at}`, { note }])));
    const { hosts } = await read('listed.json', { 'listed.json': text });
    expect(hosts.map(({ variable }) => variable('note')?.value)).toEqual(texts);
  });

  it.for([0, MAX_INVENTORY_BYTES])('is refused if a warning precedes it (%i trailing spaces)', async (spaces) => {
    const text = `[WARNING]: Invalid characters were found in group names\n${listing({})}${' '.repeat(spaces)}`;
    expect((await refusalOf('listed.json', text))?.message).toContain('begins with a warning from Ansible');
  });

  it("keeps a host's variables apart from a group of the same name, and unwraps __ansible_unsafe text", async () => {
    const text = listing({ db: ['db', 'other'] }, { db: { ansible_host: { __ansible_unsafe: '10.0.0.1' } } });
    const { hosts } = await read('listed.json', { 'listed.json': text });
    expect(hosts.map(({ name, groups, variable }) => [name, groups, variable('ansible_host')?.value])).toEqual([
      ['db', ['db'], '10.0.0.1'],
      ['other', ['db'], undefined],
    ]);
  });

  it.for([
    [listing({ db: { hosts: 'a' } }), 'line 6: hosts must be a list of names'],
    [listing({ db: { hosts: ['a', {}] } }), 'line 8: hosts must be a list of names'],
    [listing({ db: 5 }), 'line 5: a group must be a map'],
    [listing({ db: { children: ['db'] } }), 'line 7: the group db contains itself'],
    [listing({}, { a: 'secret' }), 'line 4: the variables of a host must be a map'],
    [listing({}, []), 'line 3: hostvars must be a map'],
    [listing({ db: { hosts: ['a'] } }).slice(0, -9), 'this is not valid YAML'],
  ] as const)('is refused with the line and the cause if it is malformed (%#)', async ([text, message]) => {
    expect((await refusalOf('listed.json', text))?.message).toMatch(new RegExp(`listed.json, .*${message}`));
  });
});
