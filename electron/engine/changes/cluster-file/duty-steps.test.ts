import { mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import type { StoredCluster } from '../../state/store/records.ts';
import { planAlertSteps } from './alert-steps.ts';
import { planBackupSettingsSteps } from './backup-steps.ts';
import { referencedFiles } from './named-files.ts';
import type { ClusterFileDeps } from './parts.ts';
import { planProxySteps } from './proxy-steps.ts';
import { readClusterFile } from './read-file.ts';

const dir = mkdtempSync(join(tmpdir(), 'synod-duty-steps-'));
afterAll(() => rmSync(dir, { recursive: true }));
writeFileSync(
  join(dir, 'secrets.json'),
  JSON.stringify({
    'alerts/mail': 'hush',
    'alerts/webhook': 'https://chat.test/a',
    'alerts/webhook/token': 'hush',
    'proxy/password': 'hush',
    'backups/s3': 'hush',
  }),
);
writeFileSync(join(dir, 'secret'), 'hush\r\n');

const server = { host: 'mail.test', port: 587, tls: 'starttls', user: 'ops' };
const duties = {
  revision: 1,
  proxy: { url: 'http://proxy.test:3128', user: 'ops', except: [] },
  alerts: {
    silences: [],
    receivers: [
      { name: 'mail', kind: 'mail', to: ['a@b'], from: 'a@b', ...server },
      { name: 'webhook', kind: 'webhook', origin: 'https://chat.test', bearer: true },
    ],
  },
  backups: {
    recipients: [`age1${'q'.repeat(58)}`],
    store: { kind: 's3', url: 'https://s3.test/bucket', accessKey: 'id', region: 'us-east-1' },
  },
};
const cluster = { duties } as unknown as StoredCluster;

async function plan(sections: string, stored = cluster) {
  const deps = { store: { cluster: () => stored }, keysOf: () => ({ dir }), world: {} } as unknown as ClusterFileDeps;
  const read = readClusterFile(`name: orders\nhosts: db1\n${sections}`, 'f.yaml');
  const given = { read, cluster: stored, files: referencedFiles(deps, read, dir) };
  const steps = [
    ...(await planProxySteps(deps, given)),
    ...(await planAlertSteps(deps, given)),
    ...(await planBackupSettingsSteps(deps, given)),
  ];
  return { titles: steps.map(({ title }) => title), secretFiles: given.files.secretFiles };
}
const mail = (entries: string) =>
  `alerts: {receivers: [{mail: a@b, ${entries}}, {webhook: https://chat.test/..., bearer: true}]}\n`;
const s3 = (entries: string) => `backups: {encrypt-to: [], s3-access-key: id, ${entries}}\n`;

it.each(['alerts:\n#  after: 1m\nbackups:', 'alerts: ~\nbackups: null', mail('smtp: smtp://mail.test, user: ops')])(
  'a cluster file plans no step for the empty or unchanged sections %j',
  async (sections) => expect((await plan(sections)).titles).toEqual([]),
);

it.each([
  ['alerts: {}', 'write "receivers: []"'],
  ['alerts:\n  after: 1m', 'write "receivers: []"'],
  ['alerts:\n  receivers:', '"receivers" has no value'],
  ['alerts:\n  receivers:\n  -', '"receivers" has no value'],
  ['backups: {}', 'write "encrypt-to: []"'],
  ['backups: {to: off, encrypt-to: }', '"encrypt-to" has no value'],
  ['backups: {encrypt-to: []}', 'write "to: off"'],
])('a cluster file with %j is refused, because it would silently remove a protection', (sections, says) =>
  expect(plan(sections)).rejects.toThrow(says),
);

it('a cluster file that omits the stored backup retention is refused, so that no backups are pruned', async () => {
  const stored = { ...cluster, duties: { revision: 1, backups: { keep: { hours: 1, days: 1, weeks: 52 } } } };
  await expect(plan('backups: {to: off}', stored)).rejects.toThrow('write "keep: 24h,7d,4w"');
  expect((await plan('backups:\n  keep: 24h,7d,4w', stored)).titles).toHaveLength(1);
});

it('a cluster file can set S3 server-side encryption, and turns it off only if it says so explicitly', async () => {
  const withEntries = (entries: string) => s3(`to: https://s3.test/bucket, s3-secret-file: secret, ${entries}`);
  const { titles } = await plan(withEntries('s3-sse: "aws:kms", s3-sse-kms-key-id: alias/a'));
  expect(titles).toEqual([expect.stringContaining('server-side encryption (aws:kms)')]);
  await expect(plan(withEntries('s3-sse: AES256, s3-sse-kms-key-id: alias/a'))).rejects.toThrow('KMS key requires');
  const backups = { store: { ...duties.backups.store, sse: 'AES256' } };
  const stored = { duties: { ...duties, backups } } as unknown as StoredCluster;
  await expect(plan(withEntries(''), stored)).rejects.toThrow('write "s3-sse: off"');
  expect((await plan(withEntries('s3-sse: off'), stored)).titles).toEqual([expect.not.stringContaining('server-side')]);
});

it("a cluster's YAML file removes alert receivers, backup encryption and the backup destination if it says so explicitly", async () => {
  const { titles } = await plan('alerts: {receivers: []}\nbackups: {encrypt-to: [], to: off}');
  expect(titles).toEqual([
    'Alerts: remove mail and remove webhook',
    expect.stringContaining('not encrypted, on the hosts only'),
  ]);
});

it.each([
  mail('smtp: smtp://other.test, user: ops'),
  mail('smtp: smtp://mail.test:25, user: ops'),
  mail('smtp: smtp://mail.test, user: other'),
  s3('to: https://other.test/bucket'),
  s3('to: http://s3.test/bucket'),
  'proxy: {url: http://other.test:3128, user: ops}',
  'proxy: {url: http://proxy.test:3128, user: other}',
])('a cluster file needs a new secret for %j', (sections) => expect(plan(sections)).rejects.toThrow('secret-file"'));

it("the preview of applying a cluster's YAML file lists each secret file with the server that will receive the secret, even if nothing changes", async () => {
  const { secretFiles } = await plan(
    mail('smtp: smtp://mail.test, user: ops, secret-file: secret') +
      s3('to: https://other.test/bucket, s3-secret-file: secret'),
  );
  expect(secretFiles).toEqual(
    ['smtp://mail.test:587 as ops', 'https://other.test/bucket'].map((goesTo) => ({
      path: join(dir, 'secret'),
      goesTo,
    })),
  );
});

it.each(['secret-file', 'ca'])("a huge file is refused as a mail alert receiver's %s", async (entry) => {
  writeFileSync(join(dir, 'large'), '');
  truncateSync(join(dir, 'large'), 200_001);
  await expect(plan(mail(`smtp: smtp://mail.test, user: ops, ${entry}: large`))).rejects.toThrow('too large');
});

it("a cluster's YAML file cannot reuse a stored webhook token for another URL, and its preview lists which server gets each secret file", async () => {
  const hook = (entries: string) => `alerts: {receivers: [{webhook: https://chat.test/b, ${entries}}]}\n`;
  await expect(plan(hook('bearer: true'))).rejects.toThrow('specify "token-file"');
  await expect(plan(hook('token-file: secret'))).rejects.toThrow('"bearer: true" or "header"');
  const { secretFiles } = await plan(
    `${hook('header: X-Key, token-file: secret')}proxy: {url: http://other.test, user: ops, secret-file: secret}`,
  );
  expect(secretFiles.map(({ goesTo }) => goesTo)).toEqual(['http://other.test as ops', 'https://chat.test']);
});

it.for([
  ['{url: http://proxy.test:3128/, user: ops}', []],
  ['off', ['Proxy: none']],
  ['http://other.test', ['Proxy: http://other.test']],
  ['{url: http://a.test, except: ".b, ::1/64"}', ['Proxy: http://a.test, except for .b, ::1/64']],
] as const)('a cluster file with the proxy %s plans a step only if that is a change', async ([entry, titles]) =>
  expect((await plan(`proxy: ${entry}`)).titles).toEqual(titles),
);

it.for([
  ['', 'has no value'],
  ['socks5://a.test', 'http://HOST:PORT'],
  ['http://ops:hush@a.test', 'separately from its URL'],
  ['{url: http://a.test, except: 10.0.0.0/33}', 'addresses or networks'],
])('the invalid proxy %j is refused', ([entry, says]) => expect(plan(`proxy: ${entry}`)).rejects.toThrow(says));
