/** Evaluates every registered cause for a period, and combines the results into one explanation. */
import { isOutage } from '../../../../cluster-node/shared/contract/common/conditions.ts';
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import {
  adviceOnDiagnosis,
  diagnose,
  underlyingSignOf,
} from '../../../../cluster-node/shared/judgement/causes/diagnosis.ts';
import { ACT_DATING_MS, FULL_COVERAGE_RATIO } from '../../../../cluster-node/shared/judgement/causes/ranking.ts';
import type { CauseFinding, IncidentExplanation, IncidentFacts } from '../../../contract/incidents/causes.ts';
import { effectEndOf, type Incident } from '../../../contract/incidents/incidents.ts';
import type { Period } from '../../../contract/basics/period.ts';
import {
  episodesOf,
  overlapMs,
  periodContains,
  periodMs,
  periodsOverlap,
  toPeriod,
  widenPeriod,
} from '../../../shared/periods.ts';
import { advice, asNextStep, joinAdvice, remediesOf } from '../../state/failures/pure/advice.ts';
import type { ClientEffect, NamedCause } from './cause.ts';
import { findSignalShifts, unexplainedShift } from './changes.ts';
import { faultsBehind, isNodeFailure, withFaults } from './consequences.ts';
import { effectCoverageOf } from './coverage.ts';
import { deletionFindingsIn } from './deletions.ts';
import { clientEffectsOf, describeEffect } from './effect.ts';
import { hasNewTimeouts } from './experience.ts';
import {
  type IndexedIncidentFacts,
  indexIncidentFacts,
  type NodeIncidentFacts,
  wasNodeDown,
  SAMPLE_SKEW_MS,
} from './facts.ts';
import { lastErrorsIn } from './last-errors.ts';
import { causeDetailsOf } from './load-source.ts';
import { mayCauseEffect, notableCauses } from './notability.ts';
import { hasOpenedIncident, withOpeningFindings } from './opening.ts';
import type { NotableProblems } from './overview.ts';
import { ownershipIn } from './ownership.ts';
import { causeRules } from './registry.ts';
import { incidentReportOf } from './report.ts';
import { classifyUndetectedCauses } from './ruled-out.ts';
import { causeClauseOf, type ReportedCause, incidentSummarySentence } from './sentence.ts';
import { isOfDuty, ledBySightings, sightingsIn, withSightings } from './sightings.ts';
import { membersDuring } from './tenure.ts';
import { futurePeriodNotes, mayHideProblem, describeMissingFlightRecords, whyPeriodHasNoData } from './unknowns.ts';

const MAX_EVIDENCE = 12;
const MAX_OTHER_EFFECTS = 2;
/** Even a client that reads its responses can show full buffers for two 5 s recording intervals after its load ends. */
const STILL_FULL_MS = 12_000;

interface ClosedIncident extends Period {
  /** If the incident is a series of crashes, what happened between them is not its effect. */
  readonly crashes?: readonly Period[] | undefined;
}

/** `subject`: the one incident that is explained. What belongs to another trouble of that time is only listed. */
type Question = IncidentFacts & { readonly subject?: Incident };

/** An incident and its effect are measured differently, so their ends can differ by this much. */
export const SAME_TIME_MS = 4000;

/** An explanation, and what is needed to sum up its period around another main problem. */
export interface PeriodAnalysis {
  readonly explanation: IncidentExplanation;
  readonly facts: IndexedIncidentFacts;
  readonly notable: NotableProblems;
}

/**
 * `timeZone` is for the times in sentences; default: that of this process. `incident`: the times of the closed incident
 * that is explained, which the explanation then repeats.
 */
export function explainIncident(given: Question, timeZone?: string, incident?: ClosedIncident): IncidentExplanation {
  return analyzePeriod(given, timeZone, incident).explanation;
}

/** Takes the parameters of `explainIncident`. */
export function analyzePeriod(given: Question, timeZone?: string, incident?: ClosedIncident): PeriodAnalysis {
  const indexed = indexIncidentFacts(given, timeZone, { isFinal: incident !== undefined });
  const asked = { clusterId: given.clusterId, ...toPeriod(given) };
  const empty = whyPeriodHasNoData(indexed);
  if (empty !== null)
    return {
      explanation: {
        ...asked,
        verdict: 'unknown',
        sentence: empty,
        effect: null,
        causes: [],
        ruledOut: [],
        notKnown: [],
      },
      facts: indexed,
      notable: { effects: [], findings: [] },
    };
  const all = findAllCauses(indexed);
  const sources = withRemediesMarked(withSymptomsFolded(all));
  const facts = incident ? indexed : refocused(indexed, sources);
  const { isOwnCause, isOwnEffect, ownPeriod } = ownershipIn(sources, given.subject, facts.toUnixMs);
  const isOfIncident = (one: ClientEffect) =>
    isOwnEffect(one) &&
    (incident?.crashes?.some((crash) => periodsOverlap(one, widenPeriod(crash, SAMPLE_SKEW_MS))) ?? true);
  const notable = incident
    ? { effects: clientEffectsOf(facts, sources, isOfIncident), findings: sources }
    : notableCauses(facts, sources, isOwnEffect);
  const [effect = null, ...lesser] = notable.effects;
  const hasForeignEffect = effect === null && ownPeriod !== undefined && clientEffectsOf(facts, sources).length > 0;
  const shifts = findSignalShifts(facts, effect);
  const notableByName = Map.groupBy(notable.findings, ({ name }) => name);
  const isOrdinary = (one: NamedCause) => !notableByName.get(one.name)?.some((other) => periodsOverlap(other, one));
  const distinct = withBurstsFolded(sources, effect);
  const matter = effect ?? facts.asked;
  const isTimely = (one: NamedCause) =>
    mayCauseEffect(one, matter) && !isOrdinary(one) && (effect !== null || isOwnCause(one));
  const suspects = suspectsOf(facts, distinct.filter(isTimely), effect);
  // If a silent node is a suspect, problems on the nodes that kept running may only be consequences.
  const isBystander = ({ nodes }: NamedCause) =>
    suspects.length > 0 &&
    nodes.length > 0 &&
    !nodes.some((node) => suspects.includes(node) || wasNodeDown(node, matter));
  const {
    explains: isCandidate,
    faultOf,
    isWeak,
  } = withFaults(distinct, matter, (one) => isTimely(one) && canExplain(one, effect) && !isBystander(one));
  const coverage = effectCoverageOf(facts, effect, { candidates: distinct.filter(isCandidate), isWeak, ownPeriod });
  // Without an effect, a routine event is worth naming only if nothing else happened.
  const hasUnusual = distinct.some((one) => isTimely(one) && !one.cause.isRoutine);
  const isIncidental = ({ cause }: NamedCause) => cause.isRoutine && effect === null && hasUnusual;
  const fits = (one: NamedCause) => !isIncidental(one) && coverage.placeOf(one) >= 0;
  // An unexplained signal is not enough to take away the cause that the incident holds.
  const isHeld = distinct.some((one) => fits(one) && hasOpenedIncident(facts, one.name, one));
  const others = [...distinct, ...all].filter((one) => canExplain(one, null));
  const rival = isHeld ? undefined : unexplainedShift(shifts, distinct.filter(fits), others);
  const explains = (one: NamedCause) => rival === undefined && fits(one);
  const found = withoutRepeats(facts, distinct, {
    rank: (one) => Number(!isOrdinary(one)) + Number(isTimely(one)) + Number(explains(one)),
    matter,
    faultOf,
    recursIn: effect?.again ? facts.asked : null,
  });
  const reasons = found.filter(explains).sort((a, b) => coverage.placeOf(a) - coverage.placeOf(b));
  const beside = found.filter(
    (one) =>
      isTimely(one) && !explains(one) && !isBystander(one) && !isIncidental(one) && !faultOf(one) && !one.isRemedy,
  );
  const consequences = found.filter((one) => [faultOf(one)].some((fault) => fault && explains(fault)));
  const missing = describeMissingFlightRecords(facts);
  const isOpen =
    reasons.length === 0 && (effect !== null || hasNewTimeouts(facts) || rival !== undefined || mayHideProblem(facts));
  const [troubled] = episodesOf(reasons, Number.POSITIVE_INFINITY);
  // These are listed even if they are the symptom of another cause, or did no recorded harm.
  const opening = all.find(
    (one) => hasOpenedIncident(facts, one.name, one) && !found.some(({ name }) => name === one.name),
  );
  const further = [
    ...(opening ? [findingOf(facts, { ...opening, repeats: 0 }, false)] : []),
    ...deletionFindingsIn(facts, found),
  ];
  const { ruledOut, doubts } = classifyUndetectedCauses(facts, { found: all, effect }, effect ?? troubled ?? matter);
  // Hoarding is a fault in itself.
  const isBlameless = (one: NamedCause) =>
    one.name !== 'clientHoarding' && !one.harm && (effect !== null || reasons.length > 0 || !isOwnCause(one));
  const shown = effect && alignedEffect(effect, incident ?? incidentTimesIn(facts, effect));
  const explanation: IncidentExplanation = {
    ...asked,
    verdict: isOpen ? 'unknown' : reasons.length + beside.length > 0 ? 'explained' : 'quiet',
    sentence: `${describeUnread(suspects)}${incidentSummarySentence(facts, { effect: shown, reasons, beside, isOpen, hasForeignEffect })}`,
    report: incidentReportOf(facts, {
      effect: shown,
      otherEffects: effect ? beyond(effect, lesser) : [],
      notable,
      shifts,
      incident,
      ownPeriod,
      hasForeignEffect,
      reasons: effect === null ? [...reasons, ...beside] : reasons,
      exits: distinct.filter(
        ({ strength, name, ...period }) =>
          strength?.isDown && name === reasons[0]?.name && periodsOverlap(period, facts.focus ?? matter),
      ),
      consequences,
      isOpen,
    }),
    effect: shown && { ...toPeriod(shown), link: shown.link, text: `${describeEffect(facts, shown)}.` },
    causes: [
      ...withJointAdvice(facts, reasons),
      ...found.filter((one) => !explains(one)).map((one) => (isBlameless(one) ? withoutClientLimit(one) : one)),
    ]
      .map(
        (one): CauseFinding => ({
          ...findingOf(facts, consequences.includes(one) ? one : creditedTo(faultOf(one), one), explains(one)),
          ...(consequences.includes(one) && { isConsequence: true }),
          ...(isOrdinary(one) && ordinaryFields(facts, one)),
        }),
      )
      .concat(further),
    ...lastErrorsIn(facts, effect),
    ruledOut: ruledOut.filter(({ cause }) => !further.some((one) => one.cause === cause)),
    ...remediesOf(
      facts.nodes.map(({ name, remedies = [] }) => ({
        remedies: remedies.map((remedy) => ({ cluster: facts.clusterName, node: name, ...remedy })),
      })),
    ),
    notKnown: [
      ...(rival ? [`No cause accounts for the change in "${rival.signal.label}" on ${rival.node.name}.`] : []),
      ...coverage.notKnown,
      ...futurePeriodNotes(facts),
      ...missing,
      ...(missing.length > 0 && ruledOut.length > 0
        ? ['Causes are ruled out only for the recorded part of the period.']
        : []),
      ...doubts,
    ],
  };
  const sightings = sightingsIn(facts);
  const isUneventful = effect === null && facts.samples.length > 0 && !hasNewTimeouts(facts) && further.length === 0;
  const isOnlyIncident = ownPeriod !== undefined && effect === null && facts.samples.length > 0;
  const isBlank = (isUneventful || isOnlyIncident) && reasons.length + beside.length === 0;
  // A snapshot or an election is less news than a standby that is behind.
  const isAboutDuty =
    reasons.every(({ cause }) => cause.isRoutine && effect === null) &&
    (facts.focus === null ? isUneventful && sightings.some(isOfDuty) : sightings.every(isOfDuty));
  const complete = isBlank || isAboutDuty ? ledBySightings : withSightings;
  return { explanation: complete(explanation, sightings, facts), facts, notable };
}

/** Many client problems open no incident. Widens the focus to the whole period if a short incident would hide such a problem. */
function refocused(facts: IndexedIncidentFacts, found: readonly NamedCause[]): IndexedIncidentFacts {
  const isHidden = (one: NamedCause) => one.harm && overlapMs(one, facts) > 2 * periodMs(facts.asked);
  return !facts.goesOn(facts.asked) && found.some(isHidden) ? { ...facts, focus: null, asked: toPeriod(facts) } : facts;
}

const ordinaryFields = (facts: IndexedIncidentFacts, one: NamedCause & ReportedCause) => ({
  isOrdinary: true,
  text: `${causeClauseOf(facts, one)}${one.cause.isRoutine ? '' : ', which is within normal variation'}`,
});

/** The worst effects that the main effect does not cover. A slowdown does not hide the stops and failures within it. */
function beyond(main: ClientEffect, lesser: readonly ClientEffect[]): ClientEffect[] {
  const shown = [main];
  for (const one of lesser) {
    const covers = (other: ClientEffect) =>
      other.text === one.text || (!other.areMostWritesSlow && periodContains(widenPeriod(other, SAME_TIME_MS), one));
    const isWorthTelling =
      !one.isSlowness || (one.areMostWritesSlow && main.impact && periodContains(main.impact, one));
    if (isWorthTelling && !shown.some(covers) && shown.length <= MAX_OTHER_EFFECTS) shown.push(one);
  }
  return shown.slice(1);
}

/** The time, so far, of the incident with this effect: an outage, or the one that the period was chosen for. */
function incidentTimesIn(
  { incidents = [], clusterId, focus }: IndexedIncidentFacts,
  effect: Period,
): Period | undefined {
  return incidents
    .filter(({ kind, ...one }) => one.clusterId === clusterId && (focus || (kind && isOutage({ kind }))))
    .map((one) => ({ fromUnixMs: one.beganAtUnixMs, toUnixMs: effectEndOf(one) ?? effect.toUnixMs }))
    .find((one) => periodsOverlap(one, effect));
}

/** Snaps an effect's start and end to those of its incident if they are close, so that the same times appear everywhere. */
function alignedEffect(effect: ClientEffect, incident: Period | undefined): ClientEffect {
  if (incident === undefined) return effect;
  const aligned = (period: Period): Period => {
    const toleranceMs = Math.min(SAME_TIME_MS, periodMs(incident) / 2);
    const edge = (key: keyof Period) => (Math.abs(period[key] - incident[key]) <= toleranceMs ? incident : period)[key];
    const moved = { fromUnixMs: edge('fromUnixMs'), toUnixMs: edge('toUnixMs') };
    // A brief effect at one end of a long incident keeps its own length.
    return periodMs(period) > 2 * toleranceMs || periodContains(moved, incident) ? moved : toPeriod(period);
  };
  return { ...effect, ...aligned(effect), ...(effect.impact && { impact: aligned(effect.impact) }) };
}

const NO_REPAIR = advice(
  'An injected fault caused this. The next step applies only if it happens again without an injected fault.',
);
const creditedTo = (fault: NamedCause | undefined, one: NamedCause & ReportedCause): NamedCause & ReportedCause =>
  fault ? { ...one, remark: 'caused by an injected fault', advice: joinAdvice([NO_REPAIR, one.advice]) } : one;

const WATCH_CLIENT = advice(
  'The records do not show that this did harm. If it recurs, look at what the clients send.',
  {
    kind: 'showClients',
  },
);
/** A limit hurts a client, so it is advised only for a finding that explains something. */
const withoutClientLimit = (one: NamedCause & ReportedCause): NamedCause & ReportedCause =>
  asNextStep(one.advice).remedies?.some(({ kind }) => kind === 'limitClient') ? { ...one, advice: WATCH_CLIENT } : one;

function adviceFor(
  { nodes, insteadOfStart }: IndexedIncidentFacts,
  diagnosis: Parameters<typeof adviceOnDiagnosis>[0],
) {
  const found = adviceOnDiagnosis(diagnosis, nodes);
  return insteadOfStart && found.remedies.some(({ kind }) => kind === 'startNode') ? insteadOfStart : found;
}

function withJointAdvice(
  facts: IndexedIncidentFacts,
  reasons: readonly (NamedCause & ReportedCause)[],
): (NamedCause & ReportedCause)[] {
  return reasons.map((one) => {
    if (!one.hasJointAdvice) return one;
    const { name, details } = one;
    const alike = reasons.filter(
      (other) => other.name === name && other.hasJointAdvice && other.details?.isDown === details?.isDown,
    );
    const nodes = facts.nodes.filter((node) => alike.some((other) => other.nodes.includes(node)));
    return { ...one, advice: adviceFor(facts, { name, nodes, details }) };
  });
}

/** Each occurrence of each cause in the period. */
export function findAllCauses(facts: IndexedIncidentFacts): NamedCause[] {
  return [...causeRules].flatMap(([name, cause]) => {
    const all = withOpeningFindings(facts, name, cause.find(facts, name)).map((one) => ({ ...one, name, cause }));
    const diagnosisOf = (one: Omit<NamedCause, 'advice'>) =>
      diagnose({ name, nodes: one.adviceFor ?? one.nodes, details: causeDetailsOf(facts, one) }, () =>
        all.filter((other) => overlapMs(one, other) > periodMs(one) / 2),
      );
    return all
      .filter((one) => periodsOverlap(one, facts))
      .map((one) => ({ ...one, advice: one.advice ?? adviceFor(facts, diagnosisOf(one)) }));
  });
}

/**
 * The silent nodes without a readable record that could be the cause: either their loss cost the majority, or their
 * silence began with the effect.
 */
function suspectsOf(
  facts: IndexedIncidentFacts,
  found: readonly NamedCause[],
  effect: ClientEffect | null,
): NodeIncidentFacts[] {
  const all = membersDuring(facts, effect ?? facts.asked);
  const silences = found.filter(
    ({ name, nodes }) => name === 'unheard' && nodes.some(({ problem }) => problem !== null),
  );
  const nodesIn = (some: readonly NamedCause[]) => [...new Set(some.flatMap(({ nodes }) => nodes))];
  if (2 * nodesIn(silences).length >= all.length) return nodesIn(silences);
  return nodesIn(
    silences.filter((one) => effect !== null && Math.abs(one.fromUnixMs - effect.fromUnixMs) <= SAMPLE_SKEW_MS),
  );
}

function describeUnread(nodes: readonly NodeIncidentFacts[]): string {
  if (nodes.length === 0) return '';
  return `The flight record${nodes.length > 1 ? 's' : ''} of ${formatList(nodes.map(({ name }) => name))} could not be read. `;
}

function canExplain({ cause, harm, ...one }: NamedCause, effect: ClientEffect | null): boolean {
  const affectsWrites = one.affectsWrites ?? !cause.explainsNothing;
  if (effect === null) return affectsWrites || harm !== undefined;
  return effect.cause ? harm?.text === effect.text : affectsWrites;
}

/** Marks each stop, restart or kill of a node that had already been in trouble for a while. */
function withRemediesMarked(all: readonly NamedCause[]): NamedCause[] {
  const troubles = all.filter(({ cause }) => !cause.isAct && !cause.isRoutine && !cause.explainsNothing);
  const ends = (act: NamedCause, trouble: NamedCause) =>
    (act.details?.who !== undefined || trouble.name === 'paused') &&
    trouble.nodes.some((node) => act.nodes.includes(node)) &&
    act.fromUnixMs - trouble.fromUnixMs >= ACT_DATING_MS &&
    act.fromUnixMs <= trouble.toUnixMs + SAMPLE_SKEW_MS;
  return all.map((one) =>
    one.cause.isAct && troubles.some((trouble) => ends(one, trouble)) ? { ...one, isRemedy: true } : one,
  );
}

/** The failures of nodes that began in the period, and that neither an injected fault nor an operator caused. */
export function findRealFailures(given: IncidentFacts): NamedCause[] {
  const facts = indexIncidentFacts(given, 'UTC');
  const all = withSymptomsFolded(findAllCauses(facts));
  const faultOf = faultsBehind(all);
  // A custom fault can do anything, at any time while it is active.
  const mayBeCustom = (one: Period) =>
    all.some((other) => other.fault?.kind === 'command' && mayCauseEffect(other, one));
  return all
    .filter((one) => isNodeFailure(one) && one.fromUnixMs >= facts.fromUnixMs)
    .filter((one) => !faultOf(one) && !mayBeCustom(one) && one.details?.who === undefined);
}

export function withSymptomsFolded(all: readonly NamedCause[]): NamedCause[] {
  const byName = Map.groupBy(all, ({ name }) => name);
  const covers = (source: Period, one: Period) =>
    periodContains(source, one) || overlapMs(source, one) > periodMs(one) * FULL_COVERAGE_RATIO;
  const symptoms = Map.groupBy(all, (one) =>
    underlyingSignOf(
      one,
      (name) => byName.get(name)?.filter((source) => covers(widenPeriod(source, SAMPLE_SKEW_MS), one)) ?? [],
    ),
  );
  return (symptoms.get(undefined) ?? []).map((one) => ({
    ...one,
    evidence: [...one.evidence, ...(symptoms.get(one) ?? []).flatMap(({ evidence }) => evidence.slice(0, 1))],
  }));
}

/**
 * If a cause repeats on the same nodes, keeps only its most important occurrence, with all others as evidence. The
 * repeat count covers the occurrences of equal rank, or all within `recursIn` if the effect repeats too.
 */
function withoutRepeats(
  facts: IndexedIncidentFacts,
  all: readonly NamedCause[],
  {
    rank,
    matter,
    faultOf,
    recursIn,
  }: {
    rank: (one: NamedCause) => number;
    matter: Period;
    faultOf: (one: NamedCause) => NamedCause | undefined;
    recursIn: Period | null;
  },
): (NamedCause & ReportedCause)[] {
  // Group by advice too, because different clients or kinds of refusal need different next steps.
  const stepOf = (one: NamedCause) =>
    one.cause.explainsNothing && one.nodes.length === 0 ? asNextStep(one.advice).nextStep : '';
  const groups = Map.groupBy(all, (one) =>
    [one.name, stepOf(one), (one.fault ? one : faultOf(one))?.text, ...one.nodes.map(({ nodeId }) => nodeId)].join(),
  );
  return [...groups.values()].flatMap((group) => {
    const [first, ...rest] = group.sort(
      (a, b) => rank(b) - rank(a) || overlapMs(b, matter) - overlapMs(a, matter) || periodMs(b) - periodMs(a),
    );
    if (first === undefined) return [];
    const dated = (one: NamedCause) =>
      one.evidence.slice(0, 1).map((proof) => ({ ...proof, text: `Also ${facts.when(one)}: ${proof.text}` }));
    const repeats = rest.filter(
      (one) => rank(one) === rank(first) || (recursIn && periodsOverlap(one, recursIn)),
    ).length;
    return { ...first, repeats, evidence: [...first.evidence, ...rest.flatMap(dated)] };
  });
}

function findingOf(facts: IndexedIncidentFacts, one: NamedCause & ReportedCause, explains: boolean): CauseFinding {
  const { nextStep, remedies } = asNextStep(one.advice);
  return {
    cause: one.name,
    title: one.cause.title,
    text: causeClauseOf(facts, one),
    ...toPeriod(one),
    nodeIds: one.nodes.map(({ nodeId }) => nodeId),
    hostIds: [...new Set(one.nodes.map(({ hostId }) => hostId))],
    evidence: one.evidence.slice(0, MAX_EVIDENCE),
    explains,
    nextStep,
    remedies: remedies?.map((remedy) => ({ cluster: facts.clusterName, ...remedy })),
  };
}

/**
 * Merges a burst of load into the finding of full buffers that followed it: a client that does not read its responses
 * looks like a burst until its buffers are full. The merged finding explains only what the burst would have explained.
 */
function withBurstsFolded(all: readonly NamedCause[], effect: Period | null): NamedCause[] {
  const holders = all.filter(({ details }) => details?.demand?.resource === 'bufferedBytes');
  const holderOf = (one: NamedCause) => {
    const reach = widenPeriod(one, SAMPLE_SKEW_MS);
    if (one.name !== 'clientsLoad' || (effect !== null && !periodContains(reach, effect))) return undefined;
    return holders.find(
      (held) =>
        periodsOverlap(held, reach) &&
        one.fromUnixMs - held.fromUnixMs < STILL_FULL_MS &&
        held.toUnixMs - one.toUnixMs >= STILL_FULL_MS &&
        (effect === null || periodsOverlap(held, effect)) &&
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
    return { ...one, affectsWrites: true, evidence: [...one.evidence, ...onset] };
  });
}
