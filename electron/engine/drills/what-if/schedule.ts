/** Puts the faults that stand in for causes into an order that a cluster accepts, and that ends in reasonable time. */
import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { faultTtlSetting } from '../../../../cluster-node/shared/contract/faults/fault-kinds.ts';
import type { Period } from '../../../contract/basics/period.ts';
import { episodesOf, periodMs, toPeriod } from '../../../shared/periods.ts';
import type { StandInFault } from './stand-ins.ts';

/** With these two limits, no fault lasts longer than its lease may. */
const MAX_FAULTS = 25;
export const MAX_UNCHANGED_PERIOD_MS = 60_000;
/** A node takes no new fault until it has reported that it is back. */
const BACK_MS = 1000;
const ENDS_PROCESS = new Set(['kill', 'stop', 'failing disk']);
/** The nodes at the other ends of the links apply these faults, so the target need not be running. */
const NEEDS_NO_PROCESS = new Set(['isolate', 'mute', 'deafen']);

export interface FaultSchedule {
  /** Times count from the first fault. */
  readonly faults: readonly (StandInFault & { readonly atMs: number; readonly forMs: number })[];
  readonly leftOut: readonly (Pick<StandInFault, 'found'> & { readonly why: string })[];
  readonly lastsMs: number;
  /** The time that was cut from long periods without a change. */
  readonly savedMs: number;
}

export function faultScheduleOf(standIns: readonly StandInFault[]): FaultSchedule {
  const all = joined(standIns.map(longEnough)).sort(inOrder);
  const moved = all.map((one, at) => afterReturn(one, all.slice(0, at)));
  const possible = moved
    .filter((one) => periodMs(one) >= faultTtlSetting.min)
    .sort((a, b) => periodMs(b) - periodMs(a));
  const kept = possible.slice(0, MAX_FAULTS).sort(inOrder);
  const edges = kept.flatMap(({ fromUnixMs, toUnixMs }) => [fromUnixMs, toUnixMs]).sort((a, b) => a - b);
  const timeOf = (unixMs: number) =>
    edges
      .filter((edge) => edge <= unixMs)
      .reduce((sum, edge, at) => sum + Math.min(MAX_UNCHANGED_PERIOD_MS, edge - (edges[at - 1] ?? edge)), 0);
  const [first = 0, last = 0] = [edges[0], edges.at(-1)];
  const whyNot = (one: StandInFault) =>
    possible.includes(one)
      ? `The drill includes only the ${MAX_FAULTS} longest faults.`
      : 'The node is down or paused at that time.';
  return {
    faults: kept.map((one) =>
      Object.assign({ atMs: timeOf(one.fromUnixMs), forMs: timeOf(one.toUnixMs) - timeOf(one.fromUnixMs) }, one),
    ),
    leftOut: moved.filter((one) => !kept.includes(one)).map((one) => ({ found: one.found, why: whyNot(one) })),
    lastsMs: timeOf(last),
    savedMs: Math.round(last - first - timeOf(last)),
  };
}

const inOrder = (a: Period, b: Period) => a.fromUnixMs - b.fromUnixMs;

function longEnough(one: StandInFault): StandInFault {
  if (periodMs(one) >= faultTtlSetting.min) return one;
  const reported = one.verb === 'failover' ? [] : [`A fault lasts at least ${formatDuration(faultTtlSetting.min)}.`];
  return { ...one, toUnixMs: one.fromUnixMs + faultTtlSetting.min, differences: [...one.differences, ...reported] };
}

/** Merges a node's exits that follow each other closely into one fault, with the kind of the longest exit. */
function joined(all: readonly StandInFault[]): StandInFault[] {
  const groups = Map.groupBy(all, (one) => (ENDS_PROCESS.has(one.verb) ? one.target : one));
  return [...groups.values()]
    .flatMap((group) => episodesOf(group, BACK_MS))
    .flatMap((episode) => {
      const [longest, ...others] = episode.parts.toSorted((a, b) => periodMs(b) - periodMs(a));
      if (longest === undefined || others.length === 0) return episode.parts;
      const reported = `The node stays down throughout ${episode.parts.length} consecutive exits or failed starts.`;
      return { ...longest, ...toPeriod(episode), differences: [...longest.differences, reported] };
    });
}

/** A node that is down or paused cannot apply a fault, so the fault begins when the node is back. */
function afterReturn(one: StandInFault, earlier: readonly StandInFault[]): StandInFault {
  if (NEEDS_NO_PROCESS.has(one.verb)) return one;
  const away = earlier.filter(
    ({ verb, target }) => target === one.target && (verb === 'pause' || ENDS_PROCESS.has(verb)),
  );
  return { ...one, fromUnixMs: Math.max(one.fromUnixMs, ...away.map(({ toUnixMs }) => toUnixMs + BACK_MS)) };
}
