/** Injecting and healing against scripted stand-ins for the agents of three hosts; the nodes' side is played in memory. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { pino } from 'pino';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { ActiveFault, FaultLease } from '../../../../cluster-node/shared/contract/faults/fault.ts';
import type { Action } from '../../../contract/changes/actions.ts';
import type { Operation } from '../../../contract/model/model.ts';
import { HISTORY_RETENTION_DAYS } from '../../../contract/basics/period.ts';
import { isolateMember } from '../../../shared/partitions.ts';
import type { AgentChannel } from '../../hosts/agents/agent-link.ts';
import { AgentPool, agentTarget } from '../../hosts/agents/agents.ts';
import { LineReader } from '../../hosts/agents/line-reader.ts';
import { CommandFaults } from '../../monitoring/faults/command-faults.ts';
import { FaultLedger } from '../../monitoring/faults/ledger.ts';
import { clusterStatusOf } from '../../monitoring/status/cluster-status.ts';
import { type Change, NOW, nodeIdOf, observedExample } from '../../monitoring/status/observed-under-test.ts';
import { LeaderChanges } from '../../monitoring/telemetry/leader-changes.ts';
import { ObservationStore } from '../../monitoring/telemetry/observations.ts';
import { type OperationBody, OperationManager } from '../../state/operations/operations.ts';
import { foundingMemberFields } from '../../state/store/records.ts';
import { FleetStore } from '../../state/store/store.ts';
import { consentOf } from '../runner/consent.ts';
import type { FaultAccess } from './fault-port.ts';
import { healAllFaults, healFault } from './healing.ts';
import { faultTraitsOf } from './registry.ts';
import { runActionInDrill } from './actions.ts';
import { backgroundForTest } from '../../state/operations/background-under-test.ts';

const clusterId = 'c-00000001';
const links = isolateMember(1, [1, 2, 3]);
type Behaviour = 'willing' | 'clinging' | 'refusing' | 'toothless' | 'dying' | 'gone' | 'stopped';

/** The agent of one host with its node, as far as faults go. */
class FakeNode {
  behaviour: Behaviour = 'willing';
  readonly held = new Map<string, ActiveFault>();
  readonly calls: string[] = [];

  open(): AgentChannel {
    if (this.behaviour === 'gone') throw new Error('no route to host');
    const [stdin, stdout] = [new PassThrough(), new PassThrough()];
    const say = (message: unknown) => stdout.write(`${JSON.stringify(message)}\n`);
    const reader = new LineReader(1 << 20);
    say({ kind: 'hello', protocolVersion: 1, version: 'x', hostname: 'fake', pid: 1 });
    stdin.on('data', (chunk: Buffer) => {
      for (const line of reader.push(chunk)) {
        const { id, call, params } = JSON.parse(line);
        this.calls.push(call);
        const answer = this.#answer(call, params);
        if (answer === 'death') stdout.end();
        else say({ kind: 'reply', id, ...answer });
      }
    });
    return { stdin, stdout, stderr: new PassThrough() };
  }

  #answer(call: string, params: { faultId?: string; lease?: FaultLease }): object | 'death' {
    const error = (kind: string) => ({ ok: false, error: { kind, message: `the node is ${this.behaviour}` } });
    if (this.behaviour === 'stopped') return error('notRunning');
    if (call === 'listFaults') return { ok: true, result: { faults: [...this.held.values()], isComplete: true } };
    if (call === 'healFault' && this.behaviour === 'clinging') return { ok: true, result: { healed: true } };
    if (call === 'healFault') return { ok: true, result: { healed: this.held.delete(params.faultId ?? '') } };
    if (this.behaviour === 'refusing') return error('refused');
    const { lease } = params;
    if (!lease) return error('badRequest');
    const droppedMessages = this.behaviour === 'toothless' ? 0 : 5;
    this.held.set(lease.faultId, { ...lease, remainingMs: lease.ttlMs, droppedMessages });
    if (this.behaviour === 'dying') {
      this.behaviour = 'gone';
      return 'death';
    }
    return { ok: true, result: this.held.get(lease.faultId) };
  }
}

describe('injected partition faults', () => {
  let dir: string;
  let store: FleetStore;
  let operations: OperationManager;
  let agents: AgentPool;
  let port: FaultAccess;
  let nodes: FakeNode[];
  /** Member slots of nodes that the samples show to be stopped. */
  let stopped: number[];
  let now: number;
  /** The partition that was injected last. */
  let faultId: string;

  beforeEach(async () => {
    dir = mkdtempSync(join(tmpdir(), 'synod-faults-'));
    now = NOW;
    stopped = [];
    const clock = () => now;
    const log = pino({ level: 'silent' });
    store = new FleetStore({ path: join(dir, 'fleet.db'), clock });
    seed(store);
    operations = new OperationManager({ store, log, clock });
    nodes = [1, 2, 3].map(() => new FakeNode());
    agents = new AgentPool({
      open: async ({ hostId }) => nodes[Number(hostId.at(-1)) - 1]!.open(),
      log,
      clock,
      delay: (_, signal) => new Promise((resolve) => signal.addEventListener('abort', () => resolve())),
    });
    const ready = new Promise<void>((resolve) => {
      let left = 3;
      const onState = () => --left === 0 && resolve();
      agents.listen({ onSample: () => {}, onNodeEvents: () => {}, onState });
    });
    const versions = { runtimeVersion: '1', releaseVersion: '1', place: 'home' } as const;
    for (const slot of [1, 2, 3])
      agents.attach(agentTarget({ hostId: `h-0000000${slot}`, name: `host-${slot}` }, versions));
    await ready;
    const background = backgroundForTest();
    const ledger = new FaultLedger({ store, background, agents, natureOf: faultTraitsOf, log, clock });
    const observed = () => ({
      ...observedExample({ voters: 3 }),
      nowUnixMs: now,
      observations: observedAt(now, stopped),
      faults: ledger.list(clusterId),
    });
    const commands = new CommandFaults({ store, background, ledger, clock, hosts: {} as never });
    port = { agents, ledger, commands, observations: new ObservationStore(), clock, observed };
  });

  afterEach(async () => {
    await agents.close();
    store.close();
    rmSync(dir, { recursive: true });
  });

  const perform = async (body: OperationBody): Promise<Operation> =>
    operations.settled(operations.begin({ kind: 'faultInject', title: 'Cut', clusterId }, body).operationId);
  const act = (action: Action) =>
    perform((run) => {
      const status = () => clusterStatusOf(port.observed(clusterId));
      const nodes = { ...port, leaders: new LeaderChanges(port.clock), status };
      const unused = () => {
        throw new Error('no fault needs this');
      };
      return runActionInDrill(
        {
          faults: port,
          nodes,
          abandon: unused,
          previewAbandonment: () => [],
          disarm: unused,
          recordThaw: unused,
        },
        run,
        { action, consent: consentOf(nodes.status(), { outage: true }) },
      );
    });
  const inject = () => {
    const injecting = act({ kind: 'partition', clusterId, links, ttlMs: 30_000 });
    faultId = port.ledger.list(clusterId)[0]!.faultId;
    return injecting;
  };
  const reported = () =>
    store
      .listEvents({ clusterId, limit: 9 })
      .map((event) => `${event.subject} ${event.text.split(':')[0]}`)
      .reverse();

  it('are set on both nodes of each cut connection, confirmed by dropped messages, and later removed from all nodes', async () => {
    expect((await inject()).outcome).toBe(
      'Cut 4 links on 3 nodes (node-1 cut off from node-2 and node-3); 15 messages already dropped.',
    );
    expect(port.ledger.get(faultId)).toMatchObject({ state: 'active', healsAtUnixMs: NOW + 30_000 });
    const healing = perform((run) => healFault(port, run, { clusterId, faultId }));
    now += 100;
    port.observations.take({
      hostId: 'h-x',
      atUnixMs: now,
      clockOffsetMs: 0,
      sample: emptySample(now),
    });
    expect((await healing).outcome).toMatch(/^Healed on 3 nodes/);
    expect(port.ledger.get(faultId)).toMatchObject({ state: 'healed' });
    expect(nodes.map((node) => node.held.size)).toEqual([0, 0, 0]);
    expect(reported()).toEqual(['Partition is active', 'Partition was healed']);
  });

  it('stay unconfirmed if nothing is sent on the cut connections, and are removed only from the nodes that had them', async () => {
    stopped = [1];
    nodes[0]!.behaviour = 'stopped';
    const injected = await inject();
    expect(injected.outcome).toBe(
      'Cut 4 links on 2 nodes (node-1 cut off from node-2 and node-3). It is not confirmed yet: nothing is sent on the cut links, since node-1 is stopped.',
    );
    expect(injected.steps.at(-1)).toMatchObject({ state: 'unknown' });
    const healing = perform((run) => healAllFaults(port, run, { clusterId }));
    now += 100;
    const healed = await sampledUntil(healing, port, () => now);
    expect(healed.outcome).toMatch(/^Healed on 2 nodes in \d+ ms\. node-1 is stopped: its links cannot be checked\.$/);
  });

  it('do not count as removed while a node still lists them as active', async () => {
    await inject();
    nodes[1]!.behaviour = 'clinging';
    const operation = await perform((run) => healFault(port, run, { clusterId, faultId }));
    expect(operation).toMatchObject({
      state: 'failed',
      failure: {
        kind: 'stillHeld',
        host: 'host-2',
        message: 'node-2 was asked to remove the fault, but the fault is still active.',
        nextStep: expect.stringContaining('Heal the fault again') as string,
      },
    });
    expect(port.ledger.get(faultId)).toMatchObject({ state: 'active' });
    expect(port.ledger.get(faultId)?.nodes.map((node) => node.state)).toEqual(['healed', 'active', 'healed']);
  });

  it('are removed from the other nodes if one node refuses them', async () => {
    nodes[2]!.behaviour = 'refusing';
    const operation = await inject();
    expect(operation).toMatchObject({ state: 'failed', failure: { kind: 'refused', host: 'host-3' } });
    expect(nodes.map((node) => node.held.size)).toEqual([0, 0, 0]);
    expect(port.ledger.get(faultId)?.state).toBe('notInjected');
    expect(reported()).toEqual(['Partition was not injected']);
  });

  it('are removed and reported as not injected if they drop no message', async () => {
    nodes[0]!.behaviour = 'toothless';
    const operation = inject();
    // The node took it and is asked what it dropped; now the time for that is over.
    while (!nodes[0]!.calls.includes('listFaults')) await new Promise(setImmediate);
    now += 4000;
    expect(await operation).toMatchObject({ state: 'failed', failure: { kind: 'notInjected' } });
    expect(nodes.map((node) => node.held.size)).toEqual([0, 0, 0]);
    expect(port.ledger.get(faultId)?.state).toBe('notInjected');
  });

  it('have an unknown state on a node that became unreachable, until their expiry time has certainly passed', async () => {
    nodes[1]!.behaviour = 'dying';
    expect(await inject()).toMatchObject({ state: 'failed', failure: { kind: 'connectionLost', host: 'host-2' } });
    expect(port.ledger.get(faultId)).toMatchObject({ state: 'unknown' });
    expect(port.ledger.get(faultId)?.nodes.map((node) => node.state)).toEqual(['healed', 'unknown', 'healed']);
    now += 30_000;
    port.ledger.tick();
    expect(port.ledger.get(faultId)?.state).toBe('unknown');
    now += 900;
    port.ledger.tick();
    expect(port.ledger.get(faultId)).toMatchObject({ state: 'healed', endedAtUnixMs: now });
  });

  it('stay in the list of past faults for an hour, at most fifty of them, also after the console restarts', async () => {
    await inject();
    const next = () =>
      new FaultLedger({
        ...port,
        agents,
        store,
        background: backgroundForTest(),
        natureOf: faultTraitsOf,
        log: pino({ level: 'silent' }),
      });
    const view = port.ledger.get(faultId)!;
    for (let at = 0; at < 60; at++)
      store.putFault({ ...view, faultId: `f-000001${at + 10}`, state: 'healed', endedAtUnixMs: now - 1000 * at });
    const kept = next().list(clusterId);
    expect([kept.length, kept.filter((fault) => fault.endedAtUnixMs === null).map((fault) => fault.faultId)]).toEqual([
      51,
      [faultId],
    ]);
    expect(Math.min(...kept.map((fault) => fault.endedAtUnixMs ?? now))).toBe(now - 49_000);
    now += 30_000 + 3_600_001;
    const ledger = next();
    expect(ledger.list(clusterId).map((fault) => fault.state)).toEqual(['unknown']);
    ledger.tick();
    expect(ledger.list(clusterId)).toEqual([]);
    const period = { clusterId, fromUnixMs: 0, toUnixMs: now };
    expect(ledger.recorded(period)).toHaveLength(61);
    expect(ledger.recorded({ ...period, fromUnixMs: view.healsAtUnixMs })).toMatchObject([{ faultId }]);
    now += HISTORY_RETENTION_DAYS * 86_400_000;
    expect(next().recorded(period)).toEqual([]);
  });

  it('are discovered on the nodes and removed by a request to remove all faults, even if another operator injected them', async () => {
    const foreign: ActiveFault = {
      faultId: 'f-99999999',
      fault: { kind: 'partition', links: [{ from: 2, to: 1 }] },
      remainingMs: 5000,
      droppedMessages: 1,
    };
    nodes[1]!.held.set(foreign.faultId, foreign);
    nodes[2]!.behaviour = 'stopped';
    const healing = perform((run) => healAllFaults(port, run, { clusterId }));
    while (nodes[1]!.calls.length < 3) await new Promise(setImmediate);
    now += 100;
    const steps = (await sampledUntil(healing, port, () => now)).steps;
    expect(steps.filter((step) => step.hostId !== null).map((step) => step.detail)).toEqual([
      'node-1 has no active fault',
      'node-2 no longer has the fault',
      'node-3 is not running and has no active fault',
    ]);
    expect(nodes[1]!.held.size).toBe(0);
    expect(port.ledger.get(foreign.faultId)).toMatchObject({ state: 'healed', title: 'node-2 → node-1' });
  });
});

async function sampledUntil<T>(operation: Promise<T>, port: FaultAccess, clock: () => number): Promise<T> {
  for (;;) {
    const ended = await Promise.race([operation, nextTurn(null)]);
    if (ended !== null) return ended;
    port.observations.take({
      hostId: 'h-x',
      atUnixMs: clock(),
      clockOffsetMs: 0,
      sample: emptySample(clock()),
    });
  }
}

function observedAt(now: number, stopped: readonly number[]) {
  const gone: Change = { service: { state: 'stopped', pid: null }, sample: false };
  const change = Object.fromEntries(stopped.map((slot) => [slot, gone]));
  const { observations } = observedExample({ voters: 3, change });
  return new Map([...observations].map(([nodeId, seen]) => [nodeId, { ...seen, observedAtUnixMs: now + 1 }]));
}

function emptySample(capturedAtUnixMs: number) {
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
  return { capturedAtUnixMs, host, nodes: [] };
}

function seed(store: FleetStore): void {
  const { cluster, members } = observedExample({ voters: 3 });
  for (const { hostId, address } of members)
    store.putHost({
      hostId,
      name: `host-${hostId.at(-1)}`,
      address,
      port: 22,
      user: 'ops',
      auth: { kind: 'default' },
      alias: null,
      via: null,
      transport: 'builtin',
      origin: 'operator',
      addedAtUnixMs: NOW,
      facts: null,
      place: null,
    });
  store.putCluster({
    ...cluster,
    runtimeVersion: '1',
    releaseVersion: '1',
    place: 'home',
    founders: [],
    beginnings: [],
    order: undefined,
  });
  for (const member of members)
    store.putMember({
      ...member,
      clusterId,
      nodeId: nodeIdOf(member.memberSlot),
      dataFolder: null,
      ...foundingMemberFields,
    });
}
