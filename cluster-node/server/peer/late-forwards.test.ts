/** Forwarded writes that have waited on their way between two real transports. */
import { pino } from 'pino';
import { expect, it, onTestFinished, vi } from 'vitest';
import {
  createCertificateAuthority,
  issueCertificate,
  peerLeafRequest,
} from '../../../electron/engine/state/certificates/certificates.ts';
import { freePorts } from '../../../test/fixtures/free-ports.ts';
import { until } from '../../../test/fixtures/until.ts';
import { PEER_PROTOCOL_VERSION } from './codec.ts';
import { LinkFaultFilter } from './link-filter.ts';
import { PeerTransport } from './transport.ts';

const address = '127.0.0.1';
const clusterId = 'c-test0001';
const nothing = () => null;

async function connectedPair() {
  const clock = vi.spyOn(performance, 'now').mockReturnValue(0);
  onTestFinished(() => clock.mockRestore());
  const authority = await createCertificateAuthority(clusterId, Date.now());
  const peers = (await freePorts(2)).map((peerPort, at) => {
    const memberSlot = at + 1;
    return {
      memberSlot,
      nodeId: `n-0000000${memberSlot}`,
      name: `node-${memberSlot}`,
      address,
      peerPort,
      clientPort: 1,
    };
  });
  const abandoned = new Set<number>();
  const heard: string[] = [];
  const open = async (self: (typeof peers)[number]) => {
    const { certificate: cert, key } = await issueCertificate(
      authority,
      peerLeafRequest(self.nodeId, address),
      Date.now(),
    );
    const filter = new LinkFaultFilter(self.memberSlot);
    const greeting = {
      protocolVersion: PEER_PROTOCOL_VERSION,
      clusterId,
      incarnation: '0123456789abcdef',
      syncedUpTo: 0,
    };
    const transport = new PeerTransport({
      hello: { ...self, ...greeting, kind: 'hello', purpose: 'messages' },
      storage: { foundUpTo: 0, votedUpTo: 0 },
      self,
      peers,
      tls: { ca: authority.certificate, cert, key },
      filter,
      logger: pino({ level: 'silent' }),
      isAbandoned: ({ sequence }) => abandoned.has(sequence),
      onMessage: (_, message) => 'request' in message && heard.push(`${message.kind} ${message.request.sequence}`),
      flawOf: nothing,
      flawOfLog: nothing,
      onInbound: nothing,
      onDigest: nothing,
      onMemberCall: nothing,
      onLink: nothing,
      onPlace: nothing,
      onSnapshotConnection: nothing,
      onSuperseded: nothing,
    });
    await transport.open();
    onTestFinished(() => transport.close());
    return { transport, filter };
  };
  const [origin, leader] = await Promise.all(peers.map(open));
  await until('both links', () => origin?.transport.isConnected(2) && leader?.transport.isConnected(1));
  const forward = (sequence: number) => {
    const request = { origin: 1, boot: 1, sequence };
    origin?.transport.send(2, { kind: 'forward', request, value: Uint8Array.of(1), hops: 0 });
  };
  const next = () => until('a message', () => heard.shift());
  return { clock, filter: origin?.filter, abandoned, forward, next };
}

it('a follower does not forward a write to the leader if the write was abandoned while it waited to be sent', async () => {
  const { filter, abandoned, forward, next } = await connectedPair();
  const heal = filter?.add({ links: [{ from: 1, to: 2 }], delayMs: () => 600_000 });
  for (const sequence of [1, 2]) forward(sequence);
  abandoned.add(1);
  heal?.();
  expect(await next()).toBe('forward 2');
});

it('a leader refuses forwarded writes that arrive just after its process stalled, so that the forwarding node decides whether to resend them', async () => {
  const { clock, forward, next } = await connectedPair();
  clock.mockReturnValue(1100);
  forward(1);
  expect(await next()).toBe('forwardRefused 1');
  clock.mockReturnValue(1600);
  forward(1);
  expect(await next()).toBe('forward 1');
});
