/** Turns a seed, which is Synod's snapshot or etcd's database, into the machine that all first members begin with. */
import { readSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { importDatabase } from '../../etcd-database/import.ts';
import { beginsAsBolt, metaAt } from '../../formats/bolt-format.ts';
import { KeyValueMachine } from '../../machine/machine.ts';
import { readSnapshotFile } from '../../storage/snapshot-file.ts';

/** Throws an error that says what is wrong with the file. */
export async function machineOfSeed(path: string, revisionBump: number): Promise<KeyValueMachine> {
  const machine = await KeyValueMachine.restore(chunksOf(path, revisionBump === 0));
  if (revisionBump > 0) machine.raiseRevision(revisionBump);
  // Alarms, addresses and the keys that sign tokens belong to the members of the old cluster.
  const admin = machine.admin.content();
  if (admin !== null) machine.admin.restore({ auth: { ...admin.auth, signers: [] }, alarms: [], places: [] });
  return machine;
}

async function* chunksOf(path: string, keepsHistory: boolean): AsyncGenerator<Uint8Array, void, void> {
  const handle = await open(path, 'r');
  const read = (position: number, length: number) => {
    const bytes = Buffer.allocUnsafe(length);
    return bytes.subarray(0, readSync(handle.fd, bytes, 0, length, position));
  };
  try {
    if (!beginsAsBolt(read(0, metaAt.end))) {
      yield* readSnapshotFile(path);
      return;
    }
    for (const chunk of importDatabase({ bytes: (await handle.stat()).size, read }, { keepsHistory })) {
      yield chunk;
      // Timers tell the service manager that the node is still starting.
      await nextTurn();
    }
  } finally {
    await handle.close();
  }
}
