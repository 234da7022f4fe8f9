/** Sums up all problems of a period, for the title and the duration of its report. */
import type { Period } from '../../../contract/period.ts';
import { episodesOf, lengthOf, overlap, widened } from '../../../shared/periods.ts';
import { total } from '../../../shared/statistics.ts';
import type { Named } from './cause.ts';
import { isLasting } from './changes.ts';
import type { Effect } from './effect.ts';
import type { IndexedFacts } from './facts.ts';
import { NEAR_MS } from './sentence.ts';
import { namesOf } from './words.ts';

/** Events that are closer than this are one problem. */
const SAME_PROBLEM_MS = 5000;

export interface Overview {
  /** Includes the main problem. */
  readonly count: number;
  readonly totalMs: number;
  /** A clause about what continues besides the main problem. */
  readonly ongoing: string | null;
}

/** null: the main problem is the only one. */
export function overviewOf(
  facts: IndexedFacts,
  main: Period,
  notable: { readonly effects: readonly Effect[]; readonly findings: readonly Named[] },
): Overview | null {
  // The last seconds of a problem may contain no failed request.
  const continues = (one: Period) => facts.goesOn(widened(one, NEAR_MS));
  const isOther = (one: Period) => !continues(main) || Math.abs(one.fromUnixMs - main.fromUnixMs) > SAME_PROBLEM_MS;
  const effects = notable.effects.filter((one) => !one.isSlowness || lengthOf(one) > SAME_PROBLEM_MS);
  const failures = notable.findings.filter(
    (one) =>
      overlap(one, facts.asked) &&
      (one.strength?.isDown || (one.nodes.length > 0 && !one.cause.isRoutine && isLasting(one))),
  );
  const ongoing = ongoingInWords(
    failures.filter((one) => facts.goesOn(one) && isOther(one)),
    effects.filter((one) => continues(one) && isOther(one) && (one.isHarm || !continues(main))),
  );
  const all = [main, ...effects, ...failures];
  const count = episodesOf(all, SAME_PROBLEM_MS).length;
  return count === 1 && ongoing === null ? null : { count, ongoing, totalMs: total(episodesOf(all, 0), lengthOf) };
}

function ongoingInWords(failures: readonly Named[], [effect]: readonly Effect[]): string | null {
  const down = [...new Set(failures.flatMap(({ strength, nodes }) => (strength?.isDown ? nodes : [])))];
  if (down.length > 0)
    return down.length === 1 ? `${namesOf(down)} is still down` : `${down.length} nodes are still down`;
  const [failure] = failures;
  if (effect) return `ongoing: ${effect.text.charAt(0).toLowerCase()}${effect.text.slice(1)}`;
  return failure ? `ongoing: ${failure.cause.brief(namesOf(failure.nodes))}` : null;
}
