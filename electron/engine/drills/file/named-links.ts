/** Single directions of links as a step's target: "node-1->node-2, node-2->node-1". */
import type { Link } from '../../../../cluster-node/shared/contract/faults/fault.ts';
import type { Entries } from './entries.ts';
import type { Moment } from './moves.ts';

/** null: the target has no arrow. The returned function finds the links when the step begins, or says why it cannot. */
export function readNamedLinks(given: Entries, verb: string): ((moment: Moment) => { links: Link[] } | string) | null {
  const pairs = given
    .text(verb)
    .split(',')
    .map((pair) => pair.split('->').map((end) => end.trim()));
  if (pairs.every((ends) => ends.length === 1)) return null;
  if (pairs.some((ends) => ends.length !== 2 || ends.includes('')))
    given.refuse(verb, 'separate links with commas, such as "node-1->node-2, node-2->node-1".');
  return ({ find }) => {
    // Each word is looked up once, so that "follower" is the same node in every link.
    const found = new Map([...new Set(pairs.flat())].map((end) => [end, find(end)]));
    const links = new Map<string, Link>();
    for (const ends of pairs) {
      const [senders = [], receivers = []] = ends.map((end) => found.get(end));
      if (typeof senders === 'string') return senders;
      if (typeof receivers === 'string') return receivers;
      for (const { memberSlot: from } of senders)
        for (const { memberSlot: to } of receivers) if (from !== to) links.set(`${from} ${to}`, { from, to });
    }
    return links.size > 0 ? { links: [...links.values()] } : 'a link needs two different nodes';
  };
}
