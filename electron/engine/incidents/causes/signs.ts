/** Signs that keep a cause from being ruled out. Their limits are those of the status and of the nodes' logs. */
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { HostFinding } from '../../../../cluster-node/shared/contract/host/host-report.ts';
import { itemsDuring } from '../../../shared/periods.ts';
import { type ValueGetter, highest } from '../../../shared/statistics.ts';
import type { IndexedIncidentFacts, TimedSample } from './facts.ts';

/** Names the node with the highest value in the period, if that reaches the limit. `say` follows the name. */
export function signAboveThreshold(
  facts: IndexedIncidentFacts,
  figure: ValueGetter<TimedSample>,
  { limit, say }: { readonly limit: number; readonly say: (value: number) => string },
): string | null {
  const [worst] = facts.nodes
    .map(({ name, samples }) => ({ name, value: highest(itemsDuring(samples, facts), figure) ?? 0 }))
    .sort((a, b) => b.value - a.value);
  return worst && worst.value >= limit ? `${worst.name} ${say(worst.value)}` : null;
}

/** A problem that a node had found in these parts of its host. */
export function signOfHostProblem(facts: IndexedIncidentFacts, parts: readonly HostFinding['part'][]): string | null {
  for (const { events, hostName } of facts.nodes) {
    const standing = new Set<string>();
    for (const { kind, finding, atUnixMs } of events) {
      if (finding === undefined || !parts.includes(finding.part) || atUnixMs > facts.toUnixMs) continue;
      if (kind === 'hostMended' && atUnixMs < facts.fromUnixMs) standing.delete(finding.subject);
      else standing.add(finding.subject);
    }
    if (standing.size > 0) return `${hostName} reported a problem with ${formatList([...standing])}`;
  }
  return null;
}
