/**
 * Opens and closes incidents. It checks the fleet once a second. For a time in which it could not see a cluster, it
 * replays the nodes' recordings.
 */
import { ClusterTrend } from '../../../../cluster-node/shared/judgement/cluster-trend.ts';
import type { FleetSnapshot } from '../../../contract/fleet.ts';
import type { UnsearchedPeriod } from '../../../contract/incidents/incidents.ts';
import type { ClusterView } from '../../../contract/model/model.ts';
import type { HostHealthMonitor } from '../../monitoring/health/host-health.ts';
import type { ObservedCluster, IncidentTrends } from '../../monitoring/status/observed-cluster.ts';
import type { IncidentDeps } from './period-activity.ts';
import { presentCausesOf } from './pure/incident-log.ts';
import type { SymptomLog } from './pure/symptom-log.ts';
import { clustersToCheckForIncidents, currentProblems } from './pure/troubles.ts';
import { incidentSearchOverlapMs, FLIGHT_RECORDER_LAG_MS, FlightRecordSearch } from './record-search.ts';
import { isFinalSearchGap, IncidentSearchProgress } from './search-progress.ts';

export interface IncidentMonitorDeps extends IncidentDeps {
  readonly fleet: {
    snapshot(): FleetSnapshot;
    observed(clusterId: string): ObservedCluster;
    noteTrends(clusterId: string, trends: IncidentTrends): void;
  };
  readonly health: Pick<HostHealthMonitor, 'list'>;
}

/** A period in which the engine has observed a cluster without interruption. */
interface Sight {
  readonly sinceUnixMs: number;
  upToUnixMs: number;
  /** True once the time before this period has been handed to the search. */
  isCaughtUp: boolean;
  /** When to replay the recordings or, once caught up, when to store the progress. */
  dueAtUnixMs: number;
}

const BREAK_MS = 5000;
/** Most CLI commands exit before this delay, so they never read recordings. */
const DUE_AFTER_MS = 10_000;
const RETRY_AFTER_MS = 120_000;

export class IncidentMonitor {
  readonly #deps: IncidentMonitorDeps;
  readonly #trends = new Map<string, ClusterTrend>();
  readonly #sights = new Map<string, Sight>();
  /** The latest search, by cluster id. The searches of a cluster run one at a time. */
  readonly #searches = new Map<string, { readonly done: Promise<void>; readonly atUnixMs: number }>();

  constructor(deps: IncidentMonitorDeps) {
    this.#deps = deps;
    deps.background.every(1000, 'update incidents', () => this.#poll());
  }

  /** Resolves when the recordings of all unobserved periods have been searched, as far as the hosts answer. `only`: the id of one cluster. */
  async catchUp(only?: string): Promise<void> {
    const behind = this.#deps.fleet
      .snapshot()
      .clusters.filter(({ clusterId }) => clusterId === (only ?? clusterId))
      .filter((cluster) => !this.#sights.get(cluster.clusterId)?.isCaughtUp || this.#hasGaps(cluster));
    await Promise.all(
      behind
        .filter((one) => one.lifecycle !== 'destroying' && !one.needsUpgrade)
        .map((cluster) => this.#replay(cluster)),
    );
    // The monitor may have started a search of the last seconds meanwhile.
    for (const { clusterId } of behind) await this.#searches.get(clusterId)?.done;
    if (behind.length > 0 && !this.#deps.background.signal.aborted) this.#poll();
  }

  unsearched(): UnsearchedPeriod[] {
    return this.#deps.store.listClusters().flatMap(({ clusterId }) =>
      this.#progress({ clusterId })
        .read()
        .gaps.map(({ fromUnixMs, toUnixMs, reason, text }) => ({ clusterId, fromUnixMs, toUnixMs, reason, text })),
    );
  }

  #poll(): void {
    const { fleet, health, incidents, log } = this.#deps;
    try {
      const { thresholds } = incidents;
      const snapshot = fleet.snapshot();
      const problems = currentProblems(snapshot, health.list(), {
        observedOf: ({ clusterId }) => fleet.observed(clusterId),
        trendOf: (cluster) => this.#trendOf(cluster),
        thresholds,
      });
      incidents.change((kept) => {
        kept.take(problems, thresholds.lastsSeconds * 1000);
        for (const cluster of snapshot.clusters) fleet.noteTrends(cluster.clusterId, this.#openTrends(cluster, kept));
      });
      for (const cluster of clustersToCheckForIncidents(snapshot))
        if (cluster.quorum.tolerates !== null && cluster.lifecycle !== 'provisioning')
          this.#saw(cluster, snapshot.atUnixMs);
    } catch (error) {
      log.error({ err: error }, 'could not update incidents');
    }
  }

  /** Keeps the status from being green while an incident is open, and gives it the incident's cause. */
  #openTrends(cluster: ClusterView, log: SymptomLog): IncidentTrends {
    const { symptoms, recurring } = log;
    const isOwn = ({ clusterId }: { clusterId: string | null }) => clusterId === cluster.clusterId;
    const isSlow = symptoms.some((one) => isOwn(one) && one.kind === 'slowCommits' && one.endedAtUnixMs === null);
    return {
      causes: presentCausesOf(this.#deps.incidents.list().filter(isOwn), log),
      slowCommits: isSlow ? this.#trendOf(cluster).lastSlowCommits : null,
      recurring: recurring.filter(isOwn).map(({ title }) => title),
    };
  }

  #trendOf(cluster: ClusterView): ClusterTrend {
    return this.#trends.getOrInsertComputed(
      cluster.clusterId,
      () => new ClusterTrend(this.#progress(cluster).read().usualMs),
    );
  }

  #progress({ clusterId }: Pick<ClusterView, 'clusterId'>): IncidentSearchProgress {
    return new IncidentSearchProgress(this.#deps.store, clusterId);
  }

  #hasGaps(cluster: ClusterView): boolean {
    return !this.#progress(cluster).read().gaps.every(isFinalSearchGap);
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
    sight.dueAtUnixMs = nowUnixMs + DUE_AFTER_MS;
    if (sight.isCaughtUp)
      this.#progress(cluster).update({ upToUnixMs: nowUnixMs, usualMs: this.#trendOf(cluster).usualMs });
    const isRetryDue = nowUnixMs - (this.#searches.get(clusterId)?.atUnixMs ?? 0) > RETRY_AFTER_MS;
    if (!sight.isCaughtUp || (isRetryDue && this.#hasGaps(cluster)))
      this.#deps.background.start('search flight records for incidents', () => this.#replay(cluster));
  }

  async #replay(cluster: ClusterView): Promise<void> {
    const { clock, log } = this.#deps;
    const { clusterId } = cluster;
    const { signal } = this.#deps.background;
    const sight = this.#sights.get(clusterId);
    const isUpToNow = !sight?.isCaughtUp;
    const earlier = this.#searches.get(clusterId)?.done;
    const search = async () => {
      if (isUpToNow) this.#noteUnobserved(cluster, sight);
      await earlier;
      signal.throwIfAborted();
      const observedSinceUnixMs = sight?.sinceUnixMs ?? Infinity;
      const trend = await new FlightRecordSearch(this.#deps, { cluster, observedSinceUnixMs, signal }).run();
      if (!isUpToNow || trend === null || trend.usualMs === null) return;
      this.#trends.set(clusterId, trend);
      this.#progress(cluster).update({ usualMs: trend.usualMs });
    };
    const done = search().catch((error: unknown) => {
      if (!signal.aborted) log.warn({ err: error, clusterId }, 'could not search flight records for incidents');
    });
    this.#searches.set(clusterId, { done, atUnixMs: clock() });
    await done;
  }

  /** Stores the time since the cluster was last observed as a gap to be searched. */
  #noteUnobserved(cluster: ClusterView, sight: Sight | undefined): void {
    const { clock, incidents } = this.#deps;
    const progress = this.#progress(cluster);
    const { upToUnixMs, gaps } = progress.read();
    const period = {
      fromUnixMs: Math.max(upToUnixMs, cluster.createdAtUnixMs),
      toUnixMs: clock() - FLIGHT_RECORDER_LAG_MS,
    };
    const gap = {
      ...period,
      reason: 'pending',
      text: 'The search has not finished yet.',
      notedAtUnixMs: clock(),
    } as const;
    if (period.fromUnixMs < period.toUnixMs) progress.update({ upToUnixMs: period.toUnixMs, gaps: [...gaps, gap] });
    if (sight) sight.isCaughtUp = period.toUnixMs - sight.sinceUnixMs >= incidentSearchOverlapMs(incidents.thresholds);
  }
}
