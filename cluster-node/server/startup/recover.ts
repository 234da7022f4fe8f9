/**
 * Recovers the machine and the core's state from disk: the newest trustworthy snapshot, then the decided part of the
 * log after it. The node sends no Paxos message before that. It fetches a peer's snapshot instead if the log begins later
 * than the newest snapshot ends (both were lost or are in doubt).
 */
import type { Logger } from 'pino';
import type { MemberSlot, Slot } from '../../shared/contract/cluster/ballot.ts';
import { type Configuration, firstConfiguration } from '../../shared/contract/cluster/configuration.ts';
import { KeyValueMachine } from '../../kv/machine.ts';
import type { RecoveredPaxosState } from '../../paxos/interface.ts';
import { EntryDamagedError } from '../../storage/errors.ts';
import type { SnapshotStore } from '../../storage/snapshot-store.ts';
import type { NodeStorage } from '../../storage/storage.ts';
import type { WorkProgressMeter } from '../telemetry/work-meter.ts';
import { isSnapshotAheadOfLog } from './ahead-of-log.ts';
import type { LoadedNodeConfig } from './load-config.ts';
import { configurationAfter } from '../members/membership.ts';
import { LogChecksums } from '../state/checksums.ts';
import type { LogComparisonFiles } from '../state/log-notes.ts';
import { leaveQuarantine, readQuarantine } from '../state/quarantine.ts';
import { withPreallocatedSlabs } from '../state/ready-slabs.ts';
import type { ReplicatedState, SnapshotManager } from '../state/snapshots.ts';

const REPLAY_BYTES = 1024 * 1024;

/** The snapshot for which segments were skipped cannot be used. The log must be opened again, and read whole. */
export class WholeLogNeededError extends Error {
  override readonly name = 'WholeLogNeededError';
}

export interface RecoveredNode extends ReplicatedState {
  /** The configuration is certainly in force from this slot on. */
  readonly configurationFrom: Slot;
  readonly core: RecoveredPaxosState;
  readonly checksums: LogChecksums;
  /** The slot at which an earlier run found that the log differs from the majority's, or null. */
  readonly oddAt: Slot | null;
  /** The members whose logs an earlier run found to differ from this one. */
  readonly differing: ReadonlyMap<MemberSlot, Slot>;
}

interface RecoveryDeps {
  readonly loaded: LoadedNodeConfig;
  readonly storage: NodeStorage;
  readonly store: SnapshotStore;
  readonly logger: Logger;
  readonly snapshots: SnapshotManager;
  readonly logNotes: LogComparisonFiles;
  readonly work: WorkProgressMeter;
  /** Asks the peers until one gives a snapshot of this slot or later. */
  readonly fetch: (minSlot: Slot) => Promise<ReplicatedState>;
  /** Receives a description of what the node is doing. */
  readonly onProgress: (doing: string) => void;
}

export async function recoverNode(deps: RecoveryDeps): Promise<RecoveredNode> {
  const { loaded, storage, store, snapshots, logger, onProgress } = deps;
  const quarantine = await readQuarantine(loaded.dataDir);
  if (quarantine !== null && !quarantine.isOver) {
    const trustedUpTo = quarantine.count > 1 ? 0 : quarantine.trustedUpTo;
    logger.warn({ quarantine, trustedUpTo }, 'rebuilding the state, because it differs from that of the majority');
    await store.dropAbove(trustedUpTo);
  }
  const { members, snapshotRule } = loaded.config;
  const first = {
    machine: new KeyValueMachine(snapshotRule ?? undefined),
    configuration: firstConfiguration(members),
  };
  onProgress('it is reading its newest snapshot');
  let state: ReplicatedState = (await snapshots.loadNewest()) ?? first;
  if (state.machine.appliedUpTo < storage.sealed.upTo) throw new WholeLogNeededError();
  const isFromPeer = quarantine !== null && !quarantine.isOver && quarantine.count > 1;
  if (isFromPeer || state.machine.appliedUpTo + 1 < storage.firstSlot) {
    const minSlot = Math.max(storage.firstSlot - 1, 1);
    const why = isFromPeer
      ? 'the state of this node has differed from the majority twice'
      : 'there is a gap between the local snapshots and the start of the log';
    state = await fetchState(minSlot, why);
  }
  if (isSnapshotAheadOfLog(state.machine.appliedUpTo, storage.recovered))
    await storage.installSnapshot(state.machine.appliedUpTo);
  const checksums = new LogChecksums();
  const saved = await deps.logNotes.readChecksums();
  const execute = () => {
    checksums.begin(state.machine.appliedUpTo, state.machine.checksum, saved);
    const [fromSlot, lastSlot] = [state.machine.appliedUpTo, storage.recovered.decidedUpTo];
    const work = deps.work.begin('replay', Math.max(0, lastSlot - fromSlot));
    const onSlot = (slot: Slot) => {
      work.done = slot - fromSlot;
      onProgress(`it is replaying its log: slot ${slot} of ${lastSlot}`);
    };
    return withPreallocatedSlabs(() => replay(storage, state, { checksums, onSlot }));
  };
  const { configuration, fromSlot: configurationFrom } = await execute().catch(async (error: unknown) => {
    // Replay reaches a damaged entry only if the snapshot that covered it is gone, so fetch a snapshot from a peer.
    if (!(error instanceof EntryDamagedError)) throw error;
    state = await fetchState(error.slot, `the snapshot that covered a damaged entry is missing: ${error.message}`);
    return execute();
  });
  if (quarantine !== null) await leaveQuarantine(loaded.dataDir, quarantine);
  return {
    machine: state.machine,
    configuration,
    configurationFrom,
    core: stateOfCore(storage, state.machine.appliedUpTo),
    checksums,
    oddAt: await deps.logNotes.readOddAt(),
    differing: await deps.logNotes.readDiffering(),
  };

  async function fetchState(minSlot: Slot, why: string): Promise<ReplicatedState> {
    onProgress(`it is fetching a snapshot of slot ${minSlot} or later from a peer, because ${why}`);
    logger.warn({ minSlot }, `fetching a snapshot from a peer, because ${why}`);
    const fetched = await deps.fetch(minSlot);
    await storage.installSnapshot(fetched.machine.appliedUpTo);
    return fetched;
  }
}

/** Applies the decided entries of the log. Returns the configuration in force afterwards, and a slot from which it certainly is. */
async function replay(
  storage: NodeStorage,
  { machine, configuration }: ReplicatedState,
  { checksums, onSlot }: { readonly checksums: LogChecksums; readonly onSlot: (slot: Slot) => void },
): Promise<{ configuration: Configuration; fromSlot: Slot }> {
  let current = configuration;
  let fromSlot = machine.appliedUpTo + 1;
  // Reuse one buffer, to avoid page faults and full collections. This is safe because the machine copies what it keeps.
  const memory = Buffer.allocUnsafeSlow(REPLAY_BYTES);
  while (machine.appliedUpTo < storage.recovered.decidedUpTo) {
    onSlot(machine.appliedUpTo);
    const entries = await storage.readEntries(machine.appliedUpTo + 1, REPLAY_BYTES, memory);
    for (const { slot, value } of entries) {
      machine.apply(slot, value);
      checksums.note(slot, machine.checksum);
      const next = configurationAfter(current, value);
      if (next !== current) fromSlot = slot + 1;
      current = next;
    }
  }
  return { configuration: current, fromSlot };
}

/** The snapshot may cover slots that the log does not know to be decided. */
function stateOfCore({ recovered }: NodeStorage, appliedUpTo: Slot): RecoveredPaxosState {
  const decidedUpTo = Math.max(recovered.decidedUpTo, appliedUpTo);
  return {
    promised: recovered.promised,
    decidedUpTo,
    accepted: recovered.accepted.filter(({ slot }) => slot > decidedUpTo),
    faulty: recovered.faulty.filter(({ slot }) => slot > decidedUpTo),
  };
}
