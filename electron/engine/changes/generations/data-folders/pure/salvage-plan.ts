/**
 * Combines what several disks of one generation hold into one log. Pure.
 *
 * It is phase 1 of Paxos with whatever acceptors are left: the newest snapshot, then for each slot a value that some
 * disk knows as chosen, or else the one with the highest ballot, unless a barrier shows that it is a deposed leader's
 * leftover. If the disks are a quorum, nothing chosen is lost.
 * If a slot is known as chosen and no disk has its value, the log ends before it: later writes were executed on a state
 * that nobody has any more.
 */
import type { Slot } from '../../../../../../cluster-node/shared/contract/cluster/ballot.ts';
import {
  type Configuration,
  quorumSizesOf,
  votersOf,
} from '../../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import {
  addSlotToRanges,
  type SalvageSurvey,
  type SlotRange,
} from '../../../../../../cluster-node/shared/contract/cluster/salvage.ts';
import { hasDivergedLog, type UnusedDisk, incompatibleDisks } from './compatible-disks.ts';

export interface SalvagedDisk {
  readonly memberSlot: number;
  readonly survey: Pick<
    SalvageSurvey,
    | 'snapshot'
    | 'chosenUpTo'
    | 'chosen'
    | 'accepted'
    | 'damaged'
    | 'isWhole'
    | 'configurations'
    | 'barriers'
    | 'mark'
    | 'peerMarks'
    | 'differsAt'
    | 'differsFrom'
  >;
}

export interface SalvagePlan<Disk> {
  /** The disk whose snapshot comes first. null: the log begins with slot 1. */
  readonly base: Disk | null;
  /** The slots whose values are read from each disk. */
  readonly takes: ReadonlyMap<Disk, readonly SlotRange[]>;
  /** Slots between accepted values for which the disks have nothing, or only leftovers. They become no-ops. */
  readonly empty: readonly SlotRange[];
  /** Every slot up to this one has its chosen value. */
  readonly chosenUpTo: Slot;
  /** The last slot of the combined log. */
  readonly upTo: Slot;
  /** The highest slot that any disk knows as chosen. Above `upTo` if the disks have lost chosen values. */
  readonly knownUpTo: Slot;
  /** The disks are a quorum and have lost nothing, so the log has every chosen value. */
  readonly isComplete: boolean;
  /** The logs are known to diverge, so acknowledged writes of any age may exist only on excluded disks. */
  readonly isOneSide: boolean;
  /** The disks that are excluded because the logs diverge. */
  readonly unused: readonly UnusedDisk<Disk>[];
}

export interface DiskPart<Disk> {
  readonly disk: Disk;
  readonly withSnapshot: boolean;
  readonly slots: readonly SlotRange[];
}

type Accepted = SalvageSurvey['accepted'];

interface SalvageOptions {
  /** Member slots whose disks are excluded if logs diverge and no version has a majority. */
  readonly without?: readonly number[];
  /** The slot that the generation began with. All logs agree up to this slot. */
  readonly seedSlot?: Slot;
}

/** `first`: the configuration that the generation began with. */
export function planSalvage<Disk extends SalvagedDisk>(
  disks: readonly Disk[],
  first: Configuration,
  { without = [], seedSlot = 0 }: SalvageOptions = {},
): SalvagePlan<Disk> {
  const combined = (some: readonly Disk[]) => combine(some, first, seedSlot);
  const unused = incompatibleDisks(disks, { without, haveData: (some) => combined(some).upTo > seedSlot });
  const plan = combined(disks.filter((disk) => !unused.some((one) => one.disk === disk)));
  const isOneSide = unused.length > 0 || disks.some(hasDivergedLog);
  return { ...plan, isComplete: plan.isComplete && !isOneSide, isOneSide, unused };
}

function combine<Disk extends SalvagedDisk>(
  disks: readonly Disk[],
  first: Configuration,
  seedSlot: Slot,
): Omit<SalvagePlan<Disk>, 'isOneSide' | 'unused'> {
  const slotOf = (disk: Disk | null) => disk?.survey.snapshot?.slot ?? 0;
  const base = disks.reduce<Disk | null>((best, disk) => (slotOf(disk) > slotOf(best) ? disk : best), null);
  const knownUpTo = Math.max(seedSlot, ...disks.map(({ survey }) => survey.chosenUpTo));
  const barriers = disks.flatMap(({ survey }) => survey.barriers ?? []);
  const accepted = new Map(disks.map((disk) => [disk, withoutLeftovers(disk.survey.accepted, barriers)]));
  const last = Math.max(knownUpTo, ...[...accepted.values()].map((ranges) => ranges.at(-1)?.upTo ?? 0));
  const takes = new Map<Disk, SlotRange[]>(disks.map((disk) => [disk, []]));
  const empty: SlotRange[] = [];
  let chosenUpTo = slotOf(base);
  let slot = chosenUpTo + 1;
  for (; slot <= last; slot++) {
    const at = slot;
    const sure = disks.find(({ survey }) => rangeOf(survey.chosen, at) !== undefined);
    const source = sure ?? highestAccepted(accepted, { slot, isChosen: slot <= knownUpTo });
    if (source === undefined && slot <= knownUpTo) break;
    addSlotToRanges((source && takes.get(source)) ?? empty, slot, {});
    if (sure !== undefined && chosenUpTo === slot - 1) chosenUpTo = slot;
  }
  const isComplete = chosenUpTo === knownUpTo && isQuorum(disks, first);
  return { base, takes, empty, chosenUpTo, upTo: slot - 1, knownUpTo, isComplete };
}

/** The disks whose chosen values are all in the plan's log. None, if the log ends at a gap. */
export function disksWithinPlan<Disk>(disks: readonly Disk[], { upTo, knownUpTo, unused }: SalvagePlan<Disk>): Disk[] {
  return upTo < knownUpTo ? [] : disks.filter((disk) => !unused.some((one) => one.disk === disk));
}

/** Cuts each range off after the first barrier of a higher ballot, as `isLeftover` of paxos/rules.ts does. */
function withoutLeftovers(accepted: Accepted, barriers: NonNullable<SalvageSurvey['barriers']>): Accepted {
  return accepted.flatMap((range) => {
    const upTo = barriers.reduce(
      (end, { slot, ballot }) => (range.ballot < ballot ? Math.min(end, slot) : end),
      range.upTo,
    );
    return upTo < range.from ? [] : { ...range, upTo };
  });
}

function highestAccepted<Disk extends SalvagedDisk>(
  accepted: ReadonlyMap<Disk, Accepted>,
  { slot, isChosen }: { slot: Slot; isChosen: boolean },
): Disk | undefined {
  const disks = [...accepted.keys()];
  const ballotOf = (disk: Disk | undefined) => (disk && rangeOf(accepted.get(disk) ?? [], slot)?.ballot) ?? 0;
  const best = disks.reduce<Disk | undefined>(
    (one, other) => (ballotOf(other) > ballotOf(one) ? other : one),
    undefined,
  );
  // If the chosen value was lost and had a higher ballot, `best` may hold an older proposal that was superseded.
  const isReplaced = disks.some(({ survey }) => (rangeOf(survey.damaged, slot)?.ballot ?? 0) > ballotOf(best));
  return isChosen && isReplaced ? undefined : best;
}

function rangeOf<Range extends SlotRange>(ranges: readonly Range[], slot: Slot): Range | undefined {
  return ranges.find(({ from, upTo }) => from <= slot && slot <= upTo);
}

/**
 * Whether the intact disks are a phase 1 quorum of the newest chosen configuration and of every later configuration
 * that they have accepted. Then no configuration can have been chosen that they do not know.
 */
function isQuorum(disks: readonly SalvagedDisk[], first: Configuration): boolean {
  const seen = disks.flatMap(({ survey }) => survey.configurations);
  const newestId = Math.max(
    1,
    ...seen.flatMap(({ configuration, isChosen }) => (isChosen ? configuration.configId : [])),
  );
  const whole = new Set(
    disks.filter((disk) => disk.survey.isWhole && !hasForgottenVotes(disk, disks)).map(({ memberSlot }) => memberSlot),
  );
  return [first, ...seen.map(({ configuration }) => configuration)]
    .filter(({ configId }) => configId >= newestId)
    .every((one) => votersOf(one).filter((voter) => whole.has(voter)).length >= quorumSizesOf(one).phase1);
}

/** A disk that was reinitialized or reverted to an older copy looks intact. Only peers know that it lost votes. */
export function hasForgottenVotes(
  { memberSlot, survey: { mark } }: SalvagedDisk,
  disks: readonly SalvagedDisk[],
): boolean {
  if (mark === undefined) return false;
  return disks
    .flatMap(({ survey }) => survey.peerMarks?.[memberSlot] ?? [])
    .some(({ incarnation, syncedUpTo }) => incarnation !== mark.incarnation || syncedUpTo > mark.syncedUpTo);
}

/** The parts of `ranges` that lie within `bounds`. */
export function clipRanges<Range extends SlotRange>(ranges: readonly Range[], bounds: readonly SlotRange[]): Range[] {
  return ranges
    .flatMap((one) =>
      bounds.map(({ from, upTo }) => ({ ...one, from: Math.max(from, one.from), upTo: Math.min(upTo, one.upTo) })),
    )
    .filter(({ from, upTo }) => from <= upTo);
}

export function countSlots(ranges: readonly SlotRange[]): number {
  return ranges.reduce((sum, { from, upTo }) => sum + upTo - from + 1, 0);
}
