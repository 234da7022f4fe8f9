/**
 * Opens and closes incidents. It looks at the fleet once a second. For a time in which it could not see a cluster, it
 * replays the nodes' recordings.
 */
import * as z from 'zod';
import { ClusterTrend } from '../../../../cluster-node/shared/judgement/cluster-trend.ts';
import type { FleetSnapshot } from '../../../contract/fleet.ts';
import type { ClusterView } from '../../../contract/model.ts';
import type { HostHealths } from '../../monitoring/health/host-health.ts';
import type { ObservedCluster, Trends } from '../../monitoring/status/observed-cluster.ts';
import { gatherFacts } from '../causes/causes.ts';
import type { IncidentParts } from './happenings.ts';
import { replay } from './pure/replay.ts';
import type { SymptomLog } from './pure/symptom-log.ts';
import { judgedClusters, lookAt } from './pure/troubles.ts';

export interface IncidentWatchParts extends IncidentParts {
  readonly fleet: {
    snapshot(): FleetSnapshot;
    observed(clusterId: string): ObservedCluster;
    noteTrends(clusterId: string, trends: Trends): void;
  };
  readonly health: Pick<HostHealths, 'list'>;
}

/** Stored for each cluster: up to when it was searched for incidents, and its usual latency then. */
const SEARCHED = 'incidentsSearched';
const searchedSchema = z.object({ upToUnixMs: z.number(), usualMs: z.number().nullable() });

/** A period in which the engine has observed a cluster without interruption. */
interface Sight {
  readonly sinceUnixMs: number;
  upToUnixMs: number;
  /** True once the time before this period has been searched for incidents. */
  isCaughtUp: boolean;
  /** When to replay the recordings or, once caught up, when to store the progress. */
  dueAtUnixMs: number;
}

const BREAK_MS = 5000;
/** Most CLI commands exit before this delay, so they never read recordings. */
const DUE_AFTER_MS = 10_000;
const RETRY_AFTER_MS = 300_000;
const RECORDED_MS = 24 * 3_600_000;
/** The newest seconds are not recorded yet. */
const RECORDER_LAG_MS = 2000;

export class IncidentWatch {
  readonly #parts: IncidentWatchParts;
  readonly #trends = new Map<string, ClusterTrend>();
  readonly #sights = new Map<string, Sight>();
  readonly #timer = setInterval(() => this.#look(), 1000).unref();
  #isStopped = false;

  constructor(parts: IncidentWatchParts) {
    this.#parts = parts;
  }

  stop(): void {
    this.#isStopped = true;
    clearInterval(this.#timer);
  }

  /** Resolves when the recordings of all unobserved periods have been searched, as far as the hosts answer. */
  async catchUp(): Promise<void> {
    const behind = this.#parts.fleet
      .snapshot()
      .clusters.filter(({ clusterId }) => !this.#sights.get(clusterId)?.isCaughtUp);
    await Promise.all(
      behind.filter(({ lifecycle }) => lifecycle !== 'destroying').map((cluster) => this.#replay(cluster)),
    );
    if (behind.length > 0 && !this.#isStopped) this.#look();
  }

  #look(): void {
    const { fleet, health, incidents, log } = this.#parts;
    try {
      const { thresholds } = incidents;
      const snapshot = fleet.snapshot();
      const look = lookAt(snapshot, health.list(), {
        observedOf: ({ clusterId }) => fleet.observed(clusterId),
        trendOf: (cluster) => this.#trendOf(cluster),
        thresholds,
      });
      incidents.change((kept) => {
        kept.take(look, thresholds.lastsSeconds * 1000);
        for (const cluster of snapshot.clusters) fleet.noteTrends(cluster.clusterId, this.#openTrends(cluster, kept));
      });
      for (const cluster of judgedClusters(snapshot))
        if (cluster.quorum.tolerates !== null && cluster.lifecycle !== 'provisioning')
          this.#saw(cluster, snapshot.atUnixMs);
    } catch (error) {
      log.error({ err: error }, 'incidents not updated');
    }
  }

  /** So the status is not green above an open incident. */
  #openTrends(cluster: ClusterView, { symptoms, recurring }: SymptomLog): Trends {
    const isOwn = ({ clusterId }: { clusterId: string | null }) => clusterId === cluster.clusterId;
    const isSlow = symptoms.some((one) => isOwn(one) && one.kind === 'slowCommits' && one.endedAtUnixMs === null);
    return {
      slowCommits: isSlow ? this.#trendOf(cluster).lastSlowCommits : null,
      recurring: recurring.filter(isOwn).map(({ title }) => title),
    };
  }

  #trendOf(cluster: ClusterView): ClusterTrend {
    const trend = this.#trends.get(cluster.clusterId) ?? new ClusterTrend(this.#searched(cluster).usualMs);
    this.#trends.set(cluster.clusterId, trend);
    return trend;
  }

  #searched({ clusterId }: ClusterView) {
    return this.#parts.store.getDocument(SEARCHED, clusterId, searchedSchema) ?? { upToUnixMs: 0, usualMs: null };
  }

  #saw(cluster: ClusterView, nowUnixMs: number): void {
    const { clusterId } = cluster;
    const sight = this.#sights.get(clusterId);
    if (sight === undefined || Math.abs(nowUnixMs - sight.upToUnixMs) > BREAK_MS) {
      const dueAtUnixMs = nowUnixMs + DUE_AFTER_MS;
      this.#sights.set(clusterId, { sinceUnixMs: nowUnixMs, upToUnixMs: nowUnixMs, isCaughtUp: false, dueAtUnixMs });
      return;
    }
    sight.upToUnixMs = nowUnixMs;
    if (nowUnixMs < sight.dueAtUnixMs) return;
    sight.dueAtUnixMs = nowUnixMs + (sight.isCaughtUp ? DUE_AFTER_MS : RETRY_AFTER_MS);
    if (!sight.isCaughtUp) void this.#replay(cluster);
    else
      this.#parts.store.putDocument(SEARCHED, clusterId, {
        upToUnixMs: nowUnixMs,
        usualMs: this.#trendOf(cluster).usualMs,
      });
  }

  async #replay(cluster: ClusterView): Promise<void> {
    const { incidents, store, clock, log } = this.#parts;
    const { clusterId, createdAtUnixMs } = cluster;
    const { thresholds } = incidents;
    const sight = this.#sights.get(clusterId);
    // The searches overlap. Otherwise a problem on their boundary could be too short for an incident in either one.
    const overlapMs = thresholds.lastsSeconds * 1000 + RECORDER_LAG_MS;
    try {
      const { upToUnixMs, usualMs } = this.#searched(cluster);
      const toUnixMs = clock() - RECORDER_LAG_MS;
      const fromUnixMs = Math.max(upToUnixMs - 2 * overlapMs, createdAtUnixMs, toUnixMs - RECORDED_MS);
      if (fromUnixMs >= toUnixMs) return;
      const facts = await gatherFacts(this.#parts, { clusterId, fromUnixMs, toUnixMs }, { withTraffic: false });
      if (this.#isStopped) return;
      const trend = new ClusterTrend(usualMs);
      incidents.change((kept) =>
        kept.merge(replay({ facts, cluster, trend, thresholds }), sight?.sinceUnixMs ?? toUnixMs),
      );
      if (facts.nodes.filter(({ problem }) => problem === null).length < cluster.quorum.size) return;
      if (trend.usualMs !== null) this.#trends.set(clusterId, trend);
      // The search of a new cluster starts at its creation again, so that the first start of its nodes is recognised.
      if (toUnixMs - createdAtUnixMs > RETRY_AFTER_MS)
        store.putDocument(SEARCHED, clusterId, { upToUnixMs: toUnixMs, usualMs: trend.usualMs });
      if (sight === undefined) return;
      sight.isCaughtUp = toUnixMs - sight.sinceUnixMs >= overlapMs;
      sight.dueAtUnixMs = clock() + DUE_AFTER_MS;
    } catch (error) {
      if (!this.#isStopped) log.warn({ err: error, clusterId }, 'recordings not searched for incidents');
    }
  }
}
