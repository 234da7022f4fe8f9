/** The warm-up's workload: the requests that most applications send, through a leader and through a follower. */
import { setImmediate as eventLoopTurn } from 'node:timers/promises';
import {
  Compare_CompareTarget,
  LeaseGrantRequest,
  LeaseKeepAliveRequest,
  PutRequest,
  RangeRequest,
  TxnRequest,
  WatchRequest,
} from '../../shared/contract/etcd/rpc.ts';
import { encodeGrpcHeaders, WarmUpClient } from './scratch-client.ts';
import type { WarmUpCluster } from './scratch-cluster.ts';

const ROUNDS = 250;
const OBJECT_BYTES = 4096;
const SMALL_BYTES = 100;
/** As large as the IDs that clients get. */
const FIRST_LEASE_ID = 2n ** 62n;

/** Each step sends a few requests and waits for their responses. Nothing runs between two steps. */
export async function* sendWarmUpRequests(cluster: WarmUpCluster): AsyncGenerator<void> {
  const headers = {
    put: encodeGrpcHeaders('KV/Put'),
    txn: encodeGrpcHeaders('KV/Txn'),
    range: encodeGrpcHeaders('KV/Range'),
    grant: encodeGrpcHeaders('Lease/LeaseGrant'),
    renew: encodeGrpcHeaders('Lease/LeaseKeepAlive'),
  };
  const key = Buffer.from('/scratch/watched');
  const put = PutRequest.encode(PutRequest.create({ key, value: Buffer.alloc(SMALL_BYTES) })).finish();
  const range = RangeRequest.encode(RangeRequest.create({ key })).finish();
  const watch = WatchRequest.encode(
    WatchRequest.create({ requestUnion: { $case: 'createRequest', value: { key } } }),
  ).finish();
  while (!cluster.hasLeader) {
    cluster.tick();
    yield await eventLoopTurn();
  }
  const clients = cluster.nodes.map((node) => new WarmUpClient(node.connect()));
  for (const client of clients) yield await client.call(encodeGrpcHeaders('Watch/Watch'), watch, { staysOpen: true });
  let objects = 0;
  for (let round = 0; round < ROUNDS; round++)
    for (const client of clients) {
      cluster.tick();
      await client.call(headers.put, put);
      await Promise.all([
        client.call(headers.txn, createRequest(objects++)),
        round % 2 === 0 ? client.call(headers.put, put) : client.call(headers.range, range),
      ]);
      if (round % 2 === 1) {
        const ID = FIRST_LEASE_ID + BigInt(objects);
        await client.call(headers.grant, LeaseGrantRequest.encode({ ID, TTL: 600n }).finish());
        await client.callOnce(headers.renew, LeaseKeepAliveRequest.encode({ ID }).finish());
      }
      yield;
    }
}

/** Creates a key as Kubernetes does. Few values are large, so that the scratch database stays small. */
function createRequest(index: number): Uint8Array {
  const key = Buffer.from(`/scratch/objects/${index % 7}/${index}`);
  const value = Buffer.alloc(index % 9 === 0 ? OBJECT_BYTES : SMALL_BYTES);
  const request = TxnRequest.create({
    compare: [{ key, target: Compare_CompareTarget.MOD, targetUnion: { $case: 'modRevision', value: 0n } }],
    success: [{ request: { $case: 'requestPut', value: { key, value } } }],
  });
  return TxnRequest.encode(request).finish();
}
