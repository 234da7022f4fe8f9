/** Answers that a working S3 does not give. `npm run bench -- site-lost` uses a real one. */
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { backupNoteSchema } from '../contract/backups.ts';
import { S3Store } from './s3-store.ts';
import { putBackup, sizeOf } from './store.ts';

async function storeAnswering(answer: RequestListener): Promise<S3Store> {
  const server = createServer(answer).listen(0, '127.0.0.1');
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/bucket/a/b`;
  return new S3Store({ kind: 's3', url, region: 'eu', accessKey: 'id', secretKey: 'hush' });
}

it('lists all pages below its prefix', async () => {
  const store = await storeAnswering((request, response) => {
    const query = new URLSearchParams(request.url?.split('?')[1]);
    const token = query.get('continuation-token');
    const more = '<IsTruncated>true</IsTruncated><NextContinuationToken>x&amp;y+=</NextContinuationToken>';
    const key = `<Key>${query.get('prefix')}${token ?? 'first'}</Key>`;
    response.end(`<ListBucketResult>${key}${token === null ? more : ''}</ListBucketResult>`);
  });
  expect(await store.names()).toEqual(['first', 'x&y+=']);
});

it.each([
  [403, '<Code>AccessDenied</Code><Message>signature 0123</Message>', /answers GET with 403 AccessDenied$/],
  [301, '', /answers GET with 301$/],
  [200, '<html>Welcome</html>', /does not answer like S3$/],
])('fails on status %i with %s', async (status, body, reason) => {
  const store = await storeAnswering((_, response) => response.writeHead(status, { location: '/other' }).end(body));
  await expect(store.names()).rejects.toThrow(reason);
});

it('deletes a backup that comes back changed, and writes no note of it', async () => {
  const calls: string[] = [];
  const store = await storeAnswering((request, response) => {
    calls.push(`${request.method} ${request.url}`);
    request.resume().on('end', () => response.end(request.method === 'GET' ? 'other bytes' : ''));
  });
  const bytes = [Buffer.from('the backup')];
  const name = 'a.c-test0001.20261102T000000.000Z.backup';
  const about = { clusterName: 'a', clusterId: 'c-test0001', nodeName: 'n', createdAtUnixMs: 0, isEncrypted: false };
  const note = backupNoteSchema.parse({ ...about, ...(await sizeOf(bytes)), name, revision: 1, snapshotBytes: 1 });
  await expect(putBackup(store, note, bytes)).rejects.toThrow('another SHA-256');
  expect(calls).toEqual(['PUT', 'GET', 'DELETE'].map((method) => `${method} /bucket/a/b/${name}`));
});
