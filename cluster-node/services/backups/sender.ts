/**
 * Sends backups and archived segments to the destination. A node's sandbox must not contain a share: it would keep a
 * replaced mount, and could not be set up while the server is dead. So in the `system` installation mode the node
 * connects to a socket, for which systemd starts `synod-node send` with the host's present mounts. The request is the
 * job's input, and the answer is JSON.
 */
import { once } from 'node:events';
import { connect, Socket } from 'node:net';
import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import * as z from 'zod';
import {
  type BackupJob,
  backupJobSchema,
  type BackupJobOf,
  encodeBackupJob,
  BACKUP_SENDER_SOCKET_VARIABLE,
} from '../../shared/contract/services/backup-jobs.ts';
import { writeAndWait } from './exchange.ts';
import { splitOffFirstLine, readToEndMarker, withEndMarker } from './job-input.ts';
import { isOnLocalDisk } from './mounts.ts';
import { MAX_BACKUP_JOB_MS } from './job-limits.ts';
import { type BackupJobLimits, spawnBackupJob, backupJobTimeoutError } from './run-job.ts';
import type { ByteChunks } from './store.ts';

const LAST_WORD_MS = 2000;

const sentSchema = z.object({ printed: z.string(), isOnOwnDisk: z.boolean() });
type Sent = z.infer<typeof sentSchema>;
const answerSchema = z.union([sentSchema, z.object({ reason: z.string() })]);

const STORE_JOBS = ['send', 'sendPiece', 'findEnds', 'checkChain'] as const;
type StoreJob = BackupJobOf<(typeof STORE_JOBS)[number]>;
const isStoreJob = (job: BackupJob): job is StoreJob => STORE_JOBS.some((kind) => kind === job.kind);

/** `segment`: the bytes for `sendPiece`; a chunk needs to be valid only until the next is requested. Rejects with the reason. */
export async function sendToBackupDestination(
  job: StoreJob,
  limits: BackupJobLimits,
  segment?: ByteChunks,
): Promise<Sent> {
  const path = process.env[BACKUP_SENDER_SOCKET_VARIABLE];
  if (path === undefined || job.store.kind !== 'folder') return sendFromHere(job, limits, segment);
  const late = AbortSignal.timeout(Math.ceil(limits.timeoutMs));
  const socket = connect({ path, signal: AbortSignal.any([limits.signal, late]) });
  socket.write(encodeBackupJob(job));
  let unread: Error | undefined;
  const feed = async () => {
    for await (const chunk of segment ? withEndMarker(segment) : []) await writeAndWait(socket, chunk);
  };
  feed().catch((error: Error) => {
    // If the socket is no longer writable, the sender has ended the connection, and its answer says why.
    if (socket.writable) socket.destroy((unread = error));
  });
  const answer = await text(socket)
    .then((json) => answerSchema.parse(JSON.parse(json)))
    .catch(({ code = 'no response' }: NodeJS.ErrnoException) => {
      if (late.aborted) throw backupJobTimeoutError(limits.timeoutMs);
      throw (
        unread ??
        new Error(
          `the sender at ${path} does not work (${code}); apply the cluster's plan, and if the plan is empty, see \`journalctl -u 'synod_send-*'\``,
        )
      );
    });
  if ('reason' in answer) throw new Error(answer.reason);
  return answer;
}

async function sendFromHere(job: StoreJob, limits: BackupJobLimits, segment: ByteChunks | undefined): Promise<Sent> {
  const { store } = job;
  return {
    isOnOwnDisk:
      (job.kind === 'send' || (job.kind === 'checkChain' && job.checksMount)) &&
      store.kind === 'folder' &&
      (await isOnLocalDisk(store.path, { dataDir: job.folder, signal: limits.signal })),
    printed: await spawnBackupJob(job, { ...limits, ...(segment && { input: withEndMarker(segment) }) }),
  };
}

/** `synod-node send`. Standard input is the connection, and the job ends when the node closes it. */
export async function runBackupSender(): Promise<number> {
  const socket = new Socket({ fd: 0 });
  const closed = new AbortController();
  socket.on('close', () => closed.abort());
  // The node reports a broken connection.
  socket.on('error', () => undefined);
  const { line, rest } = await splitOffFirstLine(chunksOf(socket));
  const job = backupJobSchema.parse(JSON.parse(line));
  if (!isStoreJob(job) || job.store.kind !== 'folder') throw new Error('this only sends backups to a directory');
  const limits = { timeoutMs: MAX_BACKUP_JOB_MS, signal: closed.signal };
  const answer = await sendFromHere(job, limits, job.kind === 'sendPiece' ? readToEndMarker(rest) : undefined).catch(
    ({ message }: Error) => ({ reason: message }),
  );
  if (closed.signal.aborted) return 0;
  await writeAndWait(socket, Buffer.from(JSON.stringify(answer)));
  // End the connection explicitly: systemd holds it open for as long as a process hangs in the mount.
  await once(socket.end(), 'finish');
  // Keep reading for a while, or a node that is still writing would get an error instead of the answer.
  socket.unpipe().resume();
  await sleep(LAST_WORD_MS, null, { signal: closed.signal }).catch(() => undefined);
  return 0;
}

/** The socket goes on reading after the last chunk that is asked for, so its end is noticed. */
function chunksOf(socket: Socket): AsyncIterable<Buffer> {
  const chunks = new PassThrough();
  socket.on('close', () => chunks.end());
  return socket.pipe(chunks, { end: false }).iterator({ destroyOnReturn: false });
}
