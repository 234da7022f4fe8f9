import type { Invariant } from './story.ts';

/** For each control, a seed that breaks this promise without the guard. */
export const KNOWN_SEEDS: Readonly<Record<string, readonly [seed: number, broken: Invariant]>> = {
  applyFinishesDestruction: [70, 'acknowledged writes are kept'],
  authorityWithoutMajority: [165, 'no outage without consent'],
  conflictsIgnored: [21, 'a stopped node stays stopped'],
  consentUnchecked: [91, 'no outage without consent'],
  disksOverlooked: [24, 'only a loss needs consent'],
  droppedWritesIgnored: [1_000_000_017, 'acknowledged writes are kept'],
  emptiedHostsSeededAgain: [340, 'acknowledged writes are kept'],
  everyRecoveryLoses: [1_000_000_002, 'only a loss needs consent'],
  finishingIgnoresReturnedWrites: [241, 'acknowledged writes are kept'],
  interruptedRecoveryForgotten: [1_000_000_011, 'acknowledged writes are kept'],
  leasesOutliveRestore: [43, 'one holder of the lock'],
  lossDatedTooLate: [3, 'acknowledged writes are kept'],
  outageCalledUnknown: [122, 'the verdict is what clients see'],
  progressIgnored: [8, 'no command fails for slowness'],
  recordsNotFollowed: [29, 'every console gives the same answers'],
  returnedMajorityIgnored: [241, 'acknowledged writes are kept'],
  servedRestoreBeginsAnew: [86, 'run again ends like one run'],
  settingsUnchecked: [65, 'no outage without consent'],
  stopsWithoutTurn: [112, 'no outage without consent'],
  supersededDataStarts: [177, 'acknowledged writes are kept'],
  undoChoosesAnew: [75, 'run again ends like one run'],
  unservedSupersedes: [101, 'looking changes nothing'],
};
