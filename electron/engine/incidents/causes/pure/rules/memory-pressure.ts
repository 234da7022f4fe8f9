/** A node stalled while its control group or its host had no memory left. The kernel then reclaims or throttles. */
import { FULL_MEMORY_RATIO, LONG_PAUSE_MS } from '../../../../../../cluster-node/shared/contract/common/conditions.ts';
import type { Period } from '../../../../../contract/period.ts';
import { advice } from '../../../../state/failures/pure/advice.ts';
import { type Cause, type Found, inChart, nodeSeries } from '../cause.ts';
import { neighbourOf, remarks } from '../culprits.ts';
import { ifExitsAreKnown } from '../endings.ts';
import { atWorst, type IndexedFacts, type NodeFacts, type Sample, wasAway } from '../facts.ts';
import { episodesOf, overlap, periodOf } from '../periods.ts';
import { signAbove } from '../signs.ts';
import { highest } from '../statistics.ts';
import { percent } from '../words.ts';

/** The figure of a control group leaves out the kernel's memory and the program's own pages. */
const FULL_CGROUP_RATIO = 0.9;
const FULL_HEAP_RATIO = 0.9;
const BLIND_MS = 2000;
const LATE_RATIO = 0.4;
const BETWEEN_STALLS_MS = 5000;

const isGroupFull = ({ cgroupMemoryRatio }: Sample) => (cgroupMemoryRatio ?? 0) >= FULL_CGROUP_RATIO;
const isFull = (sample: Sample) => isGroupFull(sample) || (sample.memoryUsedRatio ?? 0) >= FULL_MEMORY_RATIO;
const isStalled = ({ longestPauseMs, lateMs, spanMs }: Sample) =>
  (longestPauseMs ?? 0) >= LONG_PAUSE_MS || (lateMs ?? 0) >= spanMs * LATE_RATIO;

export const memoryPressure: Cause = {
  title: 'Memory pressure',
  brief: (nodes) => `${nodes} short of memory`,
  find: (facts) => facts.nodes.flatMap(stallsOf),
  sign: signOfFullMemory,
  against: memoryInUse,
};

export function signOfFullMemory(facts: IndexedFacts): string | null {
  const used = (limit: number, what: string) => ({
    limit,
    say: (ratio: number) => `saw ${percent(ratio)} of ${what} in use`,
  });
  return (
    signAbove(facts, (one) => one.cgroupMemoryRatio, used(FULL_CGROUP_RATIO, "its control group's memory")) ??
    signAbove(facts, (one) => one.memoryUsedRatio, used(FULL_MEMORY_RATIO, "its host's memory")) ??
    signAbove(facts, (one) => one.heapUsedRatio, used(FULL_HEAP_RATIO, 'its heap')) ??
    signOfLimit(facts)
  );
}

const watchdogExits = ({ absences }: NodeFacts) => absences.filter(({ exitReason }) => exitReason === 'watchdog');

/** A frozen node measures nothing, and its memory is free again after a restart. */
const wasFrozen = (node: NodeFacts, period: Period) =>
  [node.standstill ?? [], watchdogExits(node)].flat().some((freeze) => overlap(freeze, period));

function signOfLimit(facts: IndexedFacts): string | null {
  const node = facts.nodes.find(
    (one) => wasFrozen(one, facts) && one.samples.some((sample) => sample.cgroupMemoryRatio),
  );
  return node ? `${node.name} has a memory limit, and could not measure its usage while it was frozen` : null;
}

/** null: a node did not measure its control group, or could measure nothing while it stalled. */
export function memoryInUse(facts: IndexedFacts): string | null {
  const isBlind =
    facts.nodes.some((node) => wasFrozen(node, facts)) ||
    facts.samples.some(({ longestPauseMs }) => (longestPauseMs ?? 0) >= BLIND_MS);
  const host = atWorst(facts, (one) => one.memoryUsedRatio, percent);
  const group = atWorst(
    facts,
    (one) => one.cgroupMemoryRatio,
    (ratio) => (ratio === 0 ? 'no control group had a limit' : `the fullest control group used ${percent(ratio)}`),
  );
  return isBlind || !host || !group
    ? null
    : ifExitsAreKnown(facts, `The fullest host used ${host} of its memory, and ${group}.`);
}

function stallsOf(node: NodeFacts): Found[] {
  const { samples, standstill, name, hostName } = node;
  // A sample is taken after its stall, when the memory may be free again.
  const stalls = samples.flatMap((sample, at) => {
    const full = [sample, samples[at - 1] ?? sample].find(isFull);
    return full && isStalled(sample) && !wasAway(node, sample) ? { ...periodOf(sample), full } : [];
  });
  const last = samples.at(-1);
  if (standstill && last && isFull(last)) stalls.push({ ...standstill, full: last });
  for (const exit of watchdogExits(node)) {
    const before = samples.findLast(({ fromUnixMs }) => fromUnixMs < exit.fromUnixMs);
    if (before && isFull(before)) stalls.push({ ...periodOf(exit), full: before });
  }
  return episodesOf(stalls, BETWEEN_STALLS_MS).map(({ parts, ...period }) => {
    const isGroup = parts.some(({ full }) => isGroupFull(full));
    const ratio = highest(parts, ({ full }) => (isGroup ? full.cgroupMemoryRatio : full.memoryUsedRatio));
    const use = isGroup
      ? `its control group used ${percent(ratio)} of its limit`
      : `its host used ${percent(ratio)} of its memory`;
    return {
      ...period,
      nodes: [node],
      text: `${name} on ${hostName} was short of memory`,
      remark: remarks(use, neighbourOf(node, period, 'memory')),
      evidence: [inChart(period, nodeSeries([node], 'eventLoopLagMs'), `${name} stalled while ${use}.`)],
      advice: advice(
        isGroup
          ? `Raise the memory limit of ${name} on ${hostName} (MemoryHigh and MemoryMax of its unit or slice, or the limit of its container).`
          : `Add memory to ${hostName}, or limit its other programs.`,
        { kind: 'checkHosts', hosts: [hostName] },
      ),
    };
  });
}
