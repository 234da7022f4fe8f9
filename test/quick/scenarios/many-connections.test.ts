/** What new connections cost at a real client port. */
import { once } from 'node:events';
import net from 'node:net';
import tls from 'node:tls';
import { expect, it, onTestFinished } from 'vitest';
import { createClientServer } from '../../../cluster-node/server/api/client-server.ts';
import { defaultClientServerLimits } from '../../../cluster-node/server/api/limits/server-limits.ts';
import { HTTP2_PREFACE } from '../../../cluster-node/server/api/transport/http2/wire.ts';
import {
  clientApiLeafRequest,
  createCertificateAuthority,
  issueCertificate,
  userLeafRequest,
} from '../../../electron/engine/state/certificates/certificates.ts';
import { SingleMachinePort } from '../../fixtures/etcd/single-machine-port.ts';

const host = '127.0.0.1';
const authority = await createCertificateAuthority('c-aaaaaaaa', Date.now());
const own = await issueCertificate(authority, clientApiLeafRequest('n-aaaaaaaa', host), Date.now());
const user = await issueCertificate(authority, userLeafRequest('app'), Date.now());
const ca = authority.certificate;

async function serve(bounds = defaultClientServerLimits) {
  const node = new SingleMachinePort();
  const server = createClientServer(node, { ca, cert: own.certificate, key: own.key }, bounds);
  onTestFinished(() => server.close(0));
  const port = await server.listen({ host, port: 0 });
  async function connect(options: tls.ConnectionOptions = {}) {
    const socket = tls.connect({
      host,
      port,
      ca,
      cert: user.certificate,
      key: user.key,
      ecdhCurve: 'X25519:P-256',
      ALPNProtocols: ['h2'],
      ...options,
    });
    onTestFinished(() => void socket.destroy());
    socket.on('error', () => {}).write(HTTP2_PREFACE);
    await once(socket, 'data');
    return socket;
  }
  return { node, port, connect };
}

it.each([
  ['X25519:P-256:P-384', 'X25519'],
  ['P-256:X25519:P-384', 'prime256v1'],
  ['P-384:X25519', 'secp384r1'],
])('the TLS handshake uses the first key exchange group of a client that offers %s', async (groups, name) => {
  const { connect } = await serve();
  expect((await connect({ ecdhCurve: groups })).getEphemeralKeyInfo()).toMatchObject({ name });
});

it('the client port accepts 40 simultaneous connections before it completes a second handshake', async () => {
  const { node, connect } = await serve();
  const accepted = await Promise.all(Array.from({ length: 40 }, () => connect().then(() => node.meter.connections)));
  expect(accepted.filter((count) => count < 40).length).toBeLessThanOrEqual(1);
});

it('the client port serves a client while 100 silent connections from its address are open', async () => {
  const { port, connect } = await serve({ ...defaultClientServerLimits, newcomerMs: 3_600_000 });
  const silent = Array.from({ length: 100 }, () => net.connect({ host, port }).on('error', () => {}));
  await Promise.all(silent.map((socket) => once(socket, 'connect')));
  expect((await connect()).authorized).toBe(true);
});

it.each(['TLSv1.2', 'TLSv1.3'] as const)(
  'a %s client that tries to resume a session is served with a full handshake',
  async (maxVersion) => {
    const { connect } = await serve();
    const session = (await connect({ maxVersion })).getSession();
    expect(session).toBeDefined();
    expect((await connect({ maxVersion, session })).isSessionReused()).toBe(false);
  },
);
