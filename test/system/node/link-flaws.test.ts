/** A peer link reports why it fails. */
import { connect, createServer, type Server, type Socket } from 'node:net';
import tls from 'node:tls';
import { afterEach, beforeAll, expect, test } from 'vitest';
import type { LinkProblem } from '../../../cluster-node/shared/contract/cluster/link-problems.ts';
import {
  encodePeerFrame,
  type PeerFrame,
  type HelloFrame,
  PEER_PROTOCOL_VERSION,
} from '../../../cluster-node/server/peer/codec.ts';
import { OutboundLink } from '../../../cluster-node/server/peer/outbound-link.ts';
import { whyHandshakeStalls } from '../../../cluster-node/server/peer/small-packets.ts';
import { ReportedLogLength } from '../../../cluster-node/server/peer/reported-log-length.ts';
import {
  createCertificateAuthority,
  issueCertificate,
  peerLeafRequest,
} from '../../../electron/engine/state/certificates/certificates.ts';

const host = '127.0.0.1';
const YEAR_MS = 365 * 86_400_000;
const hello: HelloFrame = {
  kind: 'hello',
  protocolVersion: PEER_PROTOCOL_VERSION,
  clusterId: 'c-test0001',
  nodeId: 'n-peer0001',
  memberSlot: 2,
  address: host,
  peerPort: 1,
  purpose: 'messages',
  incarnation: '0123456789abcdef',
  syncedUpTo: 0,
};

let authority: Awaited<ReturnType<typeof createCertificateAuthority>>;
beforeAll(async () => {
  authority = await createCertificateAuthority(hello.clusterId, Date.now());
});

const opened: { close(): unknown }[] = [];
afterEach(() => {
  for (const one of opened.splice(0)) one.close();
});

async function listening(server: Server): Promise<number> {
  opened.push(server);
  server.on('connection', (socket: Socket) => opened.push({ close: () => socket.destroy() }));
  await new Promise<void>((resolve) => server.listen(0, host, resolve));
  const address = server.address();
  return typeof address === 'object' && address !== null ? address.port : 0;
}

async function keysOf({ nodeId = hello.nodeId, signer = authority, atUnixMs = Date.now() } = {}) {
  const { certificate, key } = await issueCertificate(signer, peerLeafRequest(nodeId, host), atUnixMs);
  return { ca: authority.certificate, cert: certificate, key };
}

const peerWith = async (keys: ReturnType<typeof keysOf>, answer: PeerFrame = hello) =>
  listening(
    tls.createServer(await keys, (socket) => socket.on('error', () => undefined).write(encodePeerFrame(answer))),
  );

async function flawAt(peerPort: number, flawOfData: string | null = null): Promise<LinkProblem> {
  const keys = await keysOf({ nodeId: 'n-self0001' });
  return await new Promise((onFlaw) => {
    const link = new OutboundLink({
      length: new ReportedLogLength({ foundUpTo: 0, votedUpTo: 0 }),
      peer: { memberSlot: 2, nodeId: hello.nodeId, name: 'node-2', address: host, clientPort: 1, peerPort },
      hello: { ...hello, nodeId: 'n-self0001', memberSlot: 1 },
      flawOf: () => flawOfData,
      tls: keys,
      onUp: () => undefined,
      onDown: () => undefined,
      onFailure: () => undefined,
      onFlaw,
    });
    opened.push(link);
    link.open();
  });
}

test('a failed TLS handshake with a peer is reported with its cause, such as a foreign CA, a wrong node or a certificate not yet valid', async () => {
  const signer = await createCertificateAuthority('c-other001', Date.now());
  expect({
    foreign: await flawAt(await peerWith(keysOf({ signer }))),
    early: await flawAt(await peerWith(keysOf({ atUnixMs: Date.now() + YEAR_MS }))),
    otherNode: await flawAt(await peerWith(keysOf({ nodeId: 'n-other001' }))),
    otherCluster: await flawAt(await peerWith(keysOf(), { ...hello, clusterId: 'c-other001' })),
    otherDisk: await flawAt(await peerWith(keysOf()), 'it has another disk'),
    refusing: await flawAt(await peerWith(keysOf(), { kind: 'refused', reason: 'any' })),
  }).toEqual({
    foreign: 'certificate',
    early: 'notYetValid',
    otherNode: 'identity',
    otherCluster: 'identity',
    otherDisk: 'data',
    refusing: 'refusedByPeer',
  });
});

test('a network path that drops large packets is distinguished from a frozen peer', async () => {
  const port = await peerWith(keysOf());
  const narrow = createServer({ allowHalfOpen: true }, (near) => {
    const far = connect({ host, port, allowHalfOpen: true });
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      from.on('data', (chunk) => chunk.length <= 500 && to.write(chunk));
      from.on('end', () => to.end()).on('error', () => to.destroy());
    }
  });
  const frozen = await listening(createServer({ allowHalfOpen: true, pauseOnConnect: true }));
  const narrowPort = await listening(narrow);
  expect(await Promise.all([flawAt(narrowPort), whyHandshakeStalls({ host, port: frozen })])).toEqual([
    'largePackets',
    'unread',
  ]);
}, 60_000);
