/** Describes a partition by its groups, or link by link if there are none. */
import type { Link } from '../../../../../cluster-node/shared/contract/faults/fault.ts';
import { connectedGroups, linksBetweenGroups, partitionGroupsTitle } from '../../../../shared/partitions.ts';

const MAX_LISTED_LINKS = 6;

/** "node-3 cut off from node-1 and node-2", or "node-1 → node-3, …". `isCut` false: the links are only impaired. */
export function partitionTitle(
  links: readonly Link[],
  members: readonly { readonly memberSlot: number; readonly name: string }[],
  isCut = true,
): string {
  const nameOf = (slot: number) => members.find((member) => member.memberSlot === slot)?.name ?? `member ${slot}`;
  const slots = members.map((member) => member.memberSlot);
  const cut = new Set(links.map(({ from, to }) => `${from}>${to}`));
  const groups = connectedGroups(slots, links).sort((a, b) => b.length - a.length);
  if (groups.length > 1 && linksBetweenGroups(groups).length === cut.size)
    return partitionGroupsTitle(
      groups.map((group) => group.map(nameOf)),
      isCut,
    );
  const named = links.slice(0, MAX_LISTED_LINKS).map(({ from, to }) => `${nameOf(from)} → ${nameOf(to)}`);
  const more = links.length - named.length;
  return more > 0 ? `${named.join(', ')} and ${more} more` : named.join(', ');
}
