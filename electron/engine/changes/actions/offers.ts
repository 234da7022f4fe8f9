/** Lists the actions that make sense on a cluster now, with their names and search words, for menus and the palette. */
import type { Action, Offer } from '../../../contract/actions.ts';
import type { ClusterStatus } from '../../monitoring/status/cluster-status.ts';
import { wordsOf } from './consequence.ts';
import { actionKinds, kindOf } from './registry.ts';

/** Order: actions on the whole cluster, then those on each node, then those that delete data. */
export function offersOf(status: ClusterStatus): Offer[] {
  const placeOf = ({ tone, targetId }: Offer) =>
    tone === 'danger' ? Number.POSITIVE_INFINITY : status.members.findIndex(({ nodeId }) => nodeId === targetId);
  return Object.values(actionKinds)
    .flatMap((kind): readonly Action[] => kind.offers(status))
    .map((action) => ({ action, ...wordsOf(status, action), alias: kindOf(action).alias }))
    .sort((one, other) => placeOf(one) - placeOf(other));
}
