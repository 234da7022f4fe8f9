/** `npm run test:long -- site-lost` and `large-backup` use a real server. */
import { randomBytes } from 'node:crypto';
import { text } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import { backupJobErrorOf, backupJobExitCodeOf } from '../../shared/contract/services/backup-jobs.ts';
import {
  backupMetadataSchema,
  s3DestinationSchema,
  DEFAULT_S3_REGION,
} from '../../shared/contract/services/backups.ts';
import { streamBackupFiles } from './read-many.ts';
import { s3RegionalHostname, s3RegionOf } from './s3-address.ts';
import type { S3Destination } from './s3-client.ts';
import { S3BackupStorage } from './s3-store.ts';
import { listBackupMetadata, pruneBackups, putBackup, sizeAndDigestOf } from './store.ts';
import { refusal, S3_LOGIN, StrictS3 } from './s3-under-test.ts';

const SMALL = Buffer.from('the backup');
const LARGE = Buffer.alloc(17 * 2 ** 20, randomBytes(1001));
const nameOf = (day: number) => `a.c-test0001.2026110${day}T000000.000Z.backup`;

/** The bucket is also the proxy, so that no name is looked up. */
async function bucket(given: Partial<S3Destination> = {}) {
  const s3 = await new StrictS3().start();
  const proxy = { url: `http://127.0.0.1:${s3.port}`, except: [] };
  const store = new S3BackupStorage(
    { kind: 's3', url: `${proxy.url}/bucket/a/b`, region: DEFAULT_S3_REGION, proxy, ...S3_LOGIN, ...given },
    { onProgress: () => undefined, pause: async () => undefined },
  );
  const put = async (day: number, bytes = SMALL, onDisk = bytes) => {
    const about = { clusterName: 'a', clusterId: 'c-test0001', nodeName: 'n', createdAtUnixMs: 0, isEncrypted: false };
    const note = { ...about, ...(await sizeAndDigestOf([bytes])), name: nameOf(day), revision: 1, snapshotBytes: 1 };
    await putBackup(store, backupMetadataSchema.parse(note), [onDisk.subarray(0, 3), onDisk.subarray(3)]);
  };
  return { s3, store, put };
}

it.each([
  ['http://s3.localhost/bucket/a/b', false, 'a/b/'],
  ['http://our.s3.localhost/bucket', false, ''],
  ['http://bucket.s3.localhost/a/b', true, 'a/b/'],
  ['http://bucket.objects.localhost/a', true, 'a/'],
  ['http://bucket.objects.localhost', true, ''],
])('backups are stored and listed in a locked bucket at %s', async (url, isBucketInHost, prefix) => {
  const { s3, store, put } = await bucket({ url: s3DestinationSchema.shape.url.parse(url) });
  s3.isBucketInHost = isBucketInHost;
  for (const day of [1, 2]) await put(day);
  const names = [1, 2].flatMap((day) => [nameOf(day), `${nameOf(day)}.json`]);
  expect(await store.names()).toEqual(names);
  expect([...s3.objects.keys()]).toEqual(names.map((name) => prefix + name));
});

it.each([
  ['s3.amazonaws.com', DEFAULT_S3_REGION, 's3.eu-west-3.amazonaws.com'],
  ['s3-logs.s3-us-gov-west-1.amazonaws.com', 'us-gov-west-1', 's3-logs.s3.eu-west-3.amazonaws.com'],
  ['a.b.s3.dualstack.us-west-2.amazonaws.com', 'us-west-2', 'a.b.s3.dualstack.eu-west-3.amazonaws.com'],
  ['s3.us-west-004.example.com', 'us-west-004', 's3.us-west-004.example.com'],
])('the S3 region is read from the host %s, and only an AWS endpoint is changed', (host, region, moved) => {
  const url = new URL(`https://${host}`);
  expect([s3RegionOf(url, DEFAULT_S3_REGION), s3RegionOf(url, 'ours'), s3RegionalHostname('eu-west-3', host)]).toEqual([
    region,
    'ours',
    moved,
  ]);
});

it('an S3 upload in parts succeeds although each request is first refused and then cut off', async () => {
  const { s3, put } = await bucket();
  const calls: string[] = [];
  s3.interfere = (call) => {
    calls.push(call);
    const busy = call.startsWith('POST') ? refusal(200, 'InternalError') : refusal(503, 'SlowDown');
    return [busy, 'cut' as const][calls.filter((one) => one === call).length - 1] ?? false;
  };
  await put(1, LARGE);
  expect(s3.objects.get(`a/b/${nameOf(1)}`)?.equals(LARGE)).toBe(true);
  expect(new Set(calls.filter((call) => call.includes('partNumber'))).size).toBe(2);
});

it.each([SMALL.length, LARGE.length])('a damaged backup of %i bytes leaves nothing in S3', async (length) => {
  const { s3, put } = await bucket();
  await expect(put(1, LARGE.subarray(0, length), Buffer.alloc(length))).rejects.toThrow('damaged');
  expect([s3.objects.size, s3.uploads.size]).toEqual([0, 0]);
});

it.each([
  [refusal(403, 'AccessDenied', '<Message>It&#39;s\nnot allowed.</Message>'), /403 AccessDenied: It's not allowed$/, 1],
  [refusal(400, 'Bad', `<Message>${S3_LOGIN.sessionToken} ${'f'.repeat(64)}</Message>`), /400 Bad: … …$/, 1],
  [refusal(500, 'InternalError'), /responded to GET with 500 InternalError$/, 5],
  [refusal(301, 'PermanentRedirect', '<Endpoint>b.localhost</Endpoint>'), /301 .*b\.localhost/, 1],
  [[200, '<html>Welcome</html>'], /does not respond like an S3 bucket/, 1],
] as const)('an S3 listing fails with the reason for the response %j', async (answer, reason, attempts) => {
  const { s3, store } = await bucket();
  const calls: string[] = [];
  s3.interfere = (call) => calls.push(call) > 0 && answer;
  await expect(store.names()).rejects.toThrow(reason);
  expect(calls).toHaveLength(attempts);
});

it.each([{ secretKey: 'wrong' }, { sessionToken: undefined }])('S3 with %o reports a bad login', async (given) => {
  const error = await (await bucket(given)).store.names().catch((thrown: unknown) => thrown);
  expect(backupJobErrorOf('', backupJobExitCodeOf(error)).lack).toBe('login');
});

it('a backup that reads back changed from S3 is deleted, and gets no metadata', async () => {
  const { s3, put } = await bucket();
  s3.interfere = (call) => call.startsWith('GET') && [200, 'bad backup'];
  await expect(put(1)).rejects.toThrow('SHA-256 does not match');
  expect(s3.objects.size).toBe(0);
});

it.each([300, 307])('an S3 upload fails if the response is a bare %i', async (status) => {
  const { s3, store } = await bucket();
  s3.interfere = (call) => call.startsWith('PUT') && [status];
  await expect(store.write(nameOf(1), [SMALL], await sizeAndDigestOf([SMALL]))).rejects.toThrow(`PUT with ${status}`);
});

it('an S3 listing marks a backup whose metadata is damaged as unread', async () => {
  const { store, put } = await bucket();
  for (const day of [1, 2]) await put(day);
  const half = [Buffer.from('{')];
  await store.write(`${nameOf(1)}.json`, half, await sizeAndDigestOf(half));
  expect(await listBackupMetadata(store, null)).toMatchObject([{ name: nameOf(2) }, { unread: nameOf(1) }]);
});

it('the other backups are listed and pruned if S3 denies access to one backup', async () => {
  const { s3, store, put } = await bucket();
  for (const day of [1, 2]) await put(day);
  s3.interfere = (call) => call.includes(`/${nameOf(1)}`) && refusal(403, 'AccessDenied');
  expect(await listBackupMetadata(store, null)).toMatchObject([{ name: nameOf(2) }, { unread: nameOf(1) }]);
  expect(await pruneBackups(store, [1, 2].map(nameOf))).toContain('DELETE with 403');
  expect(await store.names()).toEqual([nameOf(1), `${nameOf(1)}.json`]);
  await expect(listBackupMetadata(store, null)).rejects.toThrow('GET with 403');
});

it.each([SMALL.length, LARGE.length])('%i bytes are stored if S3 requires server-side encryption', async (length) => {
  const [plain, encrypting] = [await bucket(), await bucket({ sse: 'aws:kms', sseKmsKeyId: 'alias/backups' })];
  for (const { s3 } of [plain, encrypting])
    s3.requiredHeaders = {
      'x-amz-server-side-encryption': 'aws:kms',
      'x-amz-server-side-encryption-aws-kms-key-id': 'alias/backups',
    };
  await expect(plain.put(1, LARGE.subarray(0, length))).rejects.toThrow('403 AccessDenied');
  await encrypting.put(1, LARGE.subarray(0, length));
  expect(await listBackupMetadata(encrypting.store, null)).toMatchObject([{ fileBytes: length }]);
});

it('many S3 objects are read over few connections, also if the region must be learned first', async () => {
  const { s3, store } = await bucket();
  const names = Array.from({ length: 400 }, (_, at) => String(1000 + at));
  for (const name of names) s3.objects.set(`a/b/${name}`, Buffer.from(name));
  expect(await text(streamBackupFiles(store, names))).toBe(names.map((name) => `4\n${name}0\n`).join(''));
  expect(s3.connections).toBeLessThan(100);
});
