/**
 * Groups symptoms into incidents. One continuous trouble is one incident, which its worst symptom names. A symptom
 * that begins long after the last change, or that has another cause, is a separate incident.
 */
import { isOutage } from '../../../../../cluster-node/shared/contract/common/conditions.ts';
import { withLastErrors } from '../../../../../cluster-node/shared/contract/common/last-error.ts';
import {
  blamedNodesOf,
  describeHeldCause,
  heldCauseOf,
} from '../../../../../cluster-node/shared/judgement/causes/held-cause.ts';
import { canExplainTrouble, isLocalTrouble } from '../../../../../cluster-node/shared/judgement/causes/explains.ts';
import { beginsInTime } from '../../../../../cluster-node/shared/judgement/causes/ranking.ts';
import { healthConditionNames } from '../../../../../cluster-node/shared/judgement/judge.ts';
import { type Incident, MAX_SYMPTOMS } from '../../../../contract/incidents/incidents.ts';
import type { TrackedSymptom } from './tracked-symptom.ts';

/** The worst comes first. */
export type SymptomGroup = readonly [TrackedSymptom, ...TrackedSymptom[]];
type Symptoms = readonly TrackedSymptom[];

/** Symptoms of one cause are noticed up to this long after each other. */
const APART_MS = 5000;
/** If nothing has changed for longer, as when a node has been down for days, a new symptom is a new incident. */
const MAX_LEAD_MS = 60_000;
/** A cluster needs up to this long to recover from an outage. */
const RECOVERY_MS = 15_000;
/** Outages that are further apart are separate, even if the cluster was impaired between them. */
const MAX_PAUSE_MS = 20_000;
const MAX_REPEATS = 20;

const rankOf = ({ condition }: TrackedSymptom) =>
  condition ? healthConditionNames.indexOf(condition) : healthConditionNames.length;
const worstFirst = (a: TrackedSymptom, b: TrackedSymptom) => rankOf(a) - rankOf(b) || a.beganAtUnixMs - b.beganAtUnixMs;
const endOf = ({ endedAtUnixMs }: TrackedSymptom) => endedAtUnixMs ?? Number.POSITIVE_INFINITY;
const lastOf = (some: Symptoms) => some.reduce((latest, one) => (endOf(one) > endOf(latest) ? one : latest));
/** What happens between the crashes of a series is not part of it. */
const periodsOf = (one: TrackedSymptom) => one.crashes ?? [{ fromUnixMs: one.beganAtUnixMs, toUnixMs: endOf(one) }];
const touch = (a: TrackedSymptom, b: TrackedSymptom, apartMs = APART_MS) =>
  a.beganAtUnixMs <= endOf(b) + apartMs &&
  b.beganAtUnixMs <= endOf(a) + apartMs &&
  periodsOf(a).some((one) =>
    periodsOf(b).some(
      (other) => one.fromUnixMs <= other.toUnixMs + apartMs && other.fromUnixMs <= one.toUnixMs + apartMs,
    ),
  );
/** These may last for weeks without affecting the service. A symptom of an unknown condition cannot be grouped. */
const isStanding = ({ condition, kind }: TrackedSymptom) =>
  condition === undefined || kind === 'certificates' || kind === 'backup' || kind === 'growth' || kind === 'host';

/** The worst groups come first. */
export function groupSymptoms(symptoms: Symptoms): SymptomGroup[] {
  const settled = symptoms.filter(({ isSettled }) => isSettled);
  const groups = [...Map.groupBy(settled, ({ partOf }) => partOf).values()];
  // An outage is placed before the symptoms that begin with it, so that they can join it.
  const timeOf = (one: TrackedSymptom) =>
    isStanding(one) ? Number.MAX_SAFE_INTEGER : one.beganAtUnixMs - (isOutage(one) ? APART_MS : 0);
  for (const one of symptoms
    .filter(({ isSettled }) => !isSettled)
    .sort((a, b) => timeOf(a) - timeOf(b) || worstFirst(a, b))) {
    const near = groups.filter((group) => group.some((other) => touch(one, other) && !isStanding(other)));
    const found = isStanding(one) ? near.find((group) => warnsOf(one, group)) : groupToContinue(one, near);
    if (found) found.push(one);
    else groups.push([one]);
  }
  return groups
    .map((group) => withFewRepeats(group.sort(worstFirst) as Symptoms as SymptomGroup))
    .sort(([a], [b]) => worstFirst(a, b));
}

/** A warning about certificates or a host is part of the trouble that it has led to, unless it outlasts that trouble. */
function warnsOf(warning: TrackedSymptom, group: Symptoms): boolean {
  if (warning.seenAtUnixMs > endOf(lastOf(group)) + RECOVERY_MS) return false;
  return group.some((one) =>
    warning.kind === 'host'
      ? one.hostId === warning.hostId && Math.abs(one.beganAtUnixMs - warning.beganAtUnixMs) <= MAX_LEAD_MS
      : warning.condition === 'certificatesExpired' && isOutage(one) && one.clusterId === warning.clusterId,
  );
}

function groupToContinue(one: TrackedSymptom, near: readonly TrackedSymptom[][]): TrackedSymptom[] | undefined {
  const own = near.filter(([first]) => first?.clusterId === one.clusterId);
  // Lost fault tolerance comes and goes with the load, but belongs to the node that is missing.
  const isMissingNode = (other: TrackedSymptom) =>
    other.kind === 'nodeDown' &&
    touch(one, other) &&
    endOf(other) >= Math.min(endOf(one), one.beganAtUnixMs + 2 * APART_MS);
  const ofMissing = one.kind === 'noMargin' ? own.find((group) => group.some(isMissingNode)) : undefined;
  return ofMissing ?? own.findLast((group) => continues(one, group));
}

function continues(one: TrackedSymptom, group: Symptoms): boolean {
  const quietMs = (other: TrackedSymptom) =>
    one.beganAtUnixMs -
    (isOutage(other) || endOf(other) <= one.beganAtUnixMs + APART_MS ? endOf(other) : other.beganAtUnixMs);
  if (isOutage(one)) {
    const outages = group.filter(isOutage);
    const isSoon =
      outages.length > 0
        ? outages.some((other) => quietMs(other) <= MAX_PAUSE_MS)
        : group.every((other) => one.beganAtUnixMs - other.beganAtUnixMs <= MAX_LEAD_MS);
    if (!isSoon || one.beganAtUnixMs > endOf(lastOf(group)) + APART_MS / 2) return false;
  }
  // An exit for another reason is a new trouble, unless something was still wrong when it happened.
  const isNewExit = one.exit !== undefined && group.some(({ exit = one.exit }) => exit !== one.exit);
  if (isNewExit && !group.some((other) => touch(one, other, 0))) return false;
  return group.some((other) => quietMs(other) <= MAX_LEAD_MS && mayHaveSameCause(one, other));
}

const isFeltByClients = (one: TrackedSymptom) =>
  isOutage(one) || one.kind === 'clientsImpaired' || one.kind === 'slowCommits';

function mayHaveSameCause(a: TrackedSymptom, b: TrackedSymptom): boolean {
  const beganTogether = Math.abs(a.beganAtUnixMs - b.beganAtUnixMs) <= RECOVERY_MS;
  if (beganTogether || (a.hostId !== null && a.hostId === b.hostId)) return true;
  // Several faults can bring about one outage.
  if (!a.isRecurring && !b.isRecurring && (isOutage(a) || isOutage(b))) return true;
  if (a.causeName !== b.causeName) return false;
  return a.causeName !== undefined || a.isRecurring === b.isRecurring || (isFeltByClients(a) && isFeltByClients(b));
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

/**
 * An outage begins when no client can write. It includes its tail: the symptoms that outlast the recovery, such as a
 * node that is still down. Any other incident spans all its symptoms.
 */
export function incidentOfGroup(group: SymptomGroup): Incident {
  const [worst] = group;
  const core = isOutage(worst) ? group.filter(isOutage) : group;
  const servedAgainAtUnixMs = endOf(lastOf(core));
  const tail = group.filter(
    (one) => !isStanding(one) && !one.isSettled && (one.endedAtUnixMs ?? Infinity) > servedAgainAtUnixMs + RECOVERY_MS,
  );
  const timed = [...core, ...tail];
  const shown = core.find(isOpen) ?? (isOutage(worst) ? longestOf(core) : worst);
  const [symptom, last, remaining] = [symptomOf(shown), lastOf(timed), tail.find(isOpen)];
  const others = group.filter((one) => one !== shown).slice(0, MAX_SYMPTOMS);
  const beganAtUnixMs = Math.min(...core.map((one) => one.beganAtUnixMs));
  const sinceUnixMs = isOutage(worst) ? beganAtUnixMs : worst.beganAtUnixMs;
  const cause = causeOfGroup([...core.toSorted((a, b) => a.beganAtUnixMs - b.beganAtUnixMs), ...group], {
    ...shown,
    beganAtUnixMs: sinceUnixMs,
  });
  return {
    incidentId: worst.partOf ?? worst.incidentId,
    ...symptom,
    ...(remaining && { title: `${symptom.title}; ${remaining.title}`, text: `${symptom.text} ${remaining.text}` }),
    beganAtUnixMs,
    seenAtUnixMs: Math.max(...timed.map(({ seenAtUnixMs }) => seenAtUnixMs)),
    endedAtUnixMs: last.endedAtUnixMs,
    isEndKnown: last.isEndKnown,
    ...(tail.length > 0 && { servedAgainAtUnixMs }),
    ...(shown.condition && { lead: { condition: shown.condition, sinceUnixMs } }),
    ...(cause && { cause }),
    ...withLastErrors(...group.map(({ lastErrors }) => lastErrors)),
    ...(timed.some(({ isApproximate }) => isApproximate) && { isApproximate: true }),
    ...(others.length > 0 && { symptoms: others.map(symptomOf).sort((a, b) => a.beganAtUnixMs - b.beganAtUnixMs) }),
    foundIn: worst.foundIn,
    isRead: worst.isRead,
    told: worst.told,
  };
}

const isOpen = ({ endedAtUnixMs }: TrackedSymptom) => endedAtUnixMs === null;

/** The first cause that a symptom holds and that can have led to the leading symptom, at all nodes that had it. */
function causeOfGroup(inOrder: Symptoms, lead: TrackedSymptom): Incident['cause'] {
  const all = inOrder.flatMap((symptom) => {
    const { causes = [], kind, condition, beganAtUnixMs: fromUnixMs, seenAtUnixMs: toUnixMs } = symptom;
    const held = heldCauseOf(causes, { kind, condition, fromUnixMs, toUnixMs });
    return held ? { ...held, symptom } : [];
  });
  const first = all.find(
    ({ name, symptom }) =>
      canExplainTrouble(name, lead) &&
      beginsInTime(name, symptom.beganAtUnixMs - lead.beganAtUnixMs) &&
      (!isLocalTrouble(lead) || symptom.hostId === lead.hostId),
  );
  if (first === undefined) return undefined;
  const { name, isFromRecords } = first;
  const nodes = all
    .filter((one) => one.name === name)
    .reduce<string[]>((known, one) => blamedNodesOf(name, known, one.nodes), []);
  return { name, nodes, text: describeHeldCause({ name, nodes }), isFromRecords };
}

/** An outage is named after what caused most of it, not after the restart that ended it. */
function longestOf(symptoms: Symptoms): TrackedSymptom {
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
    ...(kept.lastErrors && { lastErrors: kept.lastErrors }),
    ...(kept.crashes && { crashes: kept.crashes }),
  };
}
