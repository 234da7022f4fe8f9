/** A real HTTP/2 server that takes its time. The client's clock moves only when the test says so. */
import { once } from 'node:events';
import { createServer, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { GrpcChannel } from './grpc-channel.ts';

async function call({ isPatient }: { isPatient: boolean }) {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const channel = new GrpcChannel({ endpoint, tls: null }, { connectMs: 4000, callMs: 4000, isPatient });
  onTestFinished(() => {
    channel.close();
    server.close();
    vi.useRealTimers();
  });
  const result = channel.unary('/any', new Uint8Array()).then(String, (error: unknown) => error);
  const [stream] = (await once(server, 'stream')) as [ServerHttp2Stream];
  const { session } = stream;
  const write = (text: string) => new Promise((written) => stream.write(text, written));
  stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' })).resume();
  stream.respond({ ':status': 200 }, { waitForTrailers: true });
  await write('\0'.repeat(5));
  /** What is under way arrives before each second. */
  const pass = async (seconds: number) => {
    for (let second = 0; second < seconds; second++) {
      for (let trip = 0; trip < 3; trip++) await new Promise((answered) => session?.ping(answered));
      vi.advanceTimersByTime(1000);
    }
  };
  return { result, write, pass, end: () => stream.end() };
}

it('a gRPC call does not time out as long as bytes arrive', async () => {
  const { result, write, pass, end } = await call({ isPatient: false });
  for (const letter of 'slow') await write(letter).then(() => pass(3));
  end();
  expect(await result).toBe('slow');
});

it('the timeout of a stalled gRPC response says how many bytes had arrived', async () => {
  const { result, pass } = await call({ isPatient: false });
  await pass(4);
  const message = expect.stringContaining('the response stopped for 4000 ms after 5 B');
  expect(await result).toMatchObject({ kind: 'timeout', isSilence: true, message });
});

it('a gRPC call with the isPatient option waits longer for a node that answers HTTP/2 pings, but still times out', async () => {
  const { result, pass } = await call({ isPatient: true });
  await pass(30);
  expect(await Promise.race([result, Promise.resolve('waits')])).toBe('waits');
  await pass(50);
  expect(await result).toMatchObject({ kind: 'timeout' });
});
