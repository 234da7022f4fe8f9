import { beforeEach, describe, expect, it } from 'vitest';
import type { Operation, OperationStep } from '../../../contract/model/model.ts';
import { NOW, nodeIdOf } from '../../monitoring/status/observed-under-test.ts';
import { storeWithCluster } from '../../monitoring/telemetry/store-under-test.ts';
import type { OperationManager } from '../operations/operations.ts';
import { newId } from '../store/ids.ts';
import type { FleetStore } from '../store/store.ts';
import { AuditLog } from './audit.ts';
import { operationEndTime } from './pure/cluster-log.ts';
import { OPERATION_LIVENESS_TIMEOUT_MS } from './pure/shared-entry.ts';

const clusterId = 'c-00000001';
const [a, b] = [nodeIdOf(1), nodeIdOf(2)];
let store: FleetStore;
let audit: AuditLog;
let nowUnixMs: number;
let sent: number;
let onChange: (operation: Operation) => void;
let beforeEnd: (operation: Operation) => Promise<void>;

function startEngine(): void {
  audit = new AuditLog({ store, clock: () => nowUnixMs });
  audit.connect({ send: async () => void sent++, read: async () => {}, vouch: async () => {} });
  audit.follow({
    onChange: (listener: typeof onChange) => (onChange = listener),
    beforeEnd: (record: typeof beforeEnd) => (beforeEnd = record),
  } as unknown as OperationManager);
}

beforeEach(() => {
  [nowUnixMs, sent] = [NOW, 0];
  store = storeWithCluster(() => nowUnixMs);
  startEngine();
});

function operation(kind: Operation['kind'], ms: number, more: Partial<Operation> = {}): Operation {
  const times = { startedAtUnixMs: NOW + ms, endedAtUnixMs: more.state === 'running' ? null : NOW + ms + 1 };
  const result = { state: 'succeeded', outcome: null, failure: null } as const;
  return { operationId: newId('o'), kind, title: kind, clusterId, nodeId: a, steps: [], ...times, ...result, ...more };
}

function row(more: Partial<OperationStep> = {}): OperationStep {
  const times = { startedAtUnixMs: NOW + 19, endedAtUnixMs: NOW + 20 };
  const rest = { detail: null, progressRatio: null, failure: null };
  return {
    hostId: 'h-00000001',
    host: 'host-1',
    step: 'Start node',
    verb: 'start',
    state: 'succeeded',
    ...times,
    ...rest,
    ...more,
  };
}

const apply = (step: Partial<OperationStep>, more: Partial<Operation> = {}) =>
  operation('clusterCreate', 0, { nodeId: null, steps: [row(step)], ...more });
const tell = async (one: Operation) => (one.endedAtUnixMs === null ? onChange(one) : beforeEnd(one));
const stopped = () => [...audit.logs.stops(clusterId).keys()];
const entries = () => audit.logs.entries(clusterId).map(({ entry }) => entry);

describe('the mark in the audit log, which all consoles share, that a node was stopped on purpose', () => {
  it('is set as soon as the stop command has been started, even if its answer is lost', async () => {
    await tell(operation('nodeStop', 10, { state: 'failed', steps: [row({ startedAtUnixMs: null })] }));
    expect(stopped()).toEqual([]);
    await tell(operation('nodeStop', 10, { state: 'running', steps: [row({ state: 'running' })] }));
    expect(stopped()).toEqual([a]);
  });

  it('is sent to the hosts before the node is stopped, and is withdrawn if the nodes refuse the stop', async () => {
    const stop = operation('nodeStop', 10, { state: 'running' });
    await tell(stop);
    await audit.announce(stop.operationId);
    expect([stopped(), sent]).toEqual([[a], 1]);
    await tell({ ...stop, state: 'failed', endedAtUnixMs: NOW + 20 });
    expect([stopped(), sent]).toEqual([[], 2]);
  });

  it.each<[string, Operation, string[]]>([
    ['a backup', operation('clusterBackup', 20, { nodeId: null }), [a]],
    ['its start', operation('nodeStart', 20), []],
    ['a start that another console has kept out', operation('nodeStart', 20, { state: 'failed' }), [a]],
    ['its restart', operation('nodeRestart', 20), []],
    ['its start by an apply', apply({}), []],
    ['its restart by an apply', apply({ verb: 'restart' }), []],
    ['the late end of a start from before the stop', operation('nodeStart', 5), [a]],
    ['an apply that finds it running', apply({ state: 'unchanged' }), []],
    ['an apply that leaves it stopped', apply({ state: 'skipped' }), [a]],
    ['another step on its host', apply({ step: 'Connect', verb: undefined }), [a]],
    ['a start from before the stop', apply({ endedAtUnixMs: NOW + 5 }), [a]],
    ['a start of another node', operation('nodeStart', 20, { nodeId: b }), [a]],
    ['a start on another host', apply({ hostId: 'h-00000002' }), [a]],
    ['a start in another cluster on its host', apply({}, { clusterId: 'c-00000002' }), [a]],
  ])('is cleared only by a later start of that node: %s', async (_, later, left) => {
    await tell(operation('nodeStop', 10));
    await tell(later);
    expect(stopped()).toEqual(left);
  });

  it('is cleared by a start at this console, even if the stopping console had a clock that is ahead', async () => {
    await tell(operation('nodeStop', 3_600_000));
    const found = entries().map((entry) => ({ entry, sealed: { line: '{}', signature: 'signed' } as const }));
    store = storeWithCluster(() => nowUnixMs);
    startEngine();
    audit.logs.merge(clusterId, found);
    expect(stopped()).toEqual([a]);
    await tell(operation('nodeStart', 20));
    expect(stopped()).toEqual([]);
  });

  it("is imported from an earlier release's state, even if the operation that stopped the node is no longer stored", async () => {
    const kept = [operation('nodeStop', 10), operation('nodeStop', 20, { nodeId: b }), operation('nodeStart', 30)];
    const old = operation('nodeStop', 5, { nodeId: nodeIdOf(3) });
    for (const one of [old, ...kept]) {
      const entry = { ...one, cluster: 'orders', who: 'ann@desk', why: null, plan: null, commands: [] };
      store.putDocument('audit', one.operationId, { ...entry, result: 'succeeded' });
    }
    for (const one of kept) store.putOperation(one);
    store.putDocument('stoppedNodes', 'stoppedNodes', { [b]: NOW + 20, [nodeIdOf(3)]: NOW + 5 });
    startEngine();
    expect(stopped().toSorted()).toEqual([b, nodeIdOf(3)]);
    await tell(operation('nodeStart', 40, { nodeId: nodeIdOf(3) }));
    startEngine();
    expect(stopped()).toEqual([b]);
  });
});

it('no audit entry is copied to the hosts for a refused operation, or for applying a configuration that changes nothing', async () => {
  for (const one of [operation('nodeStop', 0, { state: 'failed' }), apply({})]) await tell(one);
  expect([entries().length, sent]).toEqual([2, 0]);
});

it('the audit entries of a backup and a key export are copied to the hosts at once, although these change nothing', async () => {
  await tell(operation('clusterBackup', 0));
  await audit.act({ kind: 'keysExport', title: 'Export the CA key', cluster: 'orders' }, () => {});
  expect(sent).toBe(2);
});

it('an emergency operation does not wait for its audit entry to be sent to the hosts', async () => {
  const heal = operation('faultHeal', 0, { state: 'running' });
  await tell(heal);
  await audit.announce(heal.operationId, 'emergency');
  expect(sent).toBe(0);
});

it('an operation in the audit log that consoles share counts as running only while its console keeps refreshing the entry', async () => {
  const restart = operation('clusterRestart', 0, { state: 'running' });
  const end = () => audit.logs.operations(clusterId).map((one) => operationEndTime(one, nowUnixMs));
  await tell(restart);
  await audit.announce(restart.operationId);
  nowUnixMs += OPERATION_LIVENESS_TIMEOUT_MS - 1;
  await audit.keepAlive();
  nowUnixMs += OPERATION_LIVENESS_TIMEOUT_MS - 1;
  expect([end(), sent]).toEqual([[null], 2]);
  nowUnixMs += 5000;
  expect(end()).toEqual([NOW + 2 * OPERATION_LIVENESS_TIMEOUT_MS - 1]);
});

it("the audit log that consoles share records a failover in a fault drill, whatever the drill's step is called", async () => {
  await tell(operation('drillRun', 0, { steps: [row({ step: 'in any words', verb: 'failover' })] }));
  expect(audit.logs.operations(clusterId)).toMatchObject([{ moves: [{ verb: 'failover' }] }]);
});

it("the audit log that consoles share imports an earlier release's operations, whose steps do not say what kind of action they are", () => {
  const unnamed = (step: string) => ({ steps: [row({ step, verb: undefined })] });
  const stored = [operation('drillRun', 0, unnamed('2. failover follower')), apply({}, unnamed('Restart node'))];
  store = storeWithCluster(() => nowUnixMs);
  for (const one of stored) {
    const entry = { ...one, steps: [], cluster: 'orders', who: 'ann@desk', why: null, plan: null, commands: [] };
    store.putDocument('audit', one.operationId, { ...entry, result: 'succeeded' });
    store.putOperation(one);
  }
  startEngine();
  const operations = audit.logs.operations(clusterId);
  expect(operations.flatMap(({ moves }) => moves)).toMatchObject([{ verb: 'failover' }]);
  expect(entries().flatMap((entry) => entry.operation?.nodes ?? [])).toMatchObject([{ nodeId: a, isStopped: false }]);
});

it('an audit entry that is copied to the hosts has no hash of a written value, no commands and nothing that looks like a secret', async () => {
  const about = { operationId: newId('a'), kind: 'keyPut', title: 'Write k', cluster: 'orders', plan: null };
  await audit.of({ ...about, why: `token=hunter2 ${'x'.repeat(5000)}` }, async (log) => {
    await log.record('host-1', 'mysql -phunter2', async () => {});
    return 'Wrote 7 bytes (SHA-256 hunter2…)';
  });
  expect([entries(), sent]).toMatchObject([[{ title: 'Write k', result: 'succeeded' }], 1]);
  expect(JSON.stringify(entries())).not.toContain('hunter2');
});
