/** While writes stall, requests accumulate and clients retry. That traffic is an effect, so no client is to blame. */
import { BACKLOG_AFTER_MS } from '../../../../../cluster-node/shared/judgement/large-holders.ts';
import type { Period } from '../../../../contract/period.ts';
import { withoutMajority } from './effect.ts';
import type { IndexedFacts, NodeFacts, Sample } from './facts.ts';
import { during, endingAt, type Episode, episodesOf, lengthOf } from './periods.ts';

/** Clients need this long after a stall to finish their pending requests. */
const DRAIN_MS = 5000;

/** The periods in which requests at `nodes` waited for a disk or a quorum, including the time to drain them. */
export function backlogsAt(facts: IndexedFacts, nodes: readonly NodeFacts[]): Period[] {
  // A pause prolongs both figures, and may be due to a client's costly request.
  const waits = (among: readonly NodeFacts[], figure: 'longestSyncMs' | 'stalledMs') =>
    among
      .flatMap(({ samples }) => samples)
      .map((sample) => endingAt(sample.toUnixMs, (sample[figure] ?? 0) - (sample.longestPauseMs ?? 0)))
      .filter((wait) => lengthOf(wait) >= BACKLOG_AFTER_MS);
  const stalls = [...waits(nodes, 'longestSyncMs'), ...waits(facts.nodes, 'stalledMs'), ...withoutMajority(facts)];
  return episodesOf(stalls).map(({ fromUnixMs, toUnixMs }) => ({ fromUnixMs, toUnixMs: toUnixMs + DRAIN_MS }));
}

/** The traffic began after a stall had begun, and ended with the stall. */
export function isBacklog(facts: IndexedFacts, traffic: Episode<Sample>): boolean {
  const parts = new Set(traffic.parts);
  const nodes = facts.nodes.filter(({ samples }) => during(samples, traffic).some((one) => parts.has(one)));
  return backlogsAt(facts, nodes).some(
    ({ fromUnixMs, toUnixMs }) => fromUnixMs + BACKLOG_AFTER_MS <= traffic.fromUnixMs && traffic.toUnixMs <= toUnixMs,
  );
}
