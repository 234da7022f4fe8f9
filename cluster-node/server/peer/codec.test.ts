import { expect, test } from 'vitest';
import type { PaxosEntry, FaultySlot, Invitation, PeerMessage, RequestId } from '../../shared/contract/cluster/peer.ts';
import { messageForRelease } from '../../shared/contract/cluster/peer-release.ts';
import { FrameError } from './byte-cursor.ts';
import { decodePeerFrame, encodePeerFrame, FRAME_LENGTH_BYTES, type PeerFrame, MAX_PEER_FRAME_BYTES } from './codec.ts';
import { FrameSplitter } from './frame-splitter.ts';

/** mulberry32: small, and the same everywhere. */
function random(seed: number): () => number {
  let state = seed;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  };
}

class Draw {
  readonly next: () => number;
  constructor(seed: number) {
    this.next = random(seed);
  }
  below(end: number): number {
    return Math.floor(this.next() * end);
  }
  /** Often an extreme. */
  integer(): number {
    const extremes = [0, 1, 2 ** 32 - 1, 2 ** 32, Number.MAX_SAFE_INTEGER];
    return this.next() < 0.3 ? (extremes[this.below(extremes.length)] as number) : this.below(2 ** 53);
  }
  bytes(maxLength: number): Uint8Array {
    return Uint8Array.from({ length: this.below(maxLength + 1) }, () => this.below(256));
  }
  flag(): boolean {
    return this.next() < 0.5;
  }
  entries(): PaxosEntry[] {
    return Array.from({ length: this.below(5) }, () => ({
      slot: Math.max(1, this.integer()),
      ballot: this.integer(),
      value: this.bytes(60),
      digest: this.below(2 ** 32),
    }));
  }
  faulty(): FaultySlot[] {
    return Array.from({ length: this.below(5) }, () => {
      const ballot = this.integer();
      return { slot: this.integer(), ballot: ballot === 0 ? null : ballot };
    });
  }
  invitation(): Invitation {
    const invitees = Array.from({ length: this.below(5) }, () => ({ member: this.below(1024), upTo: this.integer() }));
    return { configId: this.integer(), invitees };
  }
  request(): RequestId {
    return { origin: this.below(1024), boot: this.integer(), sequence: this.integer() };
  }
}

const messages: ((draw: Draw) => PeerMessage)[] = [
  (d) => ({
    kind: 'prepare',
    ballot: d.integer(),
    configId: d.integer(),
    fromSlot: d.integer(),
  }),
  (d) => ({
    kind: 'promise',
    ballot: d.integer(),
    fromSlot: d.integer(),
    page: d.below(2 ** 32),
    last: d.flag(),
    entries: d.entries(),
    faulty: d.faulty(),
    decidedUpTo: d.integer(),
  }),
  (d) => ({ kind: 'accept', ballot: d.integer(), entries: d.entries(), decidedUpTo: d.integer() }),
  (d) => ({ kind: 'accepted', ballot: d.integer(), durableUpTo: d.integer(), receivedUpTo: d.integer() }),
  (d) => ({ kind: 'nack', ballot: d.integer(), promised: d.integer(), configId: d.integer() }),
  (d) => ({
    kind: 'heartbeat',
    sequence: d.integer(),
    promised: d.integer(),
    believedLeader: d.below(1024),
    leaderBallot: d.integer(),
    quorumConnected: d.flag(),
    configId: d.integer(),
    decidedUpTo: d.integer(),
    appliedUpTo: d.integer(),
    health: { syncMs: d.below(2 ** 32) / 1000, loopLagMs: d.below(2 ** 32) / 1000, isDiskFull: d.flag() },
  }),
  (d) => ({
    kind: 'heartbeatReply',
    sequence: d.integer(),
    promised: d.integer(),
    decidedUpTo: d.integer(),
    confirms: d.flag(),
  }),
  (d) => ({ kind: 'catchUpRequest', fromSlot: d.integer() }),
  (d) => ({
    kind: 'catchUpEntries',
    fromSlot: d.integer(),
    entries: d.entries(),
    decidedUpTo: d.integer(),
    snapshotSlot: d.integer(),
  }),
  (d) => ({ kind: 'forward', request: d.request(), value: d.bytes(60), hops: d.below(256) }),
  (d) => ({ kind: 'forwardRefused', request: d.request(), reason: d.flag() ? 'busy' : 'notLeader' }),
  (d) => ({ kind: 'readIndexRequest', request: d.request(), hops: d.below(256) }),
  (d) => ({ kind: 'readIndexReply', request: d.request(), readSlot: d.flag() ? d.integer() : null }),
  (d) => ({ kind: 'transferLeadership', ballot: d.integer() }),
  (d) => ({ kind: 'readQuery', request: d.request() }),
  (d) => ({
    kind: 'readAnswer',
    request: d.request(),
    promised: d.integer(),
    chosenUpTo: d.integer(),
    knownUpTo: d.integer(),
    bounds: d.flag() ? { ...d.invitation(), readSlot: d.integer() } : null,
  }),
];

const bodyOf = (frame: PeerFrame) => encodePeerFrame(frame).subarray(FRAME_LENGTH_BYTES);

/** Any other error than FrameError passes and fails the test. */
function decodesOrIsRefused(body: Buffer): boolean {
  try {
    decodePeerFrame(body);
  } catch (error) {
    if (!(error instanceof FrameError)) throw error;
  }
  return true;
}

test('every peer message decodes to what was encoded', () => {
  for (let seed = 1; seed <= 300; seed++) {
    const draw = new Draw(seed);
    for (const make of messages) {
      const message = make(draw);
      expect(decodePeerFrame(bodyOf(message)), `seed ${seed}`).toEqual(message);
    }
  }
  const hello: PeerFrame = {
    kind: 'hello',
    protocolVersion: 1,
    clusterId: 'c-1',
    nodeId: 'n-1',
    memberSlot: 1023,
    purpose: 'snapshot',
    address: '::1',
    peerPort: 65535,
    incarnation: '0123456789abcdef',
    syncedUpTo: 70_000,
  };
  const digest: PeerFrame = { kind: 'stateDigest', slot: 2048, digest: '0123456789abcdef' };
  for (const frame of [
    hello,
    digest,
    { kind: 'refused', reason: 'ünfreundlich' },
    { kind: 'ping', syncedUpTo: 2 ** 40 },
    { kind: 'pong' },
  ] as const)
    expect(decodePeerFrame(bodyOf(frame))).toEqual(frame);
});

test('a peer protocol frame that is truncated or has trailing bytes is refused', () => {
  const draw = new Draw(7);
  for (const make of messages) {
    const body = bodyOf(make(draw));
    for (let length = 0; length < body.length; length++)
      expect(() => decodePeerFrame(body.subarray(0, length))).toThrow(FrameError);
    expect(() => decodePeerFrame(Buffer.concat([body, Buffer.from([0])]))).toThrow(FrameError);
  }
});

test('the peer protocol decoder either decodes random or corrupted bytes or refuses them, and throws no other error', () => {
  for (let seed = 1; seed <= 3000; seed++) {
    const draw = new Draw(seed);
    expect(decodesOrIsRefused(Buffer.from(draw.bytes(80)))).toBe(true);
    const body = Buffer.from(bodyOf((messages[draw.below(messages.length)] as (d: Draw) => PeerMessage)(draw)));
    for (let flips = 1 + draw.below(4); flips > 0; flips--) body[draw.below(body.length)] = draw.below(256);
    expect(decodesOrIsRefused(body)).toBe(true);
  }
});

test('a peer protocol frame that claims more items than it can hold is refused before any allocation', () => {
  const body = bodyOf({ kind: 'accept', ballot: 1, entries: [], decidedUpTo: 0 });
  body.writeUInt32LE(0xffffffff, 9);
  expect(() => decodePeerFrame(body)).toThrow(/items do not fit/);
});

test('a value decoded from a peer message does not share memory with the received frame', () => {
  const body = bodyOf({ kind: 'forward', request: new Draw(1).request(), value: Uint8Array.of(1, 2, 3), hops: 0 });
  const message = decodePeerFrame(body);
  body.fill(0);
  expect(message).toMatchObject({ value: Uint8Array.of(1, 2, 3) });
});

test('the peer protocol encoder refuses numbers that are out of range', () => {
  expect(() => encodePeerFrame({ kind: 'transferLeadership', ballot: -1 })).toThrow(RangeError);
  expect(() => encodePeerFrame({ kind: 'transferLeadership', ballot: 1.5 })).toThrow(RangeError);
  expect(() => encodePeerFrame({ kind: 'transferLeadership', ballot: 2 ** 53 })).toThrow(RangeError);
});

test("a peer's byte stream is split into the same frames wherever its chunks end", () => {
  const draw = new Draw(11);
  const frames = Array.from({ length: 40 }, () =>
    (messages[draw.below(messages.length)] as (d: Draw) => PeerFrame)(draw),
  );
  const stream = Buffer.concat(frames.map(encodePeerFrame));
  for (let seed = 1; seed <= 50; seed++) {
    const cut = new Draw(seed);
    const splitter = new FrameSplitter();
    const seen: PeerFrame[] = [];
    for (let at = 0; at < stream.length;) {
      const end = Math.min(stream.length, at + 1 + cut.below(200));
      for (const body of splitter.push(stream.subarray(at, end))) seen.push(decodePeerFrame(body));
      at = end;
    }
    expect(seen).toEqual(frames);
  }
});

test.each([1000, 16_384, 70_001])(
  'decoded values stay intact when the buffer that joins chunks of %i bytes is reused',
  (step) => {
    const values = [300, 70_000, 5000, 500_000, 10, 900_000, 400_000, 400_000].map((bytes, at) =>
      Buffer.alloc(bytes, `value ${at}`),
    );
    const request = { origin: 1, boot: 1, sequence: 1 };
    const stream = Buffer.concat(values.map((value) => encodePeerFrame({ kind: 'forward', request, value, hops: 0 })));
    const splitter = new FrameSplitter();
    const seen: PeerFrame[] = [];
    for (let at = 0; at < stream.length; at += step)
      seen.push(...splitter.push(stream.subarray(at, at + step)).map(decodePeerFrame));
    const areIntact = seen.map((frame, at) => frame.kind === 'forward' && values[at]?.equals(frame.value));
    expect(areIntact).toEqual(values.map(() => true));
  },
);

test('a peer protocol frame that is empty or too long ends the stream', () => {
  for (const length of [0, MAX_PEER_FRAME_BYTES + 1, 2 ** 32 - 1]) {
    const bytes = Buffer.alloc(8);
    bytes.writeUInt32LE(length, 0);
    expect(() => [...new FrameSplitter().push(bytes)]).toThrow(FrameError);
  }
});

test.each<[PeerFrame, string]>([
  [{ kind: 'prepare', ballot: 2051, configId: 1, fromSlot: 7 }, '04030800000000000001000000000000000700000000000000'],
  [
    { kind: 'heartbeatReply', sequence: 9, promised: 2051, decidedUpTo: 6, confirms: true },
    '0a09000000000000000308000000000000060000000000000001',
  ],
])('a $kind message is encoded as in earlier releases, whose read lease field is ignored', (frame, hex) => {
  expect(bodyOf(frame).toString('hex')).toBe(`${hex}0000000000000000`);
  expect(decodePeerFrame(Buffer.from(`${hex}2c01000000000000`, 'hex'))).toEqual(frame);
});

test.each<[PeerMessage, object]>([
  [{ kind: 'accept', ballot: 2051, entries: [], decidedUpTo: 6 }, { invitation: new Draw(3).invitation() }],
  [{ kind: 'heartbeatReply', sequence: 9, promised: 2051, decidedUpTo: 6, confirms: true }, { knownUpTo: 0 }],
])("a peer's $kind message keeps its optional field, unless sent to release 0.8.0", (plain, optional) => {
  const message = { ...plain, ...optional };
  expect(decodePeerFrame(bodyOf(messageForRelease(message, 10) as PeerMessage))).toEqual(message);
  expect(bodyOf(messageForRelease(message, 8) as PeerMessage)).toEqual(bodyOf(plain));
});

test('a peer that runs release 0.8.0 is sent only the 20 frame types that it knows', () => {
  const sent = messages.flatMap((make) => messageForRelease(make(new Draw(1)), 8) ?? []);
  expect(sent).toHaveLength(14);
  expect(sent.filter((message) => bodyOf(message).readUInt8(0) >= 20)).toEqual([]);
});

test('a state digest message is encoded as release 0.8.0 encodes it, and a digest of anything but the state is refused', () => {
  const frame: PeerFrame = { kind: 'stateDigest', slot: 2048, digest: 'ab' };
  const body = Buffer.from('12010008000000000000020000006162', 'hex');
  expect(bodyOf(frame)).toEqual(body);
  expect(decodePeerFrame(body)).toEqual(frame);
  expect(() => decodePeerFrame(body.fill(0, 1, 2))).toThrow(FrameError);
});
