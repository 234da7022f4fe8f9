/**
 * Fills gaps in the history and the timeline from the nodes' flight records. The console's own observations are kept.
 */
import * as z from 'zod';
import { nodeEventSchema } from '../../../../cluster-node/shared/contract/calls/admin.ts';
import {
  type RecordedEvent,
  type FlightRecordRequest,
  recordedPeriodSchema,
} from '../../../../cluster-node/shared/contract/calls/recording.ts';
import type { NodeRecording } from '../../../contract/incidents/causes.ts';
import { HOUR_MS, type Period } from '../../../contract/basics/period.ts';
import { clipPeriods, mergePeriods, subtractPeriod } from '../../../shared/periods.ts';
import type { ReceivedSample } from '../../hosts/agents/agent-session.ts';
import type { FleetStore } from '../../state/store/store.ts';
import type { LiveFleetContext } from '../live/context.ts';
import { MAX_SAMPLE_AGE_MS } from '../telemetry/figures.ts';
import { IN_MEMORY_HISTORY_SECONDS } from '../telemetry/history.ts';
import { HISTORY_RETENTION_SECONDS } from '../telemetry/store/tiers.ts';
import type { TimelineRecorder } from '../telemetry/timeline.ts';
import { backfillPeriod, nextBackfillPeriod } from './backfill.ts';
import { readClusterFlightRecords } from './recordings.ts';

/** A document for each cluster: by node id, the time up to which the timeline has no gap. */
const COMPLETE = 'completeUpTo';
/** A node in a crash loop must not push everything else out of the timeline. */
const MAX_EVENTS = 200;
const RECENT_OPERATIONS = 100;
/** A record ends up to a second before its process does. */
const DOUBT_MS = 1500;

const completeSchema = z.record(z.string(), z.number());
/** A document for each cluster: by node id, the periods before the `COMPLETE` time that the history still lacks. */
const BACKLOG = 'historyBacklog';
const backlogSchema = z.record(z.string(), z.array(recordedPeriodSchema));

const ALL_TIME = { fromUnixMs: 0, toUnixMs: Infinity };
/** The timeline needs samples only to date the ends of runs precisely. They are not read for a longer gap. */
const MAX_SAMPLED_GAP_MS = HOUR_MS / 4;
/** Time for the cluster's other hosts to connect, and for the flight record to catch up with the console's first sample. */
const SETTLE_MS = 3000;
/** A longer time between two samples of a host is a gap. */
const GAP_MS = 5000;
/** While samples stay late or lack a node, the gap is filled this often. */
const LASTING_GAP_MS = 30_000;
const TIDY_MS = 60_000;
/** If a record is still unreadable this long after its host connected, it is not retried until the next connection. */
const RETRY_MS = 5 * TIDY_MS;

export class HistoryGapFiller {
  readonly #deps: LiveFleetContext;
  /** For each host id, the latest period in which its samples came without a gap. */
  readonly #watched = new Map<string, { readonly fromUnixMs: number; toUnixMs: number }>();
  readonly #due = new Map<string, { readonly cancel: () => void; readonly sinceMs: number }>();
  /** Fills one chunk at a time, which bounds memory use. */
  #queue: Promise<unknown> = Promise.resolve();

  constructor(deps: LiveFleetContext) {
    this.#deps = deps;
    deps.agents.listen({ onSample: (received) => this.#onSample(received) });
    deps.history.store?.onReplaced(() => this.#refill());
    deps.background.every(TIDY_MS, 'save the monitored period', () => this.#tidy());
    deps.background.onStop(() => this.#tidy());
  }

  get #isStopped(): boolean {
    return this.#deps.background.signal.aborted;
  }

  /** Fills the gaps within the period, newest first. Returns the ids of the nodes that could not be read. Never rejects. */
  async fill(clusterId: string, period: Period = ALL_TIME): Promise<string[]> {
    const problems = new Map<string, string>();
    const wholeHours = {
      fromUnixMs: Math.floor(period.fromUnixMs / HOUR_MS) * HOUR_MS,
      toUnixMs: Math.ceil(period.toUnixMs / HOUR_MS) * HOUR_MS,
    };
    let hasMore = await this.#serially(clusterId, () => this.#fillTimeline(clusterId, problems));
    while (hasMore) hasMore = await this.#serially(clusterId, () => this.#fillNewest(clusterId, wholeHours, problems));
    return [...problems.keys()];
  }

  /** The gaps that are being filled, or will be as soon as a host has connected. */
  loading(clusterId: string): Period[] {
    const { store, agents } = this.#deps;
    const awaited = store.listMembers(clusterId).filter(({ hostId }) => {
      const isReadable = (agents.stateOf(hostId)?.kind ?? 'lost') !== 'lost';
      return isReadable && (this.#due.has(clusterId) || !this.#watched.has(hostId));
    });
    if (awaited.length === 0) return [];
    const [complete, backlog] = [store.getDocument(COMPLETE, clusterId, completeSchema), this.#backlog(clusterId)];
    const gaps = awaited.flatMap(({ nodeId, hostId }) => [
      ...(backlog[nodeId] ?? []),
      {
        fromUnixMs: complete?.[nodeId] ?? 0,
        toUnixMs: this.#watched.get(hostId)?.fromUnixMs ?? Number.MAX_SAFE_INTEGER,
      },
    ]);
    return mergePeriods(gaps.filter(({ fromUnixMs, toUnixMs }) => fromUnixMs < toUnixMs));
  }

  /** Resolves with whether to continue. */
  #serially(clusterId: string, work: () => Promise<boolean>): Promise<boolean> {
    const done = this.#queue
      .then(() => !this.#isOver(clusterId) && work())
      .catch((error: unknown) => {
        if (!this.#isStopped) this.#deps.log.warn({ err: error, clusterId }, 'could not fill gaps in the history');
        return false;
      });
    this.#queue = done;
    return done;
  }

  #isOver(clusterId: string): boolean {
    return this.#isStopped || this.#deps.store.getCluster(clusterId) === null;
  }

  #onSample({ hostId, atUnixMs, sample }: ReceivedSample): void {
    const { store, clock } = this.#deps;
    const watched = this.#watched.get(hostId);
    // A node that is too busy to answer still writes its record.
    const isWhole =
      clock() - atUnixMs <= MAX_SAMPLE_AGE_MS &&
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
    const { cancel, sinceMs = performance.now() } = this.#due.get(clusterId) ?? {};
    // Busy hosts have one gap after another, which must not put the filling off for ever.
    if (performance.now() - sinceMs > GAP_MS) return;
    cancel?.();
    const fill = () => this.fill(clusterId).then(() => this.#due.delete(clusterId));
    this.#due.set(clusterId, {
      cancel: this.#deps.background.after(SETTLE_MS, 'fill gaps in the history', fill),
      sinceMs,
    });
  }

  #refill(): void {
    const { store, log } = this.#deps;
    try {
      for (const { clusterId } of store.listClusters()) {
        store.removeDocument(BACKLOG, clusterId);
        this.#fillSoon(clusterId);
      }
    } catch (error) {
      log.warn({ err: error }, 'the new history file will not be refilled');
    }
  }

  get #isFileUnusable(): boolean {
    return this.#deps.history.store?.status.state === 'unusable';
  }

  /** Saves how far the console has watched, and tries again where a record could not be read. */
  #tidy(): void {
    try {
      for (const { clusterId } of this.#deps.store.listClusters())
        if (this.#noteWatched(clusterId).hasGap) this.#fillSoon(clusterId);
    } catch (error) {
      this.#deps.log.warn({ err: error }, 'could not save the monitored period');
    }
  }

  /** `hasGap`: a node on a recently connected host has a gap. */
  #noteWatched(clusterId: string): { complete: Record<string, number>; hasGap: boolean } {
    const { store, clock } = this.#deps;
    const known = store.getDocument(COMPLETE, clusterId, completeSchema);
    const complete: Record<string, number> = {};
    const backlog = this.#backlog(clusterId);
    const oldestUnixMs = this.#oldestUnixMs(clusterId);
    let hasGap = false;
    for (const { nodeId, hostId } of store.listMembers(clusterId)) {
      const upTo = Math.max(known?.[nodeId] ?? 0, oldestUnixMs);
      const watched = this.#watched.get(hostId);
      const isJoined = watched !== undefined && watched.fromUnixMs <= upTo;
      complete[nodeId] = isJoined ? Math.max(upTo, watched.toUnixMs) : upTo;
      if (this.#isFileUnusable)
        backlog[nodeId] = mergePeriods([...(backlog[nodeId] ?? []), { fromUnixMs: upTo, toUnixMs: clock() }]);
      const isComplete = isJoined && !backlog[nodeId]?.length;
      hasGap ||= !isComplete && watched !== undefined && clock() - watched.fromUnixMs < RETRY_MS;
    }
    if (this.#isFileUnusable) store.putDocument(BACKLOG, clusterId, backlog);
    store.putDocument(COMPLETE, clusterId, complete);
    return { complete, hasGap };
  }

  #oldestUnixMs(clusterId: string): number {
    const { store, clock } = this.#deps;
    return Math.max(store.getCluster(clusterId)?.createdAtUnixMs ?? 0, clock() - HISTORY_RETENTION_SECONDS * 1000);
  }

  /** Without a document, any period may be missing. */
  #backlog(clusterId: string): Record<string, Period[]> {
    const { store, clock } = this.#deps;
    const whole = { fromUnixMs: this.#oldestUnixMs(clusterId), toUnixMs: clock() };
    return (
      store.getDocument(BACKLOG, clusterId, backlogSchema) ??
      Object.fromEntries(store.listMembers(clusterId).map(({ nodeId }) => [nodeId, [whole]]))
    );
  }

  /** The timeline needs its events oldest first, so it gets the whole gap at once. The gap then joins the backlog. */
  async #fillTimeline(clusterId: string, problems: Map<string, string>): Promise<boolean> {
    const { store, agents, clock } = this.#deps;
    const { complete } = this.#noteWatched(clusterId);
    const toUnixMs = clock();
    const reachable = store.listMembers(clusterId).filter(({ hostId }) => agents.stateOf(hostId)?.kind !== 'lost');
    const fromUnixMs = Math.min(toUnixMs, ...reachable.map(({ nodeId }) => complete[nodeId] ?? toUnixMs)) - GAP_MS;
    const withoutSamples = toUnixMs - fromUnixMs > MAX_SAMPLED_GAP_MS;
    const nodes = await readClusterFlightRecords(this.#deps, {
      clusterId,
      fromUnixMs,
      toUnixMs,
      withoutSamples,
      problems,
    });
    if (this.#isOver(clusterId)) return false;
    const backlog = this.#backlog(clusterId);
    for (const node of nodes.filter(({ problem }) => problem === null)) {
      const { nodeId } = node;
      const gap = { fromUnixMs: complete[nodeId] ?? fromUnixMs, toUnixMs };
      backfillMissedEvents(this.#deps, node, gap);
      backlog[nodeId] = mergePeriods([...(backlog[nodeId] ?? []), { ...gap, fromUnixMs: gap.fromUnixMs - GAP_MS }]);
      complete[nodeId] = toUnixMs;
    }
    store.putDocument(BACKLOG, clusterId, backlog);
    store.putDocument(COMPLETE, clusterId, complete);
    return true;
  }

  /**
   * Fills the newest chunk of the backlog. false: nothing more can be filled now. If the history file is unusable,
   * progress is tracked by shrinking `period` instead of the backlog.
   */
  async #fillNewest(
    clusterId: string,
    period: { fromUnixMs: number; toUnixMs: number },
    problems: Map<string, string>,
  ): Promise<boolean> {
    const { store, clock } = this.#deps;
    const backlog = this.#backlog(clusterId);
    const readable = () => store.listMembers(clusterId).filter(({ nodeId }) => !problems.has(nodeId));
    const gap = clipPeriods(mergePeriods(readable().flatMap(({ nodeId }) => backlog[nodeId] ?? [])), period).at(-1);
    if (gap === undefined) return false;
    const part = nextBackfillPeriod(gap, clock());
    await backfillPeriod(this.#deps, { clusterId, ...part, problems });
    if (this.#isOver(clusterId)) return false;
    if (this.#isFileUnusable) {
      period.toUnixMs = part.fromUnixMs;
      return period.toUnixMs > clock() - IN_MEMORY_HISTORY_SECONDS * 1000;
    }
    if (store.getDocument(BACKLOG, clusterId, backlogSchema) === null) {
      // The file was replaced meanwhile.
      store.putDocument(BACKLOG, clusterId, this.#backlog(clusterId));
      return true;
    }
    for (const { nodeId } of readable()) backlog[nodeId] = subtractPeriod(backlog[nodeId] ?? [], part);
    store.putDocument(BACKLOG, clusterId, backlog);
    return true;
  }
}

/** Puts the recorded events of a gap into the timeline. */
function backfillMissedEvents(
  { store, timeline }: { readonly store: FleetStore; readonly timeline: TimelineRecorder },
  node: NodeRecording,
  gap: FlightRecordRequest,
): void {
  const member = store.getMember(node.nodeId);
  if (member === null) return;
  const { clusterId, hostId, nodeId, name } = member;
  const isMissed = ({ atUnixMs }: { atUnixMs: number }) => atUnixMs > gap.fromUnixMs && atUnixMs <= gap.toUnixMs;
  for (const recorded of ofEndedRuns(node).filter(isMissed).slice(-MAX_EVENTS)) {
    const event = nodeEventSchema.safeParse(recorded).data;
    if (event !== undefined && recorded.boot !== undefined) timeline.takeRecordedEvent(member, recorded.boot, event);
  }
  // The timeline has this console's own operations already.
  const operations = store
    .listOperations(RECENT_OPERATIONS)
    .filter((one) => one.clusterId === clusterId && (one.nodeId ?? nodeId) === nodeId);
  const isForeign = ({ atUnixMs }: { atUnixMs: number }) =>
    !operations.some(
      (one) => one.startedAtUnixMs - DOUBT_MS <= atUnixMs && atUnixMs <= (one.endedAtUnixMs ?? atUnixMs),
    );
  const ends = [...node.events, { atUnixMs: node.readAtUnixMs, lastRun: node.lastRun }].flatMap(
    ({ atUnixMs, lastRun }) => (lastRun ? { atUnixMs: atUnixMs - lastRun.agoMs, text: describeRunEnd(lastRun) } : []),
  );
  const others = node.events.filter(({ kind }) => kind === 'clockStepped' || kind === 'recordLost');
  for (const { atUnixMs, text } of [...ends.filter(isForeign), ...others].filter(isMissed).slice(-MAX_EVENTS))
    store.appendEvent({ clusterId, hostId, nodeId, atUnixMs, level: 'warn', subject: name, text });
}

/** The event has the time of the run's last sign of life, which is long before a watchdog acts. */
const describeRunEnd = ({ exitReason, text }: Pick<NonNullable<NodeRecording['lastRun']>, 'exitReason' | 'text'>) =>
  exitReason === 'watchdog' ? 'froze (the watchdog terminated it later)' : text;

/** A running node sends the events of its current run by itself. */
function ofEndedRuns({ events, lastRun }: NodeRecording): RecordedEvent[] {
  return lastRun === null ? events.slice(0, events.findLastIndex(({ kind }) => kind === 'runBegan') + 1) : events;
}
