/** Lists the actions that make sense on a cluster now, with their names and search words, for menus and the palette. */
import type { Action, Offer } from '../../contract/actions.ts';
import type { Picture } from '../status/cluster-status.ts';
import { wordsOf } from './consequence.ts';
import { actionKinds, kindOf } from './registry.ts';

/** Order: actions on the whole cluster, then those on each node, then those that delete data. */
export function offersOf(picture: Picture): Offer[] {
  const placeOf = ({ tone, targetId }: Offer) =>
    tone === 'danger' ? Number.POSITIVE_INFINITY : picture.members.findIndex(({ nodeId }) => nodeId === targetId);
  return Object.values(actionKinds)
    .flatMap((kind): readonly Action[] => kind.offers(picture))
    .map((action) => ({ action, ...wordsOf(picture, action), alias: kindOf(action).alias }))
    .sort((one, other) => placeOf(one) - placeOf(other));
}
