/**
 * `npm run bench -- stamps`: what recording changes costs. Three nodes of today that record, and three of 0.3.0, take the same
 * puts. Both have a folder for their backups, to which today's also send their log. It exits with 1 if puts lose more
 * than 5 %, or a revision takes more than 16 bytes more.
 *
 *   --callers LIST    levels of concurrent callers (64)
 *   --pairs N         pairs of new clusters (3)
 *   --rounds N, --seconds N     how often each pair is measured (2), and how long each time (20)
 *   --json            for machines
 */
import { parseArgs } from 'node:util';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { PutRequest } from '../../cluster-node/shared/contract/etcd/rpc.ts';
import { authorText } from '../../cluster-node/shared/contract/clients/stamp.ts';
import { encodeCommand } from '../../cluster-node/kv/command.ts';
import { KeyValueMachine } from '../../cluster-node/kv/machine.ts';
import { COMMIT_OF, releasedBundle } from '../fixtures/released-bundle.ts';
import { startSynodCluster } from './node/clusters.ts';
import { comparePuts } from './node/side-by-side.ts';

const LIMITS = { percent: 5, bytes: 16 };
const REVISIONS = 1_000_000;
const CLIENTS = 200;

export async function benchStamps(args: readonly string[]): Promise<void> {
  const text = (value: string) => ({ type: 'string', default: value }) as const;
  const options = { callers: text('64'), pairs: text('3'), rounds: text('2'), seconds: text('20') };
  const { values } = parseArgs({ args: [...args], options: { ...options, json: { type: 'boolean' } } });
  const [without, stamped] = [filled(false), filled(true)];
  const bytesPerRevision = Number(((stamped.bytes - without.bytes) / REVISIONS).toFixed(1));
  const line = `A revision of one of ${CLIENTS} clients takes ${bytesPerRevision} bytes more; the limit is ${LIMITS.bytes}.`;
  process.stdout.write(`${values.json ? JSON.stringify({ bytesPerRevision }) : line}\n`);
  if (!(bytesPerRevision <= LIMITS.bytes)) process.exitCode = 1;
  const bundle = releasedBundle(COMMIT_OF['0.3.0']);
  const before = () => startSynodCluster(3, { bundle, hasStore: true });
  const today = () => startSynodCluster(3, { isRecording: true, hasStore: true });
  await comparePuts({ before, today, mostPercent: LIMITS.percent }, values);
}

/** A machine, and the memory by which it has made this process grow. */
function filled(isStamped: boolean) {
  const bytesBefore = usedBytes();
  const machine = new KeyValueMachine();
  const authors = Array.from({ length: CLIENTS }, (_, at) =>
    authorText({ address: `10.0.0.${at}`, certificate: 'api', user: null }),
  );
  for (let slot = 1; slot <= REVISIONS; slot++) {
    const stamp = isStamped ? { atUnixMs: slot, author: authors[slot % CLIENTS] as string } : undefined;
    const request = PutRequest.create({ key: Buffer.from(`key/${slot % 10_000}`) });
    const envelope = { request: { origin: 1, boot: 1, sequence: slot }, acknowledgedBelow: slot, stamp };
    machine.apply(slot, encodeCommand(envelope, { kind: 'put', request }));
  }
  return { machine, bytes: usedBytes() - bytesBefore };
}

function usedBytes(): number {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  // The second collection waits until the buffers of the first are freed.
  collect();
  collect();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}
