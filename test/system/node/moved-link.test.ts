/** A link to a peer that has moved reconnects to the new address. */
import { createServer, type Server } from 'node:net';
import tls from 'node:tls';
import { afterEach, expect, test } from 'vitest';
import { encodePeerFrame, type HelloFrame, PEER_PROTOCOL_VERSION } from '../../../cluster-node/server/peer/codec.ts';
import { OutboundLink } from '../../../cluster-node/server/peer/outbound-link.ts';
import { ReportedLogLength } from '../../../cluster-node/server/peer/reported-log-length.ts';
import {
  createCertificateAuthority,
  issueCertificate,
  peerLeafRequest,
} from '../../../electron/engine/state/certificates/certificates.ts';

const servers: Server[] = [];
afterEach(() => {
  for (const server of servers.splice(0)) server.close();
});

async function listening(server: Server): Promise<number> {
  servers.push(server);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = server.address();
  return typeof address === 'object' && address !== null ? address.port : 0;
}

test('a dropped link to a moved peer reconnects to its current address, not its old one', async () => {
  const authority = await createCertificateAuthority('c-test0001', Date.now());
  const pair = await issueCertificate(authority, peerLeafRequest('n-peer0001', '127.0.0.1'), Date.now());
  const keys = { ca: authority.certificate, cert: pair.certificate, key: pair.key };
  const hello: HelloFrame = {
    kind: 'hello',
    protocolVersion: PEER_PROTOCOL_VERSION,
    clusterId: 'c-test0001',
    nodeId: 'n-peer0001',
    memberSlot: 2,
    address: '127.0.0.1',
    peerPort: 1,
    purpose: 'messages',
    incarnation: '0123456789abcdef',
    syncedUpTo: 0,
  };
  let socket: tls.TLSSocket | null = null;
  const present = tls.createServer({ ...keys, requestCert: true }, (incoming) => {
    socket = incoming;
    incoming.on('error', () => undefined);
    incoming.write(encodePeerFrame(hello));
  });
  let oldCalls = 0;
  const old = createServer((incoming) => {
    oldCalls += 1;
    incoming.on('error', () => undefined);
  });
  const member = { memberSlot: 2, nodeId: 'n-peer0001', name: 'node-2', address: '127.0.0.1', clientPort: 1 };
  const peer = {
    ...member,
    peerPort: await listening(present),
    before: { address: '127.0.0.1', peerPort: await listening(old) },
  };
  let onUp = () => {};
  const link = new OutboundLink({
    length: new ReportedLogLength({ foundUpTo: 0, votedUpTo: 0 }),
    peer,
    hello: { ...hello, nodeId: 'n-self0001', memberSlot: 1 },
    flawOf: () => null,
    tls: keys,
    onUp: () => onUp(),
    onDown: () => undefined,
    onFailure: () => undefined,
  });
  const up = () => new Promise<void>((resolve) => (onUp = resolve));
  const first = up();
  link.open();
  await first;
  for (let cut = 0; cut < 4; cut++) {
    const again = up();
    (socket as tls.TLSSocket | null)?.destroy();
    await again;
  }
  link.close();
  (socket as tls.TLSSocket | null)?.destroy();
  expect(oldCalls).toBe(0);
});
