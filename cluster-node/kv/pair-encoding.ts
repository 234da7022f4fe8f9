/** Writes the pairs of ranges and events straight from the store's memory. The generated codec would need an object for each. */
import { Event_EventType as EventType } from '../shared/contract/etcd/kv.ts';
import { type KeyChange, previousVersion } from './key-change.ts';
import { NO_VERSION, type KeyVersionHeader, type VersionRef, type VersionStore } from './versions.ts';

/** Protobuf's tags: the field's number and its wire type. */
const KVS = (2 << 3) | 2;
const KEY = (1 << 3) | 2;
const CREATE_REVISION = 2 << 3;
const MOD_REVISION = 3 << 3;
const VERSION = 4 << 3;
const VALUE = (5 << 3) | 2;
const LEASE = 6 << 3;
const FRAGMENT = 7 << 3;
const EVENTS = (11 << 3) | 2;
const EVENT_TYPE = 1 << 3;
const EVENT_KV = (2 << 3) | 2;
const EVENT_PREV_KV = (3 << 3) | 2;

export class KeyValueEncoder {
  readonly #versions: VersionStore;
  readonly #keysOnly: boolean;

  constructor(versions: VersionStore, keysOnly: boolean) {
    this.#versions = versions;
    this.#keysOnly = keysOnly;
  }

  /** The encoded size of a pair, including its tag and length. */
  bytesOf(ref: VersionRef): number {
    return fieldBytes(this.contentBytes(ref));
  }

  /** Fills `memory`, whose length is the sum of `bytesOf`. */
  encode(refs: readonly VersionRef[], memory: Buffer): Buffer {
    const out = new ProtobufFieldWriter(memory);
    for (const ref of refs) this.write(out, KVS, ref);
    return out.finish();
  }

  write(out: ProtobufFieldWriter, tag: number, ref: VersionRef): void {
    const head = this.#versions.head(ref);
    out.number(tag, this.#contentBytes(head));
    this.#writeContent(out, head);
  }

  writeContent(out: ProtobufFieldWriter, ref: VersionRef): void {
    this.#writeContent(out, this.#versions.head(ref));
  }

  contentBytes(ref: VersionRef): number {
    return this.#contentBytes(this.#versions.head(ref));
  }

  #writeContent(out: ProtobufFieldWriter, head: KeyVersionHeader): void {
    const { memory, keyOffset, keyBytes, valueBytes, lease } = head;
    out.bytes(KEY, new Uint8Array(memory, keyOffset, keyBytes));
    out.number(CREATE_REVISION, head.createRevision);
    out.number(MOD_REVISION, head.revision);
    out.number(VERSION, head.version);
    if (valueBytes > 0 && !this.#keysOnly) out.bytes(VALUE, new Uint8Array(memory, keyOffset + keyBytes, valueBytes));
    if (lease !== 0n) out.int64(LEASE, lease);
  }

  #contentBytes({ keyBytes, valueBytes, createRevision, revision, version, lease }: KeyVersionHeader): number {
    return (
      fieldBytes(keyBytes) +
      numberBytes(createRevision) +
      numberBytes(revision) +
      numberBytes(version) +
      (valueBytes > 0 && !this.#keysOnly ? fieldBytes(valueBytes) : 0) +
      (lease === 0n ? 0 : 1 + Math.ceil(BigInt.asUintN(64, lease).toString(2).length / 7))
    );
  }
}

export class WatchEventEncoder {
  readonly #versions: VersionStore;
  readonly #pairs: KeyValueEncoder;
  readonly #withPrevious: boolean;

  constructor(versions: VersionStore, withPrevious: boolean) {
    this.#versions = versions;
    this.#pairs = new KeyValueEncoder(versions, false);
    this.#withPrevious = withPrevious;
  }

  bytesOf(changes: readonly KeyChange[]): number {
    let bytes = 0;
    for (const change of changes) bytes += fieldBytes(this.#contentBytes(change));
    return bytes;
  }

  /** The fields `fragment` and `events` of a WatchResponse. */
  encode(changes: readonly KeyChange[], isFragment: boolean): Buffer {
    const out = new ProtobufFieldWriter(Buffer.allocUnsafe(this.bytesOf(changes) + (isFragment ? numberBytes(1) : 0)));
    if (isFragment) out.number(FRAGMENT, 1);
    for (const change of changes) {
      out.number(EVENTS, this.#contentBytes(change));
      if (this.#versions.isDeletion(change.ref)) {
        out.number(EVENT_TYPE, EventType.DELETE);
        out.number(EVENT_KV, deletedPairBytes(change));
        out.bytes(KEY, Buffer.from(change.key, 'latin1'));
        out.number(MOD_REVISION, change.revision);
      } else this.#pairs.write(out, EVENT_KV, change.ref);
      const previous = this.#previousOf(change);
      if (previous !== NO_VERSION) this.#pairs.write(out, EVENT_PREV_KV, previous);
    }
    return out.finish();
  }

  #previousOf(change: KeyChange): VersionRef {
    return this.#withPrevious ? previousVersion(this.#versions, change) : NO_VERSION;
  }

  #contentBytes(change: KeyChange): number {
    const previous = this.#previousOf(change);
    const bytes = this.#versions.isDeletion(change.ref)
      ? numberBytes(EventType.DELETE) + fieldBytes(deletedPairBytes(change))
      : this.#pairs.bytesOf(change.ref);
    return previous === NO_VERSION ? bytes : bytes + this.#pairs.bytesOf(previous);
  }
}

function deletedPairBytes({ key, revision }: KeyChange): number {
  return fieldBytes(key.length) + numberBytes(revision);
}

/** The tag and the length that stand before a nested message. */
export function protobufFieldHeader(field: number, bytes: number): Buffer {
  const out = new ProtobufFieldWriter(Buffer.allocUnsafe(numberBytes(bytes)));
  out.number((field << 3) | 2, bytes);
  return out.finish();
}

function fieldBytes(contentBytes: number): number {
  return numberBytes(contentBytes) + contentBytes;
}

/** A tag and a varint. */
function numberBytes(value: number): number {
  let bytes = 2;
  for (let limit = 128; value >= limit; limit *= 128) bytes++;
  return bytes;
}

export class ProtobufFieldWriter {
  readonly #out: Buffer;
  #at: number;

  constructor(out: Buffer, at = 0) {
    this.#at = at;
    this.#out = out;
  }

  number(tag: number, value: number): void {
    let rest = value;
    this.#out[this.#at++] = tag;
    for (; rest >= 128; rest = Math.floor(rest / 128)) this.#out[this.#at++] = (rest % 128) + 128;
    this.#out[this.#at++] = rest;
  }

  int64(tag: number, value: bigint): void {
    let rest = BigInt.asUintN(64, value);
    this.#out[this.#at++] = tag;
    for (; rest >= 128n; rest >>= 7n) this.#out[this.#at++] = Number(rest & 127n) + 128;
    this.#out[this.#at++] = Number(rest);
  }

  bytes(tag: number, bytes: Uint8Array): void {
    this.number(tag, bytes.length);
    this.#out.set(bytes, this.#at);
    this.#at += bytes.length;
  }

  /** Throws unless the buffer is exactly full, because the unwritten part would leak unrelated memory. */
  finish(): Buffer {
    if (this.#at !== this.#out.length) throw new Error(`${this.#at} bytes were written instead of ${this.#out.length}`);
    return this.#out;
  }
}
