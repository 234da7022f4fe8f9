/** The next steps of a post-mortem, each stated once. */
import { formatList } from '../../cluster-node/shared/contract/common/wording.ts';
import type { CauseFinding } from '../contract/incidents/causes.ts';
import type { MembershipPeriod } from '../contract/monitoring/history.ts';

export type AdvisedMember = Pick<MembershipPeriod, 'nodeId' | 'name' | 'hostName'>;

/** Next steps that differ only in their node or host become one, which names them all. Commands are never merged. */
export function mergeAdvice(
  findings: readonly Pick<CauseFinding, 'nextStep' | 'nodeIds'>[],
  members: readonly AdvisedMember[],
) {
  const steps = findings.map(({ nextStep = '', nodeIds }) => {
    const { name, hostName } = members.find(({ nodeId }) => nodeId === nodeIds.join()) ?? {};
    const words = nextStep.split(/(`[^`]*`|[\w-]+)/);
    return { words, pattern: JSON.stringify(words.map((word) => (word === name ? 1 : word === hostName ? 2 : word))) };
  });
  return Array.from(Map.groupBy(steps, ({ pattern }) => pattern).values(), (same) =>
    (same[0]?.words ?? []).map((_, at) => formatList([...new Set(same.map(({ words }) => words[at] ?? ''))])).join(''),
  );
}
