/**
 * All faults that the engine knows. Operations that inject or heal report them here. Samples then keep the list up to
 * date. If a node names an unknown fault (from another console, or from before a restart of the engine), the engine
 * asks for its details. If a node no longer names a fault, it has ended there. Ended faults are listed for an hour and
 * recorded as long as history.
 */
import type { AgentResult } from '../../../../cluster-node/shared/contract/calls/agent.ts';
import { type ActiveFault, type Fault, faultTitle } from '../../../../cluster-node/shared/contract/faults/fault.ts';
import type { FaultPeriod, FaultPeriodsQuery } from '../../../contract/monitoring/history.ts';
import type { Failure, FaultView } from '../../../contract/model/model.ts';
import { formatZonedTime } from '../../../shared/times.ts';
import { type ReceivedNodeEvents, type ReceivedSample } from '../../hosts/agents/agent-session.ts';
import type { HostContext } from '../../hosts/registry/context.ts';
import {
  type FaultTraits,
  type KnownFault,
  type NewFault,
  type NodeFaultReport,
  type NodeFaultEvent,
  newFault,
  markNotInjected,
  restoredFault,
  refreshFaultState,
  withNodeReport,
  withFaultEventTimes,
} from './pure/fault-state.ts';

const SHOWN_AFTER_END_MS = 3_600_000;
/** Faults stay on record for as long as the nodes keep per-second samples of a problem. */
const RECORDED_MS = 31 * 24 * 3_600_000;
/** The maximum number of ended faults that are listed for each cluster. */
const ENDED_SHOWN = 50;
/** The nodes' times are remembered for this many faults. */
const TIMED_FAULTS = 200;
/**
 * An observation only counts if it is this much newer than the last change, because clocks of two computers are never
 * exactly equal.
 */
const CLOCK_DOUBT_MS = 250;

export interface FaultLedgerOptions extends Pick<HostContext, 'store' | 'agents' | 'log' | 'clock' | 'background'> {
  /** Describes a fault that was found on a node. */
  readonly natureOf: (fault: Fault, at: FaultLocation) => FaultTraits;
}

export interface FaultLocation {
  readonly nodeId: string;
  /** Ids of other nodes that hold the same fault. */
  readonly alsoOn?: readonly string[];
  /** All members of the cluster. */
  readonly members: readonly { readonly nodeId: string; readonly memberSlot: number; readonly name: string }[];
}

export class FaultLedger {
  readonly #options: FaultLedgerOptions;
  readonly #faults = new Map<string, KnownFault>();
  readonly #busy = new Map<string, 'injecting' | 'healing'>();
  /** Keyed by fault id. Events may come before their fault is known. */
  readonly #times = new Map<string, readonly NodeFaultEvent[]>();
  /** Nodes that are being asked now, to avoid a second request. */
  readonly #asking = new Set<string>();

  constructor(options: FaultLedgerOptions) {
    this.#options = options;
    const now = options.clock();
    for (const view of options.store.listFaults(null)) {
      if (view.endedAtUnixMs !== null && now - view.endedAtUnixMs > RECORDED_MS)
        options.store.removeFault(view.faultId);
      else this.#faults.set(view.faultId, restoredFault(view, now));
    }
    this.#forgetOld();
  }

  /** Faults of a cluster, newest first. Includes the last 50 that ended within an hour. */
  list(clusterId: string): FaultView[] {
    return [...this.#faults.values()]
      .map((fault) => fault.view)
      .filter((view) => view.clusterId === clusterId)
      .sort((a, b) => b.injectedAtUnixMs - a.injectedAtUnixMs);
  }

  /** When the faults of a cluster were active within a period, oldest first. */
  recorded({ clusterId, fromUnixMs, toUnixMs }: FaultPeriodsQuery): FaultPeriod[] {
    return this.#options.store
      .listFaults(clusterId)
      .filter((view) => view.state !== 'notInjected')
      .map(({ faultId, kind, nodes, title, injectedAtUnixMs, endedAtUnixMs }) => ({
        faultId,
        kind,
        nodeIds: nodes.flatMap(({ nodeId, state }) => (state === 'failed' ? [] : nodeId)),
        title,
        fromUnixMs: injectedAtUnixMs,
        toUnixMs: endedAtUnixMs,
      }))
      .filter((period) => period.fromUnixMs <= toUnixMs && (period.toUnixMs ?? toUnixMs) >= fromUnixMs)
      .reverse();
  }

  get(faultId: string): FaultView | null {
    return this.#faults.get(faultId)?.view ?? null;
  }

  begin(fault: Omit<NewFault, 'nowUnixMs' | 'state'>): void {
    this.#busy.set(fault.faultId, 'injecting');
    this.#put(newFault({ ...fault, nowUnixMs: this.#options.clock(), state: 'injecting' }));
  }

  /** Records the state of an operator's command, which `CommandFaults` follows. */
  putCommand(view: FaultView): void {
    const before = this.get(view.faultId);
    if (JSON.stringify(before) === JSON.stringify(view)) return;
    this.#put({ view, endsAtUnixMs: new Map(), changedAtUnixMs: new Map(), healAsked: false });
    const failure = view.command?.failure;
    if (view.endedAtUnixMs !== null) this.#tellEnd(view);
    else if (failure && !before?.command?.failure) this.#warn(view, failure.message);
    else if (view.state === 'active' && (before?.state ?? 'injecting') === 'injecting')
      this.#tell(view.faultId, 'is active');
  }

  /** Forgets a command whose host can never be asked again, without calling it healed. */
  giveUp(view: FaultView): void {
    this.#faults.delete(view.faultId);
    this.#options.store.removeFault(view.faultId);
    this.#warn(view, 'Its host was removed, so the fault is no longer tracked.');
  }

  #warn(view: FaultView, why: string): void {
    this.#appendEvent(view, 'warn', `may still be in effect: ${view.title}. ${why}`);
  }

  #appendEvent({ clusterId, kind }: FaultView, level: 'warn' | 'fault', text: string): void {
    this.#options.store.appendEvent({ clusterId, hostId: null, nodeId: null, subject: faultTitle(kind), level, text });
  }

  beginHealing(faultId: string): void {
    const fault = this.#faults.get(faultId);
    if (!fault || fault.view.endedAtUnixMs !== null) return;
    this.#busy.set(faultId, 'healing');
    this.#settle({ ...fault, healAsked: true });
  }

  /**
   * Call when the operation on this fault has ended. From then on, only the nodes' reports determine the fault's state.
   * `neverBit`: marks the fault as not injected.
   */
  release(faultId: string, outcome: 'asObserved' | 'neverBit' = 'asObserved'): void {
    this.#busy.delete(faultId);
    const fault = this.#faults.get(faultId);
    if (!fault) return;
    this.#settle(outcome === 'neverBit' ? markNotInjected(fault, this.#options.clock()) : fault);
  }

  note(faultId: string, news: Omit<NodeFaultReport, 'atUnixMs'>): void {
    const fault = this.#faults.get(faultId);
    if (fault) this.#settle(withNodeReport(fault, { ...news, atUnixMs: this.#options.clock() }));
  }

  noteUnknown(faultId: string, at: { nodeId: string; failure: Failure; ttlMs: number }): void {
    const endsAtUnixMs = this.#options.clock() + at.ttlMs;
    this.note(faultId, { nodeId: at.nodeId, state: 'unknown', failure: at.failure, endsAtUnixMs });
  }

  /**
   * Records which faults a node and its host hold. If the list is complete, all other faults have ended on this node. A
   * paused node cannot say what it holds. An answer says nothing about what has changed since `askedAtUnixMs`.
   */
  noteHeld(
    nodeId: string,
    { faults, isComplete }: AgentResult<'listFaults'>,
    askedAtUnixMs = Number.POSITIVE_INFINITY,
  ): void {
    const isNewer = (fault: KnownFault) => (fault.changedAtUnixMs.get(nodeId) ?? 0) > askedAtUnixMs;
    for (const active of faults) {
      const known = this.#faults.get(active.faultId);
      if (known && (isNewer(known) || (known.view.endedAtUnixMs ?? 0) > askedAtUnixMs)) continue;
      if (!known || known.view.endedAtUnixMs !== null) this.#adopt(nodeId, active);
      else this.#retitle(known, nodeId, active);
      this.note(active.faultId, { nodeId, state: 'active', active, askedAtUnixMs });
    }
    if (!isComplete) return;
    const names = new Set(faults.map((active) => active.faultId));
    for (const fault of this.#faults.values()) {
      const node = fault.view.nodes.find((one) => one.nodeId === nodeId);
      if (node && holds(node.state) && !names.has(fault.view.faultId) && !isNewer(fault))
        this.note(fault.view.faultId, { nodeId, state: 'healed' });
    }
  }

  /** A fault of another console is found node by node, and its title names all nodes found so far. */
  #retitle(known: KnownFault, nodeId: string, { faultId, fault }: ActiveFault): void {
    const alsoOn = known.view.nodes.map((node) => node.nodeId);
    if (alsoOn.includes(nodeId) || this.#busy.get(faultId) === 'injecting') return;
    const members = this.#options.store.listMembers(known.view.clusterId);
    const { title } = this.#options.natureOf(fault, { nodeId, alsoOn, members });
    this.#put({ ...known, view: { ...known.view, title } });
  }

  #adopt(nodeId: string, active: ActiveFault): void {
    const member = this.#options.store.getMember(nodeId);
    if (!member) return;
    const members = this.#options.store.listMembers(member.clusterId);
    const nowUnixMs = this.#options.clock();
    // If a fault that seemed to have ended is found again, keep its original start time.
    const beganAtUnixMs = this.get(active.faultId)?.injectedAtUnixMs ?? nowUnixMs;
    this.#put(
      newFault({
        ...this.#options.natureOf(active.fault, { nodeId, members }),
        faultId: active.faultId,
        clusterId: member.clusterId,
        nowUnixMs: beganAtUnixMs,
        ttlMs: nowUnixMs - beganAtUnixMs + active.remainingMs,
        state: 'active',
      }),
    );
    this.#tell(active.faultId, 'was found');
  }

  /** Updates faults from a sample. Asks the node for details if something is new. */
  observe(received: ReceivedSample): void {
    for (const { service, node, hostFaults } of received.sample.nodes) {
      const held = [...(node?.faults ?? []), ...hostFaults].map((fault) => fault.faultId);
      // Leases are in the node's memory, so they end with its process. A process that does not answer may still hold
      // them.
      const isGone = ['stopped', 'failed', 'restarting'].includes(service.state);
      if (node !== null || isGone)
        this.#forgetWhatIsGone({ nodeId: service.nodeId, held, atUnixMs: received.atUnixMs });
      if (held.length > 0)
        this.#options.background.start('list faults', () => this.#ask(received.hostId, service.nodeId));
    }
  }

  /** The nodes' events say when a fault began and ended, however late they arrive. */
  takeNodeEvents({ nodeId, events }: ReceivedNodeEvents): void {
    for (const { kind, faultId, atUnixMs } of events) {
      if (faultId === undefined || (kind !== 'faultInjected' && kind !== 'faultEnded')) continue;
      this.#times.set(faultId, [...(this.#times.get(faultId) ?? []), { nodeId, kind, atUnixMs }]);
      const fault = this.#faults.get(faultId);
      if (fault) this.#put(fault);
    }
    for (const faultId of [...this.#times.keys()].slice(0, -TIMED_FAULTS)) this.#times.delete(faultId);
  }

  #forgetWhatIsGone(seen: { nodeId: string; held: readonly string[]; atUnixMs: number }): void {
    for (const fault of this.#faults.values()) {
      const node = fault.view.nodes.find((one) => one.nodeId === seen.nodeId);
      const changedAt = fault.changedAtUnixMs.get(seen.nodeId) ?? 0;
      if (!node || !holds(node.state) || seen.atUnixMs < changedAt + CLOCK_DOUBT_MS) continue;
      if (!seen.held.includes(fault.view.faultId))
        this.note(fault.view.faultId, { nodeId: seen.nodeId, state: 'healed' });
    }
  }

  async #ask(hostId: string, nodeId: string): Promise<void> {
    if (this.#asking.has(nodeId)) return;
    this.#asking.add(nodeId);
    const askedAtUnixMs = this.#options.clock();
    try {
      this.noteHeld(nodeId, await this.#options.agents.call(hostId, 'listFaults', { nodeId }), askedAtUnixMs);
    } catch (error) {
      this.#options.log.debug({ node: nodeId, err: error }, 'could not list faults');
    } finally {
      this.#asking.delete(nodeId);
    }
  }

  /** Ends faults whose time has passed. Called once a second. */
  tick(): void {
    for (const fault of this.#faults.values()) if (fault.view.endedAtUnixMs === null) this.#settle(fault);
    this.#endOnDeletedNodes();
    this.#forgetOld();
  }

  /** A deleted node sends no sample that could show the end of its faults. */
  #endOnDeletedNodes(): void {
    for (const { view } of this.#faults.values())
      for (const { nodeId, state } of view.nodes)
        if (holds(state) && this.#options.store.getMember(nodeId) === null)
          this.note(view.faultId, { nodeId, state: 'healed' });
  }

  #forgetOld(): void {
    const now = this.#options.clock();
    const shown = new Map<string, number>();
    const ended = [...this.#faults.values()].flatMap(({ view: { faultId, clusterId, endedAtUnixMs } }) =>
      endedAtUnixMs === null ? [] : { faultId, clusterId, endedAtUnixMs },
    );
    for (const { faultId, clusterId, endedAtUnixMs } of ended.sort((a, b) => b.endedAtUnixMs - a.endedAtUnixMs)) {
      const newer = shown.get(clusterId) ?? 0;
      if (newer >= ENDED_SHOWN || now - endedAtUnixMs > SHOWN_AFTER_END_MS) this.#faults.delete(faultId);
      else shown.set(clusterId, newer + 1);
    }
  }

  forgetCluster(clusterId: string): void {
    for (const { view } of this.#faults.values()) if (view.clusterId === clusterId) this.#faults.delete(view.faultId);
    for (const { faultId } of this.#options.store.listFaults(clusterId)) this.#options.store.removeFault(faultId);
  }

  #settle(fault: KnownFault): void {
    const before = this.#faults.get(fault.view.faultId)?.view;
    const next = refreshFaultState(fault, this.#options.clock(), this.#busy.get(fault.view.faultId) ?? null);
    if (JSON.stringify(before) === JSON.stringify(next.view)) return void this.#faults.set(next.view.faultId, next);
    this.#put(next);
    if (next.view.endedAtUnixMs !== null) this.#tellEnd(next.view);
    if (before?.state === 'injecting' && next.view.state === 'active') this.#tell(next.view.faultId, 'is active');
  }

  #put(fault: KnownFault): void {
    const view = withFaultEventTimes(fault, this.#times.get(fault.view.faultId) ?? []);
    this.#faults.set(view.faultId, { ...fault, view });
    this.#options.store.putFault(view);
  }

  #tell(faultId: string, what: string): void {
    const view = this.#faults.get(faultId)?.view;
    if (!view) return;
    const at = formatZonedTime(view.healsAtUnixMs, 'UTC');
    this.#appendEvent(view, 'fault', `${what}: ${view.title}. It expires by ${at}.`);
  }

  #tellEnd(view: FaultView): void {
    const how = { healed: 'was healed', expired: 'expired', notInjected: 'was not injected' };
    this.#appendEvent(view, 'fault', `${how[view.state as keyof typeof how]}: ${view.title}.`);
  }
}

function holds(state: FaultView['nodes'][number]['state']): boolean {
  return state === 'active' || state === 'unknown';
}
