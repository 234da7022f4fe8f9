/** A program that fills a cluster: `fill.ts KEYS VALUE_BYTES ENDPOINT CA CERT KEY`. The keys are `data/THOUSAND/NUMBER`. */
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { TxnRequest } from '../../../cluster-node/shared/contract/etcd/rpc.ts';
import { EtcdClient } from '../../../electron/engine/hosts/etcd/client.ts';
import { until } from '../../fixtures/until.ts';

const AT_ONCE = 100;
const CALLERS = 4;

const [keys = '', valueBytes = '', endpoint = '', ...files] = process.argv.slice(2);
const [ca = '', cert = '', key = ''] = files.map((path) => readFileSync(path, 'utf8'));
const client = new EtcdClient({ endpoint, tls: { ca, cert, key } });
const bytes = Number(valueBytes);
let taken = 0;

async function write(first: number): Promise<void> {
  const values = randomBytes(AT_ONCE * bytes);
  const success = Array.from({ length: AT_ONCE }, (_, at) => {
    const value = {
      key: Buffer.from(`data/${Math.floor(first / 1000)}/${first + at}`),
      value: values.subarray(at * bytes, (at + 1) * bytes),
    };
    return { request: { $case: 'requestPut', value } as const };
  });
  await until('a transaction', () => client.txn(TxnRequest.fromPartial({ success })), 300_000);
}

async function caller(): Promise<void> {
  while (taken < Number(keys)) await write((taken += AT_ONCE) - AT_ONCE);
}

await Promise.all(Array.from({ length: CALLERS }, caller));
client.close();
