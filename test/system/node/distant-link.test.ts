/** A connection to a peer takes three round trips: TCP, TLS and the hellos. Each has its own time limit. */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import tls from 'node:tls';
import { expect, onTestFinished, test, vi } from 'vitest';
import { encodePeerFrame, type HelloFrame, PEER_PROTOCOL_VERSION } from '../../../cluster-node/server/peer/codec.ts';
import { OutboundLink } from '../../../cluster-node/server/peer/outbound-link.ts';
import { ReportedLogLength } from '../../../cluster-node/server/peer/reported-log-length.ts';
import {
  createCertificateAuthority,
  issueCertificate,
  peerLeafRequest,
} from '../../../electron/engine/state/certificates/certificates.ts';

const member = { memberSlot: 2, nodeId: 'n-peer0001', address: '127.0.0.1', peerPort: 1 };
const hello: HelloFrame = {
  ...member,
  kind: 'hello',
  protocolVersion: PEER_PROTOCOL_VERSION,
  clusterId: 'c-test0001',
  purpose: 'messages',
  incarnation: '0123456789abcdef',
  syncedUpTo: 0,
};

test.each([
  [1000, 'up'],
  [1600, 'no answer'],
])('a peer link with a round trip of %i ms has the result "%s"', async (roundTripMs, expected) => {
  const authority = await createCertificateAuthority('c-test0001', Date.now());
  const pair = await issueCertificate(authority, peerLeafRequest('n-peer0001', '127.0.0.1'), Date.now());
  const keys = { ca: authority.certificate, cert: pair.certificate, key: pair.key };
  const answerLate = (answer: () => void) => () => {
    vi.advanceTimersByTime(roundTripMs);
    answer();
  };
  const secure = tls.createServer({ ...keys, requestCert: true }, (socket) => {
    const greet = () => socket.write(encodePeerFrame(hello));
    socket.on('error', () => undefined).once('data', answerLate(greet));
  });
  const server = createServer((socket) => {
    const shakeHands = () => secure.emit('connection', socket);
    socket.on('error', () => undefined).once('readable', answerLate(shakeHands));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  const outcome = new Promise<string>((resolve) => {
    const link = new OutboundLink({
      length: new ReportedLogLength({ foundUpTo: 0, votedUpTo: 0 }),
      peer: { ...member, name: 'node-2', clientPort: 1, peerPort: (server.address() as AddressInfo).port },
      hello: { ...hello, nodeId: 'n-self0001', memberSlot: 1 },
      flawOf: () => null,
      tls: keys,
      onUp: () => resolve('up'),
      onDown: resolve,
      onFailure: resolve,
    });
    onTestFinished(() => {
      link.close();
      server.close();
      vi.useRealTimers();
    });
    link.open();
  });
  expect(await outcome).toBe(expected);
});
