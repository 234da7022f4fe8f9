/** The states of a cluster's directed links. */
import type { ClusterView, FaultView, Link, NodeView } from '../../../../electron/contract/model/model.ts';

/** `stopped`: one of the two nodes does not run. */
export type LinkState = 'up' | 'down' | 'cut' | 'stopped' | 'unknown';

export interface LinkView extends Link {
  readonly state: LinkState;
  readonly roundTripMs: number | null;
}

export function linkKey(link: Link): string {
  return `${link.from}>${link.to}`;
}

export function parseLinkKey(key: string): Link {
  const [from, to] = key.split('>').map(Number);
  return { from: from ?? 0, to: to ?? 0 };
}

/**
 * A link is up if the receiving node hears the sender. A link that an active fault cuts counts as cut, whatever the
 * nodes report. Without a fresh report of the receiver, the link is unknown. `isCurrent`: the engine answers.
 */
export function linkViews(
  cluster: Pick<ClusterView, 'nodes'>,
  cuts: readonly Pick<FaultView, 'links'>[],
  isCurrent: boolean,
): readonly LinkView[] {
  const cut = new Set(cuts.flatMap((fault) => fault.links.map(linkKey)));
  return cluster.nodes.flatMap((from) =>
    cluster.nodes
      .filter((to) => to !== from)
      .map((to): LinkView => {
        const link = { from: from.memberSlot, to: to.memberSlot };
        if (isNodeDown(from, isCurrent) || isNodeDown(to, isCurrent))
          return { ...link, state: 'stopped', roundTripMs: null };
        if (cut.has(linkKey(link))) return { ...link, state: 'cut', roundTripMs: null };
        const peer = isCurrent ? to.sample?.peers.find((each) => each.memberSlot === from.memberSlot) : undefined;
        if (peer === undefined) return { ...link, state: 'unknown', roundTripMs: null };
        return to.hears?.includes(from.memberSlot)
          ? { ...link, state: 'up', roundTripMs: peer.roundTripMs }
          : { ...link, state: 'down', roundTripMs: null };
      }),
  );
}

/** Whether the node is known not to run. */
export function isNodeDown({ condition }: Pick<NodeView, 'condition'>, isCurrent: boolean): boolean {
  return isCurrent && (condition === 'stopped' || condition === 'failed');
}

/** The two directions between two nodes. */
export interface LinkPair {
  readonly there: LinkView;
  readonly back: LinkView;
}

export function linkPairsOf(links: readonly LinkView[]): readonly LinkPair[] {
  const byKey = new Map(links.map((link) => [linkKey(link), link]));
  return links.flatMap((there) => {
    const back = byKey.get(linkKey({ from: there.to, to: there.from }));
    return back === undefined || there.from > there.to ? [] : [{ there, back }];
  });
}
