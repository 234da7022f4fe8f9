/**
 * A fast path for PutRequest, the most common request. It encodes and decodes without the general codec's objects,
 * which otherwise make up a third of the cost of applying a put. A request with more than a key and a value is left to
 * that codec.
 */
import { PutRequest } from '../shared/contract/etcd/rpc.ts';
import { allocateLogValue } from '../shared/basics/value-memory.ts';

/** Protobuf tags: field 1 and 2, both length-delimited. */
const KEY_TAG = 0x0a;
const VALUE_TAG = 0x12;
const MAX_LENGTH_BYTES = 4;

const nothing = new Uint8Array(0);

/**
 * Encodes a value for the log: `prefixBytes` for the caller to fill, followed by the same bytes as `PutRequest.encode`
 * writes. null if the request has more than a key and a value.
 */
export function encodePut(request: PutRequest, prefixBytes: number): Uint8Array | null {
  const { key, value, lease, prevKv, ignoreValue, ignoreLease } = request;
  if (lease !== 0n || prevKv || ignoreValue || ignoreLease) return null;
  const bytes = allocateLogValue(prefixBytes + fieldBytes(key) + fieldBytes(value));
  writeField(bytes, VALUE_TAG, value, writeField(bytes, KEY_TAG, key, prefixBytes));
  return bytes;
}

/** An empty field is left out. */
function fieldBytes({ length }: Uint8Array): number {
  if (length === 0) return 0;
  let bytes = 2 + length;
  for (let rest = length >>> 7; rest > 0; rest >>>= 7) bytes++;
  return bytes;
}

/** Returns the offset after the field. */
function writeField(bytes: Uint8Array, tag: number, field: Uint8Array, offset: number): number {
  if (field.length === 0) return offset;
  let at = offset;
  bytes[at++] = tag;
  let rest = field.length;
  for (; rest >= 0x80; rest >>>= 7) bytes[at++] = (rest & 0x7f) | 0x80;
  bytes[at++] = rest;
  bytes.set(field, at);
  return at + field.length;
}

/**
 * Equivalent to `PutRequest.decode` of the bytes from `start` on, and falls back to it for a request with more than a
 * key and a value.
 */
export function decodePut(bytes: Uint8Array, start: number): PutRequest {
  let key: Uint8Array = nothing;
  let value: Uint8Array = nothing;
  for (let at = start; at < bytes.length;) {
    const tag = bytes[at++];
    if (tag !== KEY_TAG && tag !== VALUE_TAG) return PutRequest.decode(bytes.subarray(start));
    let length = 0;
    let byte = 0x80;
    for (let index = 0; byte >= 0x80; index++) {
      if (index === MAX_LENGTH_BYTES || at >= bytes.length) return PutRequest.decode(bytes.subarray(start));
      byte = bytes[at++] as number;
      length |= (byte & 0x7f) << (7 * index);
    }
    if (length > bytes.length - at) return PutRequest.decode(bytes.subarray(start));
    const field = bytes.subarray(at, at + length);
    if (tag === KEY_TAG) key = field;
    else value = field;
    at += length;
  }
  return { key, value, lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false };
}
