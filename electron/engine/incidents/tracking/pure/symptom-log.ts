/** Turns health problems into symptoms with a beginning and an end. Very brief problems are ignored. */
import { isOutage } from '../../../../../cluster-node/shared/contract/common/conditions.ts';
import { withLastErrors } from '../../../../../cluster-node/shared/contract/common/last-error.ts';
import { canExplainTrouble } from '../../../../../cluster-node/shared/judgement/causes/explains.ts';
import { heldCauseOf, withSighting } from '../../../../../cluster-node/shared/judgement/causes/held-cause.ts';
import { healthConditionNames } from '../../../../../cluster-node/shared/judgement/judge.ts';
import { type ProblemRecurrence, RecurrenceTracker } from '../../../../../cluster-node/shared/judgement/recurrence.ts';
import type { HealthProblem } from '../../../../../cluster-node/shared/judgement/health-problem.ts';
import type { Symptom } from '../../../../contract/incidents/incidents.ts';
import { isSameCrashSeries, mergeCrashSeries } from './crashes.ts';
import { type TrackedSymptom, type TrackedCause } from './tracked-symptom.ts';

/** The problems at one point in time. */
export interface ProblemSnapshot {
  readonly atUnixMs: number;
  readonly troubles: readonly HealthProblem[];
  /** Whether the state of this problem is currently unknown. Its symptom then stays open. */
  readonly isUnknown: (symptom: Pick<Symptom, 'kind' | 'clusterId' | 'hostId'>) => boolean;
  /** Whether planned work explains this problem. A planned problem opens no symptom, but keeps an existing one open. */
  readonly isPlanned: (trouble: HealthProblem) => boolean;
  /** Whether a fault is active. The short faults of a drill do not count as a recurring problem. */
  readonly isInjected?: (trouble: HealthProblem) => boolean;
  /** Whether the problem's node has not worked since, such as between two failed starts. */
  readonly isNodeAway?: (trouble: HealthProblem) => boolean;
  /** Whether only the samples are late. That is not a problem of the cluster, so it does not count as recurring. */
  readonly isLate?: (trouble: HealthProblem) => boolean;
}

/** A problem that was seen recently. */
interface Tracked {
  readonly clusterId: string | null;
  readonly sinceUnixMs: number;
  seenAtUnixMs: number;
  /** Time of the first check that no longer found the problem. null: there was none since it was last seen. */
  goneAtUnixMs: number | null;
  /** Number of checks that found the problem, minus those that did not. */
  lead: number;
  causes: TrackedCause[];
}

/** An open symptom's `seenAtUnixMs` is renewed this often. */
const RENEW_MS = 10_000;
/** If two checks are further apart than this, the time between them counts as unobserved. */
const GAP_MS = 15_000;
/** Alerts wait this many times as long as incidents. The factor lets both detect a recurring problem at the same time. */
const ALERT_FACTOR = 2;
const UNREPORTED = { isRead: false, told: 'nothing' } as const;

export class SymptomLog {
  /** Newest first. A change replaces the list and the changed symptom. */
  symptoms: readonly TrackedSymptom[];
  /** The recurring problems, listed even between their episodes. */
  recurring: readonly HealthProblem[] = [];
  readonly #tracked = new Map<string, Tracked>();
  readonly #steadiest = new Map<string, { readonly past: HealthProblem['past']; readonly votes: number }>();
  readonly #recurrences = new RecurrenceTracker<HealthProblem>();
  #lastId: number;

  constructor(symptoms: readonly TrackedSymptom[] = []) {
    this.symptoms = symptoms.toSorted(newestFirst);
    this.#lastId = Math.max(0, ...symptoms.map(({ incidentId }) => incidentId));
    for (const { key, clusterId, beganAtUnixMs, seenAtUnixMs, endedAtUnixMs, causes = [] } of symptoms)
      if (endedAtUnixMs === null)
        this.#tracked.set(key, {
          clusterId,
          sinceUnixMs: beganAtUnixMs,
          seenAtUnixMs,
          goneAtUnixMs: null,
          lead: 0,
          causes,
        });
  }

  take({ atUnixMs, isUnknown, isPlanned, isInjected, ...problems }: ProblemSnapshot, lastsMs: number): void {
    const troubles = problems.troubles.filter(
      (trouble) => this.#open(trouble.key) !== undefined || !isPlanned(trouble),
    );
    const real = troubles.filter((trouble) => !isInjected?.(trouble) && !problems.isLate?.(trouble));
    const recurrences = this.#recurrences.take(real, atUnixMs, ALERT_FACTOR * lastsMs, problems.isNodeAway);
    this.recurring = recurrences.map(({ trouble }) => asRecurring(trouble));
    const present = new Set<string>();
    for (const trouble of troubles) {
      const recurrence = recurrences.find((one) => one.trouble.key === trouble.key && one.seenMsAgo === 0);
      present.add((recurrence ? asRecurring(recurrence.trouble) : trouble).key);
      if (recurrence === undefined) this.#see(trouble, atUnixMs, lastsMs);
      else this.#seeRecurring(recurrence, atUnixMs);
    }
    for (const [key, tracked] of this.#tracked) {
      if (present.has(key)) continue;
      const open = this.#open(key);
      if (open !== undefined && isUnknown(open)) continue;
      tracked.goneAtUnixMs ??= atUnixMs;
      tracked.lead -= 1;
      const { seenAtUnixMs, goneAtUnixMs, lead, causes } = tracked;
      if (this.recurring.some((trouble) => trouble.key === key)) continue;
      // Spikes that are present less than half of the time do not add up to a symptom.
      if (atUnixMs - seenAtUnixMs < lastsMs && (open !== undefined || lead >= 0)) continue;
      this.#tracked.delete(key);
      const isEndKnown = goneAtUnixMs - seenAtUnixMs <= GAP_MS;
      if (open !== undefined) this.put({ ...open, seenAtUnixMs, endedAtUnixMs: seenAtUnixMs, isEndKnown, causes });
    }
  }

  /** A recurring problem opens a symptom at once, starting at its first episode that no other symptom covers. */
  #seeRecurring({ trouble: single, spells }: ProblemRecurrence<HealthProblem>, atUnixMs: number): void {
    const trouble = asRecurring(single);
    if (this.#open(trouble.key) === undefined) this.#tracked.delete(trouble.key);
    const freeFromUnixMs = this.#beginning(trouble, this.#beginning(single, -Infinity));
    const { fromMs = atUnixMs } = spells.find(({ toMs }) => toMs > freeFromUnixMs) ?? {};
    this.#see({ ...trouble, hasLastedMs: atUnixMs - fromMs }, atUnixMs, 0);
  }

  #see(problem: HealthProblem, atUnixMs: number, lastsMs: number): void {
    const {
      hasLastedMs = 0,
      beganMsAgo = 0,
      causeName: named,
      causeNodes: nodes = [],
      isDueToFault,
      ...trouble
    } = problem;
    const open = this.#open(trouble.key) ?? this.#reopen(trouble.key, atUnixMs - hasLastedMs);
    const known = this.#tracked.get(trouble.key);
    const goesOn = known !== undefined && atUnixMs - known.seenAtUnixMs <= Math.max(GAP_MS, lastsMs);
    const { sinceUnixMs, lead } = goesOn
      ? known
      : { sinceUnixMs: this.#beginning(trouble, atUnixMs - hasLastedMs), lead: 0 };
    const name = isDueToFault ? 'faultInjected' : named;
    const earlier = goesOn ? known.causes : (open?.causes ?? []);
    const sighting = name && { name, nodes, fromUnixMs: goesOn ? atUnixMs : sinceUnixMs, toUnixMs: atUnixMs };
    const causes = sighting ? withSighting(earlier, sighting) : earlier;
    this.#tracked.set(trouble.key, {
      clusterId: trouble.clusterId,
      sinceUnixMs,
      seenAtUnixMs: atUnixMs,
      goneAtUnixMs: null,
      lead: lead + 1,
      causes,
    });
    const period = { fromUnixMs: open?.beganAtUnixMs ?? sinceUnixMs, toUnixMs: atUnixMs };
    const causeName = heldCauseOf(causes, { ...trouble, ...(open && worstOf(open, trouble)), ...period })?.name;
    const errors = withLastErrors(open?.lastErrors, trouble.lastErrors);
    const past = this.#steadiestPast(trouble, goesOn);
    const seen = { ...trouble, past, ...errors, seenAtUnixMs: atUnixMs, causes, causeName };
    if (open === undefined) {
      const beganAtUnixMs = Math.min(sinceUnixMs, this.#beginning(trouble, atUnixMs - beganMsAgo));
      if (atUnixMs - sinceUnixMs >= lastsMs)
        this.#add({ ...seen, beganAtUnixMs, endedAtUnixMs: null, isEndKnown: false, foundIn: 'live' });
    } else if (
      open.title !== trouble.title ||
      open.text !== trouble.text ||
      open.causeName !== causeName ||
      open.lastErrors?.length !== errors.lastErrors?.length ||
      atUnixMs - open.seenAtUnixMs >= RENEW_MS
    ) {
      // A warning that has become a failure is reported again.
      const marks = open.level === 'warn' && trouble.level === 'bad' ? UNREPORTED : {};
      this.put({ ...open, ...seen, ...worstOf(open, seen), ...marks });
    }
  }

  /** Nodes withdraw their verdicts on clients one by one, so the last report names too few. This is the most frequent one. */
  #steadiestPast({ key, condition, past }: HealthProblem, goesOn: boolean): HealthProblem['past'] {
    if (condition !== 'clientsImpaired') return past;
    const lead = goesOn ? this.#steadiest.get(key) : undefined;
    const next =
      lead === undefined || lead.votes === 0
        ? { past, votes: 1 }
        : { past: lead.past, votes: lead.votes + (lead.past.text === past.text ? 1 : -1) };
    this.#steadiest.set(key, next);
    return next.past;
  }

  /** If a problem has lasted since its last symptom began, it was merely unobserved, so that symptom continues. */
  #reopen(key: string, sinceUnixMs: number): TrackedSymptom | undefined {
    const last = this.symptoms.find((one) => one.key === key);
    if (last === undefined || sinceUnixMs >= Math.min(last.beganAtUnixMs + SKEW_MS, last.seenAtUnixMs))
      return undefined;
    this.put({ ...last, endedAtUnixMs: null, isEndKnown: false, ...UNREPORTED });
    return this.#open(key);
  }

  /** A symptom never begins before the previous symptom of its kind has ended. */
  #beginning({ key }: Pick<HealthProblem, 'key'>, earliestUnixMs: number): number {
    return Math.max(earliestUnixMs, this.symptoms.find((one) => one.key === key)?.endedAtUnixMs ?? earliestUnixMs);
  }

  /**
   * Adds the symptoms found in recordings of an unobserved period that ended at `blindUpToUnixMs`. If a symptom touches
   * a known one, it corrects that symptom's times instead. Idempotent.
   */
  merge(recorded: readonly TrackedSymptom[], blindUpToUnixMs: number): void {
    for (const found of recorded.toSorted(newestFirst).reverse()) {
      const touched = this.symptoms.filter((one) => one.key === found.key && touch(one, found));
      const [later, known] = [touched[0], touched.at(-1)];
      if (found.crashes) this.#addCrashes(found);
      else if (known && later && later !== known && found.endedAtUnixMs === null && later.foundIn === 'recordings')
        this.#join(known, later);
      else if (known !== undefined) this.#correct(known, found, blindUpToUnixMs);
      else {
        const { key, clusterId, beganAtUnixMs: sinceUnixMs, seenAtUnixMs, causes = [] } = found;
        const staysOpen = found.endedAtUnixMs === null && this.#open(key) === undefined;
        this.#add({ ...found, foundIn: 'recordings', endedAtUnixMs: staysOpen ? null : seenAtUnixMs });
        if (staysOpen)
          this.#tracked.set(key, { clusterId, sinceUnixMs, seenAtUnixMs, goneAtUnixMs: null, lead: 0, causes });
      }
    }
  }

  /** Crashes that are found later may connect two series. */
  #addCrashes(found: TrackedSymptom): void {
    const same = this.symptoms.filter((one) => isSameCrashSeries(one, found));
    if (same.length === 0) return this.#add(found);
    this.symptoms = this.symptoms.filter((one) => !same.includes(one));
    this.put([...same.reverse(), found].reduce(mergeCrashSeries));
  }

  /** Joins two parts of one long symptom. Recordings are searched newest first, so its end may be found before its middle. */
  #join(earlier: TrackedSymptom, later: TrackedSymptom): void {
    const { seenAtUnixMs, endedAtUnixMs, isEndKnown } = later;
    this.symptoms = this.symptoms.filter((one) => one !== later);
    this.put({ ...earlier, seenAtUnixMs, endedAtUnixMs, isEndKnown });
  }

  #correct(before: TrackedSymptom, found: TrackedSymptom, blindUpToUnixMs: number): void {
    // Coarse samples do not improve times that are already known.
    if (found.isApproximate && found.isEndKnown && before.isEndKnown) return;
    // The beginning decides the cause, and only the recordings show an earlier beginning.
    const earlier = (found.causes ?? []).filter((one) => one.fromUnixMs < (before.causes?.[0]?.fromUnixMs ?? Infinity));
    const causes = [...earlier, ...(before.causes ?? [])];
    const errors = withLastErrors(before.lastErrors, found.lastErrors);
    const known = { ...before, causes, ...errors, ...(found.isApproximate && { isApproximate: true }) };
    const tracked = before.endedAtUnixMs === null ? this.#tracked.get(known.key) : undefined;
    if (tracked) tracked.causes = [...earlier, ...tracked.causes];
    const beganAtUnixMs = Math.min(known.beganAtUnixMs, found.beganAtUnixMs);
    const { seenAtUnixMs } = found;
    const isEndKnown = found.isEndKnown || known.isEndKnown;
    const ended = { ...known, beganAtUnixMs, seenAtUnixMs, endedAtUnixMs: seenAtUnixMs, isEndKnown };
    if (known.seenAtUnixMs >= blindUpToUnixMs && found.isEndKnown && seenAtUnixMs < blindUpToUnixMs - GAP_MS) {
      // The problem existed before and after the unobserved period, but not throughout it.
      this.put(ended);
      this.#add({ ...known, beganAtUnixMs: blindUpToUnixMs, partOf: undefined });
    } else if (seenAtUnixMs < known.seenAtUnixMs) this.put({ ...known, beganAtUnixMs });
    else if (known.endedAtUnixMs !== null || found.endedAtUnixMs !== null) this.put(ended);
    else {
      this.put({ ...known, beganAtUnixMs, seenAtUnixMs });
      if (tracked) tracked.seenAtUnixMs = Math.max(tracked.seenAtUnixMs, seenAtUnixMs);
    }
  }

  /** Whether another problem has begun since this open symptom was last seen. */
  isSuperseded({ key, clusterId }: TrackedSymptom): boolean {
    const seenAtUnixMs = this.#tracked.get(key)?.seenAtUnixMs ?? -Infinity;
    return this.#tracked.values().some((one) => one.clusterId === clusterId && one.sinceUnixMs > seenAtUnixMs);
  }

  /** Replaces what the status has named with what the flight records show, in the symptoms that the cause can explain. */
  correctCause(incidentId: number, cause: Pick<TrackedCause, 'name' | 'nodes'>): void {
    for (const one of this.symptoms.filter(({ partOf }) => partOf === incidentId)) {
      if (!canExplainTrouble(cause.name, one)) continue;
      const tracked = one.endedAtUnixMs === null ? this.#tracked.get(one.key) : undefined;
      const period = { fromUnixMs: one.beganAtUnixMs, toUnixMs: tracked?.seenAtUnixMs ?? one.seenAtUnixMs };
      const causes = [{ ...cause, ...period, isFromRecords: true }];
      if (tracked) tracked.causes = causes;
      this.put({ ...one, causes, causeName: cause.name });
    }
  }

  /** Moves the beginning and the end of an incident's outage. null: the outage goes on. */
  correctOutage(incidentId: number, { fromUnixMs, toUnixMs }: { fromUnixMs: number; toUnixMs: number | null }): void {
    const outages = this.symptoms.filter((one) => one.partOf === incidentId && isOutage(one));
    const lastUnixMs = Math.max(...outages.map(({ endedAtUnixMs }) => endedAtUnixMs ?? Infinity));
    for (const one of outages) {
      const beganAtUnixMs = one === outages.at(-1) ? fromUnixMs : Math.max(fromUnixMs, one.beganAtUnixMs);
      const moved = (causes: readonly TrackedCause[]) =>
        causes.map((cause) =>
          cause.fromUnixMs <= one.beganAtUnixMs ? { ...cause, fromUnixMs: beganAtUnixMs } : cause,
        );
      const tracked = one.endedAtUnixMs === null ? this.#tracked.get(one.key) : undefined;
      if (tracked) tracked.causes = moved(tracked.causes);
      const isEndMoved =
        toUnixMs !== null && one.endedAtUnixMs !== null && one.endedAtUnixMs >= Math.min(toUnixMs, lastUnixMs);
      const end = isEndMoved && { seenAtUnixMs: toUnixMs, endedAtUnixMs: toUnixMs };
      this.put({
        ...one,
        beganAtUnixMs: Math.min(beganAtUnixMs, toUnixMs ?? Infinity),
        causes: moved(one.causes ?? []),
        ...end,
      });
    }
  }

  put(symptom: TrackedSymptom): void {
    this.symptoms = [symptom, ...this.symptoms.filter(({ incidentId }) => incidentId !== symptom.incidentId)].sort(
      newestFirst,
    );
  }

  #add(symptom: Omit<TrackedSymptom, 'incidentId' | 'isRead' | 'told'>): void {
    this.#lastId += 1;
    this.put({ ...symptom, incidentId: this.#lastId, ...UNREPORTED });
  }

  #open(key: string): TrackedSymptom | undefined {
    return this.symptoms.find((symptom) => symptom.key === key && symptom.endedAtUnixMs === null);
  }
}

/** A recurring problem has a key of its own for each cause, so that an episode with another cause does not continue it. */
const asRecurring = (trouble: HealthProblem) => ({
  ...trouble,
  key: [trouble.key, 'recurring', trouble.causeName ?? []].flat().join('/'),
  isRecurring: true,
});

/** Keeps the worst condition so far, so that an outage that ends with an election is still named after its lost quorum. */
function worstOf(
  { condition, past }: TrackedSymptom,
  now: Pick<HealthProblem, 'condition' | 'past'>,
): Pick<TrackedSymptom, 'condition' | 'past'> {
  const wasWorse =
    condition !== undefined && healthConditionNames.indexOf(condition) < healthConditionNames.indexOf(now.condition);
  return wasWorse ? { condition, past } : { condition: now.condition, past: now.past };
}

type Dated = Pick<TrackedSymptom, 'beganAtUnixMs' | 'incidentId'>;

export function newestFirst(a: Dated, b: Dated): number {
  return b.beganAtUnixMs - a.beganAtUnixMs || b.incidentId - a.incidentId;
}

/** The engine's and a recording's times for the same event may differ by this much. */
const SKEW_MS = 2000;

function touch(a: TrackedSymptom, b: TrackedSymptom): boolean {
  const endOf = ({ endedAtUnixMs, seenAtUnixMs }: TrackedSymptom) =>
    (endedAtUnixMs ?? seenAtUnixMs + RENEW_MS) + SKEW_MS;
  return a.beganAtUnixMs <= endOf(b) && b.beganAtUnixMs <= endOf(a);
}
