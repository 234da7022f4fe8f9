/**
 * The bounds of each search of learners.pml, and the rules that are switched off one at a time.
 *
 * - `decidedIsDurable`: A node decides a slot only when a phase 2 quorum has it on disk under one ballot.
 * - `readsSeeAllDecided`: A read's slot covers all that any node had decided, so reads are linearizable and monotonic.
 * - `readsWaitForNoDisk`: If all nodes answer and none has restarted, a read waits for no undecided slot.
 */
import type { Model } from './spin.ts';

interface Bounds {
  readonly voters: number;
  /** The size of a phase 2 quorum. Phase 1 needs the fewest voters that intersect it. */
  readonly phase2: number;
  readonly slots: number;
  /** The followers that the leader may invite. */
  readonly invitees: number;
  /** Members that do not vote. */
  readonly learners?: number;
  /** Restarts of a follower, each of which may be a downgrade. */
  readonly crashes?: number;
}

const SEARCHES = {
  threeVoters: { voters: 3, phase2: 2, slots: 2, invitees: 2, crashes: 1 },
  fiveVoters: { voters: 5, phase2: 3, slots: 1, invitees: 2 },
  withLearner: { voters: 3, phase2: 2, slots: 1, invitees: 2, learners: 1 },
  flexible: { voters: 4, phase2: 2, slots: 1, invitees: 2, crashes: 1 },
} as const satisfies Record<string, Bounds>;

interface Control {
  readonly search: keyof typeof SEARCHES;
  /** The property of learners.pml that must fail. */
  readonly breaks: 'decidedIsDurable' | 'readsSeeAllDecided' | 'readsWaitForNoDisk';
}

const CONTROLS: Readonly<Record<string, Control>> = {
  voteAfterSync: { search: 'threeVoters', breaks: 'decidedIsDurable' },
  isAnswer: { search: 'threeVoters', breaks: 'decidedIsDurable' },
  mayHaveLearned: { search: 'threeVoters', breaks: 'readsSeeAllDecided' },
  asksInvitees: { search: 'threeVoters', breaks: 'readsWaitForNoDisk' },
  withinInvitation: { search: 'threeVoters', breaks: 'readsSeeAllDecided' },
  ownCopy: { search: 'threeVoters', breaks: 'readsSeeAllDecided' },
  knownUpTo: { search: 'threeVoters', breaks: 'readsSeeAllDecided' },
  oldReplyIsUnknown: { search: 'threeVoters', breaks: 'readsSeeAllDecided' },
  confirmsLeader: { search: 'threeVoters', breaks: 'readsSeeAllDecided' },
  freshAnswers: { search: 'threeVoters', breaks: 'readsSeeAllDecided' },
  sharesQuorums: { search: 'threeVoters', breaks: 'readsSeeAllDecided' },
  voters: { search: 'withLearner', breaks: 'readsSeeAllDecided' },
  quorumSizes: { search: 'fiveVoters', breaks: 'readsSeeAllDecided' },
};

export const LEARNERS_MODEL: Model = {
  file: 'learners.pml',
  defaults: { learners: 0, crashes: 0 },
  searches: SEARCHES,
  controls: CONTROLS,
};
