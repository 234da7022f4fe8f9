/**
 * Sends backups to the store. A node's sandbox must not contain a share: it would keep a replaced mount, and could not
 * be set up while the server is dead. So in the system place the node connects to a socket, for which systemd starts
 * `synod-node send` with the host's present mounts. The question is the job's line, and the answer is JSON.
 */
import { once } from 'node:events';
import { connect, Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import * as z from 'zod';
import { backupJobSchema, type JobOf, jobLine, SENDER_VARIABLE } from '../contract/backup-jobs.ts';
import { written } from './exchange.ts';
import { isOnOwnDisk } from './mounts.ts';
import { type JobLimits, MOST_JOB_MS, runJob, tookTooLong } from './run-job.ts';

const sentSchema = z.object({ printed: z.string(), isOnOwnDisk: z.boolean() });
type Sent = z.infer<typeof sentSchema>;
const answerSchema = z.union([sentSchema, z.object({ reason: z.string() })]);

/** Rejects with the reason. */
export async function sendBackups(job: JobOf<'send'>, limits: JobLimits): Promise<Sent> {
  const path = process.env[SENDER_VARIABLE];
  if (path === undefined || job.store.kind !== 'folder') return sendFromHere(job, limits);
  const late = AbortSignal.timeout(Math.ceil(limits.timeoutMs));
  const socket = connect({ path, signal: AbortSignal.any([limits.signal, late]) });
  socket.write(jobLine(job));
  const answer = await text(socket)
    .then((json) => answerSchema.parse(JSON.parse(json)))
    .catch(({ code = 'no answer' }: NodeJS.ErrnoException) => {
      if (late.aborted) throw tookTooLong(limits.timeoutMs);
      throw new Error(
        `the sender at ${path} does not work (${code}); apply the cluster's plan, and if that is empty, see \`journalctl -u 'synod_send-*'\``,
      );
    });
  if ('reason' in answer) throw new Error(answer.reason);
  return answer;
}

async function sendFromHere(job: JobOf<'send'>, limits: JobLimits): Promise<Sent> {
  const { store, folder } = job;
  return {
    isOnOwnDisk: store.kind === 'folder' && (await isOnOwnDisk(store.path, { dataDir: folder, signal: limits.signal })),
    printed: await runJob(job, limits),
  };
}

/** `synod-node send`. Standard input is the connection, and the job ends when the node closes it. */
export async function runSender(): Promise<number> {
  const socket = new Socket({ fd: 0 });
  const closed = new AbortController();
  socket.on('close', () => closed.abort());
  const [line] = await once(createInterface(socket), 'line');
  const job = backupJobSchema.parse(JSON.parse(line));
  if (job.kind !== 'send' || job.store.kind !== 'folder') throw new Error('this only sends backups to a folder');
  const limits = { timeoutMs: MOST_JOB_MS, signal: closed.signal };
  const answer = await sendFromHere(job, limits).catch(({ message }: Error) => ({ reason: message }));
  if (closed.signal.aborted) return 0;
  await written(socket, Buffer.from(JSON.stringify(answer)));
  // systemd holds the connection open for as long as a process hangs in the mount.
  await once(socket.end(), 'finish');
  return 0;
}
