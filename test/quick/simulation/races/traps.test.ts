/** Each way in which polls and invitations could go wrong, and the planted bugs that show that it would be noticed. */
import { describe, expect, it } from 'vitest';
import { LEARNERS_MODEL } from '../../../long/model/learners-searches.ts';
import { CONTROLS, type ControlName } from '../../../simulation/controls.ts';
import { FORGETTING_CONTROLS } from '../../../simulation/forgetting/controls.ts';
import { simulateForgetting } from '../../../simulation/forgetting/simulate-forgetting.ts';
import { RACES } from '../../../simulation/races/races.ts';
import { simulate } from '../../../simulation/simulation.ts';

interface Trap {
  readonly trap: string;
  /** Rules that `npm run test:long -- model --only learners.pml` switches off. */
  readonly model?: readonly string[];
  /** Controls that races.test.ts plays. */
  readonly races?: readonly string[];
  readonly seeds?: readonly [control: ControlName, seed: number, invariant: string][];
}

const STALE_READ = 'a read waits for all that was decided';
const NOT_FIRST = 'a leader decides its barrier and its stop entry first';

const TRAPS: readonly Trap[] = [
  {
    trap: "an accept is not the leader's vote",
    model: ['voteAfterSync'],
    seeds: [["takes an accept for the leader's vote", 1, 'decided is chosen']],
  },
  {
    trap: 'a read must see what an invitee has acknowledged',
    model: ['mayHaveLearned'],
    seeds: [
      ['reads past what an invitee has decided', 1, STALE_READ],
      ['takes a silent invitee for one that has decided nothing', 1, STALE_READ],
    ],
  },
  { trap: 'a read must not wait for a hung disk', model: ['asksInvitees'] },
  { trap: 'votes are cumulative', model: ['withinInvitation'], races: ['decides beyond its invitation'] },
  {
    trap: 'a restart loses the decided slot',
    model: ['knownUpTo', 'ownCopy'],
    races: ['reports only its decided slot after a restart', 'decides by votes before its own copy is durable'],
  },
  { trap: 'only new values follow the barrier', seeds: [['invites to its takeover', 1, NOT_FIRST]] },
  { trap: 'a stop entry ends the leadership', seeds: [['invites to a stop entry', 27, NOT_FIRST]] },
  { trap: 'votes belong to one ballot', model: ['isAnswer'] },
  {
    trap: 'quorums belong to one configuration',
    model: ['sharesQuorums'],
    races: ['counts by the quorums of another configuration'],
  },
  { trap: 'learners do not count, and a quorum is not always two', model: ['voters', 'quorumSizes'] },
  {
    trap: 'an invitee may be downgraded',
    model: ['oldReplyIsUnknown'],
    races: ['trusts a downgraded invitee that reports nothing'],
  },
  { trap: 'the leader may be deposed', model: ['confirmsLeader'], races: ['counts a higher promise for a read'] },
  { trap: 'an answer may be older than the read', model: ['freshAnswers'] },
  { trap: 'a recovered stop entry hides later slots', races: ['answers reads after it took over a stop entry'] },
];

describe('a deliberately planted bug shows that the tests catch each pitfall of followers serving reads and writes in one round trip', () => {
  it.for(TRAPS)('pitfall: $trap', ({ model = [], races = [], seeds = [] }) => {
    expect(Object.keys(LEARNERS_MODEL.controls)).toEqual(expect.arrayContaining([...model]));
    expect(Object.keys(RACES)).toEqual(expect.arrayContaining([...races]));
    for (const [name, seed, invariant] of seeds)
      expect(simulate(seed, { control: CONTROLS[name] }).violation?.invariant, name).toBe(invariant);
  });

  it("pitfall: a voter's log may have diverged", () => {
    const control = FORGETTING_CONTROLS['counts the votes of a node that was not compared'];
    expect(simulateForgetting(10, control).violation?.invariant).toBe('only compared nodes vote for an invitee');
    expect(simulateForgetting(10, { ...control, admitsVotes: false }).violation).toBeNull();
  });
});
