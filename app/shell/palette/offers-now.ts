import type { Offer } from '../../../electron/contract/actions.ts';
import { fleet } from '../../live/fleet.ts';
import { engine } from '../../state/connection.ts';
import type { OffersOf } from './entries.ts';

/** Without an answer by then, the palette opens without actions. */
const PATIENCE_MS = 500;

/** Tells the actions that the engine offers for each cluster now, and tells them again with each late answer. */
export async function offersNow(tell: (offersOf: OffersOf) => void): Promise<void> {
  const offers = new Map<string, readonly Offer[]>();
  const tellKnown = () => tell((clusterId) => offers.get(clusterId) ?? []);
  let isLate = false;
  const asked = (fleet.get()?.clusters ?? []).map(async ({ clusterId }) => {
    offers.set(clusterId, await engine().actions.offers({ clusterId }));
    if (isLate) tellKnown();
  });
  await Promise.race([Promise.allSettled(asked), new Promise((resolve) => setTimeout(resolve, PATIENCE_MS))]);
  isLate = true;
  tellKnown();
}
