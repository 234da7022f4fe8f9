/**
 * Randomly corrupted HTTP/2 traffic: no exception escapes the server, every stream is closed once, and all memory is
 * freed. SEED is the first of SEEDS seeds (400).
 */
import { connect, Socket } from 'node:net';
import { expect, test } from 'vitest';
import { ByteBudget, ByteAccount } from '../../../cluster-node/server/api/accounting/byte-budget.ts';
import { createCallMetering } from '../../../cluster-node/server/api/accounting/call-counting.ts';
import { ClientResourceAccounts } from '../../../cluster-node/server/api/accounting/client-accounts.ts';
import { ClientConnection } from '../../../cluster-node/server/api/accounting/client-connection.ts';
import { TaskThrottle, TimeSliceQueue } from '../../../cluster-node/server/api/accounting/time-slices.ts';
import { ApiCaller } from '../../../cluster-node/server/api/identity/caller.ts';
import type { BidiStream, IdentifiedCall } from '../../../cluster-node/server/api/identity/identified-call.ts';
import { AuthTokens } from '../../../cluster-node/server/api/identity/tokens.ts';
import { OpenBidiCalls } from '../../../cluster-node/server/api/limits/open-bidi-calls.ts';
import type { CallStages } from '../../../cluster-node/server/api/transport/grpc/call-stages.ts';
import { grpcFrame } from '../../../cluster-node/server/api/transport/grpc/framing.ts';
import type { BidiHandler } from '../../../cluster-node/server/api/transport/grpc/methods.ts';
import { serveGrpc } from '../../../cluster-node/server/api/transport/grpc/serve-grpc.ts';
import { encodeHpackHeaders } from '../../../cluster-node/server/api/transport/http2/header-block.ts';
import {
  http2FrameType,
  MAX_HTTP2_FRAME_BYTES,
  HTTP2_PREFACE,
} from '../../../cluster-node/server/api/transport/http2/wire.ts';
import { Random } from '../../fixtures/etcd/random-requests.ts';
import { SingleMachinePort } from '../../fixtures/etcd/single-machine-port.ts';
import { until } from '../../fixtures/until.ts';
import { EchoServer } from './echo-server.ts';
import { data, frame, open, settings, uint32s } from './raw-client.ts';

const firstSeed = Number(process.env['SEED'] ?? 1);
const seeds = Number(process.env['SEEDS'] ?? 400);
const AT_ONCE = 8;
const BUDGET_BYTES = 4 << 20;

const blockOf = (path: string) =>
  encodeHpackHeaders({
    ':method': 'POST',
    ':scheme': 'http',
    ':path': path,
    'content-type': 'application/grpc',
    'grpc-timeout': '1S',
  });
const unaryBlock = blockOf('/fuzz');
const talkBlock = blockOf('/talk');

/** What could come where `streamId` is the next stream and the one before is open or over; seldom what could not. */
function randomFrames(random: Random, streamId: number): Buffer {
  const before = Math.max(0, streamId - 2);
  const isTalk = random.chance(0.3);
  const grpcBlock = isTalk ? talkBlock : unaryBlock;
  const messages = Array.from({ length: isTalk ? 1 + random.below(20) : 1 }, () => Buffer.alloc(random.below(3000)));
  const body = Buffer.concat(messages.map((message) => grpcFrame(message))).subarray(0, MAX_HTTP2_FRAME_BYTES);
  const begun = Buffer.concat([open(streamId, false, grpcBlock), data(streamId, body.subarray(0, random.below(10)))]);
  if (random.chance(0.03)) {
    const payload = Buffer.alloc(random.below(40), random.below(256));
    return frame(random.below(12), random.below(streamId + 3), { flags: random.below(256), payload });
  }
  switch (random.below(10)) {
    case 0:
      return Buffer.concat([begun, settings([random.pick([1, 3, 4, 6, 99]), random.below(100_000)])]);
    case 1:
      return Buffer.concat([begun, frame(http2FrameType.ping, 0, { payload: Buffer.alloc(8) })]);
    case 2:
      return Buffer.concat([
        begun,
        frame(http2FrameType.windowUpdate, before, { payload: uint32s(1 + random.below(9999)) }),
      ]);
    case 3:
      return Buffer.concat([begun, frame(http2FrameType.rstStream, streamId, { payload: uint32s(8) })]);
    case 4:
      return begun;
    default:
      return Buffer.concat([open(streamId, false, grpcBlock), data(streamId, body, true)]);
  }
}

function conversation(random: Random): Buffer {
  const frames: Buffer[] = [HTTP2_PREFACE, settings([4, random.below(2) * 65_535])];
  for (let streamId = 1, count = random.below(60); count > 0; count--, streamId += 2)
    frames.push(randomFrames(random, streamId));
  const bytes = Buffer.concat(frames);
  for (let flips = Math.max(0, random.below(5) - 2); flips > 0; flips--)
    bytes[HTTP2_PREFACE.length + random.below(bytes.length - HTTP2_PREFACE.length)] = random.below(256);
  return random.below(4) === 0 ? bytes.subarray(0, random.below(bytes.length)) : bytes;
}

/** Sends it in pieces and leaves, politely or not. */
async function converse(port: number, seed: number): Promise<void> {
  const random = new Random(seed);
  const bytes = conversation(random);
  const socket = connect(port, '127.0.0.1').on('error', () => {});
  const closed = new Promise((resolve) => socket.on('close', resolve));
  if (random.below(3) > 0) socket.resume();
  for (let at = 0; at < bytes.length;) {
    const end = at + 1 + random.below(random.below(2) === 0 ? 20 : 5000);
    await new Promise((resolve) => socket.write(bytes.subarray(at, end), resolve));
    at = end;
  }
  if (random.below(2) === 0) socket.destroy();
  else socket.resume().end();
  await closed;
}

/** Does something else with messages of each length. */
class Talk implements BidiHandler {
  static heard = 0;
  static readonly harm: string[] = [];
  readonly #bidiCall: BidiStream;
  #isClosed = false;

  constructor(bidiCall: BidiStream) {
    this.#bidiCall = bidiCall;
  }

  onMessage(message: Uint8Array): void {
    this.#expectOpen('a message');
    if (!this.#bidiCall.isOpen) Talk.harm.push('a message after its end');
    Talk.heard += 1;
    const bidiCall = this.#bidiCall;
    switch (message.length % 16) {
      case 0:
        return bidiCall.fail(new Error('fuzz'));
      case 1:
        return bidiCall.end();
      case 2:
        throw new Error('fuzz');
      case 3:
        if (bidiCall.room.take(1000)) setImmediate(() => bidiCall.room.give(1000));
        return;
      case 4:
        bidiCall.lastingRoom.take(1000);
    }
    bidiCall.send(message);
  }

  onEnd(): void {
    this.#expectOpen('the end');
    this.#bidiCall.end();
  }

  onClose(): void {
    this.#expectOpen('a second close');
    this.#isClosed = true;
  }

  #expectOpen(what: string): void {
    if (this.#isClosed) Talk.harm.push(`${what} after it was closed`);
  }
}

test('randomly corrupted HTTP/2 traffic causes no exception and leaks no stream or memory', async () => {
  const budget = new ByteBudget(BUDGET_BYTES);
  const node = new SingleMachinePort();
  let answers = 0;
  const service: CallStages<IdentifiedCall> = {
    streams: new Map(),
    bidiMethods: new Map([['/talk', (bidiCall) => new Talk(bidiCall)]]),
    openBidiCalls: new OpenBidiCalls(),
    methods: new Map([
      [
        '/fuzz',
        async (request) => {
          if (request.length % 2 === 0) await new Promise((resolve) => setImmediate(resolve));
          answers++;
          return request;
        },
      ],
    ]),
    maxMessageBytes: 2000,
    maxTimeoutMs: () => 1000,
    refusalOf: () => null,
    callerOf: () =>
      new ApiCaller(
        { backend: node, tokens: new AuthTokens(node, Date.now), commonName: () => '', authorOf: () => '' },
        null,
        true,
      ),
    beginCall: createCallMetering(node.meter, { methods: new Map(), streams: new Map(), bidiMethods: new Map() })(
      new ClientConnection(new Socket(), new ClientResourceAccounts({ connections: 1, bytes: 0, lastingBytes: 0 }), 0),
      new Socket(),
    ),
    connection: {
      openRoom: () => new ByteAccount(budget),
      openStreamRoom: () => new ByteAccount(budget),
      openLastingRoom: () => new ByteAccount(budget),
      timeSlices: new TimeSliceQueue(new TaskThrottle()),
      areConnectionsScarce: false,
    },
  };
  const server = new EchoServer((stream, headers) => serveGrpc(stream, headers, service));
  const port = await server.listen();
  for (let seed = firstSeed; seed < firstSeed + seeds; seed += AT_ONCE) {
    await Promise.all(Array.from({ length: AT_ONCE }, (_, at) => converse(port, seed + at)));
    await until(`the end of seeds ${seed} to ${seed + AT_ONCE - 1}`, () =>
      server.connections.every(({ isOver }) => isOver),
    );
    expect(budget.take(BUDGET_BYTES), `seeds ${seed} to ${seed + AT_ONCE - 1}`).toBe(true);
    budget.give(BUDGET_BYTES);
    expect(budget.take(BUDGET_BYTES + 1), 'given back once').toBe(false);
    server.connections.length = 0;
  }
  expect(answers).toBeGreaterThan(3 * seeds);
  expect(Talk.heard).toBeGreaterThan(2 * seeds);
  expect(Talk.harm).toEqual([]);
  await server.close();
});
