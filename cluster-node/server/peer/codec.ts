/**
 * Messages between nodes as bytes. A frame is a length (u32, of what follows), a type (u8) and the fields of the
 * message in the order of contract/cluster/peer.ts, little-endian; ballots, slots and sequences take eight bytes. Written by
 * hand, because it is the hottest code on the wire and each field needs a deliberate bound. An optional field comes
 * last, and is left out for a peer whose release does not know it (`messageForRelease`).
 */
import type { MemberCallFrame } from '../../shared/contract/calls/member-call.ts';
import type { MemberAddress } from '../../shared/contract/cluster/node-config.ts';
import type {
  PaxosEntry,
  FaultySlot,
  Invitation,
  Invitee,
  NodeHealth,
  PeerMessage,
  RequestId,
} from '../../shared/contract/cluster/peer.ts';
import { allocateLogValue } from '../../shared/basics/value-memory.ts';
import { ByteReader, ByteWriter, FrameError } from './byte-cursor.ts';

export const PEER_PROTOCOL_VERSION = 4;
export const FRAME_LENGTH_BYTES = 4;
/** Largest frame, without its length field. A value has at most 10.5 MiB, and a page of values little more than `maxBatchBytes`. */
export const MAX_PEER_FRAME_BYTES = 16 * 1024 * 1024;
const ENTRY_HEADER_BYTES = 24;
const FAULTY_SLOT_BYTES = 16;
const INVITEE_BYTES = 10;
const MAX_MEMBER_SLOT = 1023;
/** A field of a prepare and of a heartbeat's reply. It is reserved, and must be sent as 0. */
const UNUSED = 0;

/** First frame of both sides. */
export interface HelloFrame {
  readonly kind: 'hello';
  readonly protocolVersion: number;
  readonly clusterId: string;
  readonly nodeId: string;
  readonly memberSlot: number;
  /** What the connection is for. A snapshot connection continues with the frames of snapshot-frames.ts. */
  readonly purpose: PeerConnectionPurpose;
  /** Where the sender listens, so that a node that has not heard of it yet can answer. */
  readonly address: string;
  readonly peerPort: number;
  /** Names the sender's disk: 16 lower-case hex digits. See server/members/known-disks.ts. */
  readonly incarnation: string;
  /** How many records the sender's log has on its disk. See server/members/known-disks.ts. */
  readonly syncedUpTo: number;
}

/** The first frame that this node sends on every message connection. */
export function createHelloFrame(
  { nodeId, memberSlot, address, peerPort }: MemberAddress,
  {
    clusterId,
    incarnation,
    log,
  }: Pick<HelloFrame, 'clusterId' | 'incarnation'> & { log: Pick<HelloFrame, 'syncedUpTo'> },
): HelloFrame {
  const fixed = { kind: 'hello', protocolVersion: PEER_PROTOCOL_VERSION, purpose: 'messages' } as const;
  return {
    ...fixed,
    clusterId,
    nodeId,
    memberSlot,
    address,
    peerPort,
    incarnation,
    /** Read when the hello is sent. */
    get syncedUpTo() {
      return log.syncedUpTo;
    },
  };
}

export type PeerConnectionPurpose = 'messages' | 'snapshot';
/** Digest of the sender's state at an agreed slot. It is not a Paxos message; see server/state/state-audit.ts. */
export interface StateDigestFrame {
  readonly kind: 'stateDigest';
  readonly slot: number;
  /** Lower-case hex. */
  readonly digest: string;
}
/** The last frame that the accepting side sends before it closes a connection. */
export interface RefusedFrame {
  readonly kind: 'refused';
  readonly reason: string;
  /** OpenSSL's code, if the certificate was refused. */
  readonly certificateError?: string;
}
/**
 * Keep-alive of one connection, separate from Paxos: shows that the path still carries bytes, and what the sender has
 * on disk by now.
 */
export interface Ping {
  readonly kind: 'ping';
  /** As in the hello. */
  readonly syncedUpTo: number;
}
export interface Pong {
  readonly kind: 'pong';
}
export type PeerFrame = HelloFrame | RefusedFrame | Ping | Pong | StateDigestFrame | MemberCallFrame | PeerMessage;

const types = [
  'hello',
  'refused',
  'ping',
  'pong',
  'prepare',
  'promise',
  'accept',
  'accepted',
  'nack',
  'heartbeat',
  'heartbeatReply',
  'catchUpRequest',
  'catchUpEntries',
  'forward',
  'forwardRefused',
  'readIndexRequest',
  'readIndexReply',
  'transferLeadership',
  'stateDigest',
  'memberCall',
  'readQuery',
  'readAnswer',
] as const satisfies readonly PeerFrame['kind'][];
const typeOf = new Map<PeerFrame['kind'], number>(types.map((kind, index) => [kind, index]));
const refusals = ['notLeader', 'busy'] as const;
const purposes = ['messages', 'snapshot'] as const satisfies readonly PeerConnectionPurpose[];
const ADDRESS = /^[A-Za-z0-9._:%-]{1,253}$/;
const INCARNATION = /^[0-9a-f]{16}$/;
/** The first byte of a digest frame says what was digested. */
const DIGEST_OF_CONTENT = 1;

/** The whole frame. Throws RangeError when a field is out of its range or the frame too long. */
export function encodePeerFrame(frame: PeerFrame): Buffer {
  const writer = new ByteWriter(FRAME_LENGTH_BYTES).u8(typeOf.get(frame.kind) as number);
  writeFields(writer, frame);
  const bytes = writer.finish();
  const length = bytes.length - FRAME_LENGTH_BYTES;
  if (length > MAX_PEER_FRAME_BYTES) throw new RangeError(`a ${frame.kind} of ${length} bytes is too long for a frame`);
  bytes.writeUInt32LE(length, 0);
  return bytes;
}

/** Inverse of `encodePeerFrame`, given the frame without its length. Throws FrameError, whatever the bytes. */
export function decodePeerFrame(body: Buffer): PeerFrame {
  const reader = new ByteReader(body);
  const type = reader.u8();
  const kind = types[type];
  if (kind === undefined) throw new FrameError(`frame type ${type} is unknown`);
  const frame = readFields(reader, kind);
  reader.end();
  return frame;
}

function writeFields(writer: ByteWriter, frame: PeerFrame): void {
  switch (frame.kind) {
    case 'hello':
      writer.u16(frame.protocolVersion).text(frame.clusterId).text(frame.nodeId).u16(frame.memberSlot);
      writer.u8(purposes.indexOf(frame.purpose)).text(frame.address).u16(frame.peerPort).text(frame.incarnation);
      writer.integer(frame.syncedUpTo);
      return;
    case 'stateDigest':
      writer.u8(DIGEST_OF_CONTENT).integer(frame.slot).text(frame.digest);
      return;
    case 'memberCall':
      writer.text(frame.json);
      return;
    case 'refused':
      writer.text(frame.reason);
      if (frame.certificateError !== undefined) writer.text(frame.certificateError);
      return;
    case 'ping':
      writer.integer(frame.syncedUpTo);
      return;
    case 'pong':
      return;
    case 'prepare':
      writer.integer(frame.ballot).integer(frame.configId).integer(frame.fromSlot).integer(UNUSED);
      return;
    case 'promise':
      writer.integer(frame.ballot).integer(frame.fromSlot).u32(frame.page).u8(Number(frame.last));
      writeEntries(writer, frame.entries);
      writeFaulty(writer, frame.faulty);
      writer.integer(frame.decidedUpTo);
      return;
    case 'accept':
      writer.integer(frame.ballot);
      writeEntries(writer, frame.entries);
      writer.integer(frame.decidedUpTo);
      if (frame.invitation !== undefined) writeInvitation(writer, frame.invitation);
      return;
    case 'accepted':
      writer.integer(frame.ballot).integer(frame.durableUpTo).integer(frame.receivedUpTo);
      return;
    case 'nack':
      writer.integer(frame.ballot).integer(frame.promised).integer(frame.configId);
      return;
    case 'heartbeat':
      writer.integer(frame.sequence).integer(frame.promised).u16(frame.believedLeader).integer(frame.leaderBallot);
      writer.u8(Number(frame.quorumConnected)).integer(frame.configId);
      writer.integer(frame.decidedUpTo).integer(frame.appliedUpTo);
      writeHealth(writer, frame.health);
      return;
    case 'heartbeatReply':
      writer.integer(frame.sequence).integer(frame.promised).integer(frame.decidedUpTo);
      writer.u8(Number(frame.confirms)).integer(UNUSED);
      if (frame.knownUpTo !== undefined) writer.integer(frame.knownUpTo);
      return;
    case 'catchUpRequest':
      writer.integer(frame.fromSlot);
      return;
    case 'catchUpEntries':
      writer.integer(frame.fromSlot);
      writeEntries(writer, frame.entries);
      writer.integer(frame.decidedUpTo).integer(frame.snapshotSlot);
      return;
    case 'forward':
      writeRequest(writer, frame.request).bytes(frame.value).u8(frame.hops);
      return;
    case 'forwardRefused':
      writeRequest(writer, frame.request).u8(refusals.indexOf(frame.reason));
      return;
    case 'readIndexRequest':
      writeRequest(writer, frame.request).u8(frame.hops);
      return;
    case 'readIndexReply':
      writeRequest(writer, frame.request).u8(Number(frame.readSlot !== null));
      writer.integer(frame.readSlot ?? 0);
      return;
    case 'readQuery':
      writeRequest(writer, frame.request);
      return;
    case 'readAnswer':
      writeRequest(writer, frame.request).integer(frame.promised).integer(frame.chosenUpTo).integer(frame.knownUpTo);
      writer.u8(Number(frame.bounds !== null));
      if (frame.bounds !== null) writeInvitation(writer.integer(frame.bounds.readSlot), frame.bounds);
      return;
    case 'transferLeadership':
      writer.integer(frame.ballot);
  }
}

function readFields(reader: ByteReader, kind: PeerFrame['kind']): PeerFrame {
  switch (kind) {
    case 'hello':
      return {
        kind,
        protocolVersion: reader.u16(),
        clusterId: reader.text(64),
        nodeId: reader.text(64),
        memberSlot: member(reader.u16()),
        purpose: oneOf(purposes, reader.u8()),
        address: text(reader, { maxBytes: 253, form: ADDRESS }),
        peerPort: reader.u16(),
        incarnation: text(reader, { maxBytes: 16, form: INCARNATION }),
        syncedUpTo: reader.integer(),
      };
    case 'memberCall':
      return { kind, json: reader.text(65_536) };
    case 'stateDigest':
      if (reader.u8() !== DIGEST_OF_CONTENT) throw new FrameError('the kind of the digest is unknown');
      return { kind, slot: reader.integer(), digest: reader.text(64) };
    case 'refused':
      return { kind, reason: reader.text(1024), ...(reader.remaining > 0 && { certificateError: reader.text(1024) }) };
    case 'ping':
      return { kind, syncedUpTo: reader.integer() };
    case 'pong':
      return { kind };
    case 'prepare':
      return skipUnused(reader, {
        kind,
        ballot: reader.integer(),
        configId: reader.integer(),
        fromSlot: reader.integer(),
      });
    case 'promise':
      return {
        kind,
        ballot: reader.integer(),
        fromSlot: reader.integer(),
        page: reader.u32(),
        last: reader.flag(),
        entries: readEntries(reader),
        faulty: readFaulty(reader),
        decidedUpTo: reader.integer(),
      };
    case 'accept':
      return readAccept(reader);
    case 'accepted':
      return { kind, ballot: reader.integer(), durableUpTo: reader.integer(), receivedUpTo: reader.integer() };
    case 'nack':
      return { kind, ballot: reader.integer(), promised: reader.integer(), configId: reader.integer() };
    case 'heartbeat':
      return {
        kind,
        sequence: reader.integer(),
        promised: reader.integer(),
        believedLeader: member(reader.u16()),
        leaderBallot: reader.integer(),
        quorumConnected: reader.flag(),
        configId: reader.integer(),
        decidedUpTo: reader.integer(),
        appliedUpTo: reader.integer(),
        health: readHealth(reader),
      };
    case 'heartbeatReply':
      return readHeartbeatReply(reader);
    case 'catchUpRequest':
      return { kind, fromSlot: reader.integer() };
    case 'catchUpEntries':
      return {
        kind,
        fromSlot: reader.integer(),
        entries: readEntries(reader),
        decidedUpTo: reader.integer(),
        snapshotSlot: reader.integer(),
      };
    case 'forward':
      return { kind, request: readRequest(reader), value: reader.bytes(allocateLogValue), hops: reader.u8() };
    case 'forwardRefused':
      return { kind, request: readRequest(reader), reason: oneOf(refusals, reader.u8()) };
    case 'readIndexRequest':
      return { kind, request: readRequest(reader), hops: reader.u8() };
    case 'readIndexReply':
      return { kind, request: readRequest(reader), readSlot: readSlot(reader) };
    case 'readQuery':
      return { kind, request: readRequest(reader) };
    case 'readAnswer':
      return {
        kind,
        request: readRequest(reader),
        promised: reader.integer(),
        chosenUpTo: reader.integer(),
        knownUpTo: reader.integer(),
        bounds: reader.flag() ? { readSlot: reader.integer(), ...readInvitation(reader) } : null,
      };
    case 'transferLeadership':
      return { kind, ballot: reader.integer() };
  }
}

function readAccept(reader: ByteReader): PeerFrame {
  const accept = {
    kind: 'accept',
    ballot: reader.integer(),
    entries: readEntries(reader),
    decidedUpTo: reader.integer(),
  } as const;
  return reader.remaining === 0 ? accept : { ...accept, invitation: readInvitation(reader) };
}

function readHeartbeatReply(reader: ByteReader): PeerFrame {
  const kind = 'heartbeatReply';
  const sequence = reader.integer();
  const promised = reader.integer();
  const decidedUpTo = reader.integer();
  const confirms = skipUnused(reader, reader.flag());
  if (reader.remaining === 0) return { kind, sequence, promised, decidedUpTo, confirms };
  return { kind, sequence, promised, decidedUpTo, confirms, knownUpTo: reader.integer() };
}

function writeInvitation(writer: ByteWriter, { configId, invitees }: Invitation): void {
  writer.integer(configId).u32(invitees.length);
  for (const invitee of invitees) writer.u16(invitee.member).integer(invitee.upTo);
}

function readInvitation(reader: ByteReader): Invitation {
  const configId = reader.integer();
  const invitees: Invitee[] = [];
  for (let left = reader.count(INVITEE_BYTES); left > 0; left--)
    invitees.push({ member: member(reader.u16()), upTo: reader.integer() });
  return { configId, invitees };
}

function skipUnused<T>(reader: ByteReader, before: T): T {
  reader.integer();
  return before;
}

function writeEntries(writer: ByteWriter, entries: readonly PaxosEntry[]): void {
  writer
    .u32(entries.length)
    .reserve(entries.reduce((bytes, { value }) => bytes + ENTRY_HEADER_BYTES + value.length, 0));
  for (const { slot, ballot, digest, value } of entries) writer.integer(slot).integer(ballot).u32(digest).bytes(value);
}

function readEntries(reader: ByteReader): PaxosEntry[] {
  const entries: PaxosEntry[] = [];
  for (let left = reader.count(ENTRY_HEADER_BYTES); left > 0; left--) {
    const slot = reader.integer();
    if (slot === 0) throw new FrameError('an entry has slot 0');
    entries.push({ slot, ballot: reader.integer(), digest: reader.u32(), value: reader.bytes(allocateLogValue) });
  }
  return entries;
}

/** A ballot of 0 stands for an unknown one. */
function writeFaulty(writer: ByteWriter, faulty: readonly FaultySlot[]): void {
  writer.u32(faulty.length);
  for (const { slot, ballot } of faulty) writer.integer(slot).integer(ballot ?? 0);
}

function readFaulty(reader: ByteReader): FaultySlot[] {
  const faulty: FaultySlot[] = [];
  for (let left = reader.count(FAULTY_SLOT_BYTES); left > 0; left--) {
    const slot = reader.integer();
    const ballot = reader.integer();
    faulty.push({ slot, ballot: ballot === 0 ? null : ballot });
  }
  return faulty;
}

/** In whole microseconds. */
function writeHealth(writer: ByteWriter, { syncMs, loopLagMs, isDiskFull }: NodeHealth): void {
  writer
    .integer(Math.round(syncMs * 1000))
    .integer(Math.round(loopLagMs * 1000))
    .u8(Number(isDiskFull));
}

function readHealth(reader: ByteReader): NodeHealth {
  return { syncMs: reader.integer() / 1000, loopLagMs: reader.integer() / 1000, isDiskFull: reader.flag() };
}

function writeRequest(writer: ByteWriter, { origin, boot, sequence }: RequestId): ByteWriter {
  return writer.u16(origin).integer(boot).integer(sequence);
}

function readRequest(reader: ByteReader): RequestId {
  return { origin: member(reader.u16()), boot: reader.integer(), sequence: reader.integer() };
}

function readSlot(reader: ByteReader): number | null {
  const isKnown = reader.flag();
  const slot = reader.integer();
  return isKnown ? slot : null;
}

function text(reader: ByteReader, { maxBytes, form }: { readonly maxBytes: number; readonly form: RegExp }): string {
  const value = reader.text(maxBytes);
  if (!form.test(value)) throw new FrameError(`a text is not of the form ${form.source}`);
  return value;
}

function oneOf<T>(values: readonly T[], index: number): T {
  const value = values[index];
  if (value === undefined) throw new FrameError(`${index} is none of ${values.join(', ')}`);
  return value;
}

/** 0 stands for "none" where a member may be missing. */
function member(value: number): number {
  if (value > MAX_MEMBER_SLOT) throw new FrameError(`member slot ${value} is out of range`);
  return value;
}
