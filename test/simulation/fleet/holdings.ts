/** The keys on raw disks and in memory. No code of a recovery takes part, and no gap, fence or generation hides a key. */
import { posix } from 'node:path';
import { slotValueKindOf } from '../../../cluster-node/shared/contract/cluster/stored-slots.ts';
import { RangeRequest } from '../../../cluster-node/shared/contract/etcd/rpc.ts';
import { decodeCommand } from '../../../cluster-node/kv/command.ts';
import { KeyValueMachine } from '../../../cluster-node/kv/machine.ts';
import type { SimulatedHost } from './host/host.ts';
import { dataOwnerIn } from './host/observe-scripts.ts';
import { LOG_FILE, LogContent } from './node/log-file.ts';
import type { NodeProcess } from './node/process.ts';
import { type Snapshot, snapshotsIn } from './node/snapshot-bytes.ts';

/** One log, one snapshot, or the memory of one node. */
export interface Holding {
  /** For messages. */
  readonly where: string;
  /** null: a log, which has only writes of its own generation. */
  readonly generationId: string | null;
  readonly keys: ReadonlySet<string>;
}

/** Everything that these nodes have left on the host. It reads all files before it first waits. */
export function holdingsOn({ name, files }: SimulatedHost, nodeIds: readonly string[]): Promise<Holding[]> {
  const folders = files
    .find('/')
    .filter((path) => ['log', 'snapshots'].includes(posix.basename(path)))
    .map((path) => posix.dirname(path));
  // While data is set aside, its superblock may still be in the folder above.
  const ownerOf = (folder: string) => (dataOwnerIn(files, folder) ?? dataOwnerIn(files, posix.dirname(folder)))?.nodeId;
  const holdings = [...new Set(folders)]
    .filter((folder) => nodeIds.includes(ownerOf(folder) ?? ''))
    .flatMap((folder) => {
      const where = `${name}:${folder}`;
      const log = { where, generationId: null, keys: keysInLog(files.text(`${folder}/${LOG_FILE}`) ?? '') };
      const snapshots = snapshotsIn(files, folder).map(async (snapshot) => ({
        where,
        generationId: snapshot.clusterId,
        keys: await keysInSnapshot(snapshot),
      }));
      return [Promise.resolve<Holding>(log), ...snapshots];
    });
  return Promise.all(holdings);
}

export function memoryOf({ node, deps }: NodeProcess): Holding {
  const where = `the memory of ${node.self.name}`;
  return { where, generationId: node.generationId, keys: keysOf(deps.state.machine) };
}

export async function keysInSnapshot({ chunks }: Snapshot): Promise<Set<string>> {
  return keysOf(await KeyValueMachine.restore(chunks));
}

function keysInLog(text: string): Set<string> {
  const operations = new LogContent(text)
    .recover(0)
    .accepted.filter(({ value }) => slotValueKindOf(value) === 'command')
    .map(({ value }) => decodeCommand(value).operation);
  return new Set(operations.flatMap((one) => (one.kind === 'put' ? Buffer.from(one.request.key).toString() : [])));
}

function keysOf(machine: KeyValueMachine): Set<string> {
  const all = Buffer.from([0]);
  const read = machine.range(RangeRequest.fromPartial({ key: all, rangeEnd: all, keysOnly: true }));
  if (read.kind === 'error') throw new Error('the keys cannot be read');
  return new Set(read.response.kvs.map(({ key }) => Buffer.from(key).toString()));
}
