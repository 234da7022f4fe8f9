/**
 * Fills gaps in the history and the timeline from the nodes' flight records. The console's own observations are kept.
 */
import * as z from 'zod';
import type { ReceivedSample } from '../../hosts/agents/agent-session.ts';
import type { LiveContext } from '../live/context.ts';
import { RECENT_MS } from '../telemetry/figures.ts';
import { HISTORY_SECONDS } from '../telemetry/history.ts';
import { framesOf } from './frames.ts';
import { tellMissedEvents } from './missed-events.ts';
import { readRecordings } from './recordings.ts';

/** A document for each cluster: by node id, the time up to which the console has no gap. */
const COMPLETE = 'completeUpTo';
const completeSchema = z.record(z.string(), z.number());

const DAY_MS = 24 * 3_600_000;
/** Time for the cluster's other hosts to connect, and for the record to reach the console's first observed second. */
const SETTLE_MS = 3000;
/** A longer time between two samples of a host is a gap. */
const GAP_MS = 5000;
/** While samples stay late or lack a node, the gap is filled this often. */
const LASTING_GAP_MS = 30_000;
const TIDY_MS = 60_000;
/** If a record is still unreadable this long after its host connected, it is not retried until the next connection. */
const RETRY_MS = 5 * TIDY_MS;

export class GapFiller {
  readonly #parts: LiveContext;
  /** For each host id, the latest period in which its samples came without a gap. */
  readonly #watched = new Map<string, { readonly fromUnixMs: number; toUnixMs: number }>();
  readonly #due = new Map<string, { readonly timer: NodeJS.Timeout; readonly sinceMs: number }>();
  readonly #tidying = setInterval(() => this.#tidy(), TIDY_MS).unref();
  /** One cluster at a time, which bounds the memory. */
  #queue: Promise<void> = Promise.resolve();
  #isStopped = false;

  constructor(parts: LiveContext) {
    this.#parts = parts;
    parts.agents.listen({
      onSample: (received) => this.#onSample(received),
      onNodeEvents: () => {},
      onState: () => {},
    });
  }

  /** Resolves when the gaps are filled as far as the hosts answer. Never rejects. */
  fill(clusterId: string): Promise<void> {
    this.#queue = this.#queue
      .then(() => this.#fill(clusterId))
      .catch((error: unknown) => {
        if (!this.#isStopped) this.#parts.log.warn({ err: error, clusterId }, 'gaps of the history not filled');
      });
    return this.#queue;
  }

  stop(): void {
    this.#tidy();
    this.#isStopped = true;
    clearInterval(this.#tidying);
    for (const { timer } of this.#due.values()) clearTimeout(timer);
  }

  #onSample({ hostId, atUnixMs, sample }: ReceivedSample): void {
    const { store, clock } = this.#parts;
    const watched = this.#watched.get(hostId);
    // A node that is too busy to answer still writes its record.
    const isWhole =
      clock() - atUnixMs <= RECENT_MS &&
      sample.nodes.every(({ service, node }) => node !== null || service.state !== 'running');
    if (watched !== undefined && clock() - watched.toUnixMs < (isWhole ? GAP_MS : LASTING_GAP_MS)) {
      if (isWhole) watched.toUnixMs = clock();
    } else if (!this.#isStopped) {
      for (const { clusterId } of store.listMembersOnHost(hostId)) {
        if (watched !== undefined) this.#noteWatched(clusterId);
        this.#fillSoon(clusterId);
      }
      this.#watched.set(hostId, { fromUnixMs: clock(), toUnixMs: clock() });
    }
  }

  #fillSoon(clusterId: string): void {
    const { timer, sinceMs = performance.now() } = this.#due.get(clusterId) ?? {};
    // Busy hosts have one gap after another, which must not put the filling off for ever.
    if (performance.now() - sinceMs > GAP_MS) return;
    clearTimeout(timer);
    const fill = () => void this.fill(clusterId).then(() => this.#due.delete(clusterId));
    this.#due.set(clusterId, { timer: setTimeout(fill, SETTLE_MS).unref(), sinceMs });
  }

  /** Saves how far the console has watched, and tries again where a record could not be read. */
  #tidy(): void {
    if (this.#isStopped) return;
    try {
      for (const { clusterId } of this.#parts.store.listClusters())
        if (this.#noteWatched(clusterId).hasGap) this.#fillSoon(clusterId);
    } catch (error) {
      this.#parts.log.warn({ err: error }, 'the watched time was not saved');
    }
  }

  /** `hasGap`: a host that has lately connected has a node with a gap. */
  #noteWatched(clusterId: string): { complete: Record<string, number>; hasGap: boolean } {
    const { store, clock } = this.#parts;
    const known = store.getDocument(COMPLETE, clusterId, completeSchema);
    const complete: Record<string, number> = {};
    let hasGap = false;
    for (const { nodeId, hostId } of store.listMembers(clusterId)) {
      const upTo = Math.max(known?.[nodeId] ?? 0, clock() - DAY_MS);
      const watched = this.#watched.get(hostId);
      const isJoined = watched !== undefined && watched.fromUnixMs <= upTo;
      complete[nodeId] = isJoined ? Math.max(upTo, watched.toUnixMs) : upTo;
      hasGap ||= !isJoined && watched !== undefined && clock() - watched.fromUnixMs < RETRY_MS;
    }
    store.putDocument(COMPLETE, clusterId, complete);
    return { complete, hasGap };
  }

  async #fill(clusterId: string): Promise<void> {
    const { store, agents, history, clock } = this.#parts;
    if (this.#isStopped || store.getCluster(clusterId) === null) return;
    const { complete } = this.#noteWatched(clusterId);
    const toUnixMs = clock();
    const reachable = store.listMembers(clusterId).filter(({ hostId }) => agents.stateOf(hostId)?.kind !== 'lost');
    const fromUnixMs = Math.min(toUnixMs, ...reachable.map(({ nodeId }) => complete[nodeId] ?? toUnixMs)) - GAP_MS;
    const nodes = await readRecordings(this.#parts, { clusterId, fromUnixMs, toUnixMs });
    if (this.#isStopped || store.getCluster(clusterId) === null) return;
    const { voters } = this.#parts.nodes.status(clusterId);
    await history.fill(framesOf({ clusterId, voters }, nodes, toUnixMs - HISTORY_SECONDS * 1000));
    if (this.#isStopped || store.getCluster(clusterId) === null) return;
    for (const node of nodes.filter(({ problem }) => problem === null)) {
      tellMissedEvents(this.#parts, node, { fromUnixMs: complete[node.nodeId] ?? fromUnixMs, toUnixMs });
      complete[node.nodeId] = toUnixMs;
    }
    store.putDocument(COMPLETE, clusterId, complete);
  }
}
