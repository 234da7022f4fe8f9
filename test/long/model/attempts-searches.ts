/**
 * The bounds of each search of attempts.pml, and the rules that are switched off one at a time.
 *
 * - `adviceEnds`: Once all hosts are back, any console reaches a serving generation with at most three advised commands.
 * - `adviceStopsNoServingGeneration`: No advised recovery stops a later generation that serves, if a host has its record.
 * - `commitIsNotGivenUp`: No console takes a record in place of one whose committed generation is later.
 * - `discardLosesNoWrite`: An attempt that was abandoned has not committed, and never does.
 */
import type { Model } from './spin.ts';

interface Bounds {
  /** Commands that may die, before an operator follows the advice. */
  readonly commands: number;
  readonly wipes?: number;
  readonly restores?: true;
}

const SEARCHES = {
  twoCommands: { commands: 2, wipes: 2, restores: true },
  threeCommands: { commands: 3 },
} as const satisfies Record<string, Bounds>;

interface Control {
  readonly search: keyof typeof SEARCHES;
  /** The property of attempts.pml that must fail. */
  readonly breaks: 'adviceEnds' | 'adviceStopsNoServingGeneration' | 'commitIsNotGivenUp' | 'discardLosesNoWrite';
}

/** Each comment describes the model without the rule. */
const CONTROLS: Readonly<Record<string, Control>> = {
  // A file on the console decides whether a recovery continues, as in 0.8.0.
  everyRecoveryBeginsAnew: { search: 'twoCommands', breaks: 'adviceEnds' },
  // The counter orders the records of rival generations, even if only one has committed, as in 0.8.0.
  committedRanksFirst: { search: 'threeCommands', breaks: 'commitIsNotGivenUp' },
  // The nodes' reports count only for the console's own record.
  reportsProveCommit: { search: 'twoCommands', breaks: 'adviceStopsNoServingGeneration' },
  // An abandonment reads the disks only while the nodes run.
  readsAgainAfterStop: { search: 'twoCommands', breaks: 'discardLosesNoWrite' },
  // An attempt can be abandoned although the one that it replaced may have committed.
  unprovenAttemptIsFinal: { search: 'threeCommands', breaks: 'discardLosesNoWrite' },
  // An empty disk counts as proof that nothing was committed.
  wipedFounderProvesNothing: { search: 'twoCommands', breaks: 'discardLosesNoWrite' },
};

export const ATTEMPTS_MODEL: Model = {
  file: 'attempts.pml',
  defaults: { wipes: 0, restores: 0 },
  searches: SEARCHES,
  controls: CONTROLS,
};
