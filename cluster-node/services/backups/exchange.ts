/**
 * How members ask each other about backups: a connection of its own to the peer port, with one line of JSON as the
 * request. The answer is the member's inventory or the bytes of a backup, up to the end of the connection.
 */
import { once } from 'node:events';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import type { TLSSocket } from 'node:tls';
import * as z from 'zod';
import { startConnectTimeout } from '../../shared/basics/name-lookup.ts';
import { backupMetadataSchema } from '../../shared/contract/services/backups.ts';
import type { MemberAddress } from '../../shared/contract/cluster/node-config.ts';
import { connectTls, type TlsPems } from '../../server/net/current-tls.ts';
import { checkNodeIdentity } from '../../server/peer/identity.ts';
import { BACKUPS_ALPN_PROTOCOL } from '../../server/peer/release.ts';
import { type BackupInventory, backupInventorySchema } from './needs.ts';
import { readBoundedText } from './store.ts';

const ANSWER_MS = 3000;
const STALLED_MS = 60_000;
const MAX_QUESTION_BYTES = 1024;
const MAX_HOLDING_BYTES = 2 * 2 ** 20;
const CHUNK_BYTES = 64 * 1024;

const questionSchema = z.union([
  z.object({ name: backupMetadataSchema.shape.name }),
  z.object({ lastAtUnixMs: z.number().nullable() }),
]);

type Peer = Pick<MemberAddress, 'nodeId' | 'address' | 'peerPort'>;

export async function* requestPeerBackupData(
  peer: Peer,
  tls: TlsPems,
  question: z.infer<typeof questionSchema>,
): AsyncIterable<Buffer> {
  const socket = connectTls(tls, {
    host: peer.address,
    port: peer.peerPort,
    ALPNProtocols: [BACKUPS_ALPN_PROTOCOL],
    minVersion: 'TLSv1.3',
    checkServerIdentity: checkNodeIdentity(peer.nodeId),
  });
  socket.on('error', () => undefined);
  const limitMs = 'name' in question ? STALLED_MS : ANSWER_MS;
  const giveUp = () => socket.destroy(new Error('no response'));
  const connecting = startConnectTimeout(socket, limitMs, giveUp);
  try {
    await once(socket.once('connect', connecting.progress), 'secureConnect').finally(connecting.stop);
    socket.setTimeout(limitMs, giveUp);
    socket.write(`${JSON.stringify(question)}\n`);
    yield* socket;
  } finally {
    socket.destroy();
  }
}

/** null: the member does not answer, or takes no backups. */
export async function fetchBackupInventory(
  peer: Peer,
  tls: TlsPems,
  lastAtUnixMs: number | null,
): Promise<BackupInventory | null> {
  try {
    return backupInventorySchema.parse(
      JSON.parse((await readBoundedText(requestPeerBackupData(peer, tls, { lastAtUnixMs }), MAX_HOLDING_BYTES)) ?? ''),
    );
  } catch {
    return null;
  }
}

/** The caller has checked that a member asks. Never rejects. */
export async function serveBackupRequest(
  socket: TLSSocket,
  { folder, holding }: { folder: string; holding: (lastAtUnixMs: number | null) => BackupInventory },
): Promise<void> {
  socket.setTimeout(STALLED_MS);
  try {
    let line = '';
    for await (const chunk of socket.iterator({ destroyOnReturn: false })) {
      line += String(chunk);
      if (line.endsWith('\n') || line.length > MAX_QUESTION_BYTES) break;
    }
    const question = questionSchema.parse(JSON.parse(line));
    if ('name' in question) await sendFile(socket, join(folder, question.name));
    else socket.write(JSON.stringify(holding(question.lastAtUnixMs)));
    socket.resume().end();
  } catch {
    socket.destroy();
  }
}

/** Reuses one buffer, because new buffers would cause garbage collection. The receiver sets the pace. */
async function sendFile(socket: TLSSocket, path: string): Promise<void> {
  await using file = await open(path, 'r');
  const buffer = Buffer.allocUnsafeSlow(CHUNK_BYTES);
  for (let { bytesRead } = await file.read(buffer); bytesRead > 0; { bytesRead } = await file.read(buffer))
    await writeAndWait(socket, buffer.subarray(0, bytesRead));
}

/** Resolves when the memory of `bytes` may be used again. */
export function writeAndWait(to: NodeJS.WritableStream, bytes: Uint8Array): Promise<void> {
  return new Promise((resolve, reject) => void to.write(bytes, (error) => (error ? reject(error) : resolve())));
}
