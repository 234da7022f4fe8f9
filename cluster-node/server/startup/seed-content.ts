/** Turns a seed, which is Synod's snapshot or etcd's database, into the machine that all first members begin with. */
import { readSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { importEtcdDatabase } from '../../kv/etcd-database/import.ts';
import { hasBoltHeader, boltMetaOffsets } from '../../shared/formats/bolt-format.ts';
import { KeyValueMachine } from '../../kv/machine.ts';
import { readSnapshotFile } from '../../storage/snapshot-file.ts';
import { countChunkProgress } from '../telemetry/work-meter.ts';

/** Throws an error that says what is wrong with the file. */
export async function loadSeedMachine(
  path: string,
  revisionBump: number,
  work = { done: 0 },
): Promise<KeyValueMachine> {
  return prepareSeedMachine(
    await KeyValueMachine.restore(countChunkProgress(chunksOf(path, revisionBump === 0), work)),
    revisionBump,
  );
}

/** Changes the machine that a seed holds into the one that a new generation begins with. */
export function prepareSeedMachine(machine: KeyValueMachine, revisionBump: number): KeyValueMachine {
  if (revisionBump > 0) machine.raiseRevision(revisionBump);
  // Drop the alarms, addresses and token-signing keys, which belong to the members of the old cluster.
  const admin = machine.admin.content();
  if (admin !== null) machine.admin.restore({ auth: { ...admin.auth, signers: [] }, alarms: [], places: [] });
  return machine;
}

/**
 * A node that is added later begins at slot 0 with an empty state, and fetches a snapshot only if the log begins later.
 * So a seed must not be of slot 0: that node would never get the seed's revision.
 */
export function advancePastSlotZero(machine: KeyValueMachine): void {
  if (machine.appliedUpTo === 0) machine.apply(1, new Uint8Array(0));
}

async function* chunksOf(path: string, keepsHistory: boolean): AsyncGenerator<Uint8Array, void, void> {
  const handle = await open(path, 'r');
  const read = (position: number, length: number) => {
    const bytes = Buffer.allocUnsafe(length);
    return bytes.subarray(0, readSync(handle.fd, bytes, 0, length, position));
  };
  try {
    if (!hasBoltHeader(read(0, boltMetaOffsets.end))) {
      yield* readSnapshotFile(path);
      return;
    }
    for (const chunk of importEtcdDatabase({ bytes: (await handle.stat()).size, read }, { keepsHistory })) {
      yield chunk;
      // Yield, so that timers can notify the service manager that the node is still starting.
      await nextTurn();
    }
  } finally {
    await handle.close();
  }
}
