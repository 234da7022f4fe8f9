/**
 * How members ask each other about backups: a connection of its own to the peer port, with one line of JSON as the
 * question. The answer is the member's holding or the bytes of a backup, up to the end of the connection.
 */
import { once } from 'node:events';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import type { TLSSocket } from 'node:tls';
import * as z from 'zod';
import { backupNoteSchema } from '../../shared/contract/services/backups.ts';
import type { MemberAddress } from '../../shared/contract/cluster/node-config.ts';
import { connectTls, type TlsTexts } from '../../server/net/current-tls.ts';
import { checkNodeIdentity } from '../../server/peer/identity.ts';
import { BACKUPS_PROTOCOL, releaseOffer } from '../../server/peer/release.ts';
import { type Holding, holdingSchema } from './needs.ts';
import { textOf } from './store.ts';

const ANSWER_MS = 3000;
const STALLED_MS = 60_000;
const MOST_QUESTION_BYTES = 1024;
const MOST_HOLDING_BYTES = 2 * 2 ** 20;
const PIECE_BYTES = 64 * 1024;

const questionSchema = z.union([
  z.object({ name: backupNoteSchema.shape.name }),
  z.object({ lastAtUnixMs: z.number().nullable() }),
]);

type Peer = Pick<MemberAddress, 'nodeId' | 'address' | 'peerPort'>;

export async function* ask(peer: Peer, tls: TlsTexts, question: z.infer<typeof questionSchema>): AsyncIterable<Buffer> {
  const socket = connectTls(tls, {
    host: peer.address,
    port: peer.peerPort,
    // With these, a node of an earlier release finishes the handshake, and logs no refusal.
    ALPNProtocols: [BACKUPS_PROTOCOL, ...releaseOffer.ALPNProtocols],
    minVersion: 'TLSv1.3',
    checkServerIdentity: checkNodeIdentity(peer.nodeId),
  });
  socket.on('error', () => undefined);
  socket.setTimeout('name' in question ? STALLED_MS : ANSWER_MS, () => socket.destroy(new Error('no response')));
  try {
    await once(socket, 'secureConnect');
    if (socket.alpnProtocol !== BACKUPS_PROTOCOL) throw new Error('it runs an earlier release');
    socket.write(`${JSON.stringify(question)}\n`);
    yield* socket;
  } finally {
    socket.destroy();
  }
}

/** null: the member does not answer, or takes no backups. */
export async function holdingOf(peer: Peer, tls: TlsTexts, lastAtUnixMs: number | null): Promise<Holding | null> {
  try {
    return holdingSchema.parse(JSON.parse((await textOf(ask(peer, tls, { lastAtUnixMs }), MOST_HOLDING_BYTES)) ?? ''));
  } catch {
    return null;
  }
}

/** The caller has checked that a member asks. Never rejects. */
export async function answer(
  socket: TLSSocket,
  { folder, holding }: { folder: string; holding: (lastAtUnixMs: number | null) => Holding },
): Promise<void> {
  socket.setTimeout(STALLED_MS);
  try {
    let line = '';
    for await (const chunk of socket.iterator({ destroyOnReturn: false })) {
      line += String(chunk);
      if (line.endsWith('\n') || line.length > MOST_QUESTION_BYTES) break;
    }
    const question = questionSchema.parse(JSON.parse(line));
    if ('name' in question) await sendFile(socket, join(folder, question.name));
    else socket.write(JSON.stringify(holding(question.lastAtUnixMs)));
    socket.resume().end();
  } catch {
    socket.destroy();
  }
}

/** Through one buffer, because fresh ones would make the node collect garbage. The receiver sets the pace. */
async function sendFile(socket: TLSSocket, path: string): Promise<void> {
  const file = await open(path, 'r');
  try {
    const buffer = Buffer.allocUnsafeSlow(PIECE_BYTES);
    for (let { bytesRead } = await file.read(buffer); bytesRead > 0; { bytesRead } = await file.read(buffer))
      await written(socket, buffer.subarray(0, bytesRead));
  } finally {
    await file.close();
  }
}

/** Resolves when the memory of `bytes` may be used again. */
export function written(to: NodeJS.WritableStream, bytes: Uint8Array): Promise<void> {
  return new Promise((resolve, reject) => void to.write(bytes, (error) => (error ? reject(error) : resolve())));
}
