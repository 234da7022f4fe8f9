import { describe, expect, it } from 'vitest';
import type { NodeEvent } from '../../../../cluster-node/shared/contract/calls/admin.ts';
import { ballotOf } from '../../../../cluster-node/shared/contract/cluster/ballot.ts';
import { LeaderChanges } from './leader-changes.ts';

const cluster = 'c-00000001';
let sequence = 0;
const event = (kind: NodeEvent['kind'], atUnixMs: number, ballot: number | null = null): NodeEvent => ({
  sequence: ++sequence,
  atUnixMs,
  kind,
  ballot,
  memberSlot: null,
  text: kind,
});

describe('leader changes in the event timeline', () => {
  it('are reported once, at the time that the new leader gives, with the leaderless time since the old one was killed', () => {
    let now = 10_000;
    const changes = new LeaderChanges(() => now);
    changes.take(cluster, 1, event('becameLeader', 5000, ballotOf(1, 1)));
    changes.markEnded(cluster, 1, 9700);
    for (const slot of [3, 2]) changes.take(cluster, slot, event('leaderChanged', 9950 + slot, ballotOf(2, 2)));
    expect(changes.settled()).toEqual([]);
    changes.take(cluster, 2, event('becameLeader', 9912, ballotOf(2, 2)));
    expect(changes.settled().map((change) => change.gapMs)).toEqual([212]);
    changes.take(cluster, 3, event('leaderChanged', 9999, ballotOf(3, 3)));
    now += 2000;
    expect(changes.settled().map((change) => change.memberSlot)).toEqual([1, 3]);
    expect(changes.settled()).toEqual([]);
    expect(changes.sinceUnixMs(cluster, ballotOf(2, 2))).toBe(9912);
    expect(changes.firstAfter(cluster, 9700)).toMatchObject({
      memberSlot: 2,
      atUnixMs: 9912,
      gapMs: 212,
      gapIsCertain: true,
      isByLeader: true,
    });
  });

  it('measure the leaderless time from when the old leader says that it stepped down', () => {
    const changes = new LeaderChanges(() => 0);
    changes.take(cluster, 1, event('becameLeader', 5000, ballotOf(1, 1)));
    changes.take(cluster, 3, event('becameLeader', 8020, ballotOf(2, 3)));
    changes.take(cluster, 1, event('steppedDown', 8000, ballotOf(1, 1)));
    expect(changes.firstAfter(cluster, 5000)).toMatchObject({ memberSlot: 3, gapMs: 20, gapIsCertain: false });
  });

  it("count as leaderless the time for which the old leader's process was paused before it could step down", () => {
    const changes = new LeaderChanges(() => 0);
    changes.take(cluster, 1, event('becameLeader', 5000, ballotOf(1, 1)));
    changes.take(cluster, 1, { ...event('steppedDown', 48_000, ballotOf(1, 1)), lateMs: 40_000 });
    changes.take(cluster, 3, event('becameLeader', 48_327, ballotOf(2, 3)));
    expect(changes.firstAfter(cluster, 5000)?.gapMs).toBe(40_327);
    changes.take(cluster, 3, { ...event('steppedDown', 48_400, ballotOf(2, 3)), lateMs: 40_400 });
    changes.take(cluster, 2, event('becameLeader', 48_500, ballotOf(3, 2)));
    expect(changes.firstAfter(cluster, 48_327)?.gapMs).toBe(173);
  });

  it('measure each leaderless time separately if one leader takes new ballots, as in membership changes', () => {
    const changes = new LeaderChanges(() => 0);
    changes.take(cluster, 1, event('becameLeader', 5000, ballotOf(1, 1)));
    changes.take(cluster, 1, event('steppedDown', 8000, ballotOf(1, 1)));
    changes.take(cluster, 1, event('becameLeader', 8060, ballotOf(2, 1)));
    changes.take(cluster, 1, event('steppedDown', 32_025, ballotOf(2, 1)));
    changes.take(cluster, 1, event('becameLeader', 32_095, ballotOf(3, 1)));
    expect(changes.firstAfter(cluster, 5000)?.gapMs).toBe(60);
    expect(changes.firstAfter(cluster, 9000)?.gapMs).toBe(70);
  });

  it('do not measure the leaderless time from the exit of a node that was not the leader', () => {
    const changes = new LeaderChanges(() => 0);
    changes.take(cluster, 1, event('becameLeader', 5000, ballotOf(1, 1)));
    changes.markEnded(cluster, 2, 7000);
    changes.take(cluster, 3, event('becameLeader', 8020, ballotOf(2, 3)));
    expect(changes.firstAfter(cluster, 5000)?.gapMs).toBeNull();
  });
});
