/** Reads what a limit must know about a request: its flow, and whether it releases something that its client holds. */
import { crc32 } from 'node:zlib';
import { prefixOfKey } from '../../../monitoring/metrics/clients/prefix.ts';
import { type Client, clientIdentityOf } from '../../../shared/contract/clients/client-calls.ts';
import * as election from '../../../shared/contract/etcd/election.ts';
import * as lock from '../../../shared/contract/etcd/lock.ts';
import * as pb from '../../../shared/contract/etcd/rpc.ts';
import { firstKeyOfTxn } from '../accounting/call-counting.ts';
import { leaseClientOf } from '../accounting/lease-clients.ts';
import { leaseOwner } from '../accounting/lease-conflicts.ts';
import type { ClientApiBackend } from '../backend/backend.ts';

/** A lease's ID, or a key. */
export type RemovedLeaseOrKey = bigint | Uint8Array;

interface Subject {
  readonly key?: Uint8Array | undefined;
  /** Missing: the request does more than remove single keys or a lease. */
  readonly removes?: readonly RemovedLeaseOrKey[];
}

/** A lock or a registration has few keys. Each costs a lookup before the limit applies. */
const MAX_RELEASE_OPERATIONS = 128;

const deleting = (key: Uint8Array | undefined): Subject => (key?.length ? { key, removes: [key] } : {});

const readers: Readonly<Record<string, (request: Uint8Array) => Subject>> = {
  'KV/Range': (request) => pb.RangeRequest.decode(request),
  'KV/Put': (request) => pb.PutRequest.decode(request),
  'KV/DeleteRange': (request) => {
    const { key, rangeEnd } = pb.DeleteRangeRequest.decode(request);
    return rangeEnd.length === 0 ? deleting(key) : { key };
  },
  'KV/Txn': (request) => subjectOfTransaction(pb.TxnRequest.decode(request)),
  'Lease/LeaseRevoke': (request) => ({ removes: [pb.LeaseRevokeRequest.decode(request).ID] }),
  'Lock/Unlock': (request) => deleting(lock.UnlockRequest.decode(request).key),
  'Election/Resign': (request) => deleting(election.ResignRequest.decode(request).leader?.key),
};

/** A flow is one method under one key prefix. */
export function classifyForRateLimit(
  method: string,
  request: Uint8Array,
): { flow: string; removes: readonly RemovedLeaseOrKey[] } {
  try {
    const { key, removes = [] } = readers[method]?.(request) ?? {};
    return { flow: key ? `${method} ${prefixOfKey(key)}` : method, removes };
  } catch {
    // The method reports a malformed request, once the limit has admitted it.
    return { flow: method, removes: [] };
  }
}

/** Libraries release a key with "if it is still mine, delete it", and some add "else read it". */
function subjectOfTransaction(txn: pb.TxnRequest): Subject {
  const key = firstKeyOfTxn(txn);
  const operations = [...txn.success, ...txn.failure];
  if (operations.length > MAX_RELEASE_OPERATIONS || txn.compare.some(({ rangeEnd }) => rangeEnd.length > 0))
    return { key };
  const removes: RemovedLeaseOrKey[] = [];
  for (const { request } of operations) {
    if (request?.$case !== 'requestDeleteRange' && request?.$case !== 'requestRange') return { key };
    if (request.value.rangeEnd.length > 0) return { key };
    if (request.$case === 'requestDeleteRange') removes.push(request.value.key);
  }
  return { key, removes };
}

/**
 * Whether the client holds a lease or key. It holds the leases that its application has granted or renews, and their
 * keys; a lease of unknown origin counts as held. `id` differs each time that a lock is taken. null: no such key or
 * lease exists here.
 */
export function lookUpOwnership(
  backend: ClientApiBackend,
  client: Client,
  removed: RemovedLeaseOrKey,
): { id: string; isHeld: boolean } | null {
  if (typeof removed === 'bigint')
    return backend.machine.leases.get(removed)
      ? { id: `${removed}`, isHeld: holdsLease(backend, client, removed) }
      : null;
  const result = backend.machine.range(pb.RangeRequest.fromPartial({ key: removed, keysOnly: true }));
  const kv = result.kind === 'error' ? undefined : result.response.kvs[0];
  if (kv === undefined) return null;
  return {
    id: `${kv.modRevision} ${crc32(removed)}`,
    isHeld: kv.lease !== 0n && holdsLease(backend, client, kv.lease),
  };
}

function holdsLease(backend: ClientApiBackend, client: Client, id: bigint): boolean {
  const owner = leaseOwner(backend, id);
  return (
    owner === null ||
    [owner, leaseClientOf(backend, id)].some((one) => one && clientIdentityOf(one) === clientIdentityOf(client))
  );
}
