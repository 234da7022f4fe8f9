/** Silent connections to the peer port must not use up the node's file descriptors. */
import { connect } from 'node:net';
import tls from 'node:tls';
import { afterEach, expect, test, vi } from 'vitest';
import type { MemberAddress } from '../../../cluster-node/shared/contract/cluster/node-config.ts';
import {
  decodePeerFrame,
  encodePeerFrame,
  type HelloFrame,
  PEER_PROTOCOL_VERSION,
} from '../../../cluster-node/server/peer/codec.ts';
import { FrameSplitter } from '../../../cluster-node/server/peer/frame-splitter.ts';
import type { PeerTls } from '../../../cluster-node/server/peer/identity.ts';
import { InboundPeerServer } from '../../../cluster-node/server/peer/inbound-server.ts';
import {
  createCertificateAuthority,
  issueCertificate,
  peerLeafRequest,
} from '../../../electron/engine/state/certificates/certificates.ts';
import { freePorts } from '../../fixtures/free-ports.ts';
import { until } from '../../fixtures/until.ts';

vi.setConfig({ testTimeout: 30_000 });
const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).reverse()) await close();
});

const nodeIds = ['n-test0001', 'n-test0002'] as const;
const helloOf = (memberSlot: 1 | 2): HelloFrame => ({
  kind: 'hello',
  protocolVersion: PEER_PROTOCOL_VERSION,
  clusterId: 'c-test0001',
  nodeId: nodeIds[memberSlot - 1] as string,
  memberSlot,
  purpose: 'messages',
  address: '127.0.0.1',
  peerPort: 1,
  incarnation: '0123456789abcdef',
  syncedUpTo: 0,
});

async function open(): Promise<{ port: number; ofPeer: PeerTls; refusals: string[] }> {
  const [port = 0] = await freePorts(1);
  const authority = await createCertificateAuthority('c-test0001', Date.now());
  const [own, ofPeer] = await Promise.all(
    nodeIds.map(async (nodeId): Promise<PeerTls> => {
      const { certificate, key } = await issueCertificate(authority, peerLeafRequest(nodeId, '127.0.0.1'), Date.now());
      return { ca: authority.certificate, cert: certificate, key };
    }),
  );
  const peer: MemberAddress = {
    memberSlot: 2,
    nodeId: nodeIds[1],
    name: 'node-2',
    address: '127.0.0.1',
    peerPort: 1,
    clientPort: 2,
  };
  const refusals: string[] = [];
  const server = new InboundPeerServer({
    hello: helloOf(1),
    knownAs: ({ nodeId }) => (nodeId === peer.nodeId ? peer : 'not known'),
    tls: own as PeerTls,
    onWelcome: () => undefined,
    onMessage: () => {},
    onSnapshotConnection: (_from, socket) => socket.destroy(),
    flawOf: () => null,
    flawOfLog: () => null,
    onRefused: (_remote, reason) => refusals.push(reason),
  });
  await server.listen({ host: '127.0.0.1', port });
  closing.push(() => server.close());
  return { port, ofPeer: ofPeer as PeerTls, refusals };
}

test('the peer port keeps at most 64 of 300 connections that send nothing, closes them after 4 s, and still admits a peer', async () => {
  const { port, ofPeer, refusals } = await open();
  const silent = Array.from({ length: 300 }, () =>
    connect(port, '127.0.0.1')
      .on('error', () => {})
      .resume(),
  );
  closing.push(() => silent.forEach((socket) => socket.destroy()));
  await until('the end of all but 64', () => silent.filter((socket) => socket.closed).length >= 236);

  const peer = tls.connect({ host: '127.0.0.1', port, ...ofPeer, checkServerIdentity: () => undefined });
  closing.push(() => peer.destroy());
  let answers = 0;
  const splitter = new FrameSplitter();
  peer.on('data', (chunk: Buffer) => {
    for (const body of splitter.push(chunk)) answers += decodePeerFrame(body).kind === 'refused' ? NaN : 1;
  });
  peer.write(encodePeerFrame(helloOf(2)));
  const pings = setInterval(() => peer.write(encodePeerFrame({ kind: 'ping', syncedUpTo: 0 })), 500);
  closing.push(() => clearInterval(pings));
  await until('the hello', () => answers >= 1);

  await until('the end of all', () => silent.every((socket) => socket.closed));
  expect(refusals).toContain('more than 64 at once');
  expect(refusals).toContain('it did not show who it is within 4 s');
  expect(refusals).toHaveLength(300);
  const before = answers;
  await until('a pong after that', () => answers > before);
});
