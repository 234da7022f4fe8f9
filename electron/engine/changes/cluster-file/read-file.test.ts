import { expect, it } from 'vitest';
import { clusterFileJsonSchema, clusterFileSettingsOf } from '../../../contract/changes/cluster-file-format.ts';
import { newClusterSettings, settingNames } from '../../../contract/model/settings.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { readClusterFile } from './read-file.ts';

const read = (text: string) => readClusterFile(text, 'f.yaml').file;
const KEY = `SHA256:${'A'.repeat(43)}`;

function refusal(text: string) {
  try {
    return read(text);
  } catch (error) {
    const { kind, message, line } = failureOf(error);
    return kind === 'badClusterFile' && message.includes(`line ${line}:`) ? message : kind;
  }
}

it('reading a cluster file fills in the defaults of a new cluster for omitted entries', () => {
  expect(read('name: orders\nhosts: [db1, 007]')).toEqual({
    name: 'orders',
    hosts: [{ name: 'db1' }, { name: '007' }],
    settings: { heartbeatMs: 50, electionTimeoutMs: 300, settings: newClusterSettings },
  });
});

it("a cluster's YAML file may write its field names in any case and spelling style, and use YAML anchors and merges", () => {
  const file = read(`Name: orders
Place: System
data_dir: /srv/synod/
hosts:
  - &first {name: db1, user: ops, port: "2222", via: [gate, ops@inner], labels: {Rack: 01}}
  - <<: *first
    name: db2
    peerAddress: "[fd00::2]"
    via-fingerprints: 256 ${KEY} root@gate (ED25519)
settings:
  election timeout: 1.5 s
  auto-compaction: off
  quota: 2 GiB
  tls-san: [LB.example.com, 10.0.0.9]
`);
  const login = { user: 'ops', port: 2222, via: 'gate,ops@inner', labels: { rack: '01' } };
  expect(file).toMatchObject({ place: 'system', 'data-dir': '/srv/synod' });
  expect(file.hosts).toEqual([
    { name: 'db1', ...login },
    { name: 'db2', ...login, 'peer-address': 'fd00::2', 'via-fingerprints': [KEY] },
  ]);
  expect(file.settings.electionTimeoutMs).toBe(1500);
  expect(file.settings.settings).toMatchObject({ quotaBytes: 2 ** 31, tlsSans: ['10.0.0.9', 'lb.example.com'] });
  expect(file.settings.settings).not.toHaveProperty('autoCompaction');
});

it('every setting that is written to a cluster file is read back unchanged, and is in the JSON schema', () => {
  const { settings } = read('name: a\nhosts: a\nsettings: {quota: 100MB, listen-metrics: "[::]:2381", heartbeat: 70}');
  const entries = Object.fromEntries(clusterFileSettingsOf(settings));
  expect(Object.keys(entries)).toHaveLength(settingNames.length + 2);
  expect(read(JSON.stringify({ name: 'a', hosts: ['a'], settings: entries })).settings).toEqual(settings);
  const properties = Object.fromEntries(
    Object.keys(entries).map((name) => [name, { description: expect.any(String) }]),
  );
  expect(clusterFileJsonSchema()).toMatchObject({
    required: ['name', 'hosts'],
    properties: { settings: { properties, additionalProperties: false } },
  });
});

it.each([
  ['', 'line 1: a cluster file needs the entries name and hosts'],
  ['```yaml\nname: a\n```', 'line 1: remove the ```'],
  ['hosts: [a]', 'line 1: "name" is missing.'],
  ['name: a\nhosts: []', 'line 2: "hosts": specify at least one host.'],
  ['name: a\nhosts:\n  - a\n  - Db_2', 'line 4: "hosts": use up to 32 lower-case letters'],
  ['name: a\nhosts:\n  - a\n  - name: a', 'line 4: "hosts": a is listed twice'],
  ['name: a\nhosts:\n  - a\n  - address: b', 'line 4: "name" is missing.'],
  ['name: a\nhosts:\n  - name: a\n    port: ssh', 'line 4: "port": specify a port from 1 to 65535.'],
  ['name: a\nhosts:\n  - name: a\n    address: 10.0.0.010', 'line 4: "address": use 10.0.0.10 instead'],
  ['name: a\nhosts:\n  - name: a\n    user:', 'line 4: "user" has no value.'],
  ['name: a\nhosts:\n  - name: a\n    key: k\n    login: agent', 'line 5: "login": specify either "key" or "login".'],
  ['name: a\nhosts:\n  - name: a\n    labels: {rack: r 1}', 'line 4: "labels": rack contains a space or a comma.'],
  ['name: a\nhosts:\n  - name: a\n    fingerprint: abc', 'line 4: "fingerprint": Specify "SHA256:"'],
  ['name: a\nhosts:\n  a: {}', 'line 2: "hosts" takes a list'],
  ['name: a\nhosts: a\nplace: opt', 'line 3: "opt" is not valid here. Expected one of: home, system.'],
  ['name: a\nhosts: a\npeer-port: 1\npeer_port: 2', 'line 4: "peer-port" is specified twice.'],
  ['name: a\nhosts: a\nsettings:\n  quota: 1,5 GiB', 'line 4: "quota": a comma may mark decimals'],
  ['name: a\nhosts: a\nsettings:\n  heartbeat: 1s', 'line 4: "heartbeat": the election timeout (300 ms) must be'],
  ['name: a\nhosts: a\n---\nname: b', 'line 3: a file can contain only one cluster.'],
])('the cluster file %j fails with its line', (text, message) => expect(refusal(text)).toContain(`f.yaml, ${message}`));

it('a password in a cluster file is refused, and the error does not repeat it', () => {
  const message = refusal('name: a\nhosts:\n  - name: a\n    password: hunter2');
  expect(message).toContain('line 4: "password" is not valid here');
  expect(message).not.toContain('hunter2');
});

it.each(['|', '>-'])('a private key pasted into a cluster file is refused, not echoed: %s', (style) => {
  const text = `name: a\nhosts:\n- name: a\n  key: ${style}\n    -----BEGIN OPENSSH PRIVATE KEY-----\n    hunter2`;
  expect(refusal(text)).toBe('f.yaml, line 4: "key": specify the path of the key, not the key itself.');
});

it('an empty tls-san list in a cluster file is the same as none', () => {
  expect(read('name: a\nhosts: a\nsettings: {tls-san: []}')).toEqual(read('name: a\nhosts: a'));
});

it('a null entry in a cluster file counts as omitted', () => {
  expect(read('name: a\nplace: null\nhosts: [{name: a, via: null, user: ~, labels: {rack: "null"}}]')).toEqual(
    read('name: a\nhosts: [{name: a, labels: {rack: "null"}}]'),
  );
  expect(read('{"name": "a", "hosts": [{"name": "a", "via": null}]}').hosts).toEqual([{ name: 'a' }]);
  expect(refusal('hosts: [a]\nname: null')).toContain('"name" is missing');
});
