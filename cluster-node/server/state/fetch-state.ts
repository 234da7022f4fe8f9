/** Fetches a peer's state when this node is far behind. The core hears of it once it is on disk and built. */
import type { MemberSlot, Slot } from '../../shared/contract/cluster/ballot.ts';
import type { PaxosCoreInput } from '../../paxos/interface.ts';
import { LogClosedError } from '../../storage/errors.ts';
import type { NodeStorage } from '../../storage/storage.ts';
import type { AlarmRegistry } from '../events/alarms.ts';
import type { SnapshotManager, WantedSnapshot } from './snapshots.ts';
import type { StateManager } from './state-manager.ts';

export interface StateFetchDeps extends Pick<WantedSnapshot, 'memory'> {
  readonly snapshots: Pick<SnapshotManager, 'fetch'>;
  readonly storage: Pick<NodeStorage, 'installSnapshot'>;
  readonly state: Pick<StateManager, 'prepare' | 'machine'>;
  readonly alarms: Pick<AlarmRegistry, 'raise'>;
  readonly submit: (input: PaxosCoreInput) => void;
}

/** Reports the outcome to the core. If the node stops meanwhile, nothing is reported and the next start finds the snapshot. */
export async function fetchStateFromPeer(
  { from, minSlot }: { readonly from: MemberSlot; readonly minSlot: Slot },
  { snapshots, storage, state, alarms, submit, memory }: StateFetchDeps,
): Promise<void> {
  const fetched = await snapshots.fetch({
    first: from,
    minSlot,
    ...(memory && { memory }),
    begunFrom: state.machine.appliedUpTo + 1,
    onTrouble: (text) => alarms.raise({ kind: 'fetchFailed', text }),
  });
  if (fetched === null) return submit({ kind: 'snapshotFailed', slot: minSlot });
  const slot = fetched.machine.appliedUpTo;
  try {
    await storage.installSnapshot(slot);
  } catch (error) {
    if (error instanceof LogClosedError) return;
    throw error;
  }
  state.prepare(fetched);
  const { configuration, machine } = fetched;
  submit({ kind: 'snapshotInstalled', slot, configuration, barrier: machine.barrier, restFrom: from });
}
