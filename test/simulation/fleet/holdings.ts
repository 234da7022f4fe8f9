/** What the hosts within the consoles' reach hold, read from their files and processes. No code of a recovery takes part. */
import { posix } from 'node:path';
import { RangeRequest } from '../../../cluster-node/shared/contract/etcd/rpc.ts';
import { parseGenerationId } from '../../../cluster-node/shared/contract/cluster/generation.ts';
import { KeyValueMachine } from '../../../cluster-node/kv/machine.ts';
import { jsonAt } from './node/data-folder.ts';
import { LOG_FILE, LogContent } from './node/log-file.ts';
import { type Files, textAt } from './node/machine.ts';
import { reaches } from './node/network.ts';
import { snapshotsIn } from './node/snapshot-bytes.ts';
import type { World } from './world.ts';

/** One data folder, or the memory of one node. */
export interface Holding {
  readonly host: string;
  readonly generationId: string;
  /** It has every slot up to this one, and knows that they are chosen. */
  readonly chosenUpTo: number;
  readonly keys: ReadonlySet<string>;
}

/** Only what these nodes hold of this generation. */
export async function holdingsOf(
  world: World,
  { generation, nodeIds }: { generation: number; nodeIds: readonly string[] },
): Promise<Holding[]> {
  const hosts = world.hosts.all.filter((host) => reaches({ isReachable: true }, host));
  const isWanted = (generationId: string, nodeId: string) =>
    parseGenerationId(generationId).number === generation && nodeIds.includes(nodeId);
  const memories = world.nodes
    .running()
    .filter(
      ({ node, machine }) =>
        hosts.some(({ name }) => name === machine.name) && isWanted(node.generationId, node.self.nodeId),
    )
    // Such a node ends at its next write, perhaps before anybody can ask it.
    .filter((process) => !world.doomed.has(process))
    .map(({ node, machine: { name: host }, deps: { state } }) => ({
      host,
      generationId: node.generationId,
      chosenUpTo: 0,
      keys: keysOf(state.machine),
    }));
  const disks = hosts.flatMap(({ name: host, files }) =>
    files
      .find('/')
      .filter((path) => posix.basename(path) === 'superblock')
      .map((path) => ({
        dataDir: posix.dirname(path),
        ...(jsonAt(files, path) as { clusterId: string; nodeId: string }),
      }))
      .filter(({ clusterId, nodeId }) => isWanted(clusterId, nodeId))
      .map(async ({ dataDir, clusterId }) => ({
        host,
        generationId: clusterId,
        ...(await readFolder(files, dataDir)),
      })),
  );
  return [...memories, ...(await Promise.all(disks))];
}

async function readFolder(files: Files, dataDir: string): Promise<Pick<Holding, 'chosenUpTo' | 'keys'>> {
  const log = new LogContent(textAt(files, `${dataDir}/${LOG_FILE}`) ?? '');
  const snapshot = snapshotsIn(files, dataDir).at(-1);
  const machine = snapshot ? await KeyValueMachine.restore(snapshot.chunks) : new KeyValueMachine();
  // A write that was acknowledged may be only accepted here.
  for (let entry = log.entry(machine.appliedUpTo + 1); entry; entry = log.entry(entry.slot + 1))
    machine.apply(entry.slot, entry.value);
  return {
    chosenUpTo: Math.min(machine.appliedUpTo, Math.max(log.knownDecidedUpTo, snapshot?.slot ?? 0)),
    keys: keysOf(machine),
  };
}

function keysOf(machine: KeyValueMachine): Set<string> {
  const all = Buffer.from([0]);
  const read = machine.range(RangeRequest.fromPartial({ key: all, rangeEnd: all, keysOnly: true }));
  if (read.kind === 'error') throw new Error('the keys cannot be read');
  return new Set(read.response.kvs.map(({ key }) => Buffer.from(key).toString()));
}
