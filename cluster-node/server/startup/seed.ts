/**
 * The snapshot that a cluster begins with when it is restored from a backup. Each first member has the same snapshot
 * file before its first start, and the file's digest in its configuration. So no member can start empty, and no
 * majority can decide slots that the snapshot already covers for the others. The machine is taken over,
 * but not the identity of the cluster that it came from.
 */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { rm, stat } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import { encodeConfiguration, firstConfiguration } from '../../shared/contract/cluster/configuration.ts';
import type { KeyValueMachine } from '../../kv/machine.ts';
import { DataDamagedError, REPLACE_NODE_NOTE } from '../../storage/errors.ts';
import type { SnapshotStore } from '../../storage/snapshot-store.ts';
import type { NodeStorage } from '../../storage/storage.ts';
import { countChunkProgress, type WorkProgressMeter } from '../telemetry/work-meter.ts';
import type { LoadedNodeConfig, SeedSnapshot } from './load-config.ts';
import { advancePastSlotZero, loadSeedMachine } from './seed-content.ts';

/** Call this before the state is read. It makes the seed the first snapshot of a node that has no data yet. Throws DataDamagedError. */
export async function installSeedSnapshot({
  loaded,
  storage,
  store,
  work,
  onProgress,
}: {
  readonly loaded: LoadedNodeConfig;
  readonly storage: Pick<NodeStorage, 'firstSlot' | 'recovered'>;
  readonly store: SnapshotStore;
  readonly work: WorkProgressMeter;
  /** Receives a description of what the node is doing. */
  readonly onProgress: (doing: string) => void;
}): Promise<void> {
  const { seed, config } = loaded;
  if (seed === null) return;
  const { decidedUpTo, accepted } = storage.recovered;
  const isBlank = storage.firstSlot === 1 && decidedUpTo === 0 && accepted.length === 0;
  if (isBlank && (await store.latest()).snapshot === null) {
    onProgress('it is reading the initial snapshot of the cluster');
    const machine = await read(seed, work);
    const first = firstConfiguration(config.members);
    const nextMemberSlot = Math.max(first.nextMemberSlot, config.generation?.nextMemberSlot ?? 0);
    const configuration = encodeConfiguration({ ...first, nextMemberSlot });
    const view = machine.snapshot();
    const chunks = countChunkProgress(view.chunks(), work.begin('write', view.estimatedBytes));
    await store.write({ slot: seed.slot, configuration, chunks });
  }
  await rm(seed.path, { force: true });
}

async function read(
  { path, slot, sha256, ...reading }: SeedSnapshot,
  work: WorkProgressMeter,
): Promise<KeyValueMachine> {
  const hash = createHash('sha256');
  const checked = work.begin('check', null);
  try {
    checked.total = (await stat(path)).size;
    await pipeline(countChunkProgress(createReadStream(path, { highWaterMark: 1 << 20 }), checked), hash);
  } catch (cause) {
    throw unusable(path, `it cannot be read: ${(cause as Error).message}`, cause as Error);
  }
  if (hash.digest('hex') !== sha256) throw unusable(path, 'its SHA-256 does not match the configuration');
  const machine = await loadSeedMachine(path, reading, work.begin('import', checked.total)).catch((cause: Error) => {
    throw unusable(path, `its content is refused: ${cause.message}`, cause);
  });
  // The configured slot decides, because all nodes of a generation must begin at the same slot.
  if (slot === 1) advancePastSlotZero(machine);
  if (machine.appliedUpTo !== slot) throw unusable(path, `it is at slot ${machine.appliedUpTo}, not ${slot}`);
  return machine;
}

function unusable(path: string, what: string, cause?: Error): DataDamagedError {
  return new DataDamagedError(
    `this node must start from the snapshot ${path}, but ${what}. Without the snapshot it would contradict the other nodes, so it does not start. ` +
      `If it never ran, put the file back; otherwise replace the node: ${REPLACE_NODE_NOTE}.`,
    cause && { cause },
  );
}

/** Call this after the state is read. A state older than the seed cannot be this cluster's. Throws DataDamagedError. */
export function assertSeedApplied(seed: SeedSnapshot | null, appliedUpTo: number): void {
  if (seed === null || appliedUpTo >= seed.slot) return;
  throw new DataDamagedError(
    `this cluster starts at slot ${seed.slot}, but this node's data only reaches slot ${appliedUpTo}: it must not vote. Replace it: ${REPLACE_NODE_NOTE}.`,
  );
}
