/** A program that fills a cluster: `fill.ts KEYS ENDPOINT CA CERT KEY`. The keys are `data/THOUSAND/NUMBER`. */
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { TxnRequest } from '../../../cluster-node/contract/etcd/rpc.ts';
import { EtcdClient } from '../../../electron/engine/etcd/client.ts';
import { until } from '../../fixtures/until.ts';

const VALUE_BYTES = 1500;
const AT_ONCE = 100;

const [keys = '', endpoint = '', ...files] = process.argv.slice(2);
const [ca = '', cert = '', key = ''] = files.map((path) => readFileSync(path, 'utf8'));
const client = new EtcdClient({ endpoint, tls: { ca, cert, key } });
for (let first = 0; first < Number(keys); first += AT_ONCE) {
  const success = Array.from({ length: AT_ONCE }, (_, at) => {
    const value = {
      key: Buffer.from(`data/${Math.floor(first / 1000)}/${first + at}`),
      value: randomBytes(VALUE_BYTES),
    };
    return { request: { $case: 'requestPut', value } as const };
  });
  await until('a transaction', () => client.txn(TxnRequest.fromPartial({ success })), 300_000);
}
client.close();
