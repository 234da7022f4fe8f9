/**
 * `npm run bench -- memory`: resident memory of one node beside one of etcd, after both got the same versions of 256
 * random bytes in transactions of 50 puts. Nothing is compacted. The programs run one after the other.
 *
 *   --versions N,N    measure at these numbers of versions (1000000)
 *   --keys N          keys that the versions are spread over (10000); as many as versions: each is a new key
 *   --alone           without etcd
 *   --json            for machines
 */
import { randomFillSync } from 'node:crypto';
import { freemem } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { hasEtcd } from '../../fixtures/etcd/real-etcd.ts';
import * as z from 'zod';
import { TxnRequest } from '../../../cluster-node/shared/contract/etcd/rpc.ts';
import { until } from '../../fixtures/until.ts';
import { DEFAULT_ETCD_TIMEOUTS } from '../../../electron/engine/hosts/etcd/client.ts';
import { GrpcChannel } from '../../../electron/engine/hosts/etcd/grpc-channel.ts';
import {
  type BenchCluster,
  type BenchNode,
  revisionAt,
  endpointOf,
  startEtcdCluster,
  startSynodCluster,
  statusOf,
} from '../node/clusters.ts';
import { rowsOf, type Sample, tableOf } from '../node/figures.ts';
import { cpuMsOf, residentBytesOf } from '../node/process-usage.ts';

const VALUE_BYTES = 256;
/** So many fit into the one frame that the benchmark's client sends. */
const PUTS = 50;
const CALLERS = 16;
/** Free memory that a run must find for each version. */
const NEEDED_BYTES = 600;
const IDLE_CPU_MS_A_SECOND = 30;
const DEADLINE_MS = 600_000;
const MIB = 2 ** 20;

const count = z.coerce.number<string>().int().min(PUTS).multipleOf(PUTS);
const optionsSchema = z.object({ versions: z.array(count), keys: count });
type Options = z.infer<typeof optionsSchema>;

export async function benchMemory(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      versions: { type: 'string', default: '1000000' },
      keys: { type: 'string', default: '10000' },
      alone: { type: 'boolean' },
      json: { type: 'boolean' },
    },
  });
  const { data: options, error } = optionsSchema.safeParse({ ...values, versions: values.versions.split(',') });
  if (error) return refuse(z.prettifyError(error));
  const neededBytes = Math.max(...options.versions) * NEEDED_BYTES;
  if (neededBytes > freemem())
    return refuse(
      `This needs ${Math.round(neededBytes / MIB)} MiB of memory, and ${Math.round(freemem() / MIB)} are available.`,
    );
  if (!hasEtcd && !values.alone) process.stderr.write('etcd is left out: it is not installed\n');
  const samples: Sample[] = [];
  for (const start of hasEtcd && !values.alone ? [startEtcdCluster, startSynodCluster] : [startSynodCluster]) {
    const cluster = await start(1);
    samples.push(...(await measure(cluster, options).finally(() => cluster.close())));
  }
  const rows = rowsOf(samples);
  process.stdout.write(values.json ? `${JSON.stringify({ rows })}\n` : `${tableOf(rows)}\n`);
}

function refuse(why: string): void {
  process.stderr.write(`${why}\n`);
  process.exitCode = 2;
}

async function measure(cluster: BenchCluster, { versions, keys }: Options): Promise<Sample[]> {
  const node = cluster.nodes[0] as BenchNode;
  const samples: Sample[] = [];
  let written = 0;
  const note = async (when: string) => {
    const revision = await until('an answer', () => revisionAt(node), DEADLINE_MS);
    if (revision !== 1 + written / PUTS)
      throw new Error(`${node.name} is at revision ${revision} after ${written} puts`);
    const figures = await figuresOf(node);
    process.stderr.write(`${cluster.name}, ${written} versions${when}: ${figures['resident MiB']?.toFixed()} MiB\n`);
    for (const [figure, value] of Object.entries(figures))
      samples.push({ scenario: `${written} versions${when}`, figure, cluster: cluster.name, value });
  };
  for (const end of [0, ...versions.toSorted((a, b) => a - b)]) {
    await fill(node, { from: written, end, keys });
    written = end;
    await note('');
  }
  await node.kill();
  node.start();
  await note(', restarted');
  return samples;
}

/** Waits until the node has finished what the load left to do, such as a snapshot. */
async function figuresOf(node: BenchNode): Promise<Record<string, number>> {
  const pid = node.pid();
  const isIdle = async () => {
    const before = cpuMsOf(pid);
    await sleep(1000);
    return cpuMsOf(pid) - before <= IDLE_CPU_MS_A_SECOND;
  };
  await until(`${node.name} to be idle`, isIdle, DEADLINE_MS);
  return {
    'resident MiB': residentBytesOf(pid) / MIB,
    'of these not mapped files': residentBytesOf(pid, 'RssAnon') / MIB,
    'highest resident MiB': residentBytesOf(pid, 'VmHWM') / MIB,
    'dbSize MiB': Number((await statusOf(node)).dbSize) / MIB,
    'CPU seconds since the start': cpuMsOf(pid) / 1000,
  };
}

async function fill(node: BenchNode, { from, end, keys }: { from: number; end: number; keys: number }): Promise<void> {
  const keyOf = (number: number) => `bench/${String(number).padStart(10, '0')}`;
  const puts = Array.from({ length: PUTS }, () => ({
    request: { $case: 'requestPut' as const, value: { key: Buffer.from(keyOf(0)), value: Buffer.alloc(VALUE_BYTES) } },
  }));
  const request = Buffer.from(TxnRequest.encode(TxnRequest.fromPartial({ success: puts })).finish());
  // Encoding each request would cost more than serving it. All puts have one length, and each ends with its value.
  const putBytes = request.length / PUTS;
  const keyAt = request.indexOf(keyOf(0));
  const random = Buffer.alloc(PUTS * VALUE_BYTES);
  const connection = new GrpcChannel(
    { endpoint: endpointOf(node), tls: null },
    { ...DEFAULT_ETCD_TIMEOUTS, callMs: 60_000 },
  );
  let next = from;
  const caller = async () => {
    while (next < end) {
      randomFillSync(random);
      for (let put = 0; put < PUTS; put++) {
        request.write(keyOf(next++ % keys), put * putBytes + keyAt);
        random.copy(request, (put + 1) * putBytes - VALUE_BYTES, put * VALUE_BYTES, (put + 1) * VALUE_BYTES);
      }
      await connection.unary('/etcdserverpb.KV/Txn', Buffer.from(request));
    }
  };
  await Promise.all(Array.from({ length: CALLERS }, caller)).finally(() => connection.close());
}
