/** While writes stall, requests accumulate and clients retry. That traffic is an effect, so no client is to blame. */
import {
  BACKLOG_AFTER_MS,
  backlogMsOf,
  hasBacklog,
  type Waits,
} from '../../../../cluster-node/shared/judgement/stalls.ts';
import type { Period } from '../../../contract/period.ts';
import { during, type Episode, endingAt, episodesOf, lengthOf } from '../../../shared/periods.ts';
import { median } from '../../../shared/statistics.ts';
import { withoutMajority } from './effect.ts';
import type { IndexedFacts, NodeFacts, Sample } from './facts.ts';

/** Clients need this long after a stall to finish their pending requests. */
const DRAIN_MS = 5000;

function stallsAt(nodes: readonly NodeFacts[], figure: 'longestSyncMs' | 'stalledMs'): Period[] {
  return nodes
    .flatMap(({ samples }) => samples)
    .map((sample) => endingAt(sample.toUnixMs, backlogMsOf(sample[figure] ?? 0, sample.longestPauseMs ?? 0)))
    .filter((stall) => lengthOf(stall) > 0);
}

const commitStalls = (facts: IndexedFacts) => [...stallsAt(facts.nodes, 'stalledMs'), ...withoutMajority(facts)];

const untilDrained = (stalls: readonly Period[]): Period[] =>
  episodesOf(stalls).map(({ fromUnixMs, toUnixMs }) => ({ fromUnixMs, toUnixMs: toUnixMs + DRAIN_MS }));

/** Returns a test for whether requests at `node` waited for a disk or a quorum in a period, by the rule of the status. */
export function backlogTestFor(facts: IndexedFacts, node: NodeFacts): (period: Period) => boolean {
  const commits = untilDrained(commitStalls(facts));
  const syncs = new Map(facts.nodes.map((one) => [one, untilDrained(stallsAt([one], 'longestSyncMs'))]));
  return (period) => {
    const waitsAt = (one: NodeFacts): Waits => ({
      medianSyncMs: median(during(one.samples, period), ({ fsyncP50Ms }) => fsyncP50Ms) ?? 0,
      isSyncStalled: during(syncs.get(one) ?? [], period).length > 0,
      areCommitsStalled: during(commits, period).length > 0,
    });
    return hasBacklog(waitsAt(node), facts.nodes.map(waitsAt));
  };
}

/** The traffic began after a stall had begun, and ended with the stall. */
export function isBacklog(facts: IndexedFacts, traffic: Episode<Sample>): boolean {
  const parts = new Set(traffic.parts);
  const nodes = facts.nodes.filter(({ samples }) => during(samples, traffic).some((one) => parts.has(one)));
  return untilDrained([...stallsAt(nodes, 'longestSyncMs'), ...commitStalls(facts)]).some(
    ({ fromUnixMs, toUnixMs }) => fromUnixMs + BACKLOG_AFTER_MS <= traffic.fromUnixMs && traffic.toUnixMs <= toUnixMs,
  );
}
