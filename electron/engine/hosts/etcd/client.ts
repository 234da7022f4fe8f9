/**
 * A small etcd client for the engine. It never retries, because only the caller knows whether a change may be sent
 * twice. The error's `kind` says what is known. All calls reject with EtcdCallError.
 */
import type { KeyValue } from '../../../../cluster-node/shared/contract/etcd/kv.ts';
import * as pb from '../../../../cluster-node/shared/contract/etcd/rpc.ts';
import {
  type RevokedLeases,
  type RevokeClientLeasesRequest,
  revokeClientLeasesCall,
  type RevokeIfUnchangedRequest,
  revokeIfUnchangedCall,
  writeIfUnchangedCall,
  type WriteIfUnchangedResult,
} from '../../../../cluster-node/shared/contract/clients/console-writes.ts';
import {
  type InspectionCallName,
  type InspectionAnswer,
  type InspectionRequest,
  inspectionMethodPath,
  inspectionCalls,
} from '../../../../cluster-node/shared/contract/clients/inspection.ts';
import { LOCAL_SNAPSHOT_METHOD } from '../../../../cluster-node/shared/contract/cluster/snapshot-preamble.ts';
import { type EtcdTimeouts, GrpcChannel } from './grpc-channel.ts';
import type { EtcdEndpoint } from './open-session.ts';

export const DEFAULT_ETCD_TIMEOUTS: EtcdTimeouts = { callMs: 5000, connectMs: 2000, isPatient: true };

interface Codec<T> {
  encode(message: T): { finish(): Uint8Array };
  decode(bytes: Uint8Array): T;
}

interface Method<Request, Response> {
  readonly path: string;
  readonly request: Codec<Request>;
  readonly response: Codec<Response>;
}

const methods = {
  put: { path: '/etcdserverpb.KV/Put', request: pb.PutRequest, response: pb.PutResponse },
  range: { path: '/etcdserverpb.KV/Range', request: pb.RangeRequest, response: pb.RangeResponse },
  deleteRange: {
    path: '/etcdserverpb.KV/DeleteRange',
    request: pb.DeleteRangeRequest,
    response: pb.DeleteRangeResponse,
  },
  txn: { path: '/etcdserverpb.KV/Txn', request: pb.TxnRequest, response: pb.TxnResponse },
  leaseGrant: {
    path: '/etcdserverpb.Lease/LeaseGrant',
    request: pb.LeaseGrantRequest,
    response: pb.LeaseGrantResponse,
  },
  leaseKeepAlive: {
    path: '/etcdserverpb.Lease/LeaseKeepAlive',
    request: pb.LeaseKeepAliveRequest,
    response: pb.LeaseKeepAliveResponse,
  },
  alarm: { path: '/etcdserverpb.Maintenance/Alarm', request: pb.AlarmRequest, response: pb.AlarmResponse },
  status: { path: '/etcdserverpb.Maintenance/Status', request: pb.StatusRequest, response: pb.StatusResponse },
  members: { path: '/etcdserverpb.Cluster/MemberList', request: pb.MemberListRequest, response: pb.MemberListResponse },
  snapshot: { path: '/etcdserverpb.Maintenance/Snapshot', request: pb.SnapshotRequest, response: pb.SnapshotResponse },
} as const;

export type EtcdChannel = Pick<GrpcChannel, 'unary' | 'stream' | 'close'>;

export class EtcdClient {
  /** The simulated fleet replaces this for the whole process, so that none of its calls can reach a network. */
  static openChannel = (endpoint: EtcdEndpoint, timeouts: EtcdTimeouts): EtcdChannel =>
    new GrpcChannel(endpoint, timeouts);

  readonly #channel: EtcdChannel;

  constructor(endpoint: EtcdEndpoint | EtcdChannel, timeouts: EtcdTimeouts = DEFAULT_ETCD_TIMEOUTS) {
    this.#channel = 'unary' in endpoint ? endpoint : EtcdClient.openChannel(endpoint, timeouts);
  }

  put(key: string | Uint8Array, value: string | Uint8Array): Promise<pb.PutResponse> {
    return this.#call(methods.put, { ...emptyPut, key: bytesOf(key), value: bytesOf(value) });
  }

  range(request: Partial<pb.RangeRequest> & { key: Uint8Array }): Promise<pb.RangeResponse> {
    return this.#call(methods.range, { ...emptyRange, ...request });
  }

  /** The key with its value, or null. Linearizable unless `serializable`. */
  async get(key: string | Uint8Array, options: { serializable?: boolean } = {}): Promise<KeyValue | null> {
    const request = { key: bytesOf(key), serializable: options.serializable ?? false };
    return (await this.range(request)).kvs[0] ?? null;
  }

  /** All keys below a prefix with their values, sorted, in pages. All pages are of the same revision. */
  async *listPrefix(
    prefix: string | Uint8Array,
    options: { serializable?: boolean; pageSize?: number } = {},
  ): AsyncGenerator<KeyValue> {
    const { serializable = false, pageSize = 500 } = options;
    const { key: first, rangeEnd } = rangeOfPrefix(bytesOf(prefix));
    let key = first;
    let revision = 0n;
    for (let more = true; more;) {
      const page = await this.range({ key, rangeEnd, revision, serializable, limit: BigInt(pageSize) });
      yield* page.kvs;
      if (revision === 0n) revision = page.header?.revision ?? 0n;
      const last = page.kvs.at(-1);
      more = page.more && last !== undefined;
      if (last) key = keyAfter(last.key);
    }
  }

  deleteRange(request: Partial<pb.DeleteRangeRequest> & { key: Uint8Array }): Promise<pb.DeleteRangeResponse> {
    return this.#call(methods.deleteRange, { rangeEnd: new Uint8Array(0), prevKv: false, ...request });
  }

  txn(request: pb.TxnRequest): Promise<pb.TxnResponse> {
    return this.#call(methods.txn, request);
  }

  /** Writes those keys that have not changed since the revision. Refused with `notLeader` or `compacted`. */
  async writeUnchanged(since: number, writes: pb.RequestOp[]): Promise<WriteIfUnchangedResult> {
    const { path, revisionBytes, answer } = writeIfUnchangedCall;
    const encoded = pb.TxnRequest.encode({ compare: [], success: writes, failure: [] }).finish();
    const request = Buffer.concat([Buffer.alloc(revisionBytes), encoded]);
    request.writeBigInt64BE(BigInt(since));
    return answer.parse(jsonIn(await this.#channel.unary(path, request)));
  }

  async revokeGranted(request: RevokeClientLeasesRequest): Promise<RevokedLeases> {
    const { path, answer } = revokeClientLeasesCall;
    return answer.parse(jsonIn(await this.#channel.unary(path, Buffer.from(JSON.stringify(request)))));
  }

  /** Returns the revision after deletion. null: the lease was kept. Refused with `notLeader`. */
  async revokeUnchanged(request: RevokeIfUnchangedRequest): Promise<number | null> {
    const { path, answer } = revokeIfUnchangedCall;
    return answer.parse(jsonIn(await this.#channel.unary(path, Buffer.from(JSON.stringify(request))))).revision;
  }

  /** Returns the id of the new lease. */
  async grantLease(seconds: number): Promise<bigint> {
    return (await this.#call(methods.leaseGrant, { ID: 0n, TTL: BigInt(seconds) })).ID;
  }

  /** Returns false if the lease has ended. */
  async renewLease(id: bigint): Promise<boolean> {
    return (await this.#call(methods.leaseKeepAlive, { ID: id })).TTL > 0n;
  }

  /** The changes below a prefix from a revision on, until the client is closed. */
  async *watch(prefix: string, fromRevision: number): AsyncGenerator<pb.WatchResponse, void, void> {
    const value = { ...rangeOfPrefix(bytesOf(prefix)), startRevision: BigInt(fromRevision) };
    const request = pb.WatchRequest.encode(
      pb.WatchRequest.fromPartial({ requestUnion: { $case: 'createRequest', value } }),
    );
    for await (const bytes of this.#channel.stream('/etcdserverpb.Watch/Watch', request.finish()))
      yield pb.WatchResponse.decode(bytes);
  }

  alarm(request: pb.AlarmRequest): Promise<pb.AlarmResponse> {
    return this.#call(methods.alarm, request);
  }

  /** A method of etcd's service for users and roles. `request` is encoded, and so is the answer. */
  auth(method: string, request: { finish(): Uint8Array }): Promise<Uint8Array> {
    return this.#channel.unary(`/etcdserverpb.Auth/${method}`, request.finish());
  }

  async inspect<Name extends InspectionCallName>(
    name: Name,
    request: InspectionRequest<Name>,
  ): Promise<InspectionAnswer<Name>> {
    const answer = await this.#channel.unary(inspectionMethodPath(name), Buffer.from(JSON.stringify(request)));
    return inspectionCalls[name].answer.parse(jsonIn(answer)) as InspectionAnswer<Name>;
  }

  async members(): Promise<pb.Member[]> {
    return (await this.#call(methods.members, { linearizable: false })).members;
  }

  status(): Promise<pb.StatusResponse> {
    return this.#call(methods.status, {});
  }

  /**
   * A snapshot with all acknowledged changes, in chunks that are sent as they are read. See the node's snapshot
   * service. `isKnownOnly`: what the node knows, without asking a majority.
   */
  async *snapshot({ isKnownOnly = false } = {}): AsyncGenerator<pb.SnapshotResponse, void, void> {
    const { request, response } = methods.snapshot;
    const path = isKnownOnly ? LOCAL_SNAPSHOT_METHOD : methods.snapshot.path;
    for await (const bytes of this.#channel.stream(path, request.encode({}).finish())) yield response.decode(bytes);
  }

  /** Closes the connection. Running calls reject. */
  close(): void {
    this.#channel.close();
  }

  async #call<Request, Response>(method: Method<Request, Response>, request: Request): Promise<Response> {
    return method.response.decode(await this.#channel.unary(method.path, method.request.encode(request).finish()));
  }
}

const emptyPut = pb.PutRequest.create();
const emptyRange = pb.RangeRequest.create();

const jsonIn = (bytes: Uint8Array): unknown => JSON.parse(Buffer.from(bytes).toString());

function bytesOf(text: string | Uint8Array): Uint8Array {
  return typeof text === 'string' ? Buffer.from(text) : text;
}

/** The range of all keys with this prefix, in etcd's notation. An end of one zero byte means up to the last key. */
export function rangeOfPrefix(prefix: Uint8Array): { key: Uint8Array; rangeEnd: Uint8Array } {
  const key = prefix.length === 0 ? Uint8Array.of(0) : prefix;
  const last = prefix.findLastIndex((byte) => byte < 0xff);
  if (last < 0) return { key, rangeEnd: Uint8Array.of(0) };
  const rangeEnd = Uint8Array.from(prefix.subarray(0, last + 1));
  rangeEnd[last] = (rangeEnd[last] ?? 0) + 1;
  return { key, rangeEnd };
}

/** The smallest possible key after this one. */
export function keyAfter(key: Uint8Array): Uint8Array {
  return Buffer.concat([key, Uint8Array.of(0)]);
}
