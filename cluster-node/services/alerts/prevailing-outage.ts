/** An outage may change its condition and its nodes from look to look. Its alert names the one that prevails, not a flicker. */
import { isOutage } from '../../shared/contract/common/conditions.ts';
import type { PlacedTrouble } from './findings.ts';

const LOOKS = 10;

export class PrevailingOutage {
  /** The newest first. undefined: that look found no outage. */
  #seen: readonly (PlacedTrouble | undefined)[] = [];

  /** This node has seen the outage for long enough to know what prevails. */
  get isSettled(): boolean {
    return this.#seen.filter(Boolean).length > LOOKS / 2;
  }

  /** Returns what a look has found, with its outage replaced by the prevailing one. */
  take(found: readonly PlacedTrouble[]): PlacedTrouble[] {
    const outage = found.find(isOutage);
    this.#seen = [outage, ...this.#seen].slice(0, LOOKS);
    const outages = this.#seen.filter((one) => one !== undefined);
    const [prevailing] = mostFrequent(mostFrequent(outages, 'condition'), 'where');
    return found.map((trouble) => (trouble === outage ? (prevailing ?? trouble) : trouble));
  }
}

function mostFrequent(troubles: readonly PlacedTrouble[], field: keyof PlacedTrouble): PlacedTrouble[] {
  return [...Map.groupBy(troubles, (one) => one[field]).values()].sort((a, b) => b.length - a.length)[0] ?? [];
}
