/** Nodes that any console has stopped and nobody has started since. Updates after a host change leave them stopped. */
import type { ChangeRunnerContext } from './change.ts';

export function nodesStoppedOnPurpose(
  { store, audit }: Pick<ChangeRunnerContext, 'store' | 'audit'>,
  clusterId: string,
): ReadonlySet<string> {
  const stops = audit.logs.stops(clusterId);
  return new Set(store.listMembers(clusterId).flatMap(({ nodeId }) => (stops.has(nodeId) ? [nodeId] : [])));
}
