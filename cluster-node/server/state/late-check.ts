/** Runs the checks that startup deferred until the node serves: the sealed segments, and the snapshot's SHA-256. */
import type { Logger } from 'pino';
import type { Slot } from '../../shared/contract/cluster/ballot.ts';
import {
  DataDamagedError,
  isNotFoundError,
  isOutOfDescriptorsError,
  SnapshotDigestError,
} from '../../storage/errors.ts';
import type { SnapshotStore } from '../../storage/snapshot-store.ts';
import type { NodeStorage } from '../../storage/storage.ts';
import type { NodeEventLog } from '../events/event-log.ts';
import type { SnapshotManager } from './snapshots.ts';

export interface DeferredLogCheckDeps {
  readonly storage: Pick<NodeStorage, 'sealed' | 'trimBelow'>;
  readonly store: Pick<SnapshotStore, 'reverify'>;
  readonly snapshots: Pick<SnapshotManager, 'renew'>;
  readonly eventLog: Pick<NodeEventLog, 'onDamages'>;
  readonly logger: Pick<Logger, 'error'>;
  /** Awaited before each attempt to read the snapshot. */
  readonly pause: () => Promise<void>;
  readonly onStateDiverged: (reason: string, trustedUpTo: Slot) => void;
}

/** `snapshotSlot`: the snapshot that the state was built from. Throws LogClosedError, or the system's error. */
export async function runDeferredLogCheck(snapshotSlot: Slot, deps: DeferredLogCheckDeps): Promise<void> {
  const { storage, snapshots, eventLog, logger } = deps;
  const snapshot = await checkSnapshot(snapshotSlot, deps);
  if (snapshot instanceof SnapshotDigestError) return deps.onStateDiverged(snapshot.message, snapshotSlot - 1);
  await storage.sealed.run();
  const { damages } = storage.sealed;
  eventLog.onDamages(damages, false);
  if (snapshot instanceof DataDamagedError) {
    logger.error({ err: snapshot }, 'the newest snapshot is damaged; writing another');
    snapshots.renew();
  } else if (damages.length > 0) {
    // The damaged segments are no longer a fallback if the snapshot is lost, so write a second snapshot instead.
    snapshots.renew();
    if (snapshot !== null) await storage.trimBelow(snapshotSlot, 0);
  }
}

/** null: later snapshots have replaced it. */
async function checkSnapshot(slot: Slot, { store, pause }: DeferredLogCheckDeps) {
  for (;;) {
    await pause();
    try {
      return await store.reverify(slot);
    } catch (error) {
      if (isNotFoundError(error)) return null;
      if (!isOutOfDescriptorsError(error)) throw error;
    }
  }
}
