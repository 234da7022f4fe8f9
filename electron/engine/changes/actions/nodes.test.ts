/** Node operations against a scripted agent: what they conclude when answers are missing, wrong or late. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { ballotOf } from '../../../../cluster-node/shared/contract/cluster/ballot.ts';
import type { Action } from '../../../contract/changes/actions.ts';
import type { AgentErrorKind } from '../../../contract/model/failure-kinds.ts';
import type { Operation } from '../../../contract/model/model.ts';
import { AgentError } from '../../hosts/agents/agent-error.ts';
import type { AgentPool } from '../../hosts/agents/agents.ts';
import type { NodeAccess } from '../../monitoring/live/node-port.ts';
import { clusterStatusOf } from '../../monitoring/status/cluster-status.ts';
import {
  type Change,
  type Example,
  NOW,
  nodeIdOf,
  observedExample,
} from '../../monitoring/status/observed-under-test.ts';
import { LeaderChanges } from '../../monitoring/telemetry/leader-changes.ts';
import { ObservationStore } from '../../monitoring/telemetry/observations.ts';
import { type OperationBody, OperationManager } from '../../state/operations/operations.ts';
import { FleetStore } from '../../state/store/store.ts';
import { consentOf } from '../runner/consent.ts';
import type { ActionDeps } from './action-kind.ts';
import { runActionInDrill } from './actions.ts';

const clusterId = 'c-00000001';
const stopped: Change = { service: { state: 'stopped', pid: null }, sample: false };

describe("an operator's stop, start, kill or leader failover of a node", () => {
  let dir: string;
  let store: FleetStore;
  let operations: OperationManager;
  let observations: ObservationStore;
  let leaders: LeaderChanges;
  let example: Example;
  let calls: string[];
  let now: number;
  /** What the agent answers; default: nothing is asked. */
  let answer: (call: string) => unknown;

  beforeEach(() => {
    dir = mkdtempSync(join(tmpdir(), 'synod-nodes-'));
    store = new FleetStore({ path: join(dir, 'fleet.db'), clock: () => now });
    operations = new OperationManager({ store, log: pino({ level: 'silent' }), clock: () => now });
    observations = new ObservationStore();
    leaders = new LeaderChanges(() => now);
    example = { voters: 3 };
    calls = [];
    now = NOW;
  });
  afterEach(() => {
    store.close();
    rmSync(dir, { recursive: true });
  });

  const port = (): NodeAccess => ({
    agents: {
      call: async (_hostId: string, call: string) => {
        calls.push(call);
        return answer(call);
      },
    } as unknown as Pick<AgentPool, 'call'>,
    observations,
    leaders,
    clock: () => now,
    status: () => {
      const observed = observedExample(example);
      const seen = [...observed.observations].map(([id, one]) => [id, { ...one, observedAtUnixMs: now }] as const);
      return clusterStatusOf({ ...observed, nowUnixMs: now, observations: new Map(seen) });
    },
  });
  const perform = (body: OperationBody): Promise<Operation> =>
    operations.settled(operations.begin({ kind: 'nodeStop', title: 't', clusterId }, body).operationId);
  const act = (action: Action) =>
    perform((run) => {
      return runActionInDrill({ nodes: port() } as ActionDeps, run, {
        action,
        consent: consentOf(port().status(clusterId), { outage: true }),
      });
    });
  const service = (kind: 'nodeStart' | 'nodeStop' | 'nodeRestart' | 'nodeKill', slot: number) =>
    act({ kind, clusterId, nodeId: nodeIdOf(slot) });
  const failover = (slot: number) => act({ kind: 'failover', clusterId, target: nodeIdOf(slot) });
  /** The world as it is from the next sample on. */
  const becomes = (next: Example) => {
    example = next;
    now += 1000;
    observations.take({ hostId: 'h-x', atUnixMs: now, clockOffsetMs: 0, sample: nothingNew() });
  };
  const fails = (kind: AgentErrorKind, outcomeUnknown: boolean) => {
    const facts = { kind, host: 'host-2', command: 'c', message: `it is ${kind}`, nextStep: 'n', outcomeUnknown };
    return () => {
      throw new AgentError(facts);
    };
  };
  const asked = async () => {
    while (calls.length === 0) await new Promise(setImmediate);
    await new Promise(setImmediate);
  };

  it('a stop that times out succeeds once a later status report shows the node stopped', async () => {
    answer = fails('timeout', true);
    const stopping = service('nodeStop', 2);
    await asked();
    becomes({ voters: 3 });
    becomes({ voters: 3, change: { 2: stopped } });
    expect(await stopping).toMatchObject({ state: 'succeeded', outcome: 'node-2 is stopped.' });
  });

  it("a stop whose result the host's agent could not read succeeds once a later status report shows the node stopped", async () => {
    answer = () => ({ nodeId: nodeIdOf(2), state: 'unknown', pid: null, restarts: 0, reason: 'systemd is slow' });
    const stopping = service('nodeStop', 2);
    await asked();
    becomes({ voters: 3, change: { 2: stopped } });
    expect(await stopping).toMatchObject({ state: 'succeeded', outcome: 'node-2 is stopped.' });
  });

  it('a stop that certainly did not happen fails with the agent’s reason', async () => {
    answer = fails('refused', false);
    expect(await service('nodeStop', 2)).toMatchObject({
      state: 'failed',
      failure: { kind: 'refused', host: 'host-2', message: 'it is refused', nextStep: 'n' },
    });
  });

  it("a start fails with the reason if the node's service ends up in the failed state", async () => {
    example = { voters: 3, change: { 2: stopped } };
    const reason = 'port 2380 is in use';
    answer = () => ({ nodeId: nodeIdOf(2), state: 'failed', pid: null, restarts: 3, reason });
    expect(await service('nodeStart', 2)).toMatchObject({
      state: 'failed',
      failure: { host: 'host-2', message: `node-2 should be running, but its service is failed: ${reason}.` },
      steps: [{ state: 'failed' }, { step: 'Catch up', state: 'skipped' }],
    });
  });

  it('the kill of a leader waits until its new process has caught up', async () => {
    answer = () => ({ killedPid: 101 });
    leaders.take(clusterId, 1, eventOf('becameLeader', NOW - 9000, ballotOf(7, 1)));
    const killing = service('nodeKill', 1);
    await asked();
    leaders.take(clusterId, 2, eventOf('becameLeader', NOW + 280, ballotOf(8, 2)));
    becomes({ voters: 3, leader: 2, change: { 1: { service: { pid: 900 }, sample: { pid: 900, decidedUpTo: 10 } } } });
    becomes({ voters: 3, leader: 2, change: { 1: { service: { pid: 900 }, sample: { pid: 900 } } } });
    expect(await killing).toMatchObject({
      state: 'succeeded',
      outcome:
        'node-1 was killed and restarted; it caught up with the others after 2.0 s. node-2 is the leader, after 280 ms without a leader.',
    });
  });

  const cutOff = { quorumConnected: false, believedLeader: 0 };
  const started: Change = { service: { pid: 900 }, sample: { ...cutOff, role: 'follower', pid: 900, decidedUpTo: 5 } };
  const runs = () => ({ nodeId: nodeIdOf(1), state: 'running', pid: 900, restarts: 0, reason: null });

  it('the first start in a stopped cluster succeeds at once, and says that the node waits for a quorum', async () => {
    example = { voters: 3, change: { 1: stopped, 2: stopped, 3: stopped } };
    answer = runs;
    const starting = service('nodeStart', 1);
    await asked();
    becomes({ voters: 3, change: { 1: started, 2: stopped, 3: stopped } });
    expect(await starting).toMatchObject({
      state: 'succeeded',
      outcome: 'node-1 is running; it is waiting for a quorum: 1 of 3 nodes are running.',
      steps: [
        { state: 'succeeded' },
        { state: 'skipped', detail: 'is waiting for a quorum: 1 of 3 nodes are running' },
      ],
    });
  });

  it('a start of several nodes waits for the quorum that they form together', async () => {
    const three = { 1: stopped, 2: stopped, 3: stopped };
    example = { voters: 5, leader: 4, change: three };
    answer = runs;
    const nodeIds = [1, 2, 3].map(nodeIdOf);
    const starting = act({ kind: 'nodesStart', clusterId, nodeIds });
    await asked();
    becomes({ voters: 5, leader: 4, change: { ...three, 1: started } });
    await asked();
    becomes({ voters: 5, leader: 4 });
    const { state, outcome, steps } = await starting;
    expect([state, calls]).toEqual(['succeeded', ['start', 'start', 'start']]);
    expect(outcome).toMatch(
      /^node-1 is running; it caught up .* node-2 is running; it caught up .* node-3 is running; it caught up /,
    );
    expect(steps.map((step) => step.state)).toEqual(Array.from({ length: 6 }, () => 'succeeded'));
  });

  it('if one of several nodes fails to start, the failure names it and the others still start', async () => {
    example = { voters: 3, change: { 1: stopped, 2: stopped } };
    let asks = 0;
    answer = () => (asks++ === 0 ? { ...runs(), state: 'failed', pid: null, reason: 'its disk is full' } : runs());
    const starting = act({ kind: 'nodesStart', clusterId, nodeIds: [1, 2].map(nodeIdOf) });
    await asked();
    becomes({ voters: 3, leader: 3, change: { 1: stopped } });
    expect(await starting).toMatchObject({
      state: 'failed',
      failure: { message: 'node-1 should be running, but its service is failed: its disk is full.' },
      steps: [{ state: 'failed' }, { state: 'skipped' }, { state: 'succeeded' }, { state: 'succeeded' }],
    });
  });

  it('a start waits briefly for hosts that have not reported yet before it says that the quorum is missing', async () => {
    example = { voters: 3, change: { 1: stopped, 2: { never: true }, 3: { never: true } } };
    answer = runs;
    const starting = service('nodeStart', 1);
    await asked();
    const unheard: Example = { voters: 3, change: { 1: started, 2: { never: true }, 3: { never: true } } };
    for (let second = 1; second <= 3; second++) becomes(unheard);
    await asked();
    expect(operations.recent(0)).toHaveLength(1);
    for (let second = 4; second <= 6; second++) becomes(unheard);
    expect(await starting).toMatchObject({
      outcome: 'node-1 is running; it is waiting for a quorum: 1 of 3 nodes are running.',
    });
  });

  it.each(['nodeStart', 'nodeStop', 'nodeRestart'] as const)(
    "after a %s, the node's status reports from before it are ignored",
    async (kind) => {
      const state = kind === 'nodeStop' ? 'stopped' : 'running';
      example = { voters: 1, leader: 2, ...(kind === 'nodeStart' ? { change: { 1: stopped } } : {}) };
      answer = () => ({ ...runs(), state, pid: kind === 'nodeStop' ? null : 900 });
      const done = service(kind, 1);
      await asked();
      const seen = () => observations.node(nodeIdOf(1));
      expect(seen()).toMatchObject({ service: { state }, sample: null, observedAtUnixMs: NOW });
      // Captured before the answer, and only now here.
      const before = observedExample({ voters: 1 }).observations.get(nodeIdOf(1));
      const late = { service: { ...runs(), state: 'failed' as const }, node: before?.sample ?? null, hostFaults: [] };
      const sample = { ...nothingNew(), nodes: [late] };
      observations.take({ hostId: 'h-x', atUnixMs: NOW - 1, clockOffsetMs: 0, sample });
      expect(seen()).toMatchObject({ service: { state }, sample: null });
      observations.take({ hostId: 'h-x', atUnixMs: NOW + 1, clockOffsetMs: 0, sample });
      expect(seen()).toMatchObject({ service: { state: 'failed' }, sample: { nodeId: nodeIdOf(1) } });
      becomes({ voters: 1, change: { 1: kind === 'nodeStop' ? stopped : { sample: { pid: 900 } } } });
      expect(await done).toMatchObject({ state: 'succeeded' });
    },
  );

  it('a failover without a leader fails and names the nodes that are missing', async () => {
    example = { voters: 3, change: { 1: { sample: { ...cutOff, role: 'follower' } }, 2: stopped, 3: stopped } };
    expect(await failover(1)).toMatchObject({
      state: 'failed',
      failure: {
        message: expect.stringContaining(
          'writes need 2. node-1 is waiting for a quorum. node-2 and node-3 are stopped.',
        ),
        nextStep: 'Bring nodes back until 2 are working; they then elect a leader automatically.',
      },
    });
  });

  it('a stop that leaves too few voters does not wait for a leader', async () => {
    example = { voters: 3, change: { 3: stopped } };
    answer = () => ({ nodeId: nodeIdOf(1), state: 'stopped', pid: null, restarts: 0, reason: null });
    expect(await service('nodeStop', 1)).toMatchObject({
      outcome: 'node-1 is stopped. No other node has become the leader: writes have stopped.',
      steps: [{ state: 'succeeded' }, { state: 'skipped' }],
    });
  });

  const led = (slot: number): Example => ({
    voters: 3,
    leader: slot,
    change: Object.fromEntries([1, 2, 3].map((one) => [one, { sample: { leaderBallot: ballotOf(8, slot) } }])),
  });

  it.each([
    ['says it is done', () => ({ outcome: 'transferred', believedLeader: 2, reason: '' })],
    ['does not know', () => ({ outcome: 'unknown', believedLeader: 0, reason: 'late' })],
    ['does not respond', fails('connectionLost', true)],
  ])('a failover succeeds once most nodes follow the target, if the old leader %s', async (_, answers) => {
    answer = answers;
    const moving = failover(2);
    await asked();
    leaders.take(clusterId, 2, eventOf('becameLeader', NOW + 5, ballotOf(8, 2)));
    becomes(led(2));
    const { state, outcome } = await moving;
    expect([state, outcome?.split(/;| within/)[0]?.replace(/\.$/, '')]).toEqual([
      'succeeded',
      'node-2 is the leader now. It took over from node-1',
    ]);
  });

  it('a failover fails and names the new leader if a node other than the target took over', async () => {
    answer = () => ({ outcome: 'transferred', believedLeader: 2, reason: '' });
    const moving = failover(2);
    await asked();
    becomes(led(3));
    expect(await moving).toMatchObject({
      state: 'failed',
      failure: { kind: 'transferFailed', message: 'node-3 is the leader, not node-2.' },
    });
  });

  it.each([
    ['leadership had moved by itself', 'notLeader', 1],
    ['a third node has won each attempt', 'failed', 3],
  ])('a failover is requested again from the new leader if %s', async (_, outcome, attempts) => {
    answer = () => ({ outcome, believedLeader: 3, reason: '' });
    const moving = failover(2);
    await asked();
    answer = () => ({ outcome: 'transferred', believedLeader: 2, reason: '' });
    becomes(led(3));
    while (calls.length === attempts) await new Promise(setImmediate);
    becomes({
      ...led(2),
      change: Object.fromEntries([1, 2, 3].map((one) => [one, { sample: { leaderBallot: ballotOf(9, 2) } }])),
    });
    expect(await moving).toMatchObject({ state: 'succeeded' });
    expect(calls).toHaveLength(attempts + 1);
  });

  it('a failover is requested again if the target did not take over at the first attempt', async () => {
    const answers = [
      { outcome: 'failed', believedLeader: 1, reason: 'node-2 did not take over, node-1 leads again' },
      { outcome: 'transferred', believedLeader: 2, reason: '' },
    ];
    answer = () => answers.shift();
    const moving = failover(2);
    while (calls.length < 2) await new Promise(setImmediate);
    leaders.take(clusterId, 1, eventOf('becameLeader', NOW - 50, ballotOf(6, 1)));
    leaders.markEnded(clusterId, 1, NOW);
    leaders.take(clusterId, 1, eventOf('becameLeader', NOW + 700, ballotOf(8, 1)));
    becomes(led(1));
    becomes({
      ...led(2),
      change: Object.fromEntries([1, 2, 3].map((one) => [one, { sample: { leaderBallot: ballotOf(9, 2) } }])),
    });
    const { state, outcome } = await moving;
    expect(state).toBe('succeeded');
    expect(outcome).toMatch(/^node-2 is the leader now(?!.*paused for about 700 ms)/);
  });

  it.each([
    [1, 'node-1 is still the leader. Check that node-2 is running and in sync, then try again.'],
    [0, 'Wait until the nodes have elected a leader, then try again.'],
  ])(
    'a failed failover says whether the old leader still leads (believed leader: %i)',
    async (believedLeader, nextStep) => {
      answer = () => ({ outcome: 'failed', believedLeader, reason: 'node-2 did not take over' });
      expect(await failover(2)).toMatchObject({ state: 'failed', failure: { kind: 'transferFailed', nextStep } });
    },
  );

  it('a failover fails with notLeader if the node that was asked no longer leads', async () => {
    answer = () => ({ outcome: 'notLeader', believedLeader: 3, reason: '' });
    expect(await failover(2)).toMatchObject({ state: 'failed', failure: { kind: 'notLeader', host: 'host-1' } });
  });
});

function eventOf(kind: 'becameLeader', atUnixMs: number, ballot: number) {
  return { sequence: 1, atUnixMs, kind, ballot, memberSlot: null, text: '' };
}

function nothingNew() {
  const host = {
    uptimeSeconds: null,
    cpuRatio: null,
    cpuCount: 1,
    load1: null,
    memoryTotalBytes: null,
    memoryAvailableBytes: null,
    pressure: { cpu: null, memory: null, io: null },
    networkReceiveBytesPerSecond: null,
    networkSendBytesPerSecond: null,
    disks: [],
    hardware: null,
    drives: null,
  };
  return { capturedAtUnixMs: 0, host, nodes: [] };
}
