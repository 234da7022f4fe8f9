import { describe, expect, it } from 'vitest';
import { type Action, actionPreviewSchema } from '../../../contract/changes/actions.ts';
import { linksBetweenGroups, bridgePartition, isolateMember } from '../../../shared/partitions.ts';
import { type Change, type Example, nodeIdOf, observedExample } from '../../monitoring/status/observed-under-test.ts';
import { actionConsequenceOf } from './consequence.ts';

const clusterId = 'c-00000001';
const stopped: Change = { service: { state: 'stopped', pid: null }, sample: false };
const minority: Change = { sample: { quorumConnected: false, believedLeader: 0, leaderBallot: 0 } };
const onNode = (kind: 'nodeStart' | 'nodeStop' | 'nodeRestart' | 'nodeKill', slot: number): Action => ({
  kind,
  clusterId,
  nodeId: nodeIdOf(slot),
});
const failover = (slot: number): Action => ({ kind: 'failover', clusterId, target: nodeIdOf(slot) });
const cut = (links: Extract<Action, { kind: 'partition' }>['links']): Action => ({
  kind: 'partition',
  clusterId,
  links,
  ttlMs: 30_000,
});
const consequence = (example: Example, action: Action) =>
  actionPreviewSchema.parse(actionConsequenceOf(observedExample(example), action));

it("the preview of an operator's action does not count a node whose disk hangs as working, and warns about that node", () => {
  expect(consequence({ voters: 3, change: { 3: { isDiskHanging: true } } }, onNode('nodeStop', 2))).toMatchObject({
    before: { working: 2, tolerates: 0 },
    after: { writable: false },
    warnings: expect.arrayContaining([expect.stringContaining('node-3 is not voting, because its disk hangs')]),
  });
});

it('the preview of a node restart predicts that the quorum returns if the node is frozen, but not if it is non-voting', () => {
  const frozen = (slot: number): Change => ({ sample: false, answeredPid: 100 + slot });
  const restart = (second: Change) =>
    consequence({ voters: 3, change: { 1: minority, 2: second, 3: frozen(3) } }, onNode('nodeRestart', 2));
  expect(restart(frozen(2))).toMatchObject({ before: { writable: false }, after: { working: 2, writable: true } });
  expect(restart({ sample: { votes: false } }).after.writable).toBe(false);
  // Its peers hear it, so it may still vote.
  expect(restart({ ...frozen(2), isHeard: true }).result).toBeUndefined();
});

it('starting a node does not ask the operator to accept an outage, even if it is unknown whether the cluster has a quorum', () => {
  const silent = { ageMs: 9000 };
  const example = { voters: 5, change: { 1: silent, 2: stopped, 3: silent, 4: silent, 5: silent } };
  expect(consequence(example, onNode('nodeStart', 2))).toMatchObject({
    before: { writable: null },
    after: { writable: null },
    consent: { outage: false },
  });
});

it('the preview of disarming alarms predicts that puts are accepted again, unless a node is short of memory', () => {
  const under = (...kinds: readonly ('activated' | 'memoryShort')[]) =>
    consequence(
      { voters: 3, change: { 2: { sample: { activeAlarms: kinds.map((kind) => ({ kind, text: '' })) } } } },
      { kind: 'alarmsDisarm', clusterId },
    );
  expect(under('activated').result).toBe('Puts are accepted again.');
  expect(under('activated', 'memoryShort').result).toBeUndefined();
  expect(under('activated', 'memoryShort').warnings).toEqual([
    expect.stringMatching(/^Puts are still refused on node-2/),
  ]);
});

it('a rate limit on clients is refused for a subnet, port or wildcard, and its preview warns if no known client matches', () => {
  const serving = { probes: [], servedMsAgo: 0, refusal: null, refusesPuts: true, stalledMs: 0 };
  const current = { sample: { serving: { ...serving, limits: [] } } };
  const limit = { kind: 'clientLimit', clusterId, client: 'shop', rate: 0, durationMs: 60_000 } as const;
  const alone = consequence({ voters: 3, change: { 1: current, 2: stopped, 3: stopped } }, limit);
  expect(alone.refusals).toEqual([]);
  expect(alone.warnings[0]).toContain('None of the busiest clients');
  const isRefused = (client: string) =>
    consequence({ voters: 1, change: { 1: current } }, { ...limit, client }).refusals.length > 0;
  const unsupported = ['10.0.0.0/24', 'shop at 10.0.0.7:4312', 'fd00::/64', 'shop-*'];
  expect([...unsupported, '10.0.0.7', 'fd00::7', '*.example.org', 'shop/1'].filter(isRefused)).toEqual(unsupported);
});

it.for([
  ['shop', 'shop at 10.0.0.7', 1],
  ['shop at 10.0.0.7', 'shop', 1],
  ['shop at 10.0.0.7', 'shop at 10.0.0.8', 0],
] as const)(
  'removing the rate limit of the client "%s" while "%s" is blocked has %i reasons for refusal',
  ([client, blocked, count]) => {
    const limits = [{ client: blocked, rate: 0, remainingMs: 60_000 }];
    const serving = { probes: [], servedMsAgo: 0, refusal: null, refusesPuts: false, stalledMs: 0, limits };
    const example = { voters: 1, change: { 1: { sample: { serving } } } };
    expect(consequence(example, { kind: 'clientUnlimit', clusterId, client }).refusals).toHaveLength(count);
  },
);

describe("the preview of an operator's action that cannot run", () => {
  it('a failover to a stopped node is refused with the advice to start that node', () => {
    const reported = consequence({ voters: 3, change: { 2: stopped } }, failover(2));
    expect(reported.remedies).toMatchObject([{ kind: 'startNode', node: 'node-2' }]);
  });

  it.each<[string, Example, Action, string]>([
    ['nothing to kill', { voters: 3, change: { 2: stopped } }, onNode('nodeKill', 2), 'node-2 has no process to kill.'],
    [
      'host lost',
      { voters: 3, change: { 2: { ageMs: 9000 } }, unaskable: [2] },
      onNode('nodeStop', 2),
      'host-2 cannot be reached now, so node-2 cannot be controlled.',
    ],
    ['target down', { voters: 3, change: { 2: stopped } }, failover(2), 'node-2 is not running.'],
    [
      'target cut off',
      { voters: 3, change: { 2: minority } },
      failover(2),
      'node-2 cannot reach a quorum: it is cut off.',
    ],
    [
      'no leader',
      { voters: 3, change: { 1: minority, 2: minority, 3: minority } },
      failover(2),
      'There is no leader, so leadership cannot be transferred. None of the 3 nodes works, writes need 2. node-1, node-2 and node-3 are cut off from the quorum.',
    ],
    ['unknown member', { voters: 3 }, cut([{ from: 1, to: 9 }]), 'There is no member 1 → 9.'],
    ['link to itself', { voters: 3 }, cut([{ from: 1, to: 1 }]), 'A node cannot be cut off from itself.'],
    [
      'nobody to hold it',
      { voters: 3, unaskable: [1, 2] },
      cut([{ from: 1, to: 2 }]),
      'Cannot cut node-1 → node-2: neither end is running and reachable.',
    ],
    [
      'no such fault',
      { voters: 3 },
      { kind: 'heal', clusterId, faultId: 'f-99999999' },
      'There is no fault f-99999999 on orders.',
    ],
    ['no such node', { voters: 3 }, onNode('nodeStop', 9), 'There is no node n-00000009 in orders.'],
  ])('an action is refused with the reason: %s', (_, example, action, reason) => {
    expect(consequence(example, action).refusals).toEqual([reason]);
  });
});

describe("an operator's action whose result is already in effect", () => {
  it.each<[string, Example, Action, string]>([
    ['stopped', { voters: 3, change: { 2: stopped } }, onNode('nodeStop', 2), 'node-2 is already stopped'],
    ['running', { voters: 3 }, onNode('nodeStart', 2), 'node-2 is already running'],
    ['running', { voters: 3 }, { kind: 'nodesStart', clusterId, nodeIds: [nodeIdOf(2)] }, 'node-2 is already running'],
    ['leading', { voters: 3 }, failover(1), 'node-1 is already the leader'],
  ])('runs nothing and says so if the node is %s', (_, example, action, what) => {
    const reported = consequence(example, action);
    expect(reported).toMatchObject({ refusals: [], runs: [], expectedUnavailabilityMs: 0, undo: null });
    expect(reported.warnings).toEqual([`${what}; nothing to do.`]);
    expect(reported.after).toEqual(reported.before);
  });

  it('is not assumed for starting a node that runs but has lost its supervisor process, so that start still runs', () => {
    const orphan: Change = { service: { reason: 'its supervisor is gone' } };
    expect(consequence({ voters: 3, change: { 2: orphan } }, onNode('nodeStart', 2)).runs).toHaveLength(1);
  });
});

describe("the predicted effect of an operator's action on the cluster", () => {
  it('stopping a follower interrupts nothing, and lowers the fault tolerance', () => {
    expect(consequence({ voters: 3 }, onNode('nodeStop', 3))).toMatchObject({
      refusals: [],
      warnings: ['Afterwards no further failure is tolerated.'],
      runs: ['host-3: stop node-3 and its supervisor; its data is kept'],
      runsOnHosts: [{ host: 'host-3', what: 'stop node-3 and its supervisor; its data is kept' }],
      before: { working: 3, size: 2, voters: 3, tolerates: 1, writable: true },
      after: { working: 2, size: 2, voters: 3, tolerates: 0, writable: true },
      predictedLeader: nodeIdOf(1),
      expectedUnavailabilityMs: 0,
      undo: 'Start node-3.',
    });
  });

  it('killing the leader stops writes until the others have elected a new one', () => {
    const reported = consequence({ voters: 3 }, onNode('nodeKill', 1));
    expect(reported).toMatchObject({ predictedLeader: null, expectedUnavailabilityMs: 350, refusals: [] });
    expect(reported.warnings).toEqual([
      'node-1 is the leader. Writes stop for about 350 ms, until node-2 or node-3 becomes the leader.',
      'The supervisor of node-1 restarts it automatically. The node will be back in about 2 s.',
      'Until then no further failure is tolerated.',
    ]);
    expect(reported.undo).toBeNull();
  });

  it('stopping a node that the quorum needs is allowed, with a warning that writes stop indefinitely', () => {
    const reported = consequence({ voters: 3, change: { 3: stopped } }, onNode('nodeStop', 2));
    expect(reported).toMatchObject({
      refusals: [],
      expectedUnavailabilityMs: null,
      after: { tolerates: -1, writable: false },
    });
    expect(reported.warnings[0]).toBe('Writes stop: 1 of 3 voters would work together, 2 are needed.');
  });

  it('starting several nodes together restores a quorum that one node alone would not', () => {
    const lost = { voters: 5, change: { 1: minority, 2: stopped, 3: stopped, 4: stopped, 5: stopped } };
    const nodeIds = [2, 3, 4].map(nodeIdOf);
    expect(consequence(lost, onNode('nodeStart', 2)).after.writable).toBe(false);
    expect(consequence(lost, { kind: 'nodesStart', clusterId, nodeIds })).toMatchObject({
      refusals: [],
      before: { working: 1, writable: false },
      after: { working: 4, writable: true },
      runsOnHosts: [{ host: 'host-2' }, { host: 'host-3' }, { host: 'host-4' }],
      undo: 'Stop node-2, node-3 and node-4.',
    });
  });

  it('killing a node that the quorum needs stops writes until the node has restarted', () => {
    const reported = consequence({ voters: 3, change: { 3: stopped } }, onNode('nodeKill', 2));
    expect(reported.expectedUnavailabilityMs).toBe(1800);
  });

  it('a failover interrupts writes for two round trips', () => {
    expect(consequence({ voters: 3 }, failover(3))).toMatchObject({
      refusals: [],
      predictedLeader: nodeIdOf(3),
      expectedUnavailabilityMs: 11,
      undo: 'Move leadership back to node-1.',
      runsOnHosts: [{ host: 'host-1', what: 'node-1 transfers leadership to node-3' }],
    });
  });

  it('isolating the leader stops writes until the others have elected a new one', () => {
    const links = isolateMember(1, [1, 2, 3]);
    const reported = consequence({ voters: 3 }, cut(links));
    expect(reported).toMatchObject({
      refusals: [],
      after: { working: 2, tolerates: 0, writable: true },
      expectedUnavailabilityMs: 350,
      predictedLeader: null,
      cutLinks: links,
    });
    expect(reported.warnings).toContain(
      'node-1 loses its quorum. Writes stop for about 350 ms, until node-2 or node-3 becomes the leader.',
    );
    expect(reported.runsOnHosts[0]).toEqual({
      host: 'host-1',
      what: 'node-1 sets the fault to expire in 30 s, then drops messages to node-2 and node-3 and messages from node-2 and node-3',
    });
  });

  it('a partition that leaves one node connected to both sides leaves the leader with a quorum', () => {
    const reported = consequence({ voters: 5 }, cut(bridgePartition(3, [1, 2, 3, 4, 5])));
    expect(reported).toMatchObject({
      predictedLeader: nodeIdOf(1),
      expectedUnavailabilityMs: 0,
      after: { working: 3 },
    });
    expect(reported.warnings).toContain(
      'node-4 and node-5 are cut off from the leader until the partition heals, but keep up through other nodes.',
    );
  });

  it('a partition makes only the nodes without any path to the leader fall behind', () => {
    const reported = consequence(
      { voters: 5 },
      cut([...isolateMember(5, [1, 2, 3, 4, 5]), ...linksBetweenGroups([[1], [4]])]),
    );
    expect(reported.warnings).toContain('node-5 falls behind until the partition heals.');
    expect(reported.warnings).toContain(
      'node-4 is cut off from the leader until the partition heals, but keeps up through other nodes.',
    );
  });

  it('a partition between all nodes stops writes until it is healed', () => {
    const reported = consequence({ voters: 3 }, cut(linksBetweenGroups([[1], [2], [3]])));
    expect(reported).toMatchObject({
      expectedUnavailabilityMs: null,
      after: { working: 1, writable: false, tolerates: -1 },
    });
  });

  it('removing an injected fault counts the nodes that it had cut off or silenced as working again', () => {
    const silent = (slots: number[]) =>
      slots.map((memberSlot) => ({
        memberSlot,
        connected: true,
        roundTripMs: null,
        heardMsAgo: 9000,
        decidedUpTo: 1,
        isDiskFull: false,
      }));
    const example: Example = {
      voters: 3,
      partition: [[1, 2], [3]],
      change: { 3: { sample: { quorumConnected: false, peers: silent([1, 2]) } } },
    };
    const reported = consequence(example, { kind: 'heal', clusterId, faultId: 'f-00000001' });
    expect(reported).toMatchObject({ before: { working: 2 }, after: { working: 3, tolerates: 1 }, refusals: [] });
    expect(consequence(example, { kind: 'healAll', clusterId })).toMatchObject({ after: { working: 3 } });
  });

  it("stopping a node while another node's status is unknown warns that writes may stop", () => {
    const example: Example = { voters: 3, change: { 3: { ageMs: 9000 } }, unaskable: [3] };
    const reported = consequence(example, onNode('nodeStop', 2));
    expect(reported).toMatchObject({ before: { writable: true, working: 2 }, after: { writable: null }, refusals: [] });
    expect(reported.warnings).toEqual([
      'Writes may stop: 1 of 3 voters would work together, 2 are needed.',
      'node-3 is not reporting; these numbers include only the other nodes.',
    ]);
  });
});

describe('the risks that an operator must accept before an action', () => {
  const degraded = { voters: 3, change: { 3: stopped } };
  const risksOf = (example: Example, action: Action) =>
    consequence(example, action).risks?.map(({ kind }) => kind) ?? [];

  it.each<[string, string[], Example]>([
    ['three working voters', [], { voters: 3 }],
    ['two working voters of three', ['outage'], degraded],
    ['two voters', ['outage'], { voters: 2 }],
    ['one voter', ['interruption'], { voters: 1 }],
  ])('a node restart with %s has the risks %j', (_, risks, example) => {
    expect(risksOf(example, onNode('nodeRestart', 1))).toEqual(risks);
  });

  it.each([onNode('nodeStop', 2), onNode('nodeKill', 2), cut(isolateMember(2, [1, 2, 3]))])(
    '$kind has the risk "interruption" if it briefly stops writes, and no risk otherwise',
    (action) => {
      expect([risksOf(degraded, action), risksOf({ voters: 3 }, action)]).toEqual([['interruption'], []]);
    },
  );

  it.each<Action>([
    { kind: 'heal', clusterId, faultId: 'f-00000001' },
    { kind: 'healAll', clusterId },
    onNode('nodeStart', 2),
    { kind: 'nodesStart', clusterId, nodeIds: [nodeIdOf(2)] },
  ])('$kind never has the risk "outage", whether the quorum is present, lost or unknown', (action) => {
    const silent = { ageMs: 9000 };
    const examples: Example[] = [
      { voters: 3, change: { 2: stopped } },
      { voters: 3, change: { 1: minority, 2: stopped, 3: stopped } },
      { voters: 5, change: { 1: silent, 2: stopped, 3: silent, 4: silent, 5: silent } },
    ];
    const previews = examples.map((example) => consequence({ ...example, partition: [[1, 2], [3]] }, action));
    expect(previews.map(({ before }) => before.writable)).toContain(null);
    expect(previews.flatMap(({ risks = [] }) => risks).filter(({ kind }) => kind === 'outage')).toEqual([]);
  });
});
