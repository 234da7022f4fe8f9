/** Fills a long gap of the history in small chunks, each at the resolution that the history keeps for its age. */
import type { NodeRecording } from '../../../contract/incidents/causes.ts';
import { HOUR_MS, type Period } from '../../../contract/basics/period.ts';
import { clipPeriods, splitPeriod, mergePeriods } from '../../../shared/periods.ts';
import type { LiveFleetContext } from '../live/context.ts';
import { correctJoinTimes } from '../telemetry/memberships.ts';
import { ROLLUP_TIERS, SECONDS_TIER } from '../telemetry/store/tiers.ts';
import { type ClusterStateMetrics, metricFramesOf, mergeClusterStateMetrics, clusterStateMetricsIn } from './frames.ts';
import { readClusterFlightRecords } from './recordings.ts';
import { summarizeFlightRecords } from './surveys.ts';

export interface BackfillPeriod extends Period {
  readonly stepMs: number;
}

const STEPS_PER_PERIOD = 1440;
/** A sample is timestamped shortly after its time step has ended. */
const STAMP_MS = 2000;

/** Chunks are cut at whole hours, because the history computes each of its coarse rows only once. */
export function nextBackfillPeriod(gap: Period, nowUnixMs: number): BackfillPeriod {
  const wholeHour = (unixMs: number) => Math.floor(unixMs / HOUR_MS) * HOUR_MS;
  const { stepSeconds, keptSeconds } = [SECONDS_TIER, ...ROLLUP_TIERS].find(
    (tier) => gap.toUnixMs > nowUnixMs - tier.keptSeconds * 1000,
  ) ?? { stepSeconds: HOUR_MS / 1000, keptSeconds: Infinity };
  const stepMs = stepSeconds * 1000;
  const lengthMs = stepSeconds === SECONDS_TIER.stepSeconds ? 1 : STEPS_PER_PERIOD * stepMs;
  const earliestUnixMs = wholeHour(Math.max(gap.toUnixMs - lengthMs, nowUnixMs - keptSeconds * 1000));
  return { fromUnixMs: Math.max(gap.fromUnixMs, earliestUnixMs), toUnixMs: gap.toUnixMs, stepMs };
}

interface Request extends BackfillPeriod {
  readonly clusterId: string;
  /** See `readClusterFlightRecords`. */
  readonly problems: Map<string, string>;
}

export async function backfillPeriod(deps: LiveFleetContext, request: Request): Promise<void> {
  const { clusterId, fromUnixMs, toUnixMs, stepMs } = request;
  const isFine = stepMs === SECONDS_TIER.stepSeconds * 1000;
  const cluster = { clusterId, voters: deps.nodes.status(clusterId).voters };
  const nodes = await readClusterFlightRecords(deps, {
    ...request,
    toUnixMs: toUnixMs + STAMP_MS,
    stepMs: isFine ? undefined : stepMs,
  });
  correctJoinTimes(deps, clusterId, nodes);
  const detailed = isFine || !nodes.some(mayHideOutage) ? undefined : await statesByStep(deps, request);
  function* frames() {
    for (const frame of metricFramesOf(cluster, nodes, { stepMs, detailed }))
      if (frame.atUnixMs + stepMs > fromUnixMs && frame.atUnixMs < toUnixMs) yield frame;
  }
  await deps.history.fill(frames());
}

const mayHideOutage = ({ samples }: NodeRecording) => samples.some(({ transitions }) => transitions !== 0);

/** Coarse samples cannot show whether the nodes failed at the same time, so this reads the details around transitions. */
async function statesByStep(
  deps: LiveFleetContext,
  { stepMs, ...request }: Request,
): Promise<Map<number, ClusterStateMetrics>> {
  const { clusterId } = request;
  const cluster = { clusterId, voters: deps.nodes.status(clusterId).voters };
  const transitions = (await summarizeFlightRecords(deps, clusterId, request)).flatMap((one) => one.transitions);
  const worst = new Map<number, ClusterStateMetrics>();
  for (const period of clipPeriods(mergePeriods(transitions, 60_000), request).flatMap((one) =>
    splitPeriod(one, HOUR_MS),
  )) {
    const nodes = await readClusterFlightRecords(deps, { ...request, ...period });
    for (const frame of metricFramesOf(cluster, nodes, { stepMs: 1000 })) {
      const { atUnixMs } = frame;
      if (atUnixMs < period.fromUnixMs || atUnixMs > period.toUnixMs) continue;
      const step = Math.floor(atUnixMs / stepMs) * stepMs;
      worst.set(step, mergeClusterStateMetrics(worst.get(step), clusterStateMetricsIn(frame)));
    }
  }
  return worst;
}
