import { describe, expect, it } from 'vitest';
import { clusterViewSchema, type Failure, type HostView } from '../../../contract/model/model.ts';
import { FailureError } from '../../state/failures/failure.ts';
import { type Change, NOW, nodeIdOf, observedExample } from './observed-under-test.ts';
import { clusterView, hostView } from './views.ts';

const minority = { sample: { quorumConnected: false, role: 'leader', believedLeader: 3, leaderBallot: 3075 } } as const;

describe('the cluster overview that the UI receives', () => {
  it('matches its API schema, and shows the leader that the majority follows', () => {
    const view = clusterViewSchema.parse(clusterView(observedExample({ voters: 3, leader: 2 })));
    expect(view.leader).toEqual({
      memberSlot: 2,
      nodeId: nodeIdOf(2),
      ballot: 7170,
      believedBy: 3,
      asked: 3,
      sinceUnixMs: NOW - 500,
    });
    expect(view.quorum).toEqual({ voters: 3, size: 2, working: 3, tolerates: 1 });
    expect(view.writesPerSecond).toBe(300);
    expect(view.nodes.map((node) => node.condition)).toEqual(['follower', 'leader', 'follower']);
  });

  it('marks a cut-off node that still claims to lead as being in the minority', () => {
    const view = clusterView(observedExample({ voters: 3, change: { 3: minority } }));
    expect(view.nodes[2]?.condition).toBe('minority');
    expect(view.leader).toMatchObject({ memberSlot: 1, believedBy: 2, asked: 3 });
  });

  it('shows no value as current for a node whose last report is stale', () => {
    const view = clusterView(observedExample({ voters: 3, change: { 2: { ageMs: 3001 } } }));
    expect(view.nodes[1]).toMatchObject({
      condition: 'unknown',
      service: null,
      sample: null,
      behindSlots: null,
      writesPerSecond: null,
      observedAtUnixMs: NOW - 3001,
      lastKnown: { service: { state: 'running' }, sample: { decidedUpTo: 1000 } },
    });
    expect(view.nodes[0]?.lastKnown).toBeNull();
    expect(view.writesPerSecond).toBe(200);
  });

  it("picks the highest ballot's leader or none, and has unknown fault tolerance if most nodes are silent", () => {
    const other = { sample: { believedLeader: 2, leaderBallot: 8194 } };
    const none = { sample: { believedLeader: 0, leaderBallot: 0 } };
    const split = clusterView(observedExample({ voters: 3, change: { 2: other, 3: none } }));
    expect(split.leader).toMatchObject({ memberSlot: 2, believedBy: 1, asked: 3 });
    expect(clusterView(observedExample({ voters: 2, change: { 1: none, 2: none } })).leader).toBeNull();
    const silent = clusterView(observedExample({ voters: 3, change: { 2: { ageMs: 9000 }, 3: { never: true } } }));
    expect(silent.quorum.tolerates).toBeNull();
  });

  it('shows no outage while leadership moves and nodes were sampled before and after', () => {
    const after = { sample: { believedLeader: 2, leaderBallot: 8194 } };
    const leads = (change: Record<number, Change>) => {
      const { leader, health } = clusterView(observedExample({ voters: 3, change }));
      return [leader?.memberSlot, health.level];
    };
    expect(leads({ 2: after })).toEqual([1, 'warn']);
    expect(leads({ 2: after, 3: after })).toEqual([2, 'warn']);
  });

  it("measures a follower's lag by what it told the leader, not by samples from two moments", () => {
    const late = { sample: { decidedUpTo: 900 } };
    expect(clusterView(observedExample({ voters: 3, change: { 2: late } })).nodes[1]?.behindSlots).toBe(0);
    const cut = { sample: { decidedUpTo: 900, quorumConnected: false } };
    const peers = [
      { memberSlot: 2, connected: false, roundTripMs: null, heardMsAgo: 4000, decidedUpTo: 880, isDiskFull: false },
    ];
    const view = clusterView(observedExample({ voters: 3, change: { 1: { sample: { peers } }, 2: cut } }));
    expect(view.nodes[1]?.behindSlots).toBe(100);
  });

  it('measures replication lag from the most advanced node, even if that is not the leader', () => {
    const peers = [2, 3].map((memberSlot) => ({
      memberSlot,
      connected: true,
      roundTripMs: 1,
      heardMsAgo: 20,
      decidedUpTo: memberSlot === 2 ? 1000 : 950,
      isDiskFull: false,
    }));
    const view = clusterView(observedExample({ voters: 3, change: { 1: { sample: { decidedUpTo: 900, peers } } } }));
    expect(view.nodes.map(({ behindSlots }) => behindSlots)).toEqual([100, 0, 50]);
  });
});

describe('the host overview that the UI receives', () => {
  it('shows old metrics as "last known", and a silent host as unknown since it was last heard', () => {
    const host = {
      hostId: 'h-00000001',
      name: 'alpha',
      address: '10.0.0.1',
      port: 22,
      user: 'ops',
      origin: 'operator',
    } as const;
    const sample = {
      uptimeSeconds: 1,
      cpuRatio: 0.5,
      cpuCount: 2,
      load1: 1,
      memoryTotalBytes: 1,
      memoryAvailableBytes: 1,
      pressure: { cpu: null, memory: null, io: null },
      networkReceiveBytesPerSecond: null,
      networkSendBytesPerSecond: null,
      disks: [],
      hardware: null,
      drives: null,
    };
    const reachable = { state: 'reachable', sinceUnixMs: 0, offeredKey: null, failure: null } as const;
    const at = (ageMs: number, silence: Failure | null = null, reachability: HostView['reachability'] = reachable) =>
      hostView({
        silence,
        nowUnixMs: NOW,
        host: { ...host, auth: { kind: 'default' }, alias: null, via: null, transport: 'builtin', facts: null },
        reachability,
        observation: { sample, observedAtUnixMs: NOW - ageMs },
        clockOffsetMs: 2,
        nodeIds: [nodeIdOf(1)],
      });
    expect(at(1000).sample).toEqual(sample);
    expect(at(1000).lastKnown).toBeNull();
    expect(at(4000)).toMatchObject({ sample: null, sampledAtUnixMs: null, reachability: { state: 'reachable' } });
    expect(at(4000).lastKnown).toEqual({ sample, atUnixMs: NOW - 4000 });
    const silence = new FailureError({ kind: 'silent', message: 'nothing was heard', nextStep: 'Wait.' }).failure;
    expect(at(9000, silence).reachability).toEqual({
      state: 'unknown',
      sinceUnixMs: NOW - 9000,
      offeredKey: null,
      failure: silence,
    });
    const missing = { ...silence, kind: 'notStarted' } as const;
    expect(at(9000, missing).reachability).toEqual({ ...reachable, failure: missing });
    const unreachable = { ...reachable, state: 'unreachable', sinceUnixMs: NOW - 1600 } as const;
    expect(at(60_000, null, unreachable).reachability).toEqual({ ...unreachable, sinceUnixMs: NOW - 60_000 });
  });
});

describe("a node's log position in the cluster overview", () => {
  /** node-1 leads at slot 1000, and 150 slots are on their way. */
  function second(own: number, reported: number, heardMsAgo = 20) {
    const peers = [
      { memberSlot: 2, connected: true, roundTripMs: 1, heardMsAgo, decidedUpTo: reported, isDiskFull: false },
    ];
    const change = { 1: { sample: { decidedUpTo: 1000, peers } }, 2: { sample: { decidedUpTo: own } } };
    const [leader, follower] = clusterView(observedExample({ voters: 3, change })).nodes;
    return { ...follower?.position, leaderLag: leader?.position?.lagSlots, hears: leader?.hears };
  }

  it("is never ahead of the leader's merely because the follower was sampled later", () => {
    expect(second(1300, 995)).toEqual({ slot: 1000, lagSlots: 0, leaderLag: 0, hears: [2] });
    expect(second(1300, 995, 9000)).toEqual({ slot: 1000, lagSlots: 0, leaderLag: 0, hears: [] });
  });

  it('shows no lag for a sample that is merely earlier, but does for a real lag', () => {
    expect(second(700, 850)).toMatchObject({ slot: 850, lagSlots: 0 });
    expect(second(700, 849)).toMatchObject({ slot: 849, lagSlots: 151 });
  });

  it('shows the lag of a new leader that is still catching up', () => {
    expect(second(2000, 2000)).toMatchObject({ slot: 2000, leaderLag: 1000 });
  });
});
