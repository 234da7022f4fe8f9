/** The last observation of each host and node, and waits for an expected observation. */
import { ProgressTimeout } from '../../../../cluster-node/shared/basics/progress-timeout.ts';
import type {
  BriefNodeSample,
  NodeSample,
  ServiceState,
} from '../../../../cluster-node/shared/contract/calls/sample.ts';
import { cpuProblems } from '../../../../cluster-node/shared/judgement/host-problems.ts';
import { raceWithAbort } from '../../../shared/or-aborted.ts';
import type { ReceivedSample } from '../../hosts/agents/agent-session.ts';
import { Listeners } from '../../state/basics/listeners.ts';
import { MAX_OBSERVATION_AGE_MS, type NodeObservation } from '../status/observed-cluster.ts';
import type { HostObservation } from '../status/views.ts';
import { clientRatesOf } from './client-rates.ts';

export interface StatusWaitOptions {
  readonly clusterId: string;
  /** Counted from the last progress. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  /** Asked after each observation. */
  readonly hasProgressed?: () => boolean;
  /** See `ProgressChecks`. */
  readonly isSlow?: () => boolean;
}

/** A busy host may list its nodes later than it reports itself. */
const LISTED_WITHIN_MS = 3000;
const NOTHING_MEASURED = { p50Ms: null, p99Ms: null, count: 0 };
const NO_PERCENTILES = {
  commitLatency: NOTHING_MEASURED,
  fsyncLatency: NOTHING_MEASURED,
  callLatency: NOTHING_MEASURED,
  eventLoopLagMs: null,
};

export class ObservationStore {
  /** Aborts when the engine begins to close. */
  readonly closing: AbortSignal;
  readonly #hosts = new Map<string, HostObservation>();
  readonly #listed = new Map<string, { nodeIds: string[]; sinceUnixMs: number }>();
  readonly #nodes = new Map<string, NodeObservation>();
  /** Keyed by node: when a call about its service was last answered. */
  readonly #answeredAtUnixMs = new Map<string, number>();
  readonly #counters = new Map<string, CounterReading & Pick<NodeSample, 'clients'>>();
  readonly #waiting = new Listeners();
  readonly #onWait: (clusterId: string, ended: AbortSignal) => void;

  /** `onWait` is called when somebody begins to wait for news of a cluster. */
  constructor(
    onWait: (clusterId: string, ended: AbortSignal) => void = () => undefined,
    closing = new AbortController().signal,
  ) {
    this.closing = closing;
    this.#onWait = onWait;
  }

  take(received: ReceivedSample): void {
    const { hostId, sample, atUnixMs } = received;
    const nodeIds = sample.nodes.map(({ service }) => service.nodeId);
    if (this.#listed.get(hostId)?.nodeIds.join() !== nodeIds.join())
      this.#listed.set(hostId, { nodeIds, sinceUnixMs: atUnixMs });
    this.#hosts.set(hostId, { sample: sample.host, observedAtUnixMs: atUnixMs });
    const isHostBusy = cpuProblems(sample.host).length > 0;
    for (const { service, node, isMute } of sample.nodes) {
      // The sample is older than the answer to a call.
      if (atUnixMs <= (this.#answeredAtUnixMs.get(service.nodeId) ?? 0)) continue;
      // A command that has just started has never had a reply from a frozen node.
      const { answeredPid = isMute ? service.pid : null } = this.#nodes.get(service.nodeId) ?? {};
      this.#nodes.set(service.nodeId, {
        service,
        sample: node,
        answeredPid: node?.pid ?? answeredPid,
        observedAtUnixMs: atUnixMs,
        ...this.#rates(service.nodeId, node, sample.capturedAtUnixMs),
        ...(isHostBusy && { isHostBusy }),
      });
    }
    this.#waiting.tell();
  }

  /** Brings the last observation of a running node up to date. Its percentiles and rates stay until the next sample. */
  takeGlance(glance: BriefNodeSample, askedAtUnixMs: number): void {
    const { nodeId, pid } = glance;
    const known = this.#nodes.get(nodeId);
    if (known?.service.state !== 'running' || known.service.pid !== pid) return;
    if (askedAtUnixMs <= known.observedAtUnixMs) return;
    this.#answeredAtUnixMs.set(nodeId, askedAtUnixMs);
    const sample = { ...(known.sample ?? NO_PERCENTILES), ...glance };
    this.#nodes.set(nodeId, { ...known, sample, answeredPid: pid, observedAtUnixMs: askedAtUnixMs });
    this.#waiting.tell();
  }

  /**
   * Records the state of a service from the answer to a call. Replaces earlier observations, and samples that were
   * taken earlier but arrive later. The node's own state is unknown until its next sample.
   */
  takeAnswer(service: ServiceState, atUnixMs: number): void {
    const { nodeId } = service;
    const answeredPid = this.#nodes.get(nodeId)?.answeredPid ?? null;
    this.#counters.delete(nodeId);
    this.#answeredAtUnixMs.set(nodeId, atUnixMs);
    const seen = { service: { ...service, work: null }, sample: null, observedAtUnixMs: atUnixMs };
    this.#nodes.set(nodeId, { ...seen, answeredPid, writesPerSecond: null });
  }

  /** Like `takeAnswer`, after a script has stopped the node without its agent. */
  takeStop(nodeId: string, atUnixMs: number): void {
    this.takeAnswer({ nodeId, state: 'stopped', pid: null, restarts: 0, reason: null }, atUnixMs);
  }

  #rates(
    nodeId: string,
    node: NodeSample | null,
    capturedAtUnixMs: number,
  ): Pick<NodeObservation, 'writesPerSecond' | 'clientRates'> {
    const before = this.#counters.get(nodeId) ?? null;
    // Keep the previous counters, so that the next rate covers this gap.
    if (node === null) return { writesPerSecond: null };
    const life = `${node.pid}/${node.startedAtUnixMs}`;
    const now = { life, total: node.writesTotal, atUnixMs: capturedAtUnixMs, clients: node.clients };
    this.#counters.set(nodeId, now);
    const clientRates =
      before?.life === life && clientRatesOf(now.clients.total, now.atUnixMs - before.atUnixMs, before.clients.total);
    return { writesPerSecond: ratePerSecond(before, now), ...(clientRates && { clientRates }) };
  }

  host(hostId: string): HostObservation | null {
    return this.#hosts.get(hostId) ?? null;
  }

  /** The nodes that the host has listed for some samples. null: unknown. */
  nodesFoundOn(hostId: string, nowUnixMs: number): readonly string[] | null {
    const [seen, listed] = [this.#hosts.get(hostId), this.#listed.get(hostId)];
    if (!seen || !listed || nowUnixMs - seen.observedAtUnixMs > MAX_OBSERVATION_AGE_MS) return null;
    return seen.observedAtUnixMs - listed.sinceUnixMs >= LISTED_WITHIN_MS ? listed.nodeIds : null;
  }

  node(nodeId: string): NodeObservation | null {
    return this.#nodes.get(nodeId) ?? null;
  }

  /** Keyed by node id, including old ones. */
  get nodes(): ReadonlyMap<string, NodeObservation> {
    return this.#nodes;
  }

  /**
   * Calls `probe` now and after each observation until it returns something other than null, and returns that. Returns
   * null after `timeoutMs`. Rejects with the signal's reason if it aborts.
   */
  async waitFor<T>(probe: () => T | null, at: StatusWaitOptions): Promise<T | null> {
    at.signal.throwIfAborted();
    const first = probe();
    if (first !== null) return first;
    const { promise, resolve } = Promise.withResolvers<T | null>();
    const patience = new ProgressTimeout(at.timeoutMs, () => resolve(null), at);
    const stopListening = this.#waiting.add(() => {
      const found = probe();
      if (found !== null) resolve(found);
      else if (at.hasProgressed?.()) patience.progress();
    });
    const ended = new AbortController();
    this.#onWait(at.clusterId, ended.signal);
    return await raceWithAbort(promise, at.signal).finally(() => {
      ended.abort();
      patience.stop();
      stopListening();
    });
  }

  forgetNode(nodeId: string): void {
    this.#nodes.delete(nodeId);
    this.#counters.delete(nodeId);
    this.#answeredAtUnixMs.delete(nodeId);
  }
}

/** Computes rates from counters that restart at zero with their process. */
interface CounterReading {
  /** Identifies the process. Readings of different processes are not compared. */
  readonly life: string;
  readonly total: number;
  /** Milliseconds on any clock, but the same for both readings. */
  readonly atUnixMs: number;
}

/**
 * Rate per second between two readings. null if it cannot be computed: first reading, another process, or no time in
 * between.
 */
export function ratePerSecond(before: CounterReading | null, now: CounterReading): number | null {
  if (before === null || before.life !== now.life) return null;
  const seconds = (now.atUnixMs - before.atUnixMs) / 1000;
  const counted = now.total - before.total;
  return seconds <= 0 || counted < 0 ? null : counted / seconds;
}
