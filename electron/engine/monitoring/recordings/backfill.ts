/** Fills a long gap of the history in small chunks, each at the resolution that the history keeps for its age. */
import type { NodeRecording } from '../../../contract/causes.ts';
import { HOUR_MS, type Period } from '../../../contract/period.ts';
import { clipPeriods, splitPeriod, mergePeriods } from '../../../shared/periods.ts';
import type { LiveContext } from '../live/context.ts';
import { correctJoinTimes } from '../telemetry/memberships.ts';
import { ROLLUP_TIERS, SECONDS_TIER } from '../telemetry/store/tiers.ts';
import { type ClusterStates, metricFramesOf, mergeStates, clusterStatesIn } from './frames.ts';
import { readRecordings } from './recordings.ts';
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
  /** See `readRecordings`. */
  readonly problems: Map<string, string>;
}

export async function backfillPeriod(parts: LiveContext, request: Request): Promise<void> {
  const { clusterId, fromUnixMs, toUnixMs, stepMs } = request;
  const isFine = stepMs === SECONDS_TIER.stepSeconds * 1000;
  const cluster = { clusterId, voters: parts.nodes.status(clusterId).voters };
  const nodes = await readRecordings(parts, {
    ...request,
    toUnixMs: toUnixMs + STAMP_MS,
    stepMs: isFine ? undefined : stepMs,
  });
  correctJoinTimes(parts, clusterId, nodes);
  const detailed = isFine || !nodes.some(mayHideOutage) ? undefined : await statesByStep(parts, request);
  function* frames() {
    for (const frame of metricFramesOf(cluster, nodes, { stepMs, detailed }))
      if (frame.atUnixMs + stepMs > fromUnixMs && frame.atUnixMs < toUnixMs) yield frame;
  }
  await parts.history.fill(frames());
}

const mayHideOutage = ({ samples }: NodeRecording) => samples.some(({ transitions }) => transitions !== 0);

/** Coarse samples cannot show whether the nodes failed at the same time, so this reads the details around transitions. */
async function statesByStep(parts: LiveContext, { stepMs, ...request }: Request): Promise<Map<number, ClusterStates>> {
  const { clusterId } = request;
  const cluster = { clusterId, voters: parts.nodes.status(clusterId).voters };
  const transitions = (await summarizeFlightRecords(parts, clusterId, request)).flatMap((one) => one.transitions);
  const worst = new Map<number, ClusterStates>();
  for (const period of clipPeriods(mergePeriods(transitions, 60_000), request).flatMap((one) =>
    splitPeriod(one, HOUR_MS),
  )) {
    const nodes = await readRecordings(parts, { ...request, ...period });
    for (const frame of metricFramesOf(cluster, nodes, { stepMs: 1000 })) {
      const { atUnixMs } = frame;
      if (atUnixMs < period.fromUnixMs || atUnixMs > period.toUnixMs) continue;
      const step = Math.floor(atUnixMs / stepMs) * stepMs;
      worst.set(step, mergeStates(worst.get(step), clusterStatesIn(frame)));
    }
  }
  return worst;
}
