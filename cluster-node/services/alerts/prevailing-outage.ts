/** An outage may change its condition from look to look. Its alert names the one that prevails, not a flicker. */
import { isOutage } from '../../shared/contract/common/conditions.ts';
import type { PlacedTrouble } from './findings.ts';

const LOOKS = 10;

export class PrevailingOutage {
  /** The newest first. undefined: that look found no outage. */
  #seen: readonly (PlacedTrouble | undefined)[] = [];

  /** Returns what a look has found, with its outage replaced by the prevailing one. */
  take(found: readonly PlacedTrouble[]): PlacedTrouble[] {
    const outage = found.find(isOutage);
    this.#seen = [outage, ...this.#seen].slice(0, LOOKS);
    const byCondition = Map.groupBy(
      this.#seen.filter((one) => one !== undefined),
      ({ condition }) => condition,
    );
    const [most] = [...byCondition.values()].sort((a, b) => b.length - a.length);
    return found.map((trouble) => (trouble === outage ? (most?.[0] ?? trouble) : trouble));
  }
}
