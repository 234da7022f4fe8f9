/**
 * The bounds of each search of paxos.pml, and the rules that are switched off one at a time.
 *
 * Each search has three acceptors. It fails if SPIN runs out of memory or depth, so a search that passes is exhaustive.
 * Disk writes are atomic, each ballot is used once, and a candidate knows the barriers among its decided slots.
 *
 * - `oneValueIsChosen`: No two nodes decide different values in a slot.
 * - `stopEntryEndsConfiguration`: A slot is decided only by the configuration that is in force in it.
 * - `stopEntryTakesEffectOnce`: A stop entry that lost to another changes nothing.
 * - `leftoversStayOut`: No write or stop entry is decided after one from a later leader, or after a barrier that a
 *   later leader has decided.
 *
 * A leftover needs three slots, so the searches with two slots check only the other properties. `mixed` does not check
 * `leftoversStayOut`.
 */
import type { Model } from './spin.ts';

interface Bounds {
  /** Leaders, each with a ballot of its own. */
  readonly ballots: number;
  readonly slots: number;
  /** Entries that the disks lose. */
  readonly faults?: number;
  /** Restarts that lose the decided slot. */
  readonly crashes?: number;
  /** Acceptors may receive a leader's proposals in any order. */
  readonly gaps?: true;
  /** Messages of a deposed leader may arrive after the next election. */
  readonly overlap?: true;
  /** Acceptors learn decided slots from notices and from each other. */
  readonly learning?: true;
  /** A leader may propose a stop entry that removes a voter. */
  readonly stops?: true;
  /** Each leader may run 0.5.0, which knows no barriers. */
  readonly mixed?: true;
}

const SEARCHES = {
  gaps: { ballots: 3, slots: 3, gaps: true },
  long: { ballots: 3, slots: 4 },
  leaders: { ballots: 4, slots: 3 },
  overlap: { ballots: 3, slots: 2, gaps: true, overlap: true, crashes: 1 },
  late: { ballots: 3, slots: 3, overlap: true },
  learning: { ballots: 2, slots: 2, overlap: true, learning: true, crashes: 1 },
  catchUp: { ballots: 3, slots: 3, learning: true },
  faults: { ballots: 3, slots: 3, faults: 1 },
  stops: { ballots: 3, slots: 3, stops: true },
  mixed: { ballots: 3, slots: 3, stops: true, mixed: true },
} as const satisfies Record<string, Bounds>;

interface Control {
  readonly search: keyof typeof SEARCHES;
  /** The property of paxos.pml that must fail. */
  readonly breaks: 'oneValueIsChosen' | 'stopEntryEndsConfiguration' | 'stopEntryTakesEffectOnce' | 'leftoversStayOut';
}

/** The keys are the names of the rules. Without `needsBarrier`, the model is the protocol of 0.5.0. */
const CONTROLS: Readonly<Record<string, Control>> = {
  needsBarrier: { search: 'gaps', breaks: 'leftoversStayOut' },
  isLeftover: { search: 'long', breaks: 'leftoversStayOut' },
  mayProposeNew: { search: 'gaps', breaks: 'leftoversStayOut' },
  barrierSurvivesRestart: { search: 'long', breaks: 'leftoversStayOut' },
  barrierBallot: { search: 'gaps', breaks: 'oneValueIsChosen' },
  quorums: { search: 'gaps', breaks: 'oneValueIsChosen' },
  binding: { search: 'overlap', breaks: 'oneValueIsChosen' },
  mayAccept: { search: 'overlap', breaks: 'oneValueIsChosen' },
  waitsForDisk: { search: 'overlap', breaks: 'oneValueIsChosen' },
  countsAsAccepted: { search: 'overlap', breaks: 'oneValueIsChosen' },
  mustLearnFirst: { search: 'learning', breaks: 'oneValueIsChosen' },
  mayAcknowledge: { search: 'learning', breaks: 'oneValueIsChosen' },
  mustKeepLearned: { search: 'learning', breaks: 'oneValueIsChosen' },
  noticeProves: { search: 'learning', breaks: 'oneValueIsChosen' },
  mayHide: { search: 'faults', breaks: 'oneValueIsChosen' },
  isLast: { search: 'stops', breaks: 'stopEntryEndsConfiguration' },
  isSuccessor: { search: 'mixed', breaks: 'stopEntryTakesEffectOnce' },
};

export const PAXOS_MODEL: Model = {
  file: 'paxos.pml',
  defaults: { faults: 0, crashes: 0, gaps: 0, overlap: 0, learning: 0, stops: 0, mixed: 0 },
  searches: SEARCHES,
  controls: CONTROLS,
};
