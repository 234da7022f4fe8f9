/**
 * Decides what a recovery keeps and what it drops. Pure.
 *
 * The rule: a recovery keeps every value on every source that it reads, unless another value provably won that slot.
 * Whatever else it does not keep is *dropped*, and the operator must accept that loss.
 *
 * A value has lost to a chosen value, to a higher ballot in its slot, to a later leader's barrier, or to a
 * later generation that has served. An accepted value does not prove that its generation has served.
 *
 * Logs of different generations cannot be merged, so after an interrupted recovery each generation since the last one
 * that has served is a candidate. A seed counts as holding the values that it was built from, which its origin lists.
 * test/long/model/recovery.pml models this.
 */
import type { Configuration } from '../../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { parseGenerationId } from '../../../../../../cluster-node/shared/contract/cluster/generation.ts';
import type { SalvageSurvey, SlotRange } from '../../../../../../cluster-node/shared/contract/cluster/salvage.ts';
import type { SeedOrigin } from '../../../../state/store/records.ts';
import { type ServedState, servedState } from '../../../../state/store/pure/reseed-states.ts';
import { clipRanges, planSalvage, type SalvagedDisk, type SalvagePlan } from '../../data-folders/pure/salvage-plan.ts';
import { type HeldValues, valuesNotIn, valuesOfPlan, valuesOfSurvey } from './held-values.ts';

/** A disk, a node's memory, a seed, or a copy that an interrupted recovery has staged. */
export interface RecoverySource extends SalvagedDisk {
  readonly survey: SalvagedDisk['survey'] & Pick<SalvageSurvey, 'generationId'>;
}

export interface KnownGeneration {
  readonly id: string;
  readonly number: number;
  readonly seed: { readonly slot: number };
  /** A recovery never goes back behind a restore, because the operator has chosen that data. */
  readonly isRestore: boolean;
  /** According to the store and the nodes' samples. The sources may prove it too. */
  readonly hasServed: boolean;
  /** Without it, the seed's slots count as the generation's own values. */
  readonly origin?: SeedOrigin | undefined;
  /** A host has data of this generation that cannot be read yet. */
  readonly isUnread?: boolean;
}

export interface RecoveryQuestion<Source> {
  /** Oldest first. The first one has served, and the last one is the current generation. */
  readonly generations: readonly KnownGeneration[];
  readonly sources: readonly Source[];
  /** What earlier attempts have read, according to the record. */
  readonly copied?: readonly SeedOrigin[];
  /** The configuration that the current generation began with. */
  readonly first: Configuration;
  /** Member slots whose disks are excluded if logs diverge and no version has a majority. */
  readonly without: readonly number[];
}

export interface DroppedValues<Source> {
  /** An origin: no source has these values any more. */
  readonly source: Source | SeedOrigin;
  readonly slots: readonly SlotRange[];
  readonly why: 'behindGap' | 'divergentLog' | 'otherGeneration' | 'onNoSource';
}

export interface RecoveryDecision<Source> {
  /** The generation whose log is recovered, and the sources of that log. */
  readonly generation: number;
  readonly disks: readonly Source[];
  readonly plan: SalvagePlan<Source>;
  /** What the new seed will hold. */
  readonly origin: SeedOrigin;
  readonly dropped: readonly DroppedValues<Source>[];
  /** Nothing is left of what was last restored, or written to the newest generation that has served. */
  readonly losesAll: boolean;
  /** Whether the current generation has served. */
  readonly served: ServedState;
}

interface Candidate<Source> extends KnownGeneration {
  readonly served: ServedState;
  readonly disks: readonly Source[];
  readonly plan: SalvagePlan<Source>;
}

export function decideRecovery<Source extends RecoverySource>(
  question: RecoveryQuestion<Source>,
): RecoveryDecision<Source> {
  const all = question.generations.map((generation) => candidateOf(generation, question));
  const current = all.at(-1) as Candidate<Source>;
  const hasData = ({ plan, isUnread }: Candidate<Source>) => plan.upTo > 0 || isUnread === true;
  const newestWithData = all.findLastIndex(hasData);
  // A generation that has served supersedes the earlier ones, unless nothing is left of it and its successors.
  const open = all.slice(all.findLastIndex(({ served }, at) => at === 0 || (served === 'yes' && at <= newestWithData)));
  const restoredAt = open.findLastIndex(({ isRestore }) => isRestore);
  const sinceRestore = open.slice(Math.max(0, restoredAt)).filter(hasData);
  const candidates = sinceRestore.length > 0 ? sinceRestore : open.filter(hasData);
  const comparison = { ...question, all, oldest: open[0]?.number ?? 1 };
  const droppedBy = (kept: Candidate<Source>, hasSeed = true) => droppedValues(kept, { ...comparison, hasSeed });

  // The sort is stable. Among equals the oldest generation wins, because only its disks can date the loss.
  const [best = { kept: current, dropped: droppedBy(current, false) }] = candidates
    .map((kept) => ({ kept, dropped: droppedBy(kept) }))
    .toSorted(
      (a, b) => Math.sign(a.dropped.length) - Math.sign(b.dropped.length) || b.kept.plan.upTo - a.kept.plan.upTo,
    );
  const { id, number, disks, plan, seed, served, isUnread } = best.kept;
  const wanted = all.findLast((one) => one.served === 'yes' || one.isRestore)?.number ?? 1;
  const hasNoWrites = plan.upTo <= (number > 1 && served === 'yes' ? seed.slot : 0) && !isUnread;
  return {
    generation: number,
    disks,
    // Only the current generation's quorum is known, and it says nothing about what an unused seed lacks.
    plan: { ...plan, isComplete: plan.isComplete && best.kept === current && served === 'yes' },
    origin: { generationId: id, values: valuesOfPlan(plan) },
    dropped: [...best.dropped, ...valuesOnNoSource(comparison)],
    losesAll: number < wanted || hasNoWrites,
    served: current.served,
  };
}

function candidateOf<Source extends RecoverySource>(
  generation: KnownGeneration,
  { sources, first, without }: RecoveryQuestion<Source>,
): Candidate<Source> {
  const disks = sources.filter(({ survey }) => survey.generationId === generation.id);
  return {
    ...generation,
    disks,
    served: servedState(
      generation,
      disks.map(({ survey }) => survey),
    ),
    plan: planSalvage(disks, first, { without, seedSlot: generation.seed.slot }),
  };
}

interface Comparison<Source> extends RecoveryQuestion<Source> {
  readonly all: readonly Candidate<Source>[];
  /** The number of the oldest generation that none has superseded. */
  readonly oldest: number;
}

/** `hasSeed` is false if no source has the kept generation's seed, so that its log is empty. */
function droppedValues<Source extends RecoverySource>(
  kept: Candidate<Source>,
  { sources, all, oldest, hasSeed }: Comparison<Source> & { readonly hasSeed: boolean },
): DroppedValues<Source>[] {
  const isDivergent = (source: Source) => all.some(({ plan }) => plan.unused.some(({ disk }) => disk === source));
  const inSeed = hasSeed ? inheritedValues(kept.id, all) : [];
  const accountedFor = [...inSeed, ...inGeneration(kept.id, valuesOfPlan(kept.plan), all), ...all.flatMap(leftovers)];
  return sources.flatMap((source): DroppedValues<Source>[] => {
    const { generationId } = source.survey;
    if (generationId !== null && parseGenerationId(generationId).number < oldest) return [];
    // Equal slots and ballots prove nothing about a log that differs.
    const proof = accountedFor.filter((one) => !isDivergent(source) || one.generationId !== generationId);
    const slots = valuesNotIn(valuesOn(source, all), proof);
    const logEnd = all.find(({ id }) => id === generationId)?.plan.upTo ?? Infinity;
    const isBehindGap = slots.some(({ upTo }) => upTo > logEnd);
    const why = isDivergent(source) ? 'divergentLog' : isBehindGap ? 'behindGap' : 'otherGeneration';
    return slots.length === 0 ? [] : [{ source, slots, why }];
  });
}

/** Whichever generation is kept, it lacks these. A value that some source has is kept, or dropped with that source. */
function valuesOnNoSource<Source extends RecoverySource>(comparison: Comparison<Source>): DroppedValues<Source>[] {
  const { copied = [], sources, all, oldest } = comparison;
  const found = [...sources.flatMap((source) => valuesOn(source, all)), ...all.flatMap(leftovers)];
  return copied.flatMap((source) => {
    if (!all.some(({ id, number }) => id === source.generationId && number >= oldest)) return [];
    const held = inGeneration(source.generationId, source.values, all);
    const slots = valuesNotIn(held, found);
    // Repeated attempts have copied the same values.
    found.push(...held);
    return slots.length === 0 ? [] : { source, slots, why: 'onNoSource' as const };
  });
}

function valuesOn({ survey }: RecoverySource, all: readonly KnownGeneration[]): HeldValues[] {
  const inSeed = survey.snapshot === null ? [] : inheritedValues(survey.generationId, all);
  return [...inGeneration(survey.generationId, valuesOfSurvey(survey), all), ...inSeed];
}

/** Leaves out the slots of the generation's seed, if its origin accounts for them. */
function inGeneration(
  generationId: string | null,
  values: SeedOrigin['values'],
  all: readonly KnownGeneration[],
): HeldValues[] {
  const generation = all.find(({ id }) => id === generationId);
  const own = { from: generation?.origin ? generation.seed.slot + 1 : 1, upTo: Infinity };
  return clipRanges(values, [own]).map((one) => ({ ...one, generationId }));
}

/** The values of earlier generations that are in this generation's seed. */
function inheritedValues(generationId: string | null, all: readonly KnownGeneration[]): HeldValues[] {
  const at = all.findIndex(({ id }) => id === generationId);
  const [origin, earlier] = [all[at]?.origin, all.slice(0, at)];
  if (origin === undefined || origin.values.length === 0) return [];
  return [
    ...inGeneration(origin.generationId, origin.values, earlier),
    ...inheritedValues(origin.generationId, earlier),
  ];
}

/** The proposals that a barrier shows to be a deposed leader's, which were never chosen. */
function leftovers({ id, plan }: Candidate<RecoverySource>): HeldValues[] {
  return [...plan.takes.keys()]
    .flatMap(({ survey }) => survey.barriers ?? [])
    .map(({ slot, ballot }) => ({ generationId: id, from: slot + 1, upTo: Infinity, ballot: ballot - 1 }));
}
