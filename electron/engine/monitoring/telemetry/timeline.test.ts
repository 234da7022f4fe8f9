import { beforeEach, describe, expect, it } from 'vitest';
import type { NodeEvent } from '../../../../cluster-node/shared/contract/calls/admin.ts';
import { ballotOf } from '../../../../cluster-node/shared/contract/cluster/ballot.ts';
import type { Operation } from '../../../contract/model/model.ts';
import type { FleetStore } from '../../state/store/store.ts';
import { NOW, nodeIdOf } from '../status/observed-under-test.ts';
import { LeaderChanges } from './leader-changes.ts';
import { storeWithCluster } from './store-under-test.ts';
import { TimelineRecorder } from './timeline.ts';

const clusterId = 'c-00000001';

describe("the cluster's event timeline", () => {
  let store: FleetStore;
  let leaders: LeaderChanges;
  let timeline: TimelineRecorder;
  let now: number;
  let sequence: number;

  const begin = () => {
    leaders = new LeaderChanges(() => now);
    timeline = new TimelineRecorder({ store, leaders });
  };
  beforeEach(() => {
    now = NOW;
    sequence = 0;
    store = storeWithCluster(() => now);
    begin();
  });

  const event = (kind: NodeEvent['kind'], at: Partial<NodeEvent> = {}): NodeEvent => ({
    sequence: ++sequence,
    atUnixMs: now,
    kind,
    ballot: null,
    memberSlot: null,
    text: `text of ${kind}`,
    ...at,
  });
  const from = (slot: number, events: NodeEvent[]) =>
    timeline.takeNodeEvents({ hostId: `h-0000000${slot}`, nodeId: nodeIdOf(slot), boot: 1, events });
  const reported = () =>
    store
      .listEvents({ clusterId, limit: 50 })
      .map((one) => `${one.subject} ${one.text}`)
      .reverse();

  it('records a change of leader once, however many nodes report it', () => {
    const ballot = ballotOf(3, 2);
    from(1, [event('leaderChanged', { ballot, memberSlot: 2 })]);
    from(2, [event('becameLeader', { ballot, memberSlot: 2 })]);
    from(3, [event('leaderChanged', { ballot, memberSlot: 2 })]);
    now += 2000;
    timeline.tick();
    timeline.tick();
    expect(reported()).toEqual(['node-2 is the leader from this time']);
  });

  it('records the loss of a peer once, and its return only after a loss', () => {
    from(1, [event('peerUp', { memberSlot: 3 }), event('peerDown', { memberSlot: 3 })]);
    from(2, [event('peerDown', { memberSlot: 3 })]);
    from(1, [event('peerUp', { memberSlot: 3 })]);
    from(2, [event('peerUp', { memberSlot: 3 })]);
    expect(reported()).toEqual(['node-3 is no longer connected to node-1', 'node-3 is connected to node-1 again']);
  });

  const operation = (change: Partial<Operation>): Operation => ({
    operationId: 'o-00000001',
    kind: 'nodeStop',
    title: 'Stop node-3',
    clusterId,
    nodeId: nodeIdOf(3),
    state: 'running',
    startedAtUnixMs: now,
    endedAtUnixMs: null,
    steps: [],
    outcome: null,
    failure: null,
    ...change,
  });

  it("records an operation's outcome in one sentence, and omits the lost peer connections that the operation caused", () => {
    const begun = operation({});
    timeline.takeOperation(begun);
    timeline.takeOperation(begun);
    now += 100;
    from(3, [event('peerDown', { memberSlot: 1 })]);
    from(1, [event('peerDown', { memberSlot: 3 })]);
    timeline.takeOperation({ ...begun, state: 'succeeded', endedAtUnixMs: now, outcome: 'node-3 is stopped.' });
    now += 6000;
    from(1, [event('peerDown', { memberSlot: 2 })]);
    expect(reported()).toEqual([
      'Stop node-3 (started)',
      'node-3 is stopped.',
      'node-2 is no longer connected to node-1',
    ]);
  });

  it.each<[string, Partial<Operation>, string[]]>([
    ['failed', { state: 'failed', outcome: 'The disk is full.' }, ['Stop node-3 failed: The disk is full.']],
    ['unknown', { state: 'unknown', outcome: 'No answer.' }, ['Stop node-3 has an unknown outcome: No answer.']],
    [
      'a drill that passed',
      { kind: 'drillRun', title: 'Drill chain', state: 'succeeded', outcome: 'Passed: 9 writes.' },
      ['Drill chain ended. Passed: 9 writes.'],
    ],
    ['told by the ledger', { kind: 'faultInject', state: 'succeeded', outcome: 'Cut 4 links on 3 nodes' }, []],
  ])('describes an operation that has ended in the state %s', (_, change, sentences) => {
    timeline.takeOperation(operation({ endedAtUnixMs: now, ...change }));
    expect(reported()).toEqual(sentences);
  });

  it('marks an alarm as bad, and its end as information', () => {
    from(
      1,
      [false, true].map((isOver) => event('alarm', { alarm: { kind: 'logDamaged', isOver } })),
    );
    const newestFirst = store.listEvents({ clusterId, limit: 50 });
    expect(newestFirst.map(({ level }) => level)).toEqual(['info', 'bad']);
  });

  it('records a repeated event only once, also across a restart of the management process', () => {
    const started = event('started');
    from(1, [started]);
    from(1, [started]);
    begin();
    from(1, [started, event('alarm', { atUnixMs: NOW + 5000 })]);
    expect(reported()).toEqual(['node-1 started', 'node-1 text of alarm']);
  });

  it("records a cut-off node's earlier events even if they arrive after a restart of the management process", () => {
    const early = event('alarm', { text: 'was hot' });
    now += 5000;
    from(1, [event('started')]);
    begin();
    from(2, [early]);
    expect(reported()).toEqual(['node-1 started', 'node-2 was hot']);
  });

  it('records each leader once across a restart of the management process, including an earlier one reported late', () => {
    const led = (slot: number, round: number) => event('becameLeader', { ballot: ballotOf(round, slot) });
    const settle = () => {
      now += 2000;
      timeline.tick();
    };
    const [first, second] = [led(1, 1), led(2, 2)];
    from(2, [second]);
    settle();
    from(1, [first]);
    settle();
    begin();
    from(1, [first]);
    from(2, [second]);
    settle();
    expect(reported()).toEqual(['node-2 is the leader from this time', 'node-1 is the leader from this time']);
  });

  it('records that a host was lost and is back, but not each failed attempt to reconnect', () => {
    const ready = {
      kind: 'ready',
      hello: { kind: 'hello', protocolVersion: 1, version: '', hostname: '', pid: 1 },
    } as const;
    const lost = { kind: 'lost', reason: new Error('the line is cut') } as const;
    for (const state of [ready, lost, lost, ready]) timeline.takeAgentState('h-00000002', state);
    expect(reported()).toEqual([
      'host-2 has stopped reporting: the state of node-2 is unknown until it reports again (the line is cut)',
      'host-2 is reporting again',
    ]);
  });
});
