/** Describes which nodes hear each other. */
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { connectedGroups, partitionGroupsTitle } from '../../../../electron/shared/partitions.ts';
import type { LinkView } from './links.ts';

/** `slots`: nodes that run or may run. `others`: there are also nodes that do not run. null: fewer than two nodes. */
export function describeConnectedGroups(at: {
  slots: readonly number[];
  others: boolean;
  links: readonly LinkView[];
  nameOf: (memberSlot: number) => string;
}): string | null {
  const { slots, others, links, nameOf } = at;
  if (slots.length < 2) return null;
  const notUp = links.filter(({ state }) => state !== 'up');
  const certain = connectedGroups(slots, notUp);
  if (certain.length === 1)
    return `All ${others ? 'other nodes' : 'nodes'} can reach each other, directly or through other nodes.`;
  const possible = connectedGroups(
    slots,
    notUp.filter(({ state }) => state !== 'unknown'),
  );
  const named = certain.map((group) => group.map(nameOf));
  // Unknown links could connect some of these groups.
  if (possible.length === certain.length) return `Split: ${partitionGroupsTitle(named)}.`;
  const known = named.filter((group) => group.length > 1).map((group) => `${formatList(group)} can reach each other`);
  return known.length === 0
    ? 'It is unknown which nodes can reach each other.'
    : `${known.join('; ')}; the state of the other links is unknown.`;
}
