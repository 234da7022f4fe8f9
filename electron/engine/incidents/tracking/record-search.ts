/**
 * Searches the nodes' flight records for incidents, newest first. The hosts report when anything unusual began or ended,
 * and only the windows around those times are read and replayed. An interrupted search continues where it stopped.
 */
import { ClusterTrend } from '../../../../cluster-node/shared/judgement/cluster-trend.ts';
import type { IncidentFacts } from '../../../contract/incidents/causes.ts';
import type { IncidentThresholds } from '../../../contract/incidents/incidents.ts';
import type { ClusterView } from '../../../contract/model/model.ts';
import type { Period } from '../../../contract/basics/period.ts';
import { clipPeriods, mergePeriods } from '../../../shared/periods.ts';
import { median } from '../../../shared/statistics.ts';
import { type NodeFlightRecordSummary, summarizeFlightRecords } from '../../monitoring/recordings/surveys.ts';
import { operationEndTime } from '../../state/audit/pure/cluster-log.ts';
import { gatherIncidentFacts } from '../causes/causes.ts';
import type { IncidentDeps } from './period-activity.ts';
import { FLIGHT_REPLAY_STEP_MS } from './pure/node-player.ts';
import { graceDeadlinesOf } from './pure/planned.ts';
import { replaySymptoms } from './pure/replay.ts';
import {
  incidentSearchBatches,
  CLUSTER_SETUP_WINDOW_MS,
  type IncidentSearch,
  unrecordedPeriods,
  incidentSearchWindows,
} from './pure/search-plan.ts';
import { SymptomLog } from './pure/symptom-log.ts';
import { isFinalSearchGap, type IncidentSearchGap, IncidentSearchProgress } from './search-progress.ts';

/** The newest seconds are not recorded yet. */
export const FLIGHT_RECORDER_LAG_MS = 2000;
const MIN_BASELINE_SAMPLES = 10;

/** Searches overlap. Otherwise a problem on their boundary could be too short for an incident in either search. */
export const incidentSearchOverlapMs = ({ lastsSeconds }: IncidentThresholds) =>
  lastsSeconds * 1000 + FLIGHT_RECORDER_LAG_MS;

interface SearchOptions {
  readonly cluster: ClusterView;
  /** Since when the engine has been observing the cluster. */
  readonly observedSinceUnixMs: number;
  readonly signal: AbortSignal;
}

/** Use one instance for each run. */
export class FlightRecordSearch {
  readonly #deps: IncidentDeps;
  readonly #options: SearchOptions;
  readonly #progress: IncidentSearchProgress;
  /** Why a node's record could not be read, by node id. */
  readonly #problems = new Map<string, string>();
  /** The last time at which the records name a member that has since been removed. */
  #formerMemberUnixMs = 0;
  #newestTrend: ClusterTrend | null = null;

  constructor(deps: IncidentDeps, options: SearchOptions) {
    this.#deps = deps;
    this.#options = options;
    this.#progress = new IncidentSearchProgress(deps.store, options.cluster.clusterId);
  }

  /** Searches each gap that can be searched now. Returns the trend at the end of the newest gap. */
  async run(): Promise<ClusterTrend | null> {
    const { store, agents } = this.#deps;
    const isAway = (nodeId = '') => agents.stateOf(store.getMember(nodeId)?.hostId ?? '')?.kind === 'lost';
    const due = this.#progress.read().gaps.filter((gap) => !isFinalSearchGap(gap) && !isAway(gap.nodeId));
    for (const gap of mergePeriods(due).reverse()) await this.#search(gap);
    return this.#newestTrend;
  }

  async #search(gap: Period): Promise<void> {
    const { audit, incidents, clock } = this.#deps;
    const { cluster, observedSinceUnixMs, signal } = this.#options;
    const { clusterId, createdAtUnixMs } = cluster;
    const { thresholds } = incidents;
    const overlapMs = 2 * incidentSearchOverlapMs(thresholds);
    const period = {
      fromUnixMs:
        gap.fromUnixMs - overlapMs < createdAtUnixMs + CLUSTER_SETUP_WINDOW_MS
          ? createdAtUnixMs
          : gap.fromUnixMs - overlapMs,
      toUnixMs: Math.min(gap.toUnixMs + overlapMs, clock() - FLIGHT_RECORDER_LAG_MS),
    };
    const [surveys] = await Promise.all([
      summarizeFlightRecords(this.#deps, clusterId, period),
      audit.refresh(clusterId),
    ]);
    signal.throwIfAborted();
    for (const { nodeId, problem } of surveys) if (problem !== null) this.#problems.set(nodeId, problem);
    const deadlines = audit.logs
      .operations(clusterId)
      .flatMap((one) => graceDeadlinesOf(one.kind, operationEndTime(one, clock())));
    const search = { period, surveys, createdAtUnixMs, thresholds, deadlines };
    let { toUnixMs } = gap;
    for (const windows of incidentSearchBatches(incidentSearchWindows(search), overlapMs)) {
      const { symptoms } = await this.#replay(windows, period);
      incidents.change((kept) => kept.merge(symptoms, Math.min(observedSinceUnixMs, period.toUnixMs)));
      const done = { fromUnixMs: Math.max(gap.fromUnixMs, windows[0]?.fromUnixMs ?? 0), toUnixMs };
      this.#progress.noteSearched(done, clipPeriods(this.#gapsIn(search, surveys), done));
      toUnixMs = done.fromUnixMs;
    }
  }

  /** One log follows all windows, so a problem that lasts from one window to the next is one symptom. */
  async #replay(windows: readonly Period[], whole: Period): Promise<SymptomLog> {
    const { cluster, signal } = this.#options;
    const { thresholds } = this.#deps.incidents;
    const reading = { withTraffic: false, withFindings: true, problems: this.#problems };
    const log = new SymptomLog();
    let trend = new ClusterTrend(this.#progress.read().usualMs);
    for (const [at, window] of windows.entries()) {
      const continues = windows[at - 1]?.toUnixMs === window.fromUnixMs;
      const fromUnixMs = window.fromUnixMs + (continues ? FLIGHT_REPLAY_STEP_MS : 0);
      const facts = await gatherIncidentFacts(
        this.#deps,
        { clusterId: cluster.clusterId, ...window, fromUnixMs },
        reading,
      );
      signal.throwIfAborted();
      if (!continues && (fromUnixMs > whole.fromUnixMs || trend.usualMs === null))
        trend = new ClusterTrend(usualBefore(facts) ?? trend.usualMs);
      this.#formerMemberUnixMs = Math.max(this.#formerMemberUnixMs, lastSignOfFormerMember(facts));
      replaySymptoms({ facts, cluster, trend, thresholds, log });
    }
    this.#newestTrend ??= trend;
    return log;
  }

  #gapsIn(search: IncidentSearch, surveys: readonly NodeFlightRecordSummary[]): IncidentSearchGap[] {
    const gapsOf = (periods: readonly Period[], why: Pick<IncidentSearchGap, 'reason' | 'text' | 'nodeId'>) =>
      periods.map((period) => ({ ...period, ...why, notedAtUnixMs: this.#deps.clock() }));
    const unrecorded = unrecordedPeriods(search, this.#options.cluster.quorum.size);
    return [
      ...surveys.flatMap((survey) => {
        const { nodeId, name } = survey;
        const problem = this.#problems.get(nodeId);
        if (problem !== undefined) {
          const text = `The flight record of ${name} could not be read. ${problem}`;
          return gapsOf([search.period], { reason: 'unreadable', nodeId, text });
        }
        // Only a node's own record shows its short crashes.
        const beforeJoining = this.#deps.store.getMember(nodeId)?.joined
          ? [{ fromUnixMs: 0, toUnixMs: survey.recorded[0]?.fromUnixMs ?? Infinity }]
          : [];
        const recorded = [...survey.recorded, ...unrecorded, ...beforeJoining];
        return gapsOf(unrecordedPeriods({ ...search, surveys: [{ ...survey, recorded }] }, 1), {
          reason: 'noRecord',
          nodeId,
          text: `${name} has no flight record for this period.`,
        });
      }),
      ...gapsOf(unrecorded, {
        reason: 'noRecord',
        text: 'Too few nodes have a flight record for this period.',
      }),
      ...gapsOf([{ fromUnixMs: 0, toUnixMs: this.#formerMemberUnixMs }], {
        reason: 'removed',
        text: 'A node was removed before its flight record was searched. Brief crashes of that node may be missing.',
      }),
      ...gapsOf(mergePeriods(surveys.flatMap(({ summarized }) => summarized)), {
        reason: 'summarized',
        text: 'A node noticed something unusual, but has only coarse samples left. Short incidents may be missing.',
      }),
    ];
  }
}

/** 0: the records name only present members. */
function lastSignOfFormerMember({ nodes }: IncidentFacts): number {
  const isFormer = (peer: { memberSlot: number }) => !nodes.some(({ memberSlot }) => memberSlot === peer.memberSlot);
  return Math.max(
    0,
    ...nodes.map(({ samples }) => samples.findLast(({ peers }) => peers.some(isFormer))?.atUnixMs ?? 0),
  );
}

/** The usual latency of the slowest node in the minutes before the period. null: there were too few writes. */
function usualBefore({ nodes, fromUnixMs }: IncidentFacts): number | null {
  const usual = nodes.flatMap(({ samples }) => {
    const calm = samples.filter((one) => one.atUnixMs < fromUnixMs && !one.transitions && one.commitP99Ms !== null);
    return calm.length < MIN_BASELINE_SAMPLES ? [] : (median(calm, ({ commitP99Ms }) => commitP99Ms) ?? []);
  });
  return usual.length === 0 ? null : Math.max(...usual);
}
