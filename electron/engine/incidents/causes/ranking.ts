/** Decides which effect on clients an explanation is about: by their order in time, and by who was affected. */
import type { Period } from '../../../contract/basics/period.ts';
import {
  episodesOf,
  overlapMs,
  periodEndingAt,
  periodsOverlap,
  periodContains,
  widenPeriod,
} from '../../../shared/periods.ts';
import { total } from '../../../shared/statistics.ts';
import { type ClientEffect, effectReaches } from './cause.ts';
import { type IndexedIncidentFacts, SAMPLE_SKEW_MS } from './facts.ts';
import { hasOpenedIncident } from './opening.ts';

/** An outage shorter than this is a hiccup, if a problem with another beginning lasts much longer. */
const HICCUP_MS = 5000;
const MUCH_LONGER_RATIO = 3;
/** A consequence, such as an expired lease, begins at most this long after its cause. */
const MAX_CONSEQUENCE_DELAY_MS = 60_000;

const isOutage = ({ reach }: ClientEffect) => reach === 'everyone' || reach === 'node';

/** Whether `later` began while `earlier` kept clients from their work. */
function follows(later: ClientEffect, earlier: ClientEffect): boolean {
  const delayMs = later.fromUnixMs - earlier.fromUnixMs;
  return delayMs > SAMPLE_SKEW_MS && delayMs <= MAX_CONSEQUENCE_DELAY_MS && later.fromUnixMs <= earlier.toUnixMs;
}

/** The main effect comes first. */
export function rankEffects(
  facts: IndexedIncidentFacts,
  effects: readonly ClientEffect[],
  remedies: readonly Period[],
): ClientEffect[] {
  const ownMs = (one: ClientEffect) => overlapMs(one, facts.asked);
  const byText = Map.groupBy(effects, ({ text }) => text);
  const totals = new Map(
    [...byText].map(([text, same]) => [text, total(episodesOf(same, 0), (one) => overlapMs(one, facts.asked))]),
  );
  const totalMs = ({ text }: ClientEffect) => Math.max(SAMPLE_SKEW_MS / 2, totals.get(text) ?? 0);
  // What was already there when the records begin is not news.
  const news = effects.filter((one) => !facts.isCut(periodEndingAt(one.fromUnixMs, 0)));
  const lasting = news.filter((one) => !one.isSlowness && ownMs(one) >= MUCH_LONGER_RATIO * HICCUP_MS);
  const longestMs = Math.max(0, ...news.filter(({ reach }) => reach !== 'unattributed').map(totalMs));
  const disruptions = news.filter((one) => isOutage(one) || one.reach === 'clients');
  const isHiccup = (one: ClientEffect) =>
    facts.focus === null &&
    totalMs(one) < HICCUP_MS &&
    lasting.some(({ fromUnixMs }) => Math.abs(fromUnixMs - one.fromUnixMs) > 1.5 * SAMPLE_SKEW_MS);
  // A remedy may interrupt clients briefly. And within a long trouble, a few probes or requests fail for all kinds of reasons.
  const isSideEffect = (one: ClientEffect) =>
    (ownMs(one) < MUCH_LONGER_RATIO * HICCUP_MS &&
      remedies.some(({ fromUnixMs }) => Math.abs(fromUnixMs - one.fromUnixMs) <= SAMPLE_SKEW_MS)) ||
    (one.cause !== undefined &&
      lasting.some(
        (other) =>
          !other.cause &&
          periodContains(widenPeriod(other, SAMPLE_SKEW_MS), one) &&
          ownMs(other) >= MUCH_LONGER_RATIO * totalMs(one),
      ));
  const criteriaOf = (one: ClientEffect) => {
    const isLesser = !isOutage(one) && !hasOpenedIncident(facts, one.cause, one);
    return [
      Number(isSideEffect(one) || (isOutage(one) && isHiccup(one))),
      Number(isLesser && disruptions.some((other) => other.text !== one.text && follows(one, other))),
      Number(isLesser && MUCH_LONGER_RATIO * totalMs(one) <= longestMs),
      effectReaches.indexOf(one.reach),
      Number(isLesser),
      -totalMs(one),
      -ownMs(one),
    ];
  };
  const ranked = effects
    .map((effect) => ({ effect, criteria: criteriaOf(effect) }))
    .sort((a, b) => a.criteria.map((value, at) => value - (b.criteria[at] ?? 0)).find(Boolean) ?? 0)
    .map(({ effect }) => effect);
  const [first] = ranked;
  if (first === undefined || first.cause || totalMs(first) >= HICCUP_MS) return ranked;
  // A slow disk can cause an election. Clients feel the long slowdown more than that hiccup.
  const failures = effects.filter(({ isSlowness }) => !isSlowness);
  const failingMs = total(episodesOf(failures, 0), (one) => overlapMs(one, facts.asked));
  const slowdown = ranked.find(
    (one) => one.areMostWritesSlow && periodsOverlap(one, first) && ownMs(one) >= MUCH_LONGER_RATIO * failingMs,
  );
  return slowdown ? [slowdown, ...ranked.filter((one) => one !== slowdown)] : ranked;
}
