/** A node's side of the sender's socket, with a stand-in for the sender. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { temporaryDisk } from '../../../test/fixtures/temporary-disk.ts';
import { BACKUP_SENDER_SOCKET_VARIABLE } from '../../shared/contract/services/backup-jobs.ts';
import { sendToBackupDestination } from './sender.ts';

async function sendWithAnswer(answer: string, signal: AbortSignal) {
  const folder = temporaryDisk();
  const path = join(folder, 'sender');
  const server = createServer((socket) => socket.once('data', () => socket.end(answer))).listen(path);
  vi.stubEnv(BACKUP_SENDER_SOCKET_VARIABLE, path);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    server.close();
  });
  await once(server, 'listening');
  const store = { kind: 'folder', path: folder } as const;
  const keep = { hours: 0, days: 0, weeks: 0 };
  return sendToBackupDestination(
    { kind: 'send', folder, keepFreeBytes: 0, clusterId: 'c-test0001', notes: [], store, keep },
    { timeoutMs: 60_000, signal },
  );
}

it('sending a backup returns the result of the sender process', async ({ signal }) => {
  const sent = { printed: '', isOnOwnDisk: true };
  expect(await sendWithAnswer(JSON.stringify(sent), signal)).toEqual(sent);
});

it('sending a backup fails if the sender process reports a failure', async ({ signal }) => {
  await expect(sendWithAnswer('{"reason":"the share is full"}', signal)).rejects.toThrow('the share is full');
});

it('sending a backup fails if the sender process ends without an answer', async ({ signal }) => {
  await expect(sendWithAnswer('', signal)).rejects.toThrow('does not work (no response)');
});
