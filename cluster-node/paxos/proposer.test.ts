import { describe, expect, it } from 'vitest';
import { ballotOf } from '../shared/contract/cluster/ballot.ts';
import { exampleMember } from '../programs/simulator/example-member.ts';
import {
  entry,
  establishedLeader,
  HEALTHY,
  heartbeat,
  HIGH,
  LoneCore,
  LOW,
  MID,
  voters,
} from '../programs/simulator/under-test/lone-core.ts';

const nack = (ballot: number, promised: number, configId = 1) =>
  ({ kind: 'nack', ballot, promised, configId }) as const;
const ADD = { kind: 'reconfigure', change: { kind: 'addLearner', member: exampleMember(4) } } as const;

describe.for(['campaign', 'lead'] as const)('a node that has begun to %s', (begin) => {
  it.for<[string, (node: LoneCore) => unknown]>([
    ['a prepare', (node) => node.prepare(HIGH)],
    ['an accept', (node) => node.accept(HIGH, [])],
    ['a refusal', (node) => node.hear(2, nack(node.ballot, HIGH))],
    ['a heartbeat', (node) => node.hear(2, heartbeat({ promised: HIGH }))],
    ['a heartbeat reply', (node) => node.reply(2, { promised: HIGH })],
    ['a decided entry', (node) => node.catchUp(2, [entry(1, HIGH)])],
  ])('gives way to a higher ballot in %s, and later campaigns above it', ([, tell]) => {
    const node = new LoneCore()[begin]();
    const { ballot } = node;
    tell(node);
    node.promise(3, { ballot });
    expect(node.status.role).toBe('follower');
    expect(node.status.believedLeader).not.toBe(1);
    expect(node.propose(1).written).toEqual([]);
    expect(node.campaign().ballot).toBe(ballotOf(10, 1));
  });

  it('ignores non-members, its own ballot, and messages about an earlier ballot', () => {
    const node = new LoneCore({ promised: MID })[begin]();
    const { role, promised, believedLeader } = node.status;
    node.hear(9, nack(promised, HIGH));
    node.hear(9, heartbeat({ promised: HIGH, believedLeader: 9, leaderBallot: HIGH }));
    node.reply(9, { promised: HIGH });
    node.hear(1, nack(promised, HIGH));
    node.hear(2, nack(promised, promised));
    node.hear(2, nack(LOW, MID));
    node.hear(2, heartbeat({ believedLeader: 2, leaderBallot: LOW }));
    node.hear(2, { kind: 'transferLeadership', ballot: MID });
    expect(node.status).toMatchObject({ role, promised, believedLeader });
  });

  it('becomes a follower again on installing a snapshot only if that skips slots', () => {
    const node = new LoneCore({ decidedUpTo: 4 })[begin]();
    node.give({ kind: 'snapshotInstalled', barrier: null, slot: 4, configuration: voters(3) });
    expect(node.status.role).not.toBe('follower');
    node.give({ kind: 'snapshotInstalled', barrier: null, slot: 5, configuration: voters(3) });
    expect(node.status.role).toBe('follower');
  });

  it('does not use its ballot after a membership change', () => {
    const node = new LoneCore({ promised: MID })[begin]();
    const { ballot } = node;
    node.catchUp(2, [entry(1, LOW, voters(3, 2))]);
    node.promise(2, { ballot });
    expect(node.status.role).toBe(begin === 'lead' ? 'candidate' : 'follower');
  });

  it('does not count a stall of its own process towards its timeout', () => {
    const node = new LoneCore()[begin]();
    node.nowMs += 5000;
    node.run(400);
    expect(node.status.role).not.toBe('follower');
    node.run(100);
    expect(node.status.role).toBe('follower');
  });

  it('stops announcing itself as leader once a higher ballot defeats it, and waits a heartbeat before it campaigns again', () => {
    const node = new LoneCore()[begin]();
    const reported = node.hear(2, nack(node.ballot, HIGH)).sent('heartbeat', 2);
    expect(reported).toMatchObject(begin === 'lead' ? [{ believedLeader: 0, leaderBallot: 0 }] : []);
    expect(node.run(50, [2]).events).toEqual([]);
    expect(node.run(110, [2]).events).toMatchObject([{ kind: 'electionStarted' }]);
  });
});

describe('a campaign for leadership', () => {
  it('ends, and catch-up begins, when a member knows a later configuration', () => {
    const node = new LoneCore().campaign();
    expect(node.hear(2, nack(node.ballot, 0, 2)).sent('catchUpRequest')).toMatchObject([{ to: 2 }]);
    expect(node.status.role).toBe('follower');
  });

  it.for([
    { recovered: {}, decidedUpTo: 0, waitMs: 0 },
    { recovered: {}, decidedUpTo: 1, waitMs: 100 },
    { recovered: { promised: LOW, faulty: [{ slot: 1, ballot: LOW }] }, decidedUpTo: 0, waitMs: 100 },
  ])(
    'begins $waitMs ms later if the node restarted with the state $recovered and a peer has decided slot $decidedUpTo',
    ({ recovered, decidedUpTo, waitMs }) => {
      const node = new LoneCore(recovered);
      node.hear(2, heartbeat({ decidedUpTo }));
      expect(node.run(waitMs, [3]).events).toEqual([]);
      expect(node.run(60, [3]).events).toMatchObject([{ kind: 'electionStarted' }]);
    },
  );

  it('is never begun by a node without a vote, nor by the leader', () => {
    for (const node of [new LoneCore({}, { self: 4 }), new LoneCore().lead()]) {
      const { ballot } = node;
      node.campaign().run(600, [2, 3]);
      expect(node.ballot).toBe(ballot);
    }
  });
});

describe('a change of members', () => {
  it('is refused as busy while a new leader decides earlier slots, during a leadership transfer, or during another change', () => {
    const [recovering, transferring, changing] = [
      new LoneCore({ accepted: [entry(1, LOW)] }).lead(),
      new LoneCore().lead(),
      new LoneCore().lead(),
    ];
    transferring.give({ kind: 'transfer', target: 2 });
    changing.give(ADD);
    for (const node of [recovering, transferring, changing])
      expect(node.give(ADD).all).toMatchObject([{ event: { refusal: 'busy' } }]);
    expect(changing.give({ kind: 'transfer', target: 2 }).events).toMatchObject([{ kind: 'transferFailed' }]);
  });

  it.for(['proposed', 'taken over'])('that is %s is the last proposal of its ballot', (how) => {
    const node =
      how === 'proposed'
        ? establishedLeader()
        : new LoneCore({ decidedUpTo: 2, accepted: [entry(3, LOW, voters(3, 2))] }).lead();
    node.give(ADD);
    node.sync();
    expect(node.propose(1).written).toEqual([]);
    // The next configuration may have decided more already.
    const effects = node.accepted(2, 5);
    expect(effects).toMatchObject({
      written: [],
      events: [{ kind: 'configurationChanged', slot: 3 }, { kind: 'steppedDown' }, { kind: 'electionStarted' }],
    });
    expect(effects.sent('accept')).toMatchObject([{ decidedUpTo: 3 }, { decidedUpTo: 3 }]);
    expect(effects.sent('heartbeat')).toEqual([]);
  });

  it('has an unknown outcome when leadership is lost, which is reported once', () => {
    const node = establishedLeader();
    node.give(ADD);
    expect(node.prepare(MID).events).toMatchObject([{ reason: 'higherBallot' }, { refusal: 'leadershipLost' }]);
    expect(node.lead().prepare(HIGH).events).toHaveLength(1);
  });
});

describe('a leadership transfer', () => {
  it('is refused for a target that cannot take over, and during another transfer', () => {
    const node = new LoneCore({}, { configuration: voters(5) }).lead();
    node.run(500, [2, 3, 9]);
    node.hear(3, heartbeat({ health: { ...HEALTHY, isDiskFull: true } }));
    const isRefused = (target: number) => node.give({ kind: 'transfer', target }).events.length > 0;
    expect([1, 3, 4, 8, 9].filter(isRefused)).toHaveLength(5);
    expect([isRefused(2), isRefused(2), node.status.transferTarget]).toEqual([false, true, 2]);
    expect(node.prepare(HIGH).events).toMatchObject([{ kind: 'steppedDown', reason: 'transfer' }]);
    expect(node.status.transferTarget).toBe(0);
  });

  it.for([
    [0, 0, 'catch up'],
    [1, 9, 'take over'],
  ] as const)(
    'to a target that has %i of 1 slots is repeated %i times, then fails, and writes resume',
    ([upTo, repeats, what]) => {
      const node = establishedLeader();
      node.propose(1);
      node.sync();
      node.give({ kind: 'transfer', target: 2 });
      node.propose(2);
      expect(node.accepted(2, 2 + upTo).sent('transferLeadership')).toHaveLength(upTo);
      expect(node.run(490, [2]).sent('transferLeadership')).toHaveLength(repeats);
      node.nowMs += 10;
      expect(node.give({ kind: 'tick' })).toMatchObject({
        written: ['p2'],
        events: [{ reason: `the target did not ${what} in time` }],
      });
    },
  );
});
