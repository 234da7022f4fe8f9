import { once } from 'node:events';
import tls from 'node:tls';
import { pino } from 'pino';
import { expect, it, onTestFinished } from 'vitest';
import {
  createCertificateAuthority,
  issueCertificate,
  peerLeafRequest,
} from '../../../electron/engine/state/certificates/certificates.ts';
import { freePorts } from '../../../test/fixtures/free-ports.ts';
import { encodePeerFrame, type HelloFrame, PEER_PROTOCOL_VERSION } from './codec.ts';
import { LinkFaultFilter } from './link-filter.ts';
import { PeerTransport } from './transport.ts';

const address = '127.0.0.1';
const clusterId = 'c-test0001';
const LATER = `${clusterId}/2/1766745000000`;

it('a node believes that its cluster was superseded by a later restore or recovery if a member says so, but not if a removed node does', async () => {
  const authority = await createCertificateAuthority(clusterId, Date.now());
  const keysOf = async (nodeId: string) => {
    const { certificate: cert, key } = await issueCertificate(authority, peerLeafRequest(nodeId, address), Date.now());
    return { ca: authority.certificate, cert, key };
  };
  const ports = await freePorts(3);
  const nodeAt = (memberSlot: number) => {
    const peerPort = ports[memberSlot - 1] ?? 0;
    return {
      memberSlot,
      nodeId: `n-0000000${memberSlot}`,
      name: `node-${memberSlot}`,
      address,
      peerPort,
      clientPort: 1,
    };
  };
  const [self, member, removed] = [nodeAt(1), nodeAt(2), nodeAt(3)];
  const helloOf = (node: typeof self, generationId: string): HelloFrame => ({
    ...node,
    kind: 'hello',
    protocolVersion: PEER_PROTOCOL_VERSION,
    clusterId: generationId,
    purpose: 'messages',
    incarnation: '0123456789abcdef',
    syncedUpTo: 0,
  });
  const heard: string[] = [];
  let hasServed = false;
  const nothing = () => null;
  const transport = new PeerTransport({
    hello: helloOf(self, `${clusterId}/2/1`),
    storage: { foundUpTo: 0, votedUpTo: 0 },
    onInbound: () => undefined,
    self,
    peers: [member, removed],
    tls: await keysOf(self.nodeId),
    filter: new LinkFaultFilter(self.memberSlot),
    logger: pino({ level: 'silent' }),
    flawOf: nothing,
    flawOfLog: nothing,
    onMessage: nothing,
    onDigest: nothing,
    onMemberCall: nothing,
    onLink: nothing,
    onPlace: nothing,
    onSnapshotConnection: nothing,
    onSuperseded: (generationId) => heard.push(generationId),
    hasServed: () => hasServed,
  });
  transport.reach([member]);
  await transport.open();
  onTestFinished(() => transport.close());
  /** Returns whether the answer names this node's generation. */
  const sayHello = async (node: typeof self, generationId = LATER) => {
    const route = { host: address, port: self.peerPort, checkServerIdentity: () => undefined };
    const socket = tls.connect({ ...route, ...(await keysOf(node.nodeId)) });
    const answer: Buffer[] = [];
    socket.on('data', (bytes: Buffer) => answer.push(bytes)).write(encodePeerFrame(helloOf(node, generationId)));
    await once(socket, 'close');
    return Buffer.concat(answer).includes(encodePeerFrame(helloOf(self, `${clusterId}/2/1`)));
  };
  expect(await sayHello(removed, clusterId)).toBe(false);
  hasServed = true;
  expect(await sayHello(removed, clusterId)).toBe(true);
  await sayHello(removed);
  expect(heard).toEqual([]);
  await sayHello(member);
  expect(heard).toEqual([LATER]);
});
