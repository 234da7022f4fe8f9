/** Evaluates every registered cause for a period, and combines the results into one explanation. */
import type { Explanation, Facts, Finding } from '../../../contract/causes.ts';
import type { Period } from '../../../contract/period.ts';
import { remediesOf } from '../../status/advice.ts';
import type { Cause, Found } from './cause.ts';
import { effectOf, leadership } from './effect.ts';
import { type IndexedFacts, indexFacts } from './facts.ts';
import { contains, gapsIn, lengthOf, overlap, periodOf, sharedMs, widened } from './periods.ts';
import { causes } from './registry.ts';

/** Samples of different nodes do not end at the same moment, and an effect outlasts its cause. */
const NEAR_MS = 2000;
/** A record lags by a second or two, and its first sample takes as long. */
const LAG_MS = 3000;
const CAUSES_IN_SENTENCE = 3;
const MOST_EVIDENCE = 12;

type Named = Found & { readonly name: string; readonly cause: Cause };

/** `timeZone` is for the times in sentences; default: that of this process. */
export function explain(facts: Facts, timeZone?: string): Explanation {
  const indexed = indexFacts(facts, timeZone);
  const effect = effectOf(indexed);
  const all = Object.entries(causes).flatMap(([name, cause]) =>
    cause
      .find(indexed)
      .filter((one) => overlap(one, indexed))
      .map((one) => ({ ...one, name, cause })),
  );
  const matter = effect ?? indexed.focus ?? indexed;
  const explains = (one: Named) => !one.cause.explainsNothing && overlap(widened(one, NEAR_MS), matter);
  const found = withoutRepeats(indexed, withSymptomsFolded(all), { explains, matter }).sort(
    (a, b) => Number(explains(b)) - Number(explains(a)),
  );
  const gaps = [...gapsOf(indexed), ...departed(indexed)];
  const others = Object.entries(causes)
    .filter(([name]) => indexed.samples.length > 0 && !all.some((one) => one.name === name))
    .map(([cause, rule]) => ({ cause, title: rule.title, text: rule.against(indexed) }));
  const reasons = found.filter(explains);
  const isOpen = reasons.length === 0 && (effect !== null || gaps.length > 0 || indexed.samples.length === 0);
  const reserve = gaps.length > 0 ? ['Causes are ruled out only for the records that could be read.'] : [];
  return {
    clusterId: facts.clusterId,
    ...periodOf(facts),
    verdict: isOpen ? 'unknown' : found.length > 0 ? 'explained' : 'quiet',
    sentence: isOpen ? admission(indexed, effect, found) : sentenceOf(indexed, effect, { found, reasons }),
    effect: effect && { ...effect, text: `${effect.text}.` },
    causes: found.map(findingOf),
    ruledOut: others.flatMap(({ text, ...other }) => (text === null ? [] : { ...other, text })),
    ...remediesOf(indexed.nodes),
    notKnown: [
      ...gaps,
      ...reserve,
      ...others.flatMap(({ title, text }) =>
        text === null ? `${title}: the records have no data to confirm or rule it out.` : [],
      ),
    ],
  };
}

function withSymptomsFolded(all: readonly Named[]): Named[] {
  const byName = Map.groupBy(all, ({ name }) => name);
  const isAtSamePlace = (source: Named, one: Named) =>
    source.nodes.length === 0 || source.nodes.some((node) => one.nodes.includes(node));
  const sourceOf = (one: Named) =>
    one.symptomOf
      ?.flatMap((name) => byName.get(name) ?? [])
      .find((source) => contains(widened(source, NEAR_MS), one) && isAtSamePlace(source, one));
  const symptoms = Map.groupBy(all, sourceOf);
  return (symptoms.get(undefined) ?? []).map((one) => ({
    ...one,
    evidence: [...one.evidence, ...(symptoms.get(one) ?? []).flatMap(({ evidence }) => evidence.slice(0, 1))],
  }));
}

/** If a cause repeats on the same nodes, keeps only the occurrence that matters most. */
function withoutRepeats(
  indexed: IndexedFacts,
  all: readonly Named[],
  { explains, matter }: { explains: (one: Named) => boolean; matter: Period },
): Named[] {
  const groups = Map.groupBy(all, ({ name, nodes }) => [name, ...nodes.map(({ nodeId }) => nodeId)].join());
  return [...groups.values()].flatMap((group) => {
    const [first, ...rest] = group.sort(
      (a, b) =>
        Number(explains(b)) - Number(explains(a)) ||
        sharedMs(b, matter) - sharedMs(a, matter) ||
        lengthOf(b) - lengthOf(a),
    );
    if (first === undefined || rest.length === 0) return group;
    const dated = (one: Named) =>
      one.evidence.slice(0, 1).map((proof) => {
        const when = indexed.when(one);
        return proof.text.includes(when) ? proof : { ...proof, text: `Also ${when}: ${proof.text}` };
      });
    const evidence = [...first.evidence, ...rest.flatMap(dated)];
    return { ...first, text: `${first.text} (and ${rest.length} more like it)`, evidence };
  });
}

/** The records of the others still name a member that was removed since. */
function departed({ nodes, samples }: IndexedFacts): string[] {
  const named = new Set(samples.flatMap(({ peers }) => peers.map(({ memberSlot }) => memberSlot)));
  for (const { memberSlot } of nodes) named.delete(memberSlot);
  return [...named].map((slot) => `Member ${slot} has since been removed, along with its record.`);
}

function gapsOf(indexed: IndexedFacts): string[] {
  return indexed.nodes.flatMap((node) => {
    if (node.problem !== null) return `The record of ${node.name} could not be read. ${node.problem}`;
    const past = { fromUnixMs: indexed.fromUnixMs, toUnixMs: Math.min(indexed.toUnixMs, node.readAtUnixMs) };
    // Up to one sample is missing where the ten-second samples end and the one-second samples begin.
    const covered = node.samples.map((sample) => ({
      ...periodOf(sample),
      toUnixMs: sample.toUnixMs + Math.min(sample.spanMs, 10_000),
    }));
    const gaps = gapsIn(past, [...covered, ...node.absences]).filter((gap) => lengthOf(gap) > LAG_MS);
    const [longest] = gaps.sort((a, b) => lengthOf(b) - lengthOf(a));
    const more = gaps.length > 1 ? `, and ${gaps.length - 1} shorter ${gaps.length === 2 ? 'gap' : 'gaps'}` : '';
    return longest ? `${node.name} has no record ${indexed.when(longest)}${more}.` : [];
  });
}

type Effect = (Period & { readonly text: string }) | null;

/** `reasons`: those of `found` that account for the effect. */
function sentenceOf(
  indexed: IndexedFacts,
  effect: Effect,
  { found, reasons }: Record<'found' | 'reasons', readonly Named[]>,
): string {
  if (found.length === 0) return `The records show nothing unusual ${indexed.when(indexed)}.`;
  if (effect === null && indexed.samples.length === 0)
    return `It is unknown whether writes were affected, but ${clausesOf(found)}.`;
  if (effect === null) {
    const { focus } = indexed;
    const told = focus !== null && reasons.length > 0 ? reasons : found;
    return `No node recorded slow or failed writes${focus === null ? '' : ` ${indexed.when(focus)}`}, but ${clausesOf(told)}.`;
  }
  const troubled = new Set(reasons.flatMap(({ nodes }) => (nodes.length === 1 ? nodes : [])));
  const led = leadership(indexed, effect, troubled);
  const rest = found.filter((one) => !reasons.includes(one) && overlap(widened(one, NEAR_MS), effect));
  const clauses = [clausesOf(reasons), led ?? [], rest.length > 0 ? `also, ${clausesOf(rest)}` : []];
  return `${effect.text}: ${clauses.flat().join('; ')}.`;
}

function admission(indexed: IndexedFacts, effect: Effect, found: readonly Named[]): string {
  const seen = found.length > 0 ? `; the records show only that ${clausesOf(found)}` : '';
  if (effect !== null) return `${effect.text}, and the cause is not known${seen}.`;
  if (indexed.samples.length === 0)
    return `What happened ${indexed.when(indexed)} is not known: no record of that time could be read.`;
  return `What happened ${indexed.when(indexed)} is only partly known${seen || '; the records that exist show nothing unusual'}.`;
}

function clausesOf(found: readonly Named[]): string {
  const more = found.length - CAUSES_IN_SENTENCE;
  return [
    ...found.slice(0, CAUSES_IN_SENTENCE).map(({ text }) => text),
    ...(more > 0 ? [`${more} more in the list of causes`] : []),
  ].join('; ');
}

function findingOf(one: Named): Finding {
  return {
    cause: one.name,
    title: one.cause.title,
    text: one.text,
    ...periodOf(one),
    nodeIds: one.nodes.map(({ nodeId }) => nodeId),
    hostIds: [...new Set(one.nodes.map(({ hostId }) => hostId))],
    evidence: one.evidence.slice(0, MOST_EVIDENCE),
  };
}
