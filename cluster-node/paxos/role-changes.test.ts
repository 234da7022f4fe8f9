import { describe, expect, it } from 'vitest';
import {
  entries,
  entry,
  establishedLeader,
  HEALTHY,
  heartbeat,
  HIGH,
  LoneCore,
  LOW,
  MID,
  range,
  voters,
} from '../programs/simulator/under-test/lone-core.ts';

const LEADING = { believedLeader: 2, leaderBallot: LOW };

describe('a leader', () => {
  it('that is deposed by an accept of a higher ballot forwards its pending requests, and proposes nothing more', () => {
    const node = establishedLeader();
    node.propose(1);
    node.sync();
    const effects = node.accept(HIGH, [entry(3, HIGH)]);
    expect([effects.written, effects.sent('accept'), effects.sent('forward')]).toMatchObject([['v3'], [], [{ to: 2 }]]);
    expect(node.status.believedLeader).toBe(2);
  });

  it('does not decide a value that it has accepted from its successor', () => {
    const node = establishedLeader();
    node.propose(1);
    node.accepted(3, 3);
    node.accept(HIGH, [entry(3, HIGH)]);
    node.sync();
    expect(node.status.decidedUpTo).toBe(2);
  });

  it('is not elected by promises that reveal that its membership has been superseded', () => {
    const node = new LoneCore({ promised: MID }).campaign();
    const { events } = node.promise(2, { entries: [entry(1, LOW, voters(3, 2))], decidedUpTo: 1 });
    expect(events).toMatchObject([{ kind: 'configurationChanged' }]);
  });

  it.for([
    [0, false],
    [1, true],
  ] as const)(
    'that is repeatedly deposed backs off only if slots of earlier leaders are undecided (%i slots: %s)',
    ([count, backsOff]) => {
      const node = new LoneCore({ accepted: entries(1, count, LOW) });
      const waits = range(1, 8).map(() => {
        node.lead().reply(2, { promised: node.ballot + 1 });
        return node.run(160, [2]).events.length === 0;
      });
      expect(waits.includes(true)).toBe(backsOff);
    },
  );

  it("skips no timer tick during a leadership transfer, and keeps the transfer's target when its own disk fills up", () => {
    const node = new LoneCore().lead();
    node.give({ kind: 'transfer', target: 3 });
    expect(node.core.restsUntilMs).toBe(-Infinity);
    node.give({ kind: 'health', health: { ...HEALTHY, isDiskFull: true } });
    expect(node.run(100, [2, 3]).events).toEqual([]);
  });
});

describe('a candidate for leadership', () => {
  it('announces its ballot at once, and gives up when it hears a later leader', () => {
    const node = new LoneCore({ promised: LOW });
    node.run(10, [2], LEADING);
    const reported = node.hear(2, { kind: 'transferLeadership', ballot: LOW }).sent('heartbeat', 3);
    expect(reported).toMatchObject([{ believedLeader: 0, promised: node.ballot }]);
    node.hear(9, heartbeat({ believedLeader: 9, leaderBallot: HIGH, configId: 2 }));
    expect(node.status).toMatchObject({ role: 'follower', believedLeader: 9 });
  });

  it('extends its campaign timeout for the slow disks of its quorum', () => {
    const node = new LoneCore().campaign();
    expect(node.run(880, [2, 3], { health: { ...HEALTHY, syncMs: 100 } }).events).toEqual([]);
    expect([node.status.role, node.core.extraPatienceMs]).toEqual(['candidate', 400]);
  });

  it.for([
    [2, 4],
    [1, 1],
  ] as const)(
    'with 2 undecided bytes and batches of %i bytes sends its prepare %i times in four heartbeats',
    ([maxBatchBytes, count]) => {
      const node = new LoneCore({ accepted: [entry(1, LOW)] }, { maxBatchBytes }).campaign();
      expect(node.run(200).sent('prepare', 2)).toHaveLength(count);
    },
  );

  it('that could not catch up lets the other nodes campaign first', () => {
    const node = new LoneCore().campaign();
    node.promise(2, { decidedUpTo: 9 });
    expect(node.run(990, [3]).events).toEqual([]);
  });

  it('does not wait to catch up on decided slots that only a partly received promise reports', () => {
    const node = new LoneCore().campaign();
    for (const member of [2, 9]) node.promise(member, { last: false, decidedUpTo: 9 });
    node.promise(3);
    expect(node.status.role).toBe('leader');
  });
});

describe('a follower', () => {
  it.for<[string, (node: LoneCore) => ReturnType<LoneCore['run']>]>([
    ['no longer leads', (node) => node.hear(2, heartbeat())],
    ['is silent for a timeout', (node) => node.run(500)],
  ])('announces at once that its leader %s', ([, lose]) => {
    const node = new LoneCore();
    node.run(20);
    expect(node.hear(2, heartbeat(LEADING)).sent('heartbeat', 3)).toMatchObject([LEADING]);
    expect(node.hear(3, heartbeat()).sent('heartbeat')).toEqual([]);
    expect(lose(node).sent('heartbeat', 3).at(-1)).toMatchObject({ believedLeader: 0 });
  });

  it('keeps following its leader despite a late message from an earlier leader, and despite a stall of its own process', () => {
    const node = new LoneCore();
    node.run(10, [3], { believedLeader: 3, leaderBallot: MID });
    node.hear(2, heartbeat(LEADING));
    node.nowMs += 5000;
    node.run(10);
    expect(node.status).toMatchObject({ believedLeader: 3, leaderBallot: MID });
  });

  it.for([
    [2, true, 2],
    [9, false, 2],
    [2, false, 0],
  ] as const)(
    'returns to the full heartbeat rate after a link change (member %i, up: %s), and follows %i',
    ([member, up, leader]) => {
      const node = new LoneCore();
      node.run(3200, [2, 3], LEADING);
      expect(node.run(200, [2, 3], LEADING).sent('heartbeat', 3)).toHaveLength(2);
      node.give({ kind: 'link', member, up });
      expect(node.run(200).sent('heartbeat', 3).length).toBeGreaterThanOrEqual(4);
      expect(node.status.believedLeader).toBe(leader);
    },
  );

  it.for([
    [LOW, 1],
    [HIGH, 0],
  ] as const)('delays its campaign only for a candidate that can win: ballot %i', ([ballot, campaigns]) => {
    const node = new LoneCore({ promised: MID });
    node.prepare(ballot);
    expect(node.run(400, [2]).events).toHaveLength(campaigns);
  });
});
