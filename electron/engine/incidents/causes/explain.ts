/** Evaluates every registered cause for a period, and combines the results into one explanation. */
import { isCoarse } from '../../../../cluster-node/shared/contract/calls/recording.ts';
import { listed } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { adviceOn, diagnose, sourceOf } from '../../../../cluster-node/shared/judgement/causes/diagnosis.ts';
import type { Explanation, Facts, Finding } from '../../../contract/causes.ts';
import type { Period } from '../../../contract/period.ts';
import { contains, episodesOf, lengthOf, overlap, periodOf, sharedMs, widened } from '../../../shared/periods.ts';
import { advice, asNextStep, joined, remediesOf } from '../../state/failures/pure/advice.ts';
import type { Named } from './cause.ts';
import { rivalOf, shiftsIn } from './changes.ts';
import { isConsequence, provesBite } from './consequences.ts';
import { beginsWith, COVERED_RATIO, coverageOf } from './coverage.ts';
import { type Effect, effectInWords, effectsOf } from './effect.ts';
import { hasNewTimeouts } from './experience.ts';
import { eventsOf, type IndexedFacts, indexFacts, type NodeFacts, wasAway } from './facts.ts';
import { detailsOf } from './load-source.ts';
import { mayLeadTo, notableAmong } from './notability.ts';
import { causes } from './registry.ts';
import { reportOf } from './report.ts';
import { clauseOf, NEAR_MS, sentenceOf, type Told } from './sentence.ts';
import { isPartlyUnrecorded, missingRecords, stillToCome, whyEmpty } from './unknowns.ts';

const MOST_EVIDENCE = 12;
const MAX_OTHER_EFFECTS = 2;
/** The holdings of a client that does read can outlast its load by two recording intervals of five seconds. */
const STILL_FULL_MS = 12_000;

interface ClosedIncident extends Period {
  /** If it is a series of crashes, what happened between them is not its effect. */
  readonly crashes?: readonly Period[] | undefined;
}

/** An incident and its effect are measured differently, so their ends can differ by this much. */
const SAME_TIME_MS = 4000;

/**
 * `timeZone` is for the times in sentences; default: that of this process. `incident`: the times of the closed incident
 * that is explained, which the explanation then repeats.
 */
export function explain(given: Facts, timeZone?: string, incident?: ClosedIncident): Explanation {
  const indexed = indexFacts(given, timeZone);
  const asked = { clusterId: given.clusterId, ...periodOf(given) };
  const empty = whyEmpty(indexed);
  if (empty !== null)
    return { ...asked, verdict: 'unknown', sentence: empty, effect: null, causes: [], ruledOut: [], notKnown: [] };
  const all = findAll(indexed);
  const sources = withSymptomsFolded(all);
  const facts = incident ? indexed : refocused(indexed, sources);
  const isOfIncident = (one: Effect) =>
    incident?.crashes?.some((crash) => overlap(one, widened(crash, NEAR_MS))) ?? true;
  const notable = incident
    ? { effects: effectsOf(facts, sources, isOfIncident), findings: sources }
    : notableAmong(facts, sources);
  const [effect = null, ...lesser] = notable.effects;
  const shifts = shiftsIn(facts, effect);
  const notableByName = Map.groupBy(notable.findings, ({ name }) => name);
  const isOrdinary = (one: Named) => !notableByName.get(one.name)?.some((other) => overlap(other, one));
  const distinct = withBurstsFolded(sources, effect);
  const matter = effect ?? facts.asked;
  const isTimely = (one: Named) => mayLeadTo(one, matter) && !isOrdinary(one);
  const suspects = suspectsOf(facts, distinct.filter(isTimely), effect);
  // What nodes that kept running have suffered meanwhile may be a mere consequence.
  const isBystander = ({ nodes }: Named) =>
    suspects.length > 0 && nodes.length > 0 && !nodes.some((node) => suspects.includes(node) || wasAway(node, matter));
  const {
    explains: isCandidate,
    faultOf,
    isIdle,
  } = withFaults(distinct, matter, (one) => isTimely(one) && canExplain(one, effect) && !isBystander(one));
  const coverage = coverageOf(facts, effect, distinct.filter(isCandidate));
  // Without an effect, a routine event is worth naming only if nothing else happened.
  const hasUnusual = distinct.some((one) => isTimely(one) && !one.cause.isRoutine);
  const isIncidental = ({ cause }: Named) => cause.isRoutine && effect === null && hasUnusual;
  const fits = (one: Named) => isCandidate(one) && !isIncidental(one) && coverage.accountsFor(one);
  const rival = rivalOf(
    shifts,
    distinct.filter(fits),
    [...distinct, ...all].filter((one) => canExplain(one, null)),
  );
  const explains = (one: Named) => rival === undefined && fits(one);
  const found = withoutRepeats(facts, distinct, {
    rank: (one) => Number(!isOrdinary(one)) + Number(isTimely(one)) + Number(explains(one)),
    matter,
    faultOf,
    recursIn: effect?.again ? facts.asked : null,
  });
  const reasons = coverage.mainFirst(found.filter(explains), isIdle);
  const beside = found.filter(
    (one) => isTimely(one) && !explains(one) && !isBystander(one) && !isIncidental(one) && !faultOf(one),
  );
  const guilty = distinct.filter((one) => one.fault && explains(one));
  const consequences = found.filter((one) => guilty.some((fault) => isConsequence(one, fault)));
  const missing = missingRecords(facts);
  const isOpen =
    reasons.length === 0 &&
    (effect !== null ||
      hasNewTimeouts(facts) ||
      rival !== undefined ||
      missing.length > 0 ||
      facts.samples.length === 0);
  const [troubled] = episodesOf(reasons, Number.POSITIVE_INFINITY);
  const { ruledOut, doubts } = considered(facts, all, effect ?? troubled ?? matter);
  const shown = effect && incident && isSameTime(effect, incident) ? { ...effect, ...periodOf(incident) } : effect;
  return {
    ...asked,
    verdict: isOpen ? 'unknown' : reasons.length + beside.length > 0 ? 'explained' : 'quiet',
    sentence: `${sayUnread(suspects)}${sentenceOf(facts, { effect: shown, reasons, beside, isOpen })}`,
    report: reportOf(facts, {
      effect: shown,
      otherEffects: effect ? beyond(effect, lesser) : [],
      notable,
      shifts,
      incident,
      reasons: effect === null ? [...reasons, ...beside] : reasons,
      exits: distinct.filter(
        ({ strength, name, ...period }) =>
          strength?.isDown && name === reasons[0]?.name && overlap(period, facts.focus ?? matter),
      ),
      consequences,
      isOpen,
    }),
    effect: shown && { ...periodOf(shown), link: shown.link, text: `${effectInWords(facts, shown)}.` },
    causes: [...withJointAdvice(facts, reasons), ...found.filter((one) => !explains(one))].map((one) => ({
      ...findingOf(facts, consequences.includes(one) ? one : creditedTo(faultOf(one), one), explains(one)),
      ...(consequences.includes(one) && { isConsequence: true }),
      ...(isOrdinary(one) && ordinaryFields(facts, one)),
    })),
    ruledOut,
    ...remediesOf(
      facts.nodes.map(({ name, remedies = [] }) => ({
        remedies: remedies.map((remedy) => ({ cluster: facts.clusterName, node: name, ...remedy })),
      })),
    ),
    notKnown: [
      ...(rival ? [`No cause accounts for the change in "${rival.signal.label}" on ${rival.node.name}.`] : []),
      ...coverage.notKnown,
      ...stillToCome(facts),
      ...missing,
      ...(missing.length > 0 && doubts.length === 0
        ? ['Causes are ruled out only for the recorded part of the period.']
        : []),
      ...doubts,
    ],
  };
}

/** Many problems of clients open no incident. A short incident that falls within the period must not hide them. */
function refocused(facts: IndexedFacts, found: readonly Named[]): IndexedFacts {
  const isHidden = (one: Named) => one.harm && sharedMs(one, facts) > 2 * lengthOf(facts.asked);
  return !facts.goesOn(facts.asked) && found.some(isHidden) ? { ...facts, focus: null, asked: periodOf(facts) } : facts;
}

const ordinaryFields = (facts: IndexedFacts, one: Named & Told) => ({
  isOrdinary: true,
  text: `${clauseOf(facts, one)}${one.cause.isRoutine ? '' : ', which is within normal variation'}`,
});

/** The worst effects that the main effect does not cover. */
function beyond(main: Effect, lesser: readonly Effect[]): Effect[] {
  const shown = [main];
  for (const one of lesser) {
    const isNew = shown.every((other) => other.text !== one.text && !contains(widened(other, SAME_TIME_MS), one));
    if (isNew && !one.isSlowness && shown.length <= MAX_OTHER_EFFECTS) shown.push(one);
  }
  return shown.slice(1);
}

const isSameTime = (a: Period, b: Period) =>
  Math.max(Math.abs(a.fromUnixMs - b.fromUnixMs), Math.abs(a.toUnixMs - b.toUnixMs)) <=
  Math.min(SAME_TIME_MS, lengthOf(b) / 2);

/** A fault explains what its consequences would. Beside a fault that lasts throughout, a short hindrance explains nothing. */
function withFaults(all: readonly Named[], matter: Period, couldExplain: (one: Named) => boolean) {
  const faults = all.filter(({ fault }) => fault !== undefined);
  const faultOf = (one: Named) => faults.find((fault) => isConsequence(one, fault));
  const biting = faults.filter((fault) => all.some((one) => provesBite(one, fault) && couldExplain(one)));
  const hasPlainCause =
    biting.length > 0 ||
    all.some((one) => couldExplain(one) && (one.strength?.isDown || one.harm || one.name === 'paused'));
  const isCovered = biting.some(
    (fault) => beginsWith(fault, matter) && sharedMs(fault, matter) > lengthOf(matter) * COVERED_RATIO,
  );
  const isSlight = (one: Named) => isCovered && !one.strength?.isDown && sharedMs(one, matter) < lengthOf(matter) / 2;
  return {
    faultOf,
    /** It is a fault of which the records show no consequence, while they show one of another cause. */
    isIdle: (one: Named) =>
      one.fault !== undefined && !biting.some(({ fault }) => fault === one.fault) && hasPlainCause,
    explains: (one: Named) =>
      biting.some(({ fault }) => fault === one.fault) || (couldExplain(one) && !faultOf(one) && !isSlight(one)),
  };
}

const NO_REPAIR = advice(
  'An injected fault caused this. The next step applies only if it happens again without an injected fault.',
);
const creditedTo = (fault: Named | undefined, one: Named & Told): Named & Told =>
  fault ? { ...one, remark: 'caused by an injected fault', advice: joined([NO_REPAIR, one.advice]) } : one;

function withJointAdvice(facts: IndexedFacts, reasons: readonly (Named & Told)[]): (Named & Told)[] {
  return reasons.map((one) => {
    if (!one.hasJointAdvice) return one;
    const { name, details } = one;
    const alike = reasons.filter((other) => other.name === name && other.hasJointAdvice);
    const nodes = facts.nodes.filter((node) => alike.some((other) => other.nodes.includes(node)));
    return { ...one, advice: adviceOn({ name, nodes, details }, facts.nodes) };
  });
}

/** Each occurrence of each cause in the period. */
export function findAll(facts: IndexedFacts): Named[] {
  return [...causes].flatMap(([name, cause]) => {
    const all = cause.find(facts, name).map((one) => ({ ...one, name, cause }));
    const diagnosisOf = (one: Omit<Named, 'advice'>) =>
      diagnose({ name, nodes: one.adviceFor ?? one.nodes, details: detailsOf(facts, one) }, () =>
        all.filter((other) => sharedMs(one, other) > lengthOf(one) / 2),
      );
    return all
      .filter((one) => overlap(one, facts))
      .map((one) => ({ ...one, advice: one.advice ?? adviceOn(diagnosisOf(one), facts.nodes) }));
  });
}

/** The nodes without a readable record whose silence could be the cause: they took the majority, or it began with the effect. */
function suspectsOf({ nodes: all }: IndexedFacts, found: readonly Named[], effect: Effect | null): NodeFacts[] {
  const silences = found.filter(
    ({ name, nodes }) => name === 'unheard' && nodes.some(({ problem }) => problem !== null),
  );
  const nodesIn = (some: readonly Named[]) => [...new Set(some.flatMap(({ nodes }) => nodes))];
  if (2 * nodesIn(silences).length >= all.length) return nodesIn(silences);
  return nodesIn(silences.filter((one) => effect !== null && Math.abs(one.fromUnixMs - effect.fromUnixMs) <= NEAR_MS));
}

function sayUnread(nodes: readonly NodeFacts[]): string {
  if (nodes.length === 0) return '';
  return `The flight record${nodes.length > 1 ? 's' : ''} of ${listed(nodes.map(({ name }) => name))} could not be read. `;
}

function canExplain({ cause, harm, includesLoad }: Named, effect: Effect | null): boolean {
  const affectsWrites = includesLoad ?? !cause.explainsNothing;
  if (effect === null) return affectsWrites || harm !== undefined;
  return effect.isHarm ? harm?.text === effect.text : affectsWrites;
}

export function withSymptomsFolded(all: readonly Named[]): Named[] {
  const byName = Map.groupBy(all, ({ name }) => name);
  const covers = (source: Period, one: Period) =>
    contains(source, one) || sharedMs(source, one) > lengthOf(one) * COVERED_RATIO;
  const symptoms = Map.groupBy(all, (one) =>
    sourceOf(one, (name) => byName.get(name)?.filter((source) => covers(widened(source, NEAR_MS), one)) ?? []),
  );
  return (symptoms.get(undefined) ?? []).map((one) => ({
    ...one,
    evidence: [...one.evidence, ...(symptoms.get(one) ?? []).flatMap(({ evidence }) => evidence.slice(0, 1))],
  }));
}

/**
 * If a cause repeats on the same nodes, keeps only the occurrence that matters most. It counts the others of its rank,
 * or all within `recursIn` if the effect repeats too, and shows all as evidence.
 */
function withoutRepeats(
  facts: IndexedFacts,
  all: readonly Named[],
  {
    rank,
    matter,
    faultOf,
    recursIn,
  }: {
    rank: (one: Named) => number;
    matter: Period;
    faultOf: (one: Named) => Named | undefined;
    recursIn: Period | null;
  },
): (Named & Told)[] {
  // Two clients, or two kinds of refusal, each need their own step.
  const stepOf = (one: Named) =>
    one.cause.explainsNothing && one.nodes.length === 0 ? asNextStep(one.advice).nextStep : '';
  const groups = Map.groupBy(all, (one) =>
    [one.name, stepOf(one), (one.fault ? one : faultOf(one))?.text, ...one.nodes.map(({ nodeId }) => nodeId)].join(),
  );
  return [...groups.values()].flatMap((group) => {
    const [first, ...rest] = group.sort(
      (a, b) => rank(b) - rank(a) || sharedMs(b, matter) - sharedMs(a, matter) || lengthOf(b) - lengthOf(a),
    );
    if (first === undefined) return [];
    const dated = (one: Named) =>
      one.evidence.slice(0, 1).map((proof) => ({ ...proof, text: `Also ${facts.when(one)}: ${proof.text}` }));
    const repeats = rest.filter((one) => rank(one) === rank(first) || (recursIn && overlap(one, recursIn))).length;
    return { ...first, repeats, evidence: [...first.evidence, ...rest.flatMap(dated)] };
  });
}

function findingOf(facts: IndexedFacts, one: Named & Told, explains: boolean): Finding {
  const { nextStep, remedies } = asNextStep(one.advice);
  return {
    cause: one.name,
    title: one.cause.title,
    text: clauseOf(facts, one),
    ...periodOf(one),
    nodeIds: one.nodes.map(({ nodeId }) => nodeId),
    hostIds: [...new Set(one.nodes.map(({ hostId }) => hostId))],
    evidence: one.evidence.slice(0, MOST_EVIDENCE),
    explains,
    nextStep,
    remedies: remedies?.map((remedy) => ({ cluster: facts.clusterName, ...remedy })),
  };
}

/**
 * A client that does not read its responses looks like a short burst of load, until its buffers are full.
 * Full buffers replace the burst that filled them. They explain only an effect that the burst would have explained.
 */
function withBurstsFolded(all: readonly Named[], effect: Period | null): Named[] {
  const holders = all.filter(({ details }) => details?.demand?.resource === 'bufferedBytes');
  const holderOf = (one: Named) => {
    const reach = widened(one, NEAR_MS);
    if (one.name !== 'clientsLoad' || (effect !== null && !contains(reach, effect))) return undefined;
    return holders.find(
      (held) =>
        overlap(held, reach) &&
        one.fromUnixMs - held.fromUnixMs < STILL_FULL_MS &&
        held.toUnixMs - one.toUnixMs >= STILL_FULL_MS &&
        (effect === null || overlap(held, effect)) &&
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
    return { ...one, includesLoad: true, evidence: [...one.evidence, ...onset] };
  });
}

/**
 * Sorts the causes that were not found into those that a measurement rules out, and those that remain possible.
 * `period`: the time that matters.
 */
function considered(facts: IndexedFacts, found: readonly Named[], period: Period) {
  const hasLostLines = facts.nodes.some((node) =>
    eventsOf(node, 'recordLost').some((one) => one.atUnixMs >= period.fromUnixMs),
  );
  const ruledOut: Explanation['ruledOut'] = [];
  if (hasLostLines || isPartlyUnrecorded(facts, period))
    return { ruledOut, doubts: ['Causes are ruled out only if every node has a flight record for the period.'] };
  const hasCoarseSamples = facts.samples.some((sample) => isCoarse(sample) && overlap(sample, period));
  const open: { title: string; sign: string | null }[] = [];
  for (const [cause, rule] of causes) {
    if (found.some(({ name }) => name === cause) || rule.isFoundAsAnother?.(facts)) continue;
    const sign = rule.sign?.(facts, cause) ?? null;
    const text = sign !== null || (rule.needsFineSamples && hasCoarseSamples) ? null : rule.against(facts);
    if (text === null) open.push({ title: `"${rule.title}"`, sign });
    else ruledOut.push({ cause, title: rule.title, text });
  }
  const doubts = [...Map.groupBy(open, ({ sign }) => sign)]
    .sort(([a], [b]) => Number(a === null) - Number(b === null))
    .map(([sign, same]) => {
      const titles = listed(same.map(({ title }) => title));
      return sign === null
        ? `Not measured, and so not ruled out: ${titles}.`
        : `${titles} cannot be excluded: ${sign}.`;
    });
  return { ruledOut, doubts };
}
