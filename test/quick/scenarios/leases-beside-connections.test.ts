/** Leases at a real client port while other clients connect. The clock advances 1 ms in each iteration of the event loop. */
import { once } from 'node:events';
import https from 'node:https';
import net, { type AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { setImmediate as iteration } from 'node:timers/promises';
import tls from 'node:tls';
import { expect, onTestFinished, test, vi } from 'vitest';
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
const TTL_MS = 10_000;
const authority = await createCertificateAuthority('c-aaaaaaaa', Date.now());
const own = await issueCertificate(authority, clientApiLeafRequest('n-aaaaaaaa', host), Date.now());
const [holder, neighbour] = await Promise.all([contextOf('holder'), contextOf('neighbour')]);

async function contextOf(name: string) {
  const { certificate, key } = await issueCertificate(authority, userLeafRequest(name), Date.now());
  return tls.createSecureContext({ ca: authority.certificate, cert: certificate, key });
}

async function serve(connections = defaultClientServerLimits.connections) {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  const node = new SingleMachinePort();
  const pems = { ca: authority.certificate, cert: own.certificate, key: own.key };
  const server = createClientServer(node, pems, { ...defaultClientServerLimits, connections });
  const port = await server.listen({ host, port: 0 });
  const agent = new https.Agent({ keepAlive: true, secureContext: holder });
  onTestFinished(() => {
    vi.useRealTimers();
    agent.destroy();
    return server.close(0);
  });
  async function runUntil(isDone: () => boolean): Promise<void> {
    while (!isDone()) {
      await iteration();
      vi.advanceTimersByTime(1);
      node.tick(performance.now());
    }
  }
  async function call(method: string, body: object): Promise<unknown> {
    const request = https.request({ host, port, agent, method: 'POST', path: `/v3/${method}` });
    const answer = once(request.end(JSON.stringify(body)), 'response').then(([response]) => json(response));
    let isAnswered = false;
    void Promise.allSettled([answer]).then(() => (isAnswered = true));
    await runUntil(() => isAnswered);
    return answer;
  }
  return { node, port, runUntil, call };
}

function connectNeighbour(port: number): tls.TLSSocket {
  const socket = tls.connect({ host, port, secureContext: neighbour, ALPNProtocols: ['h2'] });
  onTestFinished(() => void socket.destroy());
  socket.on('error', () => {}).write(HTTP2_PREFACE);
  return socket.resume();
}

/** A NAT gateway at another site. Returns its port. */
async function distantGateway(port: number, roundTripMs: number): Promise<number> {
  const pass = (from: net.Socket, to: net.Socket) =>
    from
      .on('data', (bytes) => setTimeout(() => to.write(bytes), roundTripMs / 2))
      .on('error', () => {})
      .on('close', () => to.destroy());
  const gateway = net.createServer((near) => {
    const far = net.connect({ host, port });
    pass(near, far);
    pass(far, near);
  });
  await once(gateway.listen(0, host), 'listening');
  onTestFinished(() => void gateway.close());
  return (gateway.address() as AddressInfo).port;
}

test('a client that renews 120 leases in turn keeps them while distant clients connect from one address', async () => {
  const { node, port, runUntil, call } = await serve();
  const ids = Array.from({ length: 120 }, (_, at) => at + 1);
  for (const ID of ids) await call('lease/grant', { ID, TTL: TTL_MS / 1000 });
  const gateway = await distantGateway(port, 150);
  for (let round = 0; round < 3; round++) {
    const beganMs = performance.now();
    let served = 0;
    for (let job = 0; job < 40; job++) connectNeighbour(gateway).once('data', () => served++);
    await runUntil(() => served === 40);
    for (const ID of ids) await call('lease/keepalive', { ID });
    expect(performance.now() - beganMs).toBeLessThan(TTL_MS / 2);
    await runUntil(() => performance.now() - beganMs >= TTL_MS / 2);
  }
  expect(node.machine.leases.size).toBe(ids.length);
});

test.for([
  { about: 'for its share of the connections', atOnce: 1 },
  { about: 'in bursts that fill the node', atOnce: 20 },
])(
  "a dead holder's lease expires on time while another client's connections are refused $about",
  async ({ atOnce }) => {
    const { node, port, runUntil, call } = await serve(32);
    await call('lease/grant', { ID: 1, TTL: TTL_MS / 1000 });
    const grantedMs = performance.now();
    const refusals = vi.spyOn(node.meter, 'onHandshakeRefused');
    while (node.machine.leases.size > 0) {
      const retryAtMs = performance.now() + 100 * atOnce;
      for (let leaked = 0; leaked < atOnce; leaked++) connectNeighbour(port);
      await runUntil(() => performance.now() >= retryAtMs || node.machine.leases.size === 0);
    }
    expect(refusals).toHaveBeenCalledWith(host, 'overLimit');
    expect(performance.now() - grantedMs).toBeLessThan(TTL_MS + 1000);
  },
);
