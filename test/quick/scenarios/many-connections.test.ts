/** What new connections cost at a real client port. */
import { once } from 'node:events';
import net from 'node:net';
import tls from 'node:tls';
import { expect, it, onTestFinished, vi } from 'vitest';
import { createClientServer, defaultClientServerLimits } from '../../../cluster-node/server/api/client-server.ts';
import { HTTP2_PREFACE } from '../../../cluster-node/server/api/http2/wire.ts';
import { BASE_HANDSHAKE_LIMIT, STALLED_HANDSHAKE_MS } from '../../../cluster-node/server/net/handshake-limits.ts';
import {
  clientApiLeafRequest,
  createCertificateAuthority,
  issueCertificate,
  userLeafRequest,
} from '../../../electron/engine/state/certificates/certificates.ts';
import { SingleMachinePort } from '../../fixtures/etcd/single-machine-port.ts';

const host = '127.0.0.1';
const TLS_HANDSHAKE_RECORD_TYPE = '\x16';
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
])('uses the key that a client with the groups %s has sent first', async (groups, name) => {
  const { connect } = await serve();
  expect((await connect({ ecdhCurve: groups })).getEphemeralKeyInfo()).toMatchObject({ name });
});

it('accepts a whole crowd before the second handshake, and then serves all', async () => {
  const { node, connect } = await serve();
  const accepted = await Promise.all(Array.from({ length: 40 }, () => connect().then(() => node.meter.connections)));
  expect(accepted.filter((count) => count < 40).length).toBeLessThanOrEqual(1);
});

/** No handshake makes room by taking too long, until the test advances the clock. */
async function serveWithStoppedClock() {
  const clock = vi.spyOn(performance, 'now').mockReturnValue(0);
  onTestFinished(() => clock.mockRestore());
  const served = await serve({ ...defaultClientServerLimits, newcomerMs: 3_600_000 });
  async function openRaw(count: number, firstBytes = '') {
    const sockets = Array.from({ length: count }, () => net.connect({ host, port: served.port }).on('error', () => {}));
    await Promise.all(sockets.map((socket) => new Promise((done) => socket.resume().write(firstBytes, done))));
    return sockets;
  }
  return { ...served, clock, openRaw, onOverload: vi.spyOn(served.node, 'onOverload') };
}

it('starts further handshakes with an address as earlier ones succeed or fail', async () => {
  const { connect, openRaw } = await serveWithStoppedClock();
  await openRaw(2 * BASE_HANDSHAKE_LIMIT, 'this is not TLS');
  const clients = await Promise.all(Array.from({ length: 6 * BASE_HANDSHAKE_LIMIT }, () => connect()));
  expect(clients.every(({ authorized }) => authorized)).toBe(true);
});

it('serves a client behind silent connections, and forgets those that end while they are queued', async () => {
  const { node, connect, openRaw } = await serveWithStoppedClock();
  const silent = await openRaw(100);
  await connect();
  for (const [index, socket] of silent.entries()) {
    if (index % 2 === 0) socket.resetAndDestroy();
    else socket.end();
  }
  await vi.waitUntil(() => node.meter.connections === 1);
  expect((await connect()).authorized).toBe(true);
});

// Only Linux has more than one loopback address.
it.runIf(process.platform === 'linux')('holds a client behind stalled handshakes only from its address', async () => {
  const { port, connect, clock, openRaw, onOverload } = await serveWithStoppedClock();
  await openRaw(BASE_HANDSHAKE_LIMIT, TLS_HANDSHAKE_RECORD_TYPE);
  const held = connect();
  await connect({ socket: net.connect({ host, port, localAddress: '127.0.0.2' }) });
  expect(onOverload).not.toHaveBeenCalled();
  clock.mockReturnValue(STALLED_HANDSHAKE_MS);
  await held;
  expect(onOverload).toHaveBeenCalled();
});

it.each(['TLSv1.2', 'TLSv1.3'] as const)(
  'serves a %s client that offers its last session with a full handshake',
  async (maxVersion) => {
    const { connect } = await serve();
    const session = (await connect({ maxVersion })).getSession();
    expect(session).toBeDefined();
    expect((await connect({ maxVersion, session })).isSessionReused()).toBe(false);
  },
);

it('reports an overload when it refuses a connection for lack of room', async () => {
  const { node, port, connect } = await serve({ ...defaultClientServerLimits, connections: 2 });
  const onOverload = vi.spyOn(node, 'onOverload');
  await connect();
  expect(onOverload).not.toHaveBeenCalled();
  const more = [1, 2].map(() => net.connect({ host, port }).on('error', () => {}));
  await Promise.race(more.map((socket) => once(socket.resume(), 'close')));
  expect(onOverload).toHaveBeenCalled();
});
