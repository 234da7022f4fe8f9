import { pino } from 'pino';
import { expect, it } from 'vitest';
import type { ReceivedSample } from '../../hosts/agents/agent-session.ts';
import { AuditLog } from '../../state/audit/audit.ts';
import { OperationManager } from '../../state/operations/operations.ts';
import { NOW, nodeIdOf } from '../status/observed-under-test.ts';
import { ChartMarkStore } from './marks.ts';
import { storeWithCluster } from './store-under-test.ts';

const clusterId = 'c-00000001';

function engines() {
  const clock = () => NOW;
  const store = storeWithCluster(clock);
  return () => {
    const operations = new OperationManager({ store, clock, log: pino({ enabled: false }) });
    const audit = new AuditLog({ store, clock });
    audit.follow(operations);
    return Object.assign(new ChartMarkStore({ store, audit, clock }), { operations });
  };
}

const listed = (marks: ChartMarkStore) =>
  marks.list(clusterId).map(({ title, fromUnixMs, toUnixMs }) => [title, fromUnixMs - NOW, toUnixMs && toUnixMs - NOW]);

/** A node that has started at `ms`, on a host whose clock is a minute ahead. */
function started(slot: number, ms: number, { uptimeSeconds = 1e6, ...more }: Record<string, unknown> = {}) {
  const node = { nodeId: nodeIdOf(slot), version: '0.3.0', startedAtUnixMs: NOW + ms + 60_000, ...more };
  const sample = { capturedAtUnixMs: node.startedAtUnixMs, host: { uptimeSeconds }, nodes: [{ node }] };
  return { hostId: `h-0000000${slot}`, atUnixMs: NOW + ms, sample } as ReceivedSample;
}

it('chart annotations show an upgrade once, a reboot and a restore, also after the management process restarts, but no node restart', () => {
  const open = engines();
  for (const sample of [
    ...[1, 2, 3].map((slot) => started(slot, 0)),
    started(3, 500),
    started(1, 1000, { version: '0.10.0' }),
    started(2, 4000, { version: '0.10.0' }),
    started(3, 9000, { uptimeSeconds: 2 }),
    started(3, 9500, { generation: 2 }),
  ])
    open().takeSample(sample);
  expect(listed(open())).toEqual([
    ['Upgrade to 0.10.0', 1000, 4000],
    ['host-3 booted', 7000, 7000],
    ['Restored or recovered (generation 2)', 9500, 9500],
  ]);
});

it("an operation on a host is annotated on its cluster's charts, and the annotation ends if the management process dies", async () => {
  const open = engines();
  const marks = open();
  const { promise, reject } = Promise.withResolvers<never>();
  const { operationId } = marks.operations.begin({ kind: 'hostReboot', title: 'Reboot' }, (run) =>
    run.step({ hostId: 'h-00000001', host: 'host-1', step: 'Reboot' }, () => promise),
  );
  expect([listed(marks), listed(open())]).toEqual([[['Reboot', 0, null]], [['Reboot', 0, 0]]]);
  reject(new Error('it did not come back'));
  await marks.operations.settled(operationId);
  expect(listed(marks)).toEqual([['Reboot (failed)', 0, 0]]);
});
