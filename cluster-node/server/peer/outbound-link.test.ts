import dns from 'node:dns/promises';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import tls from 'node:tls';
import { expect, it, onTestFinished, vi } from 'vitest';
import {
  createCertificateAuthority,
  issueCertificate,
  type KeyPair,
  peerLeafRequest,
} from '../../../electron/engine/state/certificates/certificates.ts';
import type { SystemError } from '../../shared/contract/common/system-error.ts';
import { ReloadableTlsPems } from '../net/current-tls.ts';
import { encodePeerFrame, type HelloFrame, PEER_PROTOCOL_VERSION } from './codec.ts';
import { OutboundLink } from './outbound-link.ts';
import { ReportedLogLength } from './reported-log-length.ts';

const peer = { memberSlot: 2, nodeId: 'n-peer0001', address: '127.0.0.1', peerPort: 1 };
const hello: HelloFrame = {
  ...peer,
  kind: 'hello',
  protocolVersion: PEER_PROTOCOL_VERSION,
  clusterId: 'c-test0001',
  purpose: 'messages',
  incarnation: '0123456789abcdef',
  syncedUpTo: 0,
};

async function textsOf(signer: KeyPair, ...trusted: KeyPair[]) {
  const { certificate: cert, key } = await issueCertificate(
    signer,
    peerLeafRequest(peer.nodeId, peer.address),
    Date.now(),
  );
  return { ca: trusted.map(({ certificate }) => certificate).join(''), cert, key };
}

it("a peer connection stays up through a certificate renewal and a new CA, and ends when the peer's CA is no longer trusted", async () => {
  const old = await createCertificateAuthority(hello.clusterId, Date.now());
  const next = await createCertificateAuthority(hello.clusterId, Date.now());
  const accepted: tls.TLSSocket[] = [];
  const server = tls.createServer(await textsOf(old, old), (socket) => {
    accepted.push(socket.on('error', () => undefined));
    socket.write(encodePeerFrame(hello));
  });
  await once(server.listen(0, peer.address), 'listening');
  const current = new ReloadableTlsPems(await textsOf(old, old));
  const changes = [await textsOf(old, old), await textsOf(next, old, next)];
  const withdrawal = await textsOf(next, next);
  const [up, down] = [Promise.withResolvers<void>(), Promise.withResolvers<string>()];
  const link = new OutboundLink({
    length: new ReportedLogLength({ foundUpTo: 0, votedUpTo: 0 }),
    peer: { ...peer, name: 'node-2', clientPort: 1, peerPort: (server.address() as AddressInfo).port },
    hello: { ...hello, nodeId: 'n-self0001', memberSlot: 1 },
    flawOf: () => null,
    tls: current,
    onUp: up.resolve,
    onDown: down.resolve,
    onFailure: () => undefined,
  });
  onTestFinished(() => {
    link.close();
    for (const socket of accepted) socket.destroy();
    server.close();
  });
  link.open();
  await up.promise;
  for (const texts of changes) current.replace(texts);
  link.send(Buffer.from('still there'), true);
  let heard = '';
  await new Promise<void>((resolve) =>
    accepted[0]?.on('data', (chunk: Buffer) => {
      heard += chunk.toString();
      if (heard.includes('still there')) resolve();
    }),
  );
  current.replace(withdrawal);
  expect(await down.promise).toBe('its CA is no longer trusted');
});

it('an outbound peer connection reports a closed port after the peer has hung up and stopped listening', async () => {
  const authority = await createCertificateAuthority(hello.clusterId, Date.now());
  const texts = await textsOf(authority, authority);
  const server = tls.createServer(texts, (socket) => {
    socket.on('error', () => undefined).end(encodePeerFrame(hello));
    server.close();
  });
  await once(server.listen(0, peer.address), 'listening');
  const { port: peerPort } = server.address() as AddressInfo;
  const afterFailure = () => {
    const failure = Promise.withResolvers<string>();
    const link = new OutboundLink({
      length: new ReportedLogLength({ foundUpTo: 0, votedUpTo: 0 }),
      peer: { ...peer, name: 'node-2', clientPort: 1, peerPort },
      hello: { ...hello, nodeId: 'n-self0001', memberSlot: 1 },
      flawOf: () => null,
      tls: new ReloadableTlsPems(texts),
      onUp: () => undefined,
      onDown: () => undefined,
      onFailure: failure.resolve,
    });
    onTestFinished(() => link.close());
    link.open();
    return failure.promise.then(() => link);
  };
  const lastError = `connect ECONNREFUSED ${peer.address}:${peerPort}`;
  expect(await afterFailure()).toMatchObject({ isPortClosed: true, lastError });
  // A link that has never been up cannot tell a closed port from a firewall that rejects it.
  expect((await afterFailure()).isPortClosed).toBe(false);
});

it('an outbound peer connection reports a host name that does not resolve, until the connection is closed', async () => {
  const authority = await createCertificateAuthority(hello.clusterId, Date.now());
  const failure = Object.assign(new Error('no such name'), { code: 'ENOTFOUND', hostname: 'localhost' });
  const lookup = vi.spyOn(dns, 'lookup').mockRejectedValue(failure);
  onTestFinished(() => lookup.mockRestore());
  const reported: (SystemError | null)[] = [];
  const first = Promise.withResolvers<number>();
  const link = new OutboundLink({
    length: new ReportedLogLength({ foundUpTo: 0, votedUpTo: 0 }),
    peer: { ...peer, name: 'node-2', clientPort: 1, address: 'localhost' },
    hello,
    flawOf: () => null,
    tls: new ReloadableTlsPems(await textsOf(authority, authority)),
    onUp: () => undefined,
    onDown: () => undefined,
    onFailure: () => undefined,
    onUnresolved: (error) => first.resolve(reported.push(error)),
  });
  link.open();
  await first.promise;
  link.close();
  expect(reported).toEqual([{ code: 'ENOTFOUND', address: 'localhost' }, null]);
});
