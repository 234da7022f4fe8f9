/** Makes each problem keep its cause from poll to poll, so that a passing sign neither replaces it nor is sent. */
import { withLastErrors } from '../../shared/contract/common/last-error.ts';
import {
  type CauseSighting,
  describeHeldCause,
  heldCauseOf,
  isLastingSighting,
  withSighting,
} from '../../shared/judgement/causes/held-cause.ts';
import type { LocatedHealthProblem } from './findings.ts';

interface Followed {
  readonly sinceMs: number;
  seenAtMs: number;
  sightings: CauseSighting[];
  /** The problem as it was last seen with each cause. */
  readonly troubles: Map<string, LocatedHealthProblem>;
}

export class HeldCauses {
  readonly #followed = new Map<string, Followed>();

  /** Call it for each poll. A problem starts again without a cause after half of `afterMs`, when its incident ends. */
  take(
    found: readonly LocatedHealthProblem[],
    { nowMs, afterMs, keyOf }: { nowMs: number; afterMs: number; keyOf: (one: LocatedHealthProblem) => string },
  ): LocatedHealthProblem[] {
    for (const [key, { seenAtMs }] of this.#followed) if (nowMs - seenAtMs > afterMs / 2) this.#followed.delete(key);
    return found.map((trouble) => {
      const key = keyOf(trouble);
      const followed = this.#followed.get(key) ?? {
        sinceMs: nowMs,
        seenAtMs: nowMs,
        sightings: [],
        troubles: new Map(),
      };
      this.#followed.set(key, followed);
      followed.seenAtMs = nowMs;
      return withHeldCause(trouble, followed);
    });
  }
}

function withHeldCause(trouble: LocatedHealthProblem, followed: Followed): LocatedHealthProblem {
  const { sinceMs, seenAtMs, troubles } = followed;
  const name = trouble.advice && trouble.causeName;
  if (name) {
    const seen = { name, nodes: trouble.causeNodes ?? [], fromUnixMs: seenAtMs, toUnixMs: seenAtMs };
    followed.sightings = withSighting(followed.sightings, seen);
    troubles.set(name, trouble);
  }
  const held = heldCauseOf(followed.sightings, { ...trouble, fromUnixMs: sinceMs, toUnixMs: seenAtMs });
  const latest = followed.sightings.findLast((one) => one.name === name);
  const isReplaced = latest !== undefined && name !== held?.name && isLastingSighting(latest);
  if (held === undefined) return isReplaced ? { ...trouble, news: [...(trouble.news ?? []), latest.name] } : trouble;
  const before = troubles.get(held.name) ?? trouble;
  const shown =
    isReplaced || !name
      ? { ...trouble, causeName: name || held.name, advice: trouble.advice ?? before.advice }
      : before;
  return {
    ...shown,
    ...withLastErrors(before.lastErrors, trouble.lastErrors),
    text: shown === before ? shown.text : `${shown.text} It began with this cause: ${describeHeldCause(held)}.`,
    news: [...(trouble.news ?? []), shown.advice?.cause ?? held.name],
  };
}
