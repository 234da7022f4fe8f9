/**
 * Gives `decideRecovery` every small history, with every subset of the sources, and carries out its plans on the true
 * values. The checks compare values by name, and use neither ballots nor origins.
 */
import { describe, expect, it } from 'vitest';
import { firstConfiguration } from '../../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import type { SlotRange } from '../../../../../../cluster-node/shared/contract/cluster/salvage.ts';
import { decideRecovery, type KnownGeneration, type RecoveryDecision } from './decision.ts';
import {
  type Contents,
  combinations,
  FIRST_GENERATION,
  type HistoryBounds,
  historiesWithin,
  surveyed,
  type TrueSource,
  upTo,
  type Value,
  withDamage,
} from './histories-under-test.ts';

interface Bounds extends HistoryBounds {
  /** Recoveries that have begun a generation before the last run. */
  readonly interruptions: number;
  /** A later generation may accept a write, choose it, and be stored as served. */
  readonly laterWrites?: true;
  /** A recovery may leave a seed as 0.7.0 does, with no origin and no copy. */
  readonly noOrigins?: true;
}

const SEARCHES: Record<string, Bounds> = {
  'two leaders and damage': { slots: 3, nodes: 2, deposed: true, damage: true, snapshots: true, interruptions: 0 },
  'three disks and damage': { slots: 2, nodes: 3, deposed: true, damage: true, interruptions: 0 },
  'two leaders and an interruption': { slots: 2, nodes: 2, deposed: true, interruptions: 1 },
  'damage and an interruption': { slots: 2, nodes: 2, damage: true, noOrigins: true, interruptions: 1 },
  'later writes and an interruption': { slots: 2, nodes: 2, laterWrites: true, noOrigins: true, interruptions: 1 },
  'damaged later writes': { slots: 2, nodes: 1, laterWrites: true, damage: true, snapshots: true, interruptions: 1 },
  'two interruptions': { slots: 1, nodes: 2, noOrigins: true, interruptions: 2 },
  'later writes and two interruptions': { slots: 1, nodes: 1, laterWrites: true, interruptions: 2 },
};

interface Generation extends KnownGeneration {
  readonly seedValues: readonly Value[];
  /** A run reads one of these sets of sources from each list. */
  readonly choices: readonly (readonly (readonly TrueSource[])[])[];
  /** What the hosts of this generation's attempt hold of its sources. */
  readonly copies: readonly TrueSource[];
}

interface World {
  readonly generations: readonly Generation[];
  readonly acknowledged: ReadonlySet<Value>;
  /** The newest generation that the store or a disk has shown to have served. */
  readonly lastServed: number;
  /** The nodes that the last recovery read. They are the current generation's first members. */
  readonly founders: readonly number[];
  /** One console ran all recoveries, and none of them read a damaged disk or a later generation's write. */
  readonly isClean: boolean;
  readonly story: readonly string[];
}

/** Member slots that no disk of the first generation has. */
const [OTHER_MEMBER_SLOT, LATER_MEMBER_SLOT] = [8, 9];

type Decision = RecoveryDecision<TrueSource>;

const includes = (ranges: readonly SlotRange[], slot: number) =>
  ranges.some((one) => one.from <= slot && slot <= one.upTo);
const nodesAmong = (sources: readonly TrueSource[]) =>
  sources.filter(({ name }) => name.startsWith('node')).map(({ memberSlot }) => memberSlot);

function valueIn({ snapshot, entries }: Contents, slot: number): Value | null {
  return snapshot?.[slot - 1] ?? entries.find((entry) => entry.slot === slot)?.value ?? null;
}

/** Builds the log as `salvage build` does, which needs exactly one value for each slot after the snapshot. */
function carryOut({ plan }: Decision): Value[] {
  const log = [...(plan.base?.snapshot ?? [])];
  for (let slot = log.length + 1; slot <= plan.upTo; slot++) {
    const taken = [...plan.takes].filter(([, slots]) => includes(slots, slot)).map(([disk]) => valueIn(disk, slot));
    const [value, ...more] = includes(plan.empty, slot) ? ['no-op' as const, ...taken] : taken;
    if (!value || more.length > 0) throw new Error(`The plan does not have exactly one value for slot ${slot}.`);
    log.push(value);
  }
  return log;
}

/** The acknowledged writes on these sources that are neither in the log nor named as dropped. */
function silentLosses(
  { generations, lastServed, acknowledged }: World,
  sources: readonly TrueSource[],
  { log, dropped }: { log: readonly Value[]; dropped: Decision['dropped'] },
): string[] {
  const losses: string[] = [];
  for (const source of sources) {
    if (generations.findIndex(({ id }) => id === source.generationId) + 1 < lastServed) continue;
    for (let slot = 1; slot <= (source.entries.at(-1)?.slot ?? source.snapshot?.length ?? 0); slot++) {
      const value = valueIn(source, slot);
      if (value === null || !acknowledged.has(value) || log[slot - 1] === value) continue;
      if (!dropped.some((one) => one.source === source && includes(one.slots, slot)))
        losses.push(`loses ${value} of ${source.name}`);
    }
  }
  return losses;
}

function faultsOf(world: World, sources: readonly TrueSource[], decision: Decision): string[] {
  const { dropped } = decision;
  const current = world.generations.at(-1) as Generation;
  const log = carryOut(decision);
  const faults = silentLosses(world, sources, { log, dropped });
  if (world.isClean && dropped.length > 0) faults.push('drops values needlessly');
  for (const { source, slots } of dropped) {
    if ('values' in source) return [...faults, 'names a copy that no attempt has recorded'];
    for (const slot of slots.flatMap((range) => upTo(range.upTo).slice(range.from))) {
      const value = valueIn(source, slot);
      const isKept = current.number === 1 && log[slot - 1] === value;
      if (value === null || isKept) faults.push(`wrongly names slot ${slot} of ${source.name}`);
    }
  }
  return faults;
}

/** What a run has learned, and whether it is still the simple case, once it has read these sources. */
function afterReading(world: World, sources: readonly TrueSource[]): World {
  const { generations } = world;
  let { lastServed, isClean } = world;
  for (const { id, number, seedValues, copies } of generations) {
    const own = sources.filter(({ generationId }) => generationId === id);
    if (own.some(({ chosenUpTo }) => chosenUpTo > seedValues.length)) lastServed = Math.max(lastServed, number);
    isClean &&= copies.every((copy) => sources.includes(copy));
    isClean &&= own.every(({ isDamaged, entries }) => !isDamaged && (number === 1 || entries.length === 0));
  }
  return { ...world, lastServed, isClean };
}

/** Like `keepInputs`: each source's survey, with only the values that the plan took from it. */
function copiesOf({ plan }: Decision, number: number): TrueSource[] {
  return [...plan.takes].map(([disk, slots]) => {
    const entries = disk.entries.filter(({ slot, value }) => value === null || includes(slots, slot));
    const snapshot = disk === plan.base ? disk.snapshot : null;
    const copy = surveyed({ ...disk, name: `copy ${number} of ${disk.name}`, snapshot, entries });
    return { ...copy, survey: { ...copy.survey, barriers: disk.survey.barriers, isWhole: false } };
  });
}

/** The disks that a later generation may leave. A seed file looks like the first. */
function laterDisks({ id, number, seedValues }: Omit<Generation, 'choices'>, bounds: Bounds): TrueSource[] {
  const slot = seedValues.length + 1;
  const unused = {
    generationId: id,
    memberSlot: LATER_MEMBER_SLOT,
    snapshot: seedValues,
    entries: [],
    chosenUpTo: slot - 1,
  };
  const entries = [{ slot, ballot: 1, value: `write of generation ${number}` as const }];
  const used = [
    { ...unused, name: `accepting disk ${number}`, entries },
    { ...unused, name: `serving disk ${number}`, entries, chosenUpTo: slot },
  ];
  const intact = [{ ...unused, name: `seed ${number}` }, ...(bounds.laterWrites ? used : [])];
  const damaged = intact.flatMap(withDamage).map((disk, at) => ({ ...disk, name: `damaged ${disk.name} (${at})` }));
  return [...intact, ...(bounds.damage ? damaged : [])].map(surveyed);
}

/** The worlds in which this run has begun a generation, and was then interrupted. */
function afterBeginning(
  world: World,
  run: { sources: readonly TrueSource[]; decision: Decision },
  bounds: Bounds,
): World[] {
  const { sources, decision } = run;
  const number = world.generations.length + 1;
  const seedValues = carryOut(decision);
  const start = { id: `${FIRST_GENERATION}/${number}/1`, number, seed: { slot: seedValues.length }, seedValues };
  const begun = (origin: KnownGeneration['origin'], copies: readonly TrueSource[]): World => {
    const generation = { ...start, origin, copies, isRestore: false, hasServed: false };
    const disks = [[], ...laterDisks(generation, bounds).map((disk) => [disk])];
    return {
      ...world,
      generations: [
        ...world.generations,
        { ...generation, choices: copies.length > 0 ? [disks, [[], copies]] : [disks] },
      ],
      acknowledged: new Set<Value>([...world.acknowledged, `write of generation ${number}`]),
      founders: nodesAmong(sources),
      isClean: world.isClean && origin !== undefined,
      story: [
        ...world.story,
        `${origin ? 'a run' : '0.7.0'} reads [${namesOf(sources)}] and builds [${seedValues.join()}]`,
      ],
    };
  };
  const usual = begun(decision.origin, copiesOf(decision, number));
  // As in `withGenerationServed`, the origins are deleted.
  const served = {
    ...usual,
    generations: usual.generations.map((one) => ({
      ...one,
      origin: undefined,
      hasServed: one.hasServed || one.number === number,
    })),
    lastServed: number,
    isClean: false,
    story: [...usual.story, `generation ${number} is stored as served`],
  };
  // 0.7.0 read no copies, and usually continued the current generation's log.
  const isLikeReleased = decision.generation === number - 1 && !sources.some(({ name }) => name.startsWith('copy'));
  return [
    usual,
    ...(bounds.laterWrites ? [served] : []),
    ...(bounds.noOrigins && isLikeReleased ? [begun(undefined, [])] : []),
  ];
}

const namesOf = (sources: readonly TrueSource[]) => sources.map(({ name }) => name).join(', ');

function configurationOf(memberSlots: readonly number[]) {
  const node = { address: 'db', peerPort: 2380, clientPort: 2379 };
  return firstConfiguration(
    memberSlots.map((memberSlot) => ({
      ...node,
      memberSlot,
      nodeId: `n-0000000${memberSlot}`,
      name: `n${memberSlot}`,
    })),
  );
}

interface Tally {
  runs: number;
  dropping: number;
  readonly faults: string[];
}

function explore(before: World, bounds: Bounds, tally: Tally): void {
  const { generations, founders } = before;
  const first = configurationOf(founders.length > 0 ? founders : [OTHER_MEMBER_SLOT]);
  const seen = new Set<string>();
  for (const sets of combinations(generations.flatMap(({ choices }) => choices))) {
    const sources = sets.flat();
    const world = afterReading(before, sources);
    const decision = decideRecovery({ generations, sources, first, without: [] });
    const faults = faultsOf(world, sources, decision);
    tally.runs++;
    if (decision.dropped.length > 0) tally.dropping++;
    if (faults.length > 0)
      tally.faults.push([...world.story, `a run reads [${namesOf(sources)}]`, ...faults].join('\n'));
    if (generations.length > bounds.interruptions) continue;
    // Only one of the runs that leave the same seed and origin goes on.
    const founding = world.isClean || bounds.noOrigins ? nodesAmong(sources) : [];
    const outcome = JSON.stringify([decision.origin, carryOut(decision), world.lastServed, world.isClean, founding]);
    if (seen.has(outcome)) continue;
    seen.add(outcome);
    for (const next of afterBeginning(world, { sources, decision }, bounds)) explore(next, bounds, tally);
  }
}

function describeDisk({ name, snapshot, entries, chosenUpTo }: Contents): string {
  const records = entries.map(({ slot, ballot, value }) => `${slot}: ${value ?? 'damaged'} under ${ballot}`);
  return `${name} has the snapshot [${snapshot?.join() ?? ''}] and [${records.join(', ')}], chosen up to ${chosenUpTo}`;
}

describe('for every small write history, a disaster recovery keeps each acknowledged write that it finds on a disk, or reports it as dropped', () => {
  it.each(Object.entries(SEARCHES))('with %s', (_, bounds) => {
    const tally: Tally = { runs: 0, dropping: 0, faults: [] };
    for (const { disks, chosen } of historiesWithin(bounds)) {
      const start = { id: FIRST_GENERATION, number: 1, seed: { slot: 0 }, isRestore: false, hasServed: true };
      // For a single run, an unread disk is like an empty one, which another history has.
      const choices = bounds.interruptions === 0 ? [[disks]] : disks.map((disk) => [[], [disk]]);
      const world = {
        generations: [{ ...start, seedValues: [], copies: [], choices }],
        acknowledged: new Set(chosen.filter((value) => value !== 'barrier')),
        lastServed: 1,
        founders: [1, 2, 3],
        isClean: true,
        story: [`[${chosen.join()}] is chosen`, ...disks.map(describeDisk)],
      };
      explore(world, bounds, tally);
    }
    const [shortest = ''] = tally.faults.toSorted((a, b) => a.length - b.length);
    expect(shortest).toBe('');
    expect(tally.dropping).toBeGreaterThan(0);
    expect(tally.dropping).toBeLessThan(tally.runs);
  });
});
