/**
 * Finds recurring problems: each episode (`Spell`) is too short to be reported, but together they fill a share of a
 * window. Different causes do not add up. Times are in units of the alert delay, which is 10 s by default.
 */
import { isOutage } from '../contract/common/conditions.ts';
import { formatDuration, roundDuration } from '../contract/common/wording.ts';
import { canExplainTrouble } from './causes/explains.ts';
import { healthConditionNames, healthConditions } from './judge.ts';
import type { HealthProblem } from './health-problem.ts';

const WINDOW_UNITS = 60;
/** The episodes must fill this share of the time since the first episode, and add up to `MIN_UNITS`. */
const SHARE = 0.05;
const MIN_UNITS = 1.5;
const MIN_SPELLS = 4;
/** A problem has stopped recurring after twice its longest recent pause, or at most this long. */
export const MAX_PAUSE_UNITS = 24;
/** A shorter pause does not separate two series of episodes, however quickly they have followed each other. */
const SEPARATING_UNITS = 6;
/** A problem caused by planned work must last this long, so that a restart is not reported. */
const PLANNED_UNITS = 6;
/** The maximum time that a single observation accounts for. */
export const MAX_OBSERVATION_SPAN_MS = 2000;

export interface ProblemRecurrence<T extends HealthProblem> {
  /** The problem as seen in its last episode, with a text that says how often it occurred. */
  readonly trouble: T;
  readonly beganMsAgo: number;
  readonly spells: readonly Spell<T>[];
  /** 0: the problem is present now. */
  readonly seenMsAgo: number;
}

interface Spell<T extends HealthProblem = HealthProblem> {
  readonly fromMs: number;
  readonly toMs: number;
  /** As it was last seen with the first cause that was known for this episode. */
  readonly trouble: T;
}

/** How long a problem must last to be reported by itself. */
export function problemReportDelayMs({ condition }: Pick<HealthProblem, 'condition'>, unitMs: number): number {
  const { alertAfterUnits, ifPlanned } = healthConditions[condition];
  return unitMs * (alertAfterUnits ?? (ifPlanned === 'expected' ? PLANNED_UNITS : 1));
}

export class RecurrenceTracker<T extends HealthProblem> {
  readonly #spells = new Map<string, readonly Spell<T>[]>();
  #checkedAtMs = -Infinity;
  /** The problems whose last episode has not been seen to end. */
  #ongoing = new Map<string, T>();

  /**
   * Call once for each observation, in order. Returns the recurring problems, even between their episodes. A node's
   * episode goes on while `isNodeAway`, even if the observation does not show why.
   */
  take(
    troubles: readonly T[],
    nowMs: number,
    unitMs: number,
    isNodeAway: (trouble: T) => boolean = () => false,
  ): ProblemRecurrence<T>[] {
    const earlierOngoing = this.#ongoing;
    this.#ongoing = new Map([...earlierOngoing].filter(([, one]) => one.kind === 'nodeDown' && isNodeAway(one)));
    for (const trouble of troubles.filter(addsUp)) {
      const spells = (this.#spells.get(trouble.key) ?? []).filter(({ toMs }) => nowMs - toMs < WINDOW_UNITS * unitMs);
      const before = earlierOngoing.has(trouble.key) ? spells.pop() : undefined;
      this.#ongoing.set(trouble.key, trouble);
      const { fromMs = Math.max(this.#checkedAtMs, nowMs - MAX_OBSERVATION_SPAN_MS), trouble: earlier = trouble } =
        before ?? {};
      const keepsWords = earlier.causeName
        ? earlier.causeName !== trouble.causeName
        : !trouble.causeName && isRecoveryFrom(earlier, trouble);
      const spell = { fromMs, toMs: nowMs, trouble: keepsWords ? earlier : trouble };
      // An episode that is long enough to be reported by itself restarts the count.
      const isLong = (one: Spell) =>
        one.toMs - one.fromMs > problemReportDelayMs(trouble, unitMs) + MAX_OBSERVATION_SPAN_MS;
      this.#spells.set(trouble.key, isLong(spell) || spells.some(isLong) ? [spell] : [...spells, spell]);
    }
    this.#checkedAtMs = nowMs;
    return [...this.#spells].flatMap(([key, all]) => {
      if (nowMs - (all.at(-1)?.toMs ?? -Infinity) > WINDOW_UNITS * unitMs) this.#spells.delete(key);
      return groupedByCause(all, unitMs)
        .flatMap((same) => recurrenceOf(addingUp(same, unitMs), nowMs, unitMs) ?? [])
        .sort((a, b) => b.seenMsAgo - a.seenMsAgo);
    });
  }

  /** Forgets episodes that were reported as one continuous problem. */
  forget({ key }: HealthProblem): void {
    this.#spells.delete(key);
  }

  /** Discards the episodes without a quorum since `sinceMs`, during which only the observer was cut off. */
  retractOutages(sinceMs: number): void {
    const holds = ({ fromMs, trouble: { condition } }: Spell) =>
      fromMs < sinceMs || (condition !== 'noQuorum' && condition !== 'noLeader');
    for (const [key, spells] of this.#spells) this.#spells.set(key, spells.filter(holds));
  }
}

/** What episodes without a known cause must share. An outage often changes its condition while it lasts. */
const looksOf = ({ trouble }: Spell) => (isOutage(trouble) ? 'outage' : trouble.condition);

/** Only a known cause links episodes of different series, or of different conditions. */
function groupedByCause<One extends Spell>(all: readonly One[], unitMs: number): One[][] {
  const keys = seriesOf(all, unitMs).flatMap((series, at) => causesIn(series, unitMs).map((cause) => cause ?? at));
  const keyOf = (spell: One, at: number) => (typeof keys[at] === 'number' ? `${keys[at]} ${looksOf(spell)}` : keys[at]);
  return [...Map.groupBy(all, keyOf).values()];
}

/** Splits the episodes wherever a problem had stopped recurring. */
function seriesOf<One extends Spell>(all: readonly One[], unitMs: number): One[][] {
  const found: One[][] = [];
  for (const spell of all) {
    const series = found.at(-1) ?? [];
    const pauseMs = spell.fromMs - (series.at(-1)?.toMs ?? 0);
    const hadStopped =
      series.length >= MIN_SPELLS && pauseMs > Math.max(SEPARATING_UNITS * unitMs, overdueAfterMs(series, unitMs));
    if (series.length === 0 || hadStopped) found.push([spell]);
    else series.push(spell);
  }
  return found;
}

/**
 * Episodes without a cause count towards the next cause, or else the last, unless they recur by themselves, or it cannot
 * explain them, or it was seen only with other conditions.
 */
function causesIn(all: readonly Spell[], unitMs: number): HealthProblem['causeName'][] {
  const causes = all.map(({ trouble }) => trouble.causeName);
  for (let from = 0, to = 0; from < all.length; from = ++to) {
    while (to < all.length && causes[to] === undefined) to += 1;
    if (addingUp(all.slice(from, to), unitMs).length === 0) causes.fill(causes[to] ?? causes[from - 1], from, to);
  }
  return all.map((spell, at) => {
    const [{ trouble }, cause] = [spell, causes[at]];
    const isAlike = (one: Spell) => one.trouble.causeName === cause && looksOf(one) === looksOf(spell);
    return cause && (trouble.causeName || (canExplainTrouble(cause, trouble) && all.some(isAlike))) ? cause : undefined;
  });
}

function overdueAfterMs(spells: readonly Spell[], unitMs: number): number {
  const pauses = spells.slice(-MIN_SPELLS).map(({ fromMs }, at, recent) => fromMs - (recent[at - 1]?.toMs ?? fromMs));
  return Math.min(2 * Math.max(...pauses), MAX_PAUSE_UNITS * unitMs);
}

/** null: there are no episodes, or the next one is overdue. */
function recurrenceOf<T extends HealthProblem>(
  spells: readonly Spell<T>[],
  nowMs: number,
  unitMs: number,
): ProblemRecurrence<T> | null {
  const [first, last] = [spells[0], spells.at(-1)];
  if (first === undefined || last === undefined) return null;
  const [beganMsAgo, seenMsAgo] = [nowMs - first.fromMs, nowMs - last.toMs];
  if (seenMsAgo > overdueAfterMs(spells, unitMs)) return null;
  const totalMs = spells.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0);
  const [total, span] = [totalMs, beganMsAgo - seenMsAgo].map((ms) => formatDuration(roundDuration(ms)));
  const { trouble } = spells.findLast((one) => one.trouble.causeName) ?? last;
  const howOften = `${spells.length} times, for ${total} of ${span}`;
  return { trouble: reworded(trouble, howOften), beganMsAgo, spells, seenMsAgo };
}

/** The longest run of recent episodes that counts as a recurrence and has no long pause. Empty: there is none. */
function addingUp<One extends Spell>(spells: readonly One[], unitMs: number): readonly One[] {
  const endMs = spells.at(-1)?.toMs ?? 0;
  let [totalMs, count] = [0, 0];
  for (const [at, { fromMs, toMs }] of spells.toReversed().entries()) {
    if ((spells[spells.length - at]?.fromMs ?? toMs) - toMs > MAX_PAUSE_UNITS * unitMs) break;
    totalMs += toMs - fromMs;
    if (totalMs >= Math.max(MIN_UNITS * unitMs, SHARE * (endMs - fromMs))) count = at + 1;
  }
  return count < MIN_SPELLS ? [] : spells.slice(-count);
}

function addsUp(trouble: HealthProblem): boolean {
  return isOutage(trouble) || trouble.kind === 'nodeDown';
}

/**
 * Whether the node is only rejoining after `earlier`. A node that resumes has no contact with the leader at first,
 * which does not explain its absence.
 */
function isRecoveryFrom(earlier: HealthProblem, { condition }: HealthProblem): boolean {
  const isRejoining = condition === 'nodeCutOff' || condition === 'nodeAstray';
  return isRejoining && healthConditionNames.indexOf(earlier.condition) < healthConditionNames.indexOf(condition);
}

function reworded<T extends HealthProblem>(trouble: T, howOften: string): T {
  const { title, text } = trouble.past;
  const past = {
    title: `${title} on several occasions`,
    text: `${text} That was seen ${howOften}.`,
  };
  return { ...trouble, ...past, past };
}
