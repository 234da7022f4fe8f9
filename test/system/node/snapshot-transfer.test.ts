/** Transfers a snapshot between two nodes over real TLS. The snapshot file is held in memory. */
import { createHash, randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import { afterEach, expect, test, vi } from 'vitest';
import type { MemberAddress } from '../../../cluster-node/shared/contract/cluster/node-config.ts';
import { type HelloFrame, PEER_PROTOCOL_VERSION } from '../../../cluster-node/server/peer/codec.ts';
import type { PeerTls } from '../../../cluster-node/server/peer/identity.ts';
import { InboundPeerServer } from '../../../cluster-node/server/peer/inbound-server.ts';
import {
  fetchSnapshot,
  SnapshotFetchError,
  type SnapshotSink,
} from '../../../cluster-node/server/peer/snapshot-client.ts';
import { type SnapshotFile, serveSnapshot } from '../../../cluster-node/server/peer/snapshot-server.ts';
import {
  createCertificateAuthority,
  issueCertificate,
  peerLeafRequest,
} from '../../../electron/engine/state/certificates/certificates.ts';
import { freePorts } from '../../fixtures/free-ports.ts';

vi.setConfig({ testTimeout: 30_000 });
const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).reverse()) await close();
});

const addressOf = (memberSlot: number, peerPort: number): MemberAddress => ({
  memberSlot,
  nodeId: `n-test000${memberSlot}`,
  name: `node-${memberSlot}`,
  address: '127.0.0.1',
  peerPort,
  clientPort: 1,
});

function helloOf({ nodeId, memberSlot, address, peerPort }: MemberAddress): HelloFrame {
  const fixed = { kind: 'hello', protocolVersion: PEER_PROTOCOL_VERSION, purpose: 'messages' } as const;
  const owner = { clusterId: 'c-test0001', incarnation: '0123456789abcdef', syncedUpTo: 0 };
  return { ...fixed, ...owner, nodeId, memberSlot, address, peerPort };
}

/** A server with a file of so many random bytes, and everything that a client needs. */
async function open(bytes: Buffer, onSocket: (socket: Socket) => void = () => {}) {
  const [port = 0] = await freePorts(1);
  const authority = await createCertificateAuthority('c-test0001', Date.now());
  const [serving, asking] = [addressOf(1, port), addressOf(2, 1)];
  const tlsOf = async ({ nodeId }: MemberAddress): Promise<PeerTls> => {
    const { certificate, key } = await issueCertificate(authority, peerLeafRequest(nodeId, '127.0.0.1'), Date.now());
    return { ca: authority.certificate, cert: certificate, key };
  };
  const file: SnapshotFile = {
    slot: 700,
    sha256: createHash('sha256').update(bytes).digest('hex'),
    fileBytes: bytes.length,
    read: async (offset, length) => bytes.subarray(offset, offset + length),
    close: async () => {},
  };
  const server = new InboundPeerServer({
    hello: helloOf(serving),
    knownAs: () => asking,
    flawOf: () => null,
    flawOfLog: () => null,
    tls: await tlsOf(serving),
    onWelcome: () => undefined,
    onMessage: () => {},
    onSnapshotConnection: (_from, socket) => {
      onSocket(socket);
      void serveSnapshot(
        socket,
        async (maxSlot) => (file.slot <= (maxSlot ?? file.slot) ? file : null),
        () => {},
      );
    },
    onRefused: () => {},
  });
  await server.listen({ host: '127.0.0.1', port });
  closing.push(() => server.close());
  const tls = await tlsOf(asking);
  const { signal } = new AbortController();
  const fetch = (sink: SnapshotSink, minSlot = 1, maxSlot: number | null = null) =>
    fetchSnapshot({ peer: serving, hello: helloOf(asking), tls, minSlot, maxSlot, sink, signal });
  return { file, fetch };
}

class MemorySink implements SnapshotSink {
  kept: Buffer[] = [];
  keptOf = '';
  beganAt: number[] = [];
  isFinished = false;
  timesLeft = 0;

  async begin({ sha256 }: { sha256: string }): Promise<number> {
    if (sha256 !== this.keptOf) this.kept = [];
    this.keptOf = sha256;
    const offset = Buffer.concat(this.kept).length;
    this.beganAt.push(offset);
    return offset;
  }

  async append(parts: readonly Uint8Array[]): Promise<void> {
    this.kept.push(Buffer.concat(parts));
  }

  async finish(): Promise<void> {
    this.isFinished = true;
  }

  async leave(): Promise<void> {
    this.timesLeft += 1;
  }
}

test('a snapshot fetched from a peer arrives byte for byte', async () => {
  const bytes = randomBytes(5_000_001);
  const { fetch } = await open(bytes);
  const sink = new MemorySink();
  expect(await fetch(sink)).toBe(700);
  expect(sink.isFinished).toBe(true);
  expect(Buffer.concat(sink.kept).equals(bytes)).toBe(true);
});

test('an interrupted snapshot transfer resumes where it stopped', async () => {
  const bytes = randomBytes(4_000_000);
  const cut: Socket[] = [];
  const { file, fetch } = await open(bytes, (socket) => cut.push(socket));
  const read = file.read.bind(file);
  // Otherwise all of it could be on its way before the cut.
  file.read = (offset, length) =>
    cut.length === 1 && offset > 2_000_000 ? new Promise(() => {}) : read(offset, length);
  const sink = new MemorySink();
  const append = sink.append.bind(sink);
  sink.append = async (chunk) => {
    await append(chunk);
    if (cut.length === 1 && Buffer.concat(sink.kept).length > 1_000_000) cut[0]?.destroy();
  };
  await expect(fetch(sink)).rejects.toThrow(SnapshotFetchError);
  expect(await fetch(sink)).toBe(700);
  expect(sink.timesLeft).toBe(1);
  expect(sink.beganAt[0]).toBe(0);
  expect(sink.beganAt[1]).toBeGreaterThan(1_000_000);
  expect(Buffer.concat(sink.kept).equals(bytes)).toBe(true);
});

test('a snapshot transfer discards the partial data of a different snapshot', async () => {
  const bytes = randomBytes(300_000);
  const { fetch } = await open(bytes);
  const sink = new MemorySink();
  sink.keptOf = 'a'.repeat(64);
  sink.kept = [randomBytes(1000)];
  await fetch(sink);
  expect(sink.beganAt).toEqual([0]);
  expect(Buffer.concat(sink.kept).equals(bytes)).toBe(true);
});

test('a snapshot fetch fails with the reason if the peer has no snapshot that is new enough', async () => {
  const { fetch } = await open(randomBytes(10));
  const failure = /no snapshot from node-1 \(127\.0\.0\.1:\d+\): the newest snapshot here is of slot 700/;
  await expect(fetch(new MemorySink(), 701)).rejects.toThrow(failure);
});

test("a snapshot fetch with an upper slot limit gets the peer's snapshot within that limit, and never a newer one", async () => {
  const { fetch } = await open(randomBytes(10));
  expect(await fetch(new MemorySink(), 700, 700)).toBe(700);
  await expect(fetch(new MemorySink(), 600, 600)).rejects.toThrow('no snapshot up to slot 600 is here');
});
