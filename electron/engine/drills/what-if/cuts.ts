/** Writes links as the targets of steps. A shape is preferred to single links, because it also fits a larger cluster. */
import type { Link } from '../../../../cluster-node/shared/contract/faults/fault.ts';
import type { Period } from '../../../contract/period.ts';
import { between, namedPartition } from '../../../shared/partitions.ts';
import type { Found, Silence } from '../../incidents/causes/cause.ts';
import type { IndexedFacts } from '../../incidents/causes/facts.ts';
import { lengthOf, sharedMs } from '../../incidents/causes/periods.ts';

/** Links of one cut fall silent within a sample of each other, and TCP brings them back one by one. */
const BEGIN_APART_MS = 1500;
const SHARED_RATIO = 0.5;

type Nodes = Pick<IndexedFacts, 'nodes'>;
type Cut = { readonly verb: string; readonly target: string };

const nameOf = (slot: number, { nodes }: Nodes) => nodes.find(({ memberSlot }) => memberSlot === slot)?.name;
const written = (links: readonly Link[], facts: Nodes) =>
  [...new Set(links.map(({ from, to }) => `${nameOf(from, facts)}->${nameOf(to, facts)}`))].sort().join(', ');

/** All links of the one node that a cause names, or those between its nodes. */
export function linksAround({ nodes }: Found, facts: Nodes): string {
  if (nodes.length === 1) return nodes[0]?.name ?? '';
  if (nodes.length === facts.nodes.length) return 'all';
  return written(between(nodes.map(({ memberSlot }) => [memberSlot])), facts);
}

/** One cut for each set of links that were silent together. It ends when the first of them is back. */
export function cutsOf(silences: readonly Silence[], facts: Nodes): (Cut & Period)[] {
  const isTogether = (a: Period, b: Period) =>
    Math.abs(a.fromUnixMs - b.fromUnixMs) <= BEGIN_APART_MS &&
    sharedMs(a, b) >= SHARED_RATIO * Math.max(lengthOf(a), lengthOf(b));
  const sets = Map.groupBy(silences, (one) => silences.find((other) => isTogether(one, other)));
  return [...sets.values()].map((links) =>
    Object.assign(shapeOf(links, facts), {
      fromUnixMs: Math.min(...links.map(({ fromUnixMs }) => fromUnixMs)),
      toUnixMs: Math.min(...links.map(({ toUnixMs }) => toUnixMs)),
    }),
  );
}

function shapeOf(links: readonly Link[], facts: Nodes): Cut {
  const members = facts.nodes.map(({ memberSlot }) => memberSlot);
  const wanted = written(links, facts);
  const isApart = (a: number, b: number) =>
    links.some(({ from, to }) => (from === a && to === b) || (from === b && to === a));
  const sides = members.map((one) => members.filter((other) => !isApart(one, other)));
  for (const targets of sides.sort((a, b) => a.length - b.length))
    for (const verb of ['isolate', 'mute', 'deafen', 'all'] as const) {
      const shape = namedPartition(verb, { members, targets, leader: null });
      if (typeof shape === 'string' || written(shape, facts) !== wanted) continue;
      if (verb === 'all') return { verb: 'cut', target: verb };
      return { verb, target: targets.map((slot) => nameOf(slot, facts)).join(', ') };
    }
  return { verb: 'partition', target: wanted };
}
