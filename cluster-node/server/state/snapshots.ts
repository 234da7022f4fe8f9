/**
 * Snapshots in the running node. All nodes take one at the same agreed slots and write it in the background, paced by
 * the load. Then the log is trimmed up to the previous snapshot, so that nothing is lost if the newest one is
 * damaged. A node that is far behind fetches a peer's snapshot.
 */
import type { Socket } from 'node:net';
import type { Logger } from 'pino';
import type { MemberSlot, Slot } from '../../shared/contract/cluster/ballot.ts';
import {
  type Configuration,
  decodeConfiguration,
  encodeConfiguration,
} from '../../shared/contract/cluster/configuration.ts';
import type { MemberAddress } from '../../shared/contract/cluster/node-config.ts';
import { systemErrorOf } from '../../shared/contract/common/system-error.ts';
import { systemErrorLineOf } from '../../shared/contract/common/last-error.ts';
import { KeyValueMachine } from '../../kv/machine.ts';
import type { SnapshotRule } from '../../kv/snapshot-schedule.ts';
import type { MachineSnapshot } from '../../kv/snapshot-view.ts';
import type { HelloFrame } from '../peer/codec.ts';
import type { PeerTls } from '../peer/identity.ts';
import { fetchSnapshot } from '../peer/snapshot-client.ts';
import { serveSnapshot } from '../peer/snapshot-server.ts';
import type { FlightRecorder } from '../../monitoring/recorder/recorder.ts';
import { isNoSpaceError, SnapshotFailedError } from '../../storage/errors.ts';
import type { WatchedFile } from '../../storage/file-monitor.ts';
import type { SnapshotInfo } from '../../storage/snapshot-file.ts';
import type { SnapshotReader, SnapshotStore } from '../../storage/snapshot-store.ts';
import type { AlarmRegistry } from '../events/alarms.ts';
import { countChunkProgress, type WorkProgressMeter } from '../telemetry/work-meter.ts';
import type { LeaseGrantorFile } from './grantor-file.ts';
import { throttleSnapshotChunks } from './load-pace.ts';
import { withPreallocatedSlabs } from './ready-slabs.ts';
import { snapshotSinkOf } from './snapshot-sink.ts';
import type { StateAudit } from './state-audit.ts';
import type { DecidedSlotWaiter } from './wait-for-log.ts';

const MAX_SERVED_TRANSFERS = 2;
const RETRY_MS = 3000;

export interface ReplicatedState {
  readonly machine: KeyValueMachine;
  readonly configuration: Configuration;
}

/** A fixed view of the state, which is waiting to be written. */
interface FixedState {
  readonly machine: KeyValueMachine;
  readonly view: MachineSnapshot;
  readonly configuration: Configuration;
  readonly onTaken?: (snapshot: SnapshotInfo) => void;
  /** While this is true, the snapshot does not wait for the load, because it keeps compacted versions in memory. */
  readonly isMemoryTight?: (() => boolean) | undefined;
  /** The snapshot only shortens the next start: the log is not trimmed for it. */
  readonly isExtra?: boolean;
  /** The other nodes take a snapshot now too, so this node waits for its turn. */
  readonly isSimultaneous?: boolean;
  /** The node waits for this snapshot, so it is not paced. */
  readonly isAwaited?: boolean;
  /** The snapshot is given up at once unless the disk has room for this many copies of it. */
  readonly neededCopies?: number;
}

export interface WantedSnapshot {
  /** Whom to ask first; 0: anybody. */
  readonly first: MemberSlot;
  readonly minSlot: Slot;
  /** A partly fetched snapshot is worth finishing when it is of this slot or later. */
  readonly begunFrom: Slot;
  /** Receives a sentence that says why a peer could not supply a snapshot. */
  readonly onTrouble: (text: string) => void;
  /** A snapshot that does not fit into memory is only stored, and `restart` is then called. Missing: every one fits. */
  readonly memory?: { readonly fits: (fileBytes: number) => boolean; readonly restart: () => void };
}

type FetchHooks = Pick<WantedSnapshot, 'onTrouble' | 'memory'>;

interface SlotRange {
  readonly minSlot: Slot;
  /** null: no upper limit. */
  readonly maxSlot: Slot | null;
  /** No faster peer is available. */
  readonly isLastResort?: boolean;
}

export interface SnapshotManagerDeps {
  readonly store: SnapshotStore;
  readonly grantors: Pick<LeaseGrantorFile, 'save' | 'load'>;
  readonly work: WorkProgressMeter;
  readonly hello: HelloFrame;
  readonly tls: PeerTls;
  /** When restored machines take snapshots; undefined: the default rule. */
  readonly rule: SnapshotRule | undefined;
  readonly logger: Logger;
  readonly recorder: Pick<FlightRecorder, 'event'>;
  /** Everybody who may be asked for a snapshot; this node is left out here. */
  readonly peers: () => readonly MemberAddress[];
  /** Snapshots of disputed slots are not given to peers, and members whose state differs from the majority's are not asked. */
  readonly audit: Pick<StateAudit, 'isDisputed' | 'isOdd' | 'agreedContentUpTo'>;
  readonly waitForLog: DecidedSlotWaiter;
  /** The log may forget what is at or below this slot. */
  readonly trim: (slot: Slot) => void;
  readonly alarms: Pick<AlarmRegistry, 'raise' | 'clear'>;
}

export class SnapshotManager {
  readonly #deps: SnapshotManagerDeps;
  readonly #stop = new AbortController();
  #taking: Promise<unknown> | null = null;
  /** The newest snapshot that became due while another was being written. */
  #waiting: FixedState | null = null;
  /** The slot of the newest snapshot, not counting extra snapshots. The next snapshot trims the log up to here. */
  #trimSlot: Slot = 0;
  #retryAtMs = Number.POSITIVE_INFINITY;
  #fetching: Promise<ReplicatedState | null> | null = null;
  /** Calls of `takeNow` that wait. Their snapshots replace `#waiting`. */
  #hurried = 0;
  /** The last snapshot that was taken in a pause, and the newest one before it. */
  #unscheduled: { readonly slot: Slot; readonly before: SnapshotInfo | null } | null = null;
  /** The machine's `storedBytes` at the newest snapshot. */
  #storedBytes = 0;
  #servedTransfers = 0;
  #newest: SnapshotInfo | null = null;

  constructor(deps: SnapshotManagerDeps) {
    this.#deps = deps;
  }

  /** The newest undamaged snapshot; null: there is none, or none was read yet. */
  get newest(): SnapshotInfo | null {
    return this.#newest;
  }

  /** 0: there is none. */
  get newestSlot(): Slot {
    return this.#newest?.slot ?? 0;
  }

  /** The newest snapshot that peers may get. */
  get shared(): SnapshotInfo | null {
    return this.#isUncompared(this.newestSlot) ? (this.#unscheduled?.before ?? null) : this.#newest;
  }

  /** Whether no snapshot is being written or fetched, or waits to be compared. */
  get isAtRest(): boolean {
    return this.#taking === null && this.#fetching === null && !this.#isUncompared(this.newestSlot);
  }

  /** About how much the machine has grown since the newest snapshot. A compaction can make this negative. */
  grownBytes(machine: KeyValueMachine): number {
    return machine.storedBytes - this.#storedBytes;
  }

  /**
   * Whether this is an unscheduled snapshot that has not been compared yet. Peers may have no snapshot at that slot,
   * and sharing it unchecked could spread memory corruption.
   */
  #isUncompared(slot: Slot): boolean {
    return slot === this.#unscheduled?.slot && slot > this.#deps.audit.agreedContentUpTo;
  }

  get newestFile(): WatchedFile | null {
    const newest = this.#newest;
    return newest && { path: this.#deps.store.pathOf(newest.slot), sizeBytes: newest.fileBytes };
  }

  /** Snapshots the current machine, after any write in progress. An extra snapshot is skipped instead of queued. */
  take(
    machine: KeyValueMachine,
    configuration: Configuration,
    options: Pick<FixedState, 'onTaken' | 'isMemoryTight'>,
  ): void {
    const isExtra = !machine.isSnapshotDue;
    if (this.#taking !== null && isExtra) return;
    if (isExtra && !machine.isExtraSnapshotDue) {
      // Only two snapshots are kept, so a second uncompared snapshot would displace the snapshot shared with peers.
      if (this.#isUncompared(this.newestSlot)) return;
      this.#unscheduled = { slot: machine.appliedUpTo, before: this.#newest };
    }
    // An extra snapshot must leave disk space for a required snapshot.
    const fixed = { ...fix({ machine, configuration }), ...options, isExtra, ...(isExtra && { neededCopies: 2 }) };
    if (this.#taking === null) return this.#takeInBackground({ ...fixed, isSimultaneous: true });
    this.#waiting?.view.close();
    this.#waiting = fixed;
  }

  /** Call this often. After a failure it tries again without waiting for the next agreed slot, which may be far away. */
  retry(state: () => ReplicatedState, nowMs: number): void {
    if (nowMs < this.#retryAtMs || this.#taking !== null || !state().machine.isSettled) return;
    // Rewriting the newest snapshot's file would be mistaken for the loss of that file.
    if (this.#retryAtMs === 0 && state().machine.appliedUpTo === this.newestSlot) return;
    this.#takeInBackground({ ...fix(state()), neededCopies: 1 });
  }

  /** Makes `retry` write a snapshot as soon as a slot after the newest snapshot is applied. */
  renew(): void {
    this.#retryAtMs = 0;
    // Do not trim the log yet: the newest snapshot may be damaged, and falling back to an older one needs the log.
    this.#trimSlot = 0;
  }

  /**
   * Waits for a snapshot that is being written and for an unfinished entry, then writes the state. `onBegin` is called
   * in the event loop iteration in which the state is fixed. Throws SnapshotFailedError, and what `onBegin` throws.
   */
  async takeNow(current: () => ReplicatedState, onBegin: (slot: Slot) => void): Promise<void> {
    while (this.#taking !== null || !current().machine.isSettled) {
      this.#hurried += 1;
      await (this.#taking ?? current().machine.settled());
      this.#hurried -= 1;
    }
    const state = current();
    onBegin(state.machine.appliedUpTo);
    // An empty machine needs no snapshot.
    if (state.machine.appliedUpTo === 0) return;
    const written = this.#write({ ...fix(state), neededCopies: 1, isAwaited: true });
    this.#await(written.catch(() => undefined));
    await written;
  }

  #takeInBackground(state: FixedState): void {
    if (this.#stop.signal.aborted) return state.view.close();
    const before = this.#trimSlot;
    const onWritten = (snapshot: SnapshotInfo) => {
      state.onTaken?.(snapshot);
      if (before > 0 && !state.isExtra) this.#deps.trim(before);
    };
    const written = this.#deps.waitForLog(state.view.slot, this.#stop.signal).then(() => this.#write(state));
    this.#await(written.then(onWritten, (error: Error) => state.isExtra || this.#onFailed(error)));
  }

  #await(taking: Promise<unknown>): void {
    this.#taking = taking.finally(() => {
      const next = this.#waiting;
      this.#taking = this.#waiting = null;
      if (next === null || next.view.slot <= this.newestSlot || this.#hurried > 0) next?.view.close();
      else this.#takeInBackground(next);
    });
  }

  async #write(state: FixedState): Promise<SnapshotInfo> {
    const { machine, view, configuration, isExtra, neededCopies } = state;
    const { store, logger, alarms } = this.#deps;
    const { slot, estimatedBytes } = view;
    const startedMs = performance.now();
    const wanted = { slot, configuration: encodeConfiguration(configuration), signal: this.#stop.signal };
    const room = neededCopies !== undefined && { neededBytes: neededCopies * estimatedBytes };
    await this.#deps.grantors.save(machine);
    const snapshot = await store
      .write({ ...wanted, chunks: this.#pacedChunks(state), ...room })
      .catch((error: Error) => {
        view.close();
        const { message, cause } = error;
        throw cause instanceof Error ? new SnapshotFailedError(`${message} (${cause.message})`, { cause }) : error;
      });
    this.#found(snapshot, estimatedBytes, isExtra);
    const tookMs = Math.round(performance.now() - startedMs);
    logger.info({ slot, bytes: snapshot.fileBytes, tookMs }, 'took a snapshot');
    const text = `took a snapshot of ${snapshot.fileBytes} bytes at slot ${slot}`;
    this.#deps.recorder.event({ kind: 'snapshotTaken', ms: tookMs, text });
    this.#retryAtMs = Number.POSITIVE_INFINITY;
    alarms.clear({ kind: 'snapshotFailed', text: 'a snapshot was written successfully' });
    return snapshot;
  }

  #onFailed({ message, cause }: Error): void {
    if (this.#stop.signal.aborted) return;
    this.#retryAtMs = performance.now() + RETRY_MS;
    const systemError = isNoSpaceError(cause) ? systemErrorOf(cause) : undefined;
    const next = systemError ? 'free some space; ' : '';
    const text = `${message}; ${next}the node retries every few seconds, and keeps the whole log until it succeeds`;
    this.#deps.alarms.raise({ kind: 'snapshotFailed', text, systemError, lastError: systemErrorLineOf(cause) });
  }

  #pacedChunks(state: FixedState): AsyncIterable<Uint8Array> {
    const { machine, view, configuration, isMemoryTight } = state;
    const { hello, store } = this.#deps;
    const nodesBefore = configuration.members.filter(({ memberSlot }) => memberSlot < hello.memberSlot).length;
    const pace = {
      machine,
      totalBytes: view.estimatedBytes,
      turnAfterMs: nodesBefore * store.writingTimeMs(view.estimatedBytes),
      isInTurn: !state.isSimultaneous,
      isUrgent: () => this.#waiting !== null || isMemoryTight?.() === true,
    };
    const mayWait = () => !state.isAwaited && this.#hurried === 0 && !this.#stop.signal.aborted;
    return throttleSnapshotChunks(view.chunks(), pace, mayWait);
  }

  /** Answers a peer's connection for a snapshot. */
  serve(from: string, socket: Socket): void {
    if (this.#servedTransfers >= MAX_SERVED_TRANSFERS || this.#stop.signal.aborted) {
      socket.destroy();
      return;
    }
    this.#servedTransfers += 1;
    const { store, logger } = this.#deps;
    const onEnd = (how: string) => logger.info({ peer: from, how }, 'a peer requested a snapshot');
    const open = (maxSlot: Slot | null) => this.#openUndisputed(store, maxSlot);
    void serveSnapshot(socket, open, onEnd).finally(() => {
      this.#servedTransfers -= 1;
    });
  }

  /** A node with damaged memory must not pass its state on before the other members have noticed. */
  async #openUndisputed(store: SnapshotStore, maxSlot: Slot | null): Promise<SnapshotReader | null> {
    for (const slot of await store.slots()) {
      if (slot > (maxSlot ?? slot) || this.#isUncompared(slot)) continue;
      const file = this.#deps.audit.isDisputed(slot) ? null : await store.openForReading(slot);
      if (file !== null) return file;
    }
    return null;
  }

  /**
   * Fetches a snapshot from a peer and builds a machine from it; null when no peer could give one. Only one fetch runs
   * at a time: a second call shares the outcome of the first.
   */
  fetch(wanted: WantedSnapshot): Promise<ReplicatedState | null> {
    this.#fetching ??= this.#fetch(wanted).finally(() => {
      this.#fetching = null;
      this.#deps.work.current = null;
    });
    return this.#fetching;
  }

  /** Resolves when the fetch that runs now has ended, however it ends. */
  async fetchEnded(): Promise<void> {
    await Promise.allSettled([this.#fetching]);
  }

  async close(): Promise<void> {
    this.#stop.abort();
    await Promise.all([this.#fetching, this.#taking]);
  }

  /** Finishes a partly fetched snapshot if a peer still has it, because a newer one would have to be fetched from its beginning. */
  async #fetch({ first, minSlot, begunFrom, ...hooks }: WantedSnapshot): Promise<ReplicatedState | null> {
    const begun = await this.#deps.store.partlyFetchedSlot().catch(() => 0);
    if (begun >= begunFrom) {
      const state = await this.#ask(
        first,
        { minSlot: begun, maxSlot: begun },
        { ...hooks, onTrouble: () => undefined },
      );
      if (state !== null) return state;
    }
    const newest = { minSlot, maxSlot: null };
    // The second attempt is the last before the core is notified of the failure.
    return (
      (await this.#ask(first, newest, hooks)) ?? (await this.#ask(first, { ...newest, isLastResort: true }, hooks))
    );
  }

  /** Asks one peer after the other. */
  async #ask(first: MemberSlot, range: SlotRange, hooks: FetchHooks): Promise<ReplicatedState | null> {
    const { hello, peers, audit } = this.#deps;
    const inOrder = peers()
      .filter(({ nodeId, memberSlot }) => nodeId !== hello.nodeId && !audit.isOdd(memberSlot))
      .sort((left, right) => Number(right.memberSlot === first) - Number(left.memberSlot === first));
    for (const peer of inOrder) {
      if (this.#stop.signal.aborted) return null;
      const state = await this.#fetchFrom(peer, range, hooks);
      if (state !== null) return state;
    }
    return null;
  }

  async #fetchFrom(
    peer: MemberAddress,
    range: SlotRange,
    { onTrouble, memory }: FetchHooks,
  ): Promise<ReplicatedState | null> {
    const { hello, tls, store, logger, alarms } = this.#deps;
    let state: ReplicatedState | null = null;
    const sink = snapshotSinkOf<ReplicatedState | null>(store, {
      work: this.#deps.work,
      onBegin: ({ slot, fileBytes }, fromByte) =>
        logger.info({ slot, fileBytes, fromByte, peer: peer.name }, 'fetching a snapshot'),
      builderFor: ({ fileBytes }) => (memory?.fits(fileBytes) === false ? readToEnd : this.#build.bind(this)),
      onComplete: ({ info, built }) => {
        if (built === null) return memory?.restart();
        this.#found(info, built.machine.storedBytes);
        state = built;
      },
    });
    const startedMs = performance.now();
    try {
      const slot = await fetchSnapshot({ peer, hello, tls, ...range, sink, signal: this.#stop.signal });
      logger.info({ slot, peer: peer.name }, 'received a snapshot');
      const text = `fetched the snapshot of slot ${slot} from ${peer.name}`;
      this.#deps.recorder.event({ kind: 'snapshotFetched', ms: Math.round(performance.now() - startedMs), text });
      alarms.clear({ kind: 'fetchFailed', text: 'a snapshot was received from a peer' });
      return state;
    } catch (error) {
      logger.warn({ peer: peer.name, err: error }, 'could not fetch a snapshot');
      onTrouble(`this node is far behind and needs a snapshot: ${(error as Error).message}`);
      return null;
    }
  }

  /** The state of the newest snapshot that can be read; null when there is none. */
  async loadNewest(): Promise<ReplicatedState | null> {
    const { store, logger } = this.#deps;
    const onDamaged = (error: Error) =>
      logger.error({ err: error }, 'a snapshot is damaged; continuing with an older snapshot');
    const loaded = this.#deps.work.begin('load', await store.newestBytes());
    return store.load(async (stream, whole) => {
      const state = await this.#build(countChunkProgress(stream, loaded), whole);
      this.#found(whole(), state.machine.storedBytes);
      return state;
    }, onDamaged);
  }

  async #build(stream: AsyncIterable<Uint8Array>, whole: () => SnapshotInfo): Promise<ReplicatedState> {
    const machine = await withPreallocatedSlabs(() => KeyValueMachine.restore(stream, this.#deps.rule));
    const { slot, configuration } = whole();
    if (machine.appliedUpTo !== slot) throw new Error(`it holds slot ${machine.appliedUpTo}`);
    await this.#deps.grantors.load(machine);
    return { machine, configuration: decodeConfiguration(configuration) };
  }

  #found(snapshot: SnapshotInfo, storedBytes: number, isExtra = false): void {
    // The log may be trimmed up to this snapshot, so peers must be able to get it.
    if (!isExtra && snapshot.slot === this.#unscheduled?.slot) this.#unscheduled = null;
    if (!isExtra) this.#trimSlot = Math.max(this.#trimSlot, snapshot.slot);
    if (snapshot.slot <= this.newestSlot) return;
    this.#newest = snapshot;
    this.#storedBytes = storedBytes;
  }
}

/** Reading verifies the file's checksums. */
async function readToEnd(stream: AsyncIterable<Uint8Array>): Promise<null> {
  for await (const _ of stream);
  return null;
}

function fix({ machine, configuration }: ReplicatedState): FixedState {
  return { machine, view: machine.snapshot(), configuration };
}
