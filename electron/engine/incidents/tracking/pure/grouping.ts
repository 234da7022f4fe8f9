/**
 * Groups symptoms into incidents. The worst symptom names the incident, which includes the symptoms that began and
 * ended with it. A symptom that began long before, lasts long after, or has another cause is a separate incident.
 */
import { isOutage } from '../../../../../cluster-node/shared/contract/common/conditions.ts';
import { healthConditionNames } from '../../../../../cluster-node/shared/judgement/judge.ts';
import { type Incident, MAX_SYMPTOMS } from '../../../../contract/incidents/incidents.ts';
import type { Period } from '../../../../contract/basics/period.ts';
import { periodContains, periodMs, periodsOverlap, widenPeriod } from '../../../../shared/periods.ts';
import type { TrackedSymptom } from './tracked-symptom.ts';

/** The worst comes first. */
export type SymptomGroup = readonly [TrackedSymptom, ...TrackedSymptom[]];

/** Symptoms of one cause are noticed up to this long after each other. */
const APART_MS = 5000;
const MAX_LEAD_MS = 60_000;
const MAX_TAIL_MS = 15_000;
/** Outages that are further apart are separate, even if the cluster was impaired between them. */
const MAX_PAUSE_MS = 20_000;
const MAX_REPEATS = 20;

const rankOf = ({ condition }: TrackedSymptom) =>
  condition ? healthConditionNames.indexOf(condition) : healthConditionNames.length;
const endOf = ({ endedAtUnixMs }: TrackedSymptom) => endedAtUnixMs ?? Number.POSITIVE_INFINITY;
/** A symptom of an unknown condition cannot be grouped. Certificate, backup and growth problems are independent. */
const standsAlone = ({ condition, kind }: TrackedSymptom) =>
  condition === undefined || kind === 'certificates' || kind === 'backup' || kind === 'growth';

/** A standing warning, however old, becomes part of the outage that it warned of. */
const hasComeTrueIn = (warning: TrackedSymptom, outage: TrackedSymptom) =>
  warning.condition === 'certificatesExpired' &&
  isOutage(outage) &&
  warning.seenAtUnixMs <= endOf(outage) + MAX_TAIL_MS;

/** The worst groups come first. */
export function groupSymptoms(symptoms: readonly TrackedSymptom[]): SymptomGroup[] {
  const free = new Set(symptoms.toSorted((a, b) => rankOf(a) - rankOf(b) || a.beganAtUnixMs - b.beganAtUnixMs));
  const groups: SymptomGroup[] = [];
  for (const worst of free) {
    free.delete(worst);
    const group: [TrackedSymptom, ...TrackedSymptom[]] = [worst];
    // An outage includes every symptom that is close in time to any of its parts.
    const core = [worst];
    let [fromUnixMs, toUnixMs] = [worst.beganAtUnixMs, endOf(worst)];
    for (const other of standsAlone(worst) ? [] : free) {
      if (other.beganAtUnixMs > toUnixMs + APART_MS || fromUnixMs > endOf(other) + APART_MS) continue;
      const belongs = standsAlone(other)
        ? hasComeTrueIn(other, worst)
        : isNear(other, core) && mayHaveSameCause(other, worst);
      if (!belongs || !isAtSamePlace(other, group)) continue;
      group.push(other);
      free.delete(other);
      if (!isOutage(worst) || !isOutage(other)) continue;
      core.push(other);
      [fromUnixMs, toUnixMs] = [Math.min(fromUnixMs, other.beganAtUnixMs), Math.max(toUnixMs, endOf(other))];
    }
    groups.push(group);
  }
  return withPhasesJoined(groups, symptoms).map(withFewRepeats);
}

const isFeltByClients = (one: TrackedSymptom) =>
  isOutage(one) || one.kind === 'clientsImpaired' || one.kind === 'slowCommits';

function mayHaveSameCause(a: TrackedSymptom, b: TrackedSymptom): boolean {
  const beganTogether = Math.abs(a.beganAtUnixMs - b.beganAtUnixMs) <= MAX_TAIL_MS;
  if (beganTogether || (a.hostId !== null && a.hostId === b.hostId)) return true;
  // Several faults can bring about one outage.
  if (!a.isRecurring && !b.isRecurring && (isOutage(a) || isOutage(b))) return true;
  if (a.causeName !== b.causeName) return false;
  return a.causeName !== undefined || a.isRecurring === b.isRecurring || (isFeltByClients(a) && isFeltByClients(b));
}

const spanOf = (symptoms: readonly TrackedSymptom[]): Period => ({
  fromUnixMs: Math.min(...symptoms.map(({ beganAtUnixMs }) => beganAtUnixMs)),
  toUnixMs: Math.max(...symptoms.map(endOf)),
});

/**
 * Merges the phases of one outage. An outage with two causes changes symptoms as the leader moves, and may let a few
 * writes through in between.
 */
function withPhasesJoined(groups: readonly SymptomGroup[], all: readonly TrackedSymptom[]): SymptomGroup[] {
  const spans = new Map(groups.map((group) => [group, spanOf(group)]));
  const joined: SymptomGroup[] = [];
  for (const worst of spans.keys()) {
    spans.delete(worst);
    let group = worst;
    while (group.some(isFeltByClients) && !standsAlone(worst[0])) {
      const [known, reach] = [group, widenPeriod(spanOf(group), MAX_PAUSE_MS)];
      const [next] =
        [...spans].find(([other, span]) => periodsOverlap(span, reach) && isPhaseOf(known, other, all)) ?? [];
      if (next === undefined) break;
      spans.delete(next);
      group = [...group, ...next];
    }
    joined.push(group);
  }
  return joined;
}

function isPhaseOf(group: SymptomGroup, other: SymptomGroup, all: readonly TrackedSymptom[]): boolean {
  const isRelated = (one: TrackedSymptom) => !standsAlone(one) && one.clusterId === group[0].clusterId;
  if (!isRelated(other[0]) || !mayHaveSameCause(other[0], group[0])) return false;
  const felt = spanOf(group.filter(isOutage(group[0]) ? isOutage : isFeltByClients));
  if (!isOutage(other[0])) {
    // A symptom that is still open may yet last for days.
    const span = spanOf(other);
    return (
      span.toUnixMs < Infinity &&
      periodsOverlap(widenPeriod(spanOf(group), APART_MS / 2), span) &&
      periodContains(widenPeriod(felt, MAX_LEAD_MS), span)
    );
  }
  const next = spanOf(other.filter(isOutage));
  const pause = {
    fromUnixMs: Math.min(felt.toUnixMs, next.toUnixMs),
    toUnixMs: Math.max(felt.fromUnixMs, next.fromUnixMs),
  };
  // The cluster has not recovered if another symptom lasts through the pause.
  return (
    periodMs(pause) <= MAX_PAUSE_MS &&
    all.some((one) => isRelated(one) && periodContains(widenPeriod(spanOf([one]), APART_MS / 2), pause))
  );
}

/** Keeps the first and last occurrences of a recurring symptom. The first outage absorbs the omitted ones. */
function withFewRepeats(group: SymptomGroup): SymptomGroup {
  if (group.length <= MAX_REPEATS) return group;
  const leftOut = new Set<TrackedSymptom>();
  const longer = new Map<TrackedSymptom, TrackedSymptom>();
  for (const [first, ...rest] of Map.groupBy(group, ({ key, condition }) => `${key} ${condition}`).values()) {
    const middle = rest.slice(0, 1 - MAX_REPEATS).filter(({ endedAtUnixMs }) => endedAtUnixMs !== null);
    for (const one of middle) leftOut.add(one);
    const last = middle.at(-1);
    if (first === undefined || last === undefined || !isOutage(first) || endOf(first) >= endOf(last)) continue;
    const { seenAtUnixMs, endedAtUnixMs, isEndKnown } = last;
    longer.set(first, { ...first, seenAtUnixMs, endedAtUnixMs, isEndKnown });
  }
  const [worst, ...others] = group;
  const kept = (one: TrackedSymptom) => longer.get(one) ?? one;
  return [kept(worst), ...others.filter((one) => !leftOut.has(one)).map(kept)];
}

/** A host's symptom names no cluster, so it goes with the symptoms of that host's nodes. */
function isAtSamePlace({ clusterId, hostId }: TrackedSymptom, group: SymptomGroup): boolean {
  return clusterId === null ? group.some((one) => one.hostId === hostId) : group[0].clusterId === clusterId;
}

function isNear(other: TrackedSymptom, core: readonly TrackedSymptom[]): boolean {
  return core.some((one) => {
    if (other.beganAtUnixMs > endOf(one) + APART_MS || one.beganAtUnixMs > endOf(other) + APART_MS) return false;
    if (isOutage(other))
      return other.beganAtUnixMs <= endOf(one) + APART_MS / 2 && one.beganAtUnixMs <= endOf(other) + APART_MS / 2;
    const leadMs = one.beganAtUnixMs - other.beganAtUnixMs;
    // If a node has been down for days, a new problem is a separate incident.
    const isLate = !isOutage(one) && -leadMs > MAX_LEAD_MS;
    return leadMs <= MAX_LEAD_MS && !isLate && other.seenAtUnixMs <= endOf(one) + MAX_TAIL_MS;
  });
}

/** An outage spans the time in which no client could write. Any other incident spans all its symptoms. */
export function incidentOfGroup(group: SymptomGroup): Incident {
  const [worst] = group;
  const timed = isOutage(worst) ? group.filter(isOutage) : group;
  const shown =
    timed.find(({ endedAtUnixMs }) => endedAtUnixMs === null) ?? (isOutage(worst) ? longestOf(timed) : worst);
  const last = timed.reduce((latest, one) => (endOf(one) > endOf(latest) ? one : latest));
  const others = group.filter((one) => one !== shown).slice(0, MAX_SYMPTOMS);
  return {
    incidentId: worst.partOf ?? worst.incidentId,
    ...symptomOf(shown),
    beganAtUnixMs: Math.min(...timed.map(({ beganAtUnixMs }) => beganAtUnixMs)),
    seenAtUnixMs: Math.max(...timed.map(({ seenAtUnixMs }) => seenAtUnixMs)),
    endedAtUnixMs: last.endedAtUnixMs,
    isEndKnown: last.isEndKnown,
    ...(timed.some(({ isApproximate }) => isApproximate) && { isApproximate: true }),
    ...(others.length > 0 && { symptoms: others.map(symptomOf).sort((a, b) => a.beganAtUnixMs - b.beganAtUnixMs) }),
    foundIn: worst.foundIn,
    isRead: worst.isRead,
    told: worst.told,
  };
}

/** An outage is named after what caused most of it, not after the restart that ended it. */
function longestOf(symptoms: readonly TrackedSymptom[]): TrackedSymptom {
  const lengthOf = (one: TrackedSymptom) => one.seenAtUnixMs - one.beganAtUnixMs;
  return symptoms.reduce((longest, one) => (lengthOf(one) > lengthOf(longest) ? one : longest));
}

function symptomOf(kept: TrackedSymptom) {
  const { key, kind, level, clusterId, hostId, beganAtUnixMs, seenAtUnixMs, endedAtUnixMs, isEndKnown } = kept;
  const { title, text } = endedAtUnixMs === null ? kept : (kept.past ?? kept);
  return {
    key,
    kind,
    level,
    clusterId,
    hostId,
    title,
    text,
    beganAtUnixMs,
    seenAtUnixMs,
    endedAtUnixMs,
    isEndKnown,
    ...(kept.isApproximate && { isApproximate: true }),
    ...(kept.causeName && { causeName: kept.causeName }),
    ...(kept.crashes && { crashes: kept.crashes }),
  };
}
