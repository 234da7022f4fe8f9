/**
 * The bounds of each search of recovery.pml, and the rules that are switched off one at a time.
 *
 * - `acknowledgedWritesAreKept`: An acknowledged write that is intact on a source that a run reads is in the run's
 *   result, unless the run requires the flag, or a generation after the source's has served.
 * - `noNeedlessFlag`: The console that ran every recovery needs no flag if no record is damaged and no later generation
 *   has a value of its own.
 */
import type { Model } from './spin.ts';

interface Bounds {
  /** Leaders and slots of generation 1. */
  readonly ballots: number;
  readonly slots: number;
  /** Recoveries that have begun a generation before the last run. */
  readonly interruptions: 1 | 2;
  /** Slots after the seed of each later generation, at most `slots`. */
  readonly laterSlots?: number;
  /** Records or snapshots that the disks lose. */
  readonly faults?: number;
  /** Each recovery may leave a seed as 0.7.0 does, with no origin and no copy. */
  readonly noOrigins?: true;
  /** 1: a run that finds nothing begins no generation, which makes the counterexamples more realistic. */
  readonly minSeedSlot?: 1;
  /** No node of generation 1 learns that a value was chosen. */
  readonly learning?: false;
  readonly nodes?: 5;
  /** A write need not be kept if the sources accepted it only before the ballot under which it was chosen. */
  readonly onlyVotes?: true;
}

const SEARCHES = {
  once: { ballots: 1, slots: 3, interruptions: 1, laterSlots: 1, minSeedSlot: 1 },
  twice: { ballots: 1, slots: 2, interruptions: 2, laterSlots: 1 },
  deposed: { ballots: 2, slots: 3, interruptions: 1, laterSlots: 1 },
  deposedTwice: { ballots: 2, slots: 2, interruptions: 2 },
  deposedDamaged: { ballots: 2, slots: 2, interruptions: 1, laterSlots: 1, faults: 1 },
  threeLeaders: { ballots: 3, slots: 2, interruptions: 1 },
  damaged: { ballots: 1, slots: 2, interruptions: 1, laterSlots: 2, faults: 2, noOrigins: true },
  damagedTwice: { ballots: 1, slots: 2, interruptions: 2, faults: 1 },
  noOriginsTwice: { ballots: 1, slots: 1, interruptions: 2, laterSlots: 1, faults: 1, noOrigins: true },
  fiveNodes: { ballots: 3, slots: 1, interruptions: 1, nodes: 5, learning: false, onlyVotes: true },
} as const satisfies Record<string, Bounds>;

interface Control {
  readonly search: keyof typeof SEARCHES;
  /** The property of recovery.pml that must fail. */
  readonly breaks: 'acknowledgedWritesAreKept' | 'noNeedlessFlag';
}

/** Each comment describes the model without the rule. */
const CONTROLS: Readonly<Record<string, Control>> = {
  // A run picks a generation by comparing slot numbers, as 0.7.0 does.
  countsDroppedValues: { search: 'once', breaks: 'acknowledgedWritesAreKept' },
  // An accepted value proves that its generation has served.
  onlyChosenProvesServing: { search: 'once', breaks: 'acknowledgedWritesAreKept' },
  // A generation without a value of its own is ignored.
  unusedSeedCounts: { search: 'once', breaks: 'acknowledgedWritesAreKept' },
  // Only the seed is kept, which cannot be merged with a returned disk.
  keepsCopy: { search: 'deposed', breaks: 'noNeedlessFlag' },
  // A generation's log holds its origin's values even if no source has its seed.
  originNeedsSeed: { search: 'twice', breaks: 'acknowledgedWritesAreKept' },
  // The property also covers a write that was chosen only on other nodes. No recovery can know that it was.
  onlyVotesCount: { search: 'fiveNodes', breaks: 'acknowledgedWritesAreKept' },
};

export const RECOVERY_MODEL: Model = {
  file: 'recovery.pml',
  defaults: { nodes: 3, learning: 1, laterSlots: 0, faults: 0, noOrigins: 0, minSeedSlot: 0, onlyVotes: 0 },
  searches: SEARCHES,
  controls: CONTROLS,
};
