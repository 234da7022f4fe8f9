/**
 * The order of a rolling restart, for the engine and for its preview. First the nodes that do not work, because
 * restarting them costs nothing and the others may need them. Then followers, and the leader last.
 */
export function inRestartOrder<Node>(
  nodes: readonly Node[],
  stateOf: (node: Node) => { readonly works: boolean; readonly leads: boolean },
): Node[] {
  const rank = ({ works, leads }: ReturnType<typeof stateOf>) => (works ? 1 + Number(leads) : 0);
  return nodes.toSorted((one, other) => rank(stateOf(one)) - rank(stateOf(other)));
}
