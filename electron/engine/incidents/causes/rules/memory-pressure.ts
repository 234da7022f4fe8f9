/** A node stalled while its control group or its host had no memory left. The kernel then reclaims or throttles. */
import {
  FULL_CGROUP_RATIO,
  FULL_HEAP_RATIO,
  FULL_MEMORY_RATIO,
} from '../../../../../cluster-node/shared/contract/common/conditions.ts';
import {
  BETWEEN_MEMORY_STALLS_MS,
  isCgroupFull,
  isMemoryFull,
  MemoryShortageDetector,
  memoryWaitBetween,
} from '../../../../../cluster-node/shared/judgement/detectors/shortage.ts';
import type { Period } from '../../../../contract/basics/period.ts';
import { episodesOf, periodsOverlap, toPeriod } from '../../../../shared/periods.ts';
import { highest, total } from '../../../../shared/statistics.ts';
import { type CauseRule, type DetectedCause, chartEvidence, nodeSeriesKeys } from '../cause.ts';
import { describeBusyNeighbour, joinRemarks } from '../culprits.ts';
import { textIfExitsKnown } from '../endings.ts';
import {
  describeWorstValue,
  type IndexedIncidentFacts,
  type NodeIncidentFacts,
  type TimedSample,
  wasNodeDown,
} from '../facts.ts';
import { signAboveThreshold } from '../signs.ts';
import { durationText, percentText } from '../words.ts';

const BLIND_MS = 2000;

export const memoryPressureRule: CauseRule = {
  find: (facts) => facts.nodes.flatMap(stallsOf),
  sign: signOfFullMemory,
  against: describeMemoryUse,
};

export function signOfFullMemory(facts: IndexedIncidentFacts): string | null {
  const used = (limit: number, what: string) => ({
    limit,
    say: (ratio: number) => `saw ${percentText(ratio)} of ${what} in use`,
  });
  return (
    signAboveThreshold(facts, (one) => one.cgroupMemoryRatio, used(FULL_CGROUP_RATIO, "its control group's memory")) ??
    signAboveThreshold(facts, (one) => one.memoryUsedRatio, used(FULL_MEMORY_RATIO, "its host's memory")) ??
    signAboveThreshold(facts, (one) => one.heapUsedRatio, used(FULL_HEAP_RATIO, 'its heap')) ??
    signOfLimit(facts)
  );
}

const watchdogExits = ({ absences }: NodeIncidentFacts) =>
  absences.filter(({ exitReason }) => exitReason === 'watchdog');

/** A frozen node measures nothing, and its memory is free again after a restart. */
const wasFrozen = (node: NodeIncidentFacts, period: Period) =>
  [node.standstill ?? [], watchdogExits(node)].flat().some((freeze) => periodsOverlap(freeze, period));

function signOfLimit(facts: IndexedIncidentFacts): string | null {
  const node = facts.nodes.find(
    (one) => wasFrozen(one, facts) && one.samples.some((sample) => sample.cgroupMemoryRatio),
  );
  return node ? `${node.name} has a memory limit, and could not measure its usage while it was frozen` : null;
}

/** null: a node did not measure its control group, or could measure nothing while it stalled. */
export function describeMemoryUse(facts: IndexedIncidentFacts): string | null {
  const isBlind =
    facts.nodes.some((node) => wasFrozen(node, facts)) ||
    facts.samples.some(({ longestPauseMs }) => (longestPauseMs ?? 0) >= BLIND_MS);
  const host = describeWorstValue(facts, (one) => one.memoryUsedRatio, percentText);
  const group = describeWorstValue(
    facts,
    (one) => one.cgroupMemoryRatio,
    (ratio) => (ratio === 0 ? 'no control group had a limit' : `the fullest control group used ${percentText(ratio)}`),
  );
  return isBlind || !host || !group
    ? null
    : textIfExitsKnown(facts, `The fullest host used ${host} of its memory, and ${group}.`);
}

/** A stall, with the samples around it that show full memory, and how long tasks waited for memory during it. */
type Stall = Period & { readonly full: readonly TimedSample[]; readonly waitedMs: number };

const waitedBetween = (before: TimedSample | undefined, after: TimedSample | undefined) =>
  before && after ? memoryWaitBetween(before, after, after.toUnixMs - before.toUnixMs) : 0;

const fullOf = (...samples: (TimedSample | undefined)[]) =>
  samples.flatMap((one) => (one && isMemoryFull(one) ? one : []));

function memoryStalls(node: NodeIncidentFacts): Stall[] {
  const { samples, standstill, present } = node;
  const detector = new MemoryShortageDetector();
  const sampled = samples.flatMap((sample, at) =>
    detector.take(sample, sample.toUnixMs - (samples[at - 1]?.toUnixMs ?? sample.fromUnixMs)) &&
    !wasNodeDown(node, sample)
      ? { ...toPeriod(sample), full: fullOf(sample, samples[at - 1]), waitedMs: waitedBetween(samples[at - 1], sample) }
      : [],
  );
  const fatal = watchdogExits(node).map((exit) => {
    const before = samples.findLast(({ fromUnixMs }) => fromUnixMs < exit.fromUnixMs);
    const after = samples.find(({ toUnixMs }) => toUnixMs > exit.toUnixMs);
    return { ...toPeriod(exit), full: fullOf(before), waitedMs: waitedBetween(before, after) };
  });
  const past = [...sampled, ...fatal.filter(({ full, waitedMs }) => full.length > 0 || waitedMs > 0)];
  const full = fullOf(samples.at(-1));
  return standstill && (full.length > 0 || present?.shortage === 'memory')
    ? [...past, { ...standstill, full, waitedMs: 0 }]
    : past;
}

function describe(full: readonly TimedSample[], waitedMs: number): string {
  if (full.some(isCgroupFull))
    return `its control group used ${percentText(highest(full, (one) => one.cgroupMemoryRatio))} of its limit`;
  if (full.length > 0) return `its host used ${percentText(highest(full, (one) => one.memoryUsedRatio))} of its memory`;
  return waitedMs > 0
    ? `processes in its slice waited ${durationText(waitedMs)} for memory`
    : 'its control group was waiting for memory';
}

function stallsOf(node: NodeIncidentFacts): DetectedCause[] {
  const { name, hostName } = node;
  return episodesOf(memoryStalls(node), BETWEEN_MEMORY_STALLS_MS).map(({ parts, ...period }) => {
    const full = parts.flatMap((stall) => stall.full);
    const waitedMs = total(parts, (stall) => stall.waitedMs);
    const use = describe(full, waitedMs);
    return {
      ...period,
      nodes: [node],
      text: `${name} on ${hostName} was short of memory`,
      details: { isHostShort: full.length > 0 && !full.some(isCgroupFull) },
      remark: joinRemarks(use, describeBusyNeighbour(node, period, 'memory')),
      evidence: [chartEvidence(period, nodeSeriesKeys([node], 'eventLoopLagMs'), `${name} stalled while ${use}.`)],
    };
  });
}
