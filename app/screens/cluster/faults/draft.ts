/** The partition that the operator draws: a set of directed links. */
import type { Link } from '../../../../electron/contract/model/model.ts';
import { linkKey, parseLinkKey } from '../topology/links.ts';

export type PartitionDraft = ReadonlySet<string>;

export const emptyPartitionDraft: PartitionDraft = new Set();

export function partitionDraftOf(links: readonly Link[]): PartitionDraft {
  return new Set(links.map(linkKey));
}

export function cutLinksOf(draft: PartitionDraft): Link[] {
  return [...draft].map(parseLinkKey).sort((a, b) => a.from - b.from || a.to - b.to);
}

/** Cuts the link, or reconnects it if it is cut. `bothDirections` includes the opposite direction. */
export function toggleLink(draft: PartitionDraft, link: Link, bothDirections: boolean): PartitionDraft {
  return setLinks(draft, [link], !draft.has(linkKey(link)), bothDirections);
}

/** Cuts all of these links, or reconnects them if all are cut already. */
export function toggleAllLinks(draft: PartitionDraft, links: readonly Link[], bothDirections: boolean): PartitionDraft {
  return setLinks(draft, links, !links.every((link) => draft.has(linkKey(link))), bothDirections);
}

function setLinks(
  draft: PartitionDraft,
  links: readonly Link[],
  cut: boolean,
  bothDirections: boolean,
): PartitionDraft {
  const next = new Set(draft);
  for (const { from, to } of links)
    for (const key of bothDirections
      ? [linkKey({ from, to }), linkKey({ from: to, to: from })]
      : [linkKey({ from, to })])
      if (cut) next.add(key);
      else next.delete(key);
  return next;
}
