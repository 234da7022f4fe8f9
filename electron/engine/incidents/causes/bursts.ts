/** A client that does not read its responses looks like a short burst of load, until its buffers are full. */
import type { Period } from '../../../contract/period.ts';
import { contains, overlap, widened } from '../../../shared/periods.ts';
import type { Named } from './cause.ts';
import { NEAR_MS } from './sentence.ts';

/** The holdings of a client that does read can outlast its load by two recording intervals of five seconds. */
const STILL_FULL_MS = 12_000;

/** Full buffers replace the burst that filled them. They explain only an effect that the burst would have explained. */
export function withBurstsFolded(all: readonly Named[], effect: Period | null): Named[] {
  const holders = all.filter(({ details }) => details?.demand?.resource === 'bufferedBytes');
  const holderOf = (one: Named) => {
    const reach = widened(one, NEAR_MS);
    if (one.name !== 'clientsLoad' || (effect !== null && !contains(reach, effect))) return undefined;
    return holders.find(
      (held) =>
        overlap(held, reach) &&
        one.fromUnixMs - held.fromUnixMs < STILL_FULL_MS &&
        held.toUnixMs - one.toUnixMs >= STILL_FULL_MS &&
        (effect === null || overlap(held, effect)) &&
        one.details?.demand?.client === held.details?.demand?.client,
    );
  };
  const bursts = Map.groupBy(all, holderOf);
  return (bursts.get(undefined) ?? []).map((one) => {
    const [burst] = bursts.get(one) ?? [];
    if (burst === undefined) return one;
    const onset = burst.evidence
      .slice(0, 1)
      .map((proof) => ({ ...proof, text: `The buffers filled while ${burst.text}.` }));
    return { ...one, includesLoad: true, evidence: [...one.evidence, ...onset] };
  });
}
