/** Connects the effects of the core with the parts of the node that carry them out. */
import type { Slot } from '../shared/contract/cluster/ballot.ts';
import { quorumSizesOf } from '../shared/contract/cluster/configuration.ts';
import type { PaxosCore } from '../paxos/core.ts';
import type { PendingClientCalls } from '../server/clients/pending.ts';
import { CoreLoop, type CoreLoopDeps } from '../server/loop/core-loop.ts';
import type { CoreTicker } from '../server/loop/ticker.ts';
import { fetchStateFromPeer } from '../server/state/fetch-state.ts';
import type { DivergenceMonitor } from '../server/state/replica-check.ts';
import { SnapshotOfferPolicy } from '../server/state/snapshot-offers.ts';
import type { StateManager } from '../server/state/state-manager.ts';
import type { NodeComponents } from './node-parts.ts';

const UNREADABLE = { ms: 10_000, overText: 'no further log reads have failed' };

export interface NodeLoopDeps extends NodeComponents, Pick<CoreLoopDeps, 'peers'> {
  readonly boot: number;
  readonly ticker: CoreTicker;
  readonly state: StateManager;
  readonly check: DivergenceMonitor;
  readonly pending: PendingClientCalls;
  /** Whether the state of a snapshot of this size fits into memory beside the present state. */
  readonly fitsInMemory: (fileBytes: number) => boolean;
  /** The machine has applied everything up to this slot. */
  readonly onApplied: (slot: Slot) => void;
}

export function createCoreLoop(core: PaxosCore, deps: NodeLoopDeps): CoreLoop {
  const { loaded, storage, snapshots, membership, eventLog, alarms, boot, state, pending, onApplied } = deps;
  const { self } = loaded;
  const offers = new SnapshotOfferPolicy();
  const memory = { fits: deps.fitsInMemory, restart: deps.onSnapshotStored };
  const loop: CoreLoop = new CoreLoop(core, {
    nowMs: () => performance.now(),
    log: storage,
    apply: (slot, value) => state.apply(slot, value),
    decidesAlone: () => quorumSizesOf(membership.configuration).phase2 === 1,
    peers: deps.peers,
    onApplied: ({ request, result }) => {
      if (request.origin === self.memberSlot && request.boot === boot) pending.applied(request.sequence, result);
    },
    onAppliedUpTo: (slot) => onApplied(slot),
    onReadTaken: () => pending.readTaken(),
    onReadReady: ({ sequence }, readSlot) => {
      pending.readReady(sequence, readSlot);
      pending.appliedUpTo(state.machine.appliedUpTo);
    },
    onRefused: ({ sequence }, reason) => pending.refused(sequence, reason),
    onLost: ({ sequence }) => pending.lost(sequence),
    onEvent: (event) => {
      eventLog.onCoreEvent(event);
      if (event.kind === 'contradicted') deps.check.logs.onContradicted(event.from, event.slot);
    },
    onLogUnreadable: ({ message }) =>
      alarms.raiseFor({ kind: 'logUnreadable', text: `the log could not be read for a peer: ${message}` }, UNREADABLE),
    onEntryDamaged: deps.onEntryDamaged,
    snapshotSlot: () => snapshots.shared?.slot ?? 0,
    offersSnapshot: (to, fromSlot) => {
      const snapshot = snapshots.shared;
      if (snapshot === null || deps.audit.isDisputed(snapshot.slot)) return false;
      return offers.offers({ to, fromSlot, snapshot, logBytes: storage.bytesBetween(fromSlot, snapshot.slot) });
    },
    onFetchSnapshot: (from, minSlot) =>
      void fetchStateFromPeer(
        { from, minSlot },
        { snapshots, storage, alarms, state, memory, submit: (input) => loop.submit(input) },
      ),
    onInstall: (slot) => {
      state.install(slot);
      if (snapshots.newest?.slot === slot) deps.check.onSnapshot(snapshots.newest);
      onApplied(state.machine.appliedUpTo);
    },
    onHeartbeat: (from) => {
      if (core.wantsTickWith(from, performance.now())) deps.ticker.tickNow();
    },
    onTicked: deps.onTicked,
    onDraining: () => pending.expire(),
    onDrained: () => deps.ticker.wakeBy(core.restsUntilMs),
  });
  return loop;
}
