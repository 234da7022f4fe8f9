/** Turns a seed, which is Synod's snapshot or etcd's database, into the machine that all first members begin with. */
import { readSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { freezeAlarmOf } from '../../kv/admin/admin-state.ts';
import { NEW_STANDBY, type StandbyState } from '../../kv/admin/standby-state.ts';
import { importEtcdDatabase } from '../../kv/etcd-database/import.ts';
import { isStandbyStage } from '../../shared/contract/clients/standby.ts';
import type { SeedReading } from '../../shared/contract/cluster/generation.ts';
import { hasBoltHeader, boltMetaOffsets } from '../../shared/formats/bolt-format.ts';
import { KeyValueMachine } from '../../kv/machine.ts';
import { readSnapshotFile } from '../../storage/snapshot-file.ts';
import { countChunkProgress } from '../telemetry/work-meter.ts';

const STATE_OF_ROLE = {
  standby: { ...NEW_STANDBY, stop: 'recovered' },
  // The former source may have writes that the seed lacks.
  successor: { ...NEW_STANDBY, stage: 'promoted', isLossy: true },
} as const satisfies Record<string, StandbyState>;

/** Throws an error that says what is wrong with the file. */
export async function loadSeedMachine(
  path: string,
  reading: SeedReading,
  work = { done: 0 },
): Promise<KeyValueMachine> {
  return prepareSeedMachine(
    await KeyValueMachine.restore(countChunkProgress(chunksOf(path, reading.revisionBump === 0), work)),
    reading,
  );
}

/** Changes the machine that a seed holds into the one that a new generation begins with. */
export function prepareSeedMachine(
  machine: KeyValueMachine,
  { revisionBump, purpose, role }: SeedReading,
): KeyValueMachine {
  if (revisionBump > 0) machine.raiseRevision(revisionBump);
  const { admin } = machine;
  const standby =
    purpose === 'standby' ? NEW_STANDBY : ((purpose && recovered(admin.standby)) ?? (role && STATE_OF_ROLE[role]));
  if (!admin.isUsed && standby === undefined) return machine;
  // Drop the alarms, addresses and token-signing keys, which belong to the members of the old cluster.
  const alarms = purpose === 'recovery' ? admin.alarms.filter((alarm) => freezeAlarmOf(alarm) !== null) : [];
  admin.restore({ auth: { ...admin.auth.content(), signers: [] }, alarms, places: [], ...(standby && { standby }) });
  return machine;
}

/** A recovery may have lost revisions or a promotion, so a standby must not go on as if it had not. */
function recovered(standby: StandbyState | null): StandbyState | undefined {
  if (standby === null) return undefined;
  return isStandbyStage(standby.stage) ? { ...standby, stage: 'following', stop: 'recovered' } : standby;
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
