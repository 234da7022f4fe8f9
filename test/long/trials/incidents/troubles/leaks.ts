/** Clients that pile up watches and leases, after public reports. */
import { connect } from 'node:http2';
import { setTimeout as sleep } from 'node:timers/promises';
import { RequestOp, WatchCreateRequest, WatchRequest } from '../../../../../cluster-node/shared/contract/etcd/rpc.ts';
import { dropKeys, repeating, type Setting, startLoad, type Trouble } from './trouble.ts';

const LEASE_SECONDS = 2;

/** Opens that many watches of `load/` on one stream, and discards their events. Returns the function that ends them. */
async function watch({ node, testbed }: Setting, count: number): Promise<() => void> {
  const value = WatchCreateRequest.create({ key: Buffer.from('load/'), rangeEnd: Buffer.from('load0') });
  const request = WatchRequest.encode({ requestUnion: { $case: 'createRequest', value } }).finish();
  const framed = Buffer.concat([Uint8Array.of(0, 0, 0, 0, request.length), request]);
  const session = connect(node.endpoint, testbed.batchTls);
  const stream = session.request({
    ':method': 'POST',
    ':path': '/etcdserverpb.Watch/Watch',
    'content-type': 'application/grpc',
    te: 'trailers',
  });
  stream.write(Buffer.alloc(count * framed.length, framed));
  // The node is free to drop this client once it has answered.
  await new Promise((resolve, reject) => {
    session.on('error', reject);
    stream.on('error', reject).once('data', resolve);
    stream.on('close', () => reject(new Error(`${node.name} refused the watches`)));
  });
  return () => session.destroy();
}

export const leakTroubles = {
  /** A client made new watches and never cancelled the old ones: https://github.com/etcd-io/etcd/issues/8387 */
  watchLeak: {
    cause: 'clientsLoad',
    isEverywhere: true,
    lastsMs: 10_000,
    make: async (setting) => {
      const endWatches = await watch(setting, setting.random.integer(6000, 9000));
      const stop = startLoad(setting.node, { writers: 1, restMs: 50, valueBytes: 100 });
      return () => {
        endWatches();
        return stop().then(() => dropKeys(setting, 'load/'));
      };
    },
  },
  /** Each key had a lease of its own, and their expiry paralysed a cluster: https://github.com/etcd-io/etcd/issues/9360 */
  leaseChurn: {
    cause: 'clientsLoad',
    isEverywhere: true,
    lastsMs: 10_000,
    make: (setting) => {
      const client = setting.node.connect();
      const putLeased = async () => {
        const lease = await client.grantLease(LEASE_SECONDS);
        const value = { key: Buffer.from(`leased/${lease}`), lease };
        const put = RequestOp.create({ request: { $case: 'requestPut', value } });
        await client.txn({ compare: [], success: [put], failure: [] });
      };
      const stops = Array.from({ length: setting.random.integer(60, 100) }, () => repeating(putLeased, 50));
      return Promise.resolve(async () => {
        await Promise.all(stops.map((stop) => stop()));
        client.close();
        await sleep(LEASE_SECONDS * 1000);
        await dropKeys(setting, 'leased/');
      });
    },
  },
} as const satisfies Record<string, Trouble>;
