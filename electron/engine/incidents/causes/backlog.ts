/** While writes stall, requests accumulate and clients retry. That traffic is an effect, so no client is to blame. */
import {
  BACKLOG_AFTER_STALL_MS,
  requestBacklogMs,
  hasRequestBacklog,
  type RequestWaits,
} from '../../../../cluster-node/shared/judgement/stalls.ts';
import type { Period } from '../../../contract/basics/period.ts';
import { itemsDuring, type Episode, periodEndingAt, episodesOf, periodMs } from '../../../shared/periods.ts';
import { median } from '../../../shared/statistics.ts';
import { periodsWithoutMajority } from './effect.ts';
import type { IndexedIncidentFacts, NodeIncidentFacts, TimedSample } from './facts.ts';

/** Clients need this long after a stall to finish their pending requests. */
const DRAIN_MS = 5000;

function stallsAt(nodes: readonly NodeIncidentFacts[], figure: 'longestSyncMs' | 'stalledMs'): Period[] {
  return nodes
    .flatMap(({ samples }) => samples)
    .map((sample) => periodEndingAt(sample.toUnixMs, requestBacklogMs(sample[figure] ?? 0, sample.longestPauseMs ?? 0)))
    .filter((stall) => periodMs(stall) > 0);
}

const commitStalls = (facts: IndexedIncidentFacts) => [
  ...stallsAt(facts.nodes, 'stalledMs'),
  ...periodsWithoutMajority(facts),
];

const untilDrained = (stalls: readonly Period[]): Period[] =>
  episodesOf(stalls).map(({ fromUnixMs, toUnixMs }) => ({ fromUnixMs, toUnixMs: toUnixMs + DRAIN_MS }));

/** Returns a predicate: did requests at `node` wait for a disk or a quorum in a period? The status uses the same rule. */
export function backlogPredicateFor(facts: IndexedIncidentFacts, node: NodeIncidentFacts): (period: Period) => boolean {
  const commits = untilDrained(commitStalls(facts));
  const syncs = new Map(facts.nodes.map((one) => [one, untilDrained(stallsAt([one], 'longestSyncMs'))]));
  return (period) => {
    const waitsAt = (one: NodeIncidentFacts): RequestWaits => ({
      medianSyncMs: median(itemsDuring(one.samples, period), ({ fsyncP50Ms }) => fsyncP50Ms) ?? 0,
      isSyncStalled: itemsDuring(syncs.get(one) ?? [], period).length > 0,
      areCommitsStalled: itemsDuring(commits, period).length > 0,
    });
    return hasRequestBacklog(waitsAt(node), facts.nodes.map(waitsAt));
  };
}

/** The traffic began after a stall had begun, and ended with the stall. */
export function isTrafficFromBacklog(facts: IndexedIncidentFacts, traffic: Episode<TimedSample>): boolean {
  const parts = new Set(traffic.parts);
  const nodes = facts.nodes.filter(({ samples }) => itemsDuring(samples, traffic).some((one) => parts.has(one)));
  return untilDrained([...stallsAt(nodes, 'longestSyncMs'), ...commitStalls(facts)]).some(
    ({ fromUnixMs, toUnixMs }) =>
      fromUnixMs + BACKLOG_AFTER_STALL_MS <= traffic.fromUnixMs && traffic.toUnixMs <= toUnixMs,
  );
}
