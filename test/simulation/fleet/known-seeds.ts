import type { Invariant } from './story.ts';

/** For each control, a seed that breaks this promise without the guard. */
export const KNOWN_SEEDS: Readonly<Record<string, readonly [seed: number, broken: Invariant]>> = {
  applyFinishesDestruction: [70, 'acknowledged writes are kept'],
  authorityWithoutMajority: [165, 'no outage without consent'],
  conflictsIgnored: [49, 'a stopped node stays stopped'],
  consentUnchecked: [77, 'no outage without consent'],
  disksOverlooked: [3, 'acknowledged writes are kept'],
  emptiedHostsSeededAgain: [255, 'acknowledged writes are kept'],
  leasesOutliveRestore: [23, 'one holder of the lock'],
  lossDatedTooLate: [24, 'acknowledged writes are kept'],
  outageCalledUnknown: [227, 'the verdict is what clients see'],
  progressIgnored: [8, 'no command fails for slowness'],
  returnedMajorityIgnored: [423, 'acknowledged writes are kept'],
  servedRestoreBeginsAnew: [86, 'run again ends like one run'],
  settingsUnchecked: [65, 'no outage without consent'],
  stopsWithoutTurn: [224, 'no outage without consent'],
  supersededDataStarts: [177, 'acknowledged writes are kept'],
  undoChoosesAnew: [245, 'run again ends like one run'],
  unservedSupersedes: [66, 'looking changes nothing'],
};
