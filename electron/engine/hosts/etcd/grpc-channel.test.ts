import { once } from 'node:events';
import { createServer } from 'node:http2';
import { type AddressInfo, connect } from 'node:net';
import { Readable } from 'node:stream';
import { describe, expect, it, onTestFinished } from 'vitest';
import { splitGrpcMessages } from '../../../../cluster-node/shared/formats/grpc-messages.ts';
import { openSilentPort } from '../../../../test/fixtures/silent-port.ts';
import { GrpcChannel } from './grpc-channel.ts';
import { openEtcdSession, type ConnectionRoute } from './open-session.ts';

async function silentPort(): Promise<number> {
  const silent = await openSilentPort();
  onTestFinished(() => silent[Symbol.asyncDispose]());
  return silent.port;
}

it.skipIf(process.platform !== 'linux').for(['http', 'https'])(
  "a connection to a silent host fails at the channel's own timeout, not the system's (%s)",
  async (scheme) => {
    const endpoint = `${scheme}://127.0.0.1:${await silentPort()}`;
    const channel = new GrpcChannel({ endpoint, tls: null }, { connectMs: 50, callMs: 50 });
    await expect(channel.unary('/any', new Uint8Array())).rejects.toMatchObject({
      kind: 'notSent',
      message: expect.stringContaining('no connection within 50 ms'),
    });
  },
);

describe.skipIf(process.platform !== 'linux')('a gRPC endpoint with an SSH tunnel as fallback', () => {
  /** Longer than any test may take. */
  const NEVER_MS = 3_600_000;

  async function listening() {
    const server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    onTestFinished(() => void server.close());
    return { server, port: (server.address() as AddressInfo).port };
  }

  async function closedPort(): Promise<number> {
    const { server, port } = await listening();
    await new Promise((resolve) => server.close(resolve));
    return port;
  }

  /** `farPort`: where the tunnel ends. null: it cannot be opened. */
  async function open(to: { port: number; farPort: number | null; afterMs: number; only?: ConnectionRoute }) {
    const seen: string[] = [];
    const tunnel = {
      name: 'SSH to db1',
      afterMs: to.afterMs,
      open: async () => {
        seen.push('opened');
        if (to.farPort === null) throw new Error('the host is unreachable');
        return { stream: connect(to.farPort, '127.0.0.1'), needsTls: false };
      },
      onlyRoute: () => to.only ?? null,
      onRoute: (route: ConnectionRoute) => void seen.push(route),
    };
    const limits = { connectMs: NEVER_MS, signal: new AbortController().signal };
    const { session } = await openEtcdSession({ endpoint: `http://127.0.0.1:${to.port}`, tls: null, tunnel }, limits);
    session.destroy();
    return seen;
  }

  it('does not open the tunnel while the direct port works', async () => {
    const { port } = await listening();
    expect(await open({ port, farPort: port, afterMs: NEVER_MS })).toEqual(['direct']);
  });

  it('uses the tunnel without waiting for the timeout of a port that drops packets', async () => {
    const to = { port: await silentPort(), farPort: (await listening()).port };
    expect(await open({ ...to, afterMs: 1 })).toEqual(['opened', 'tunnel']);
  });

  it('uses the tunnel at once if the direct port refuses connections, unless the route is pinned', async () => {
    const to = { farPort: (await listening()).port, port: await closedPort(), afterMs: NEVER_MS };
    expect(await open(to)).toEqual(['opened', 'tunnel']);
    await expect(open({ ...to, only: 'direct' })).rejects.toThrow(/the connection was refused$/);
  });

  it('names both routes if neither gives a connection', async () => {
    await expect(open({ port: await closedPort(), farPort: null, afterMs: NEVER_MS })).rejects.toMatchObject({
      kind: 'notSent',
      message: expect.stringMatching(/was refused; .* through SSH to db1: cannot connect: the host is unreachable$/),
      cause: { code: 'ECONNREFUSED' },
    });
  });
});

describe('splitGrpcMessages', () => {
  const texts = ['first', '', 'a longer third', ''];
  const whole = Buffer.concat(texts.flatMap((text) => [Buffer.of(0, 0, 0, 0, text.length), Buffer.from(text)]));

  function split(bytes: Buffer, size: number): Promise<string[]> {
    const chunks = Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) =>
      bytes.subarray(at * size, (at + 1) * size),
    );
    return Readable.from(splitGrpcMessages(Readable.from(chunks)))
      .map(String)
      .toArray();
  }

  it('finds the same messages in chunks of any size', async () => {
    for (let size = 1; size <= whole.length; size++) expect(await split(whole, size)).toEqual(texts);
  });

  it('refuses a message that is cut off, compressed or too long', async () => {
    await expect(split(whole.subarray(0, 7), 3)).rejects.toThrow('cut off');
    for (const header of [Buffer.of(1, 0, 0, 0, 0), Buffer.of(0, 1, 0, 0, 0)])
      await expect(split(header, 2)).rejects.toThrow('not a valid message');
  });
});
