import { expect, it } from 'vitest';
import type { Operation } from '../../../contract/model.ts';
import type { ReceivedSample } from '../../hosts/agents/agent-session.ts';
import { NOW, nodeIdOf } from '../status/observed-example.ts';
import { Marks } from './marks.ts';
import { storeWithCluster } from './store-under-test.ts';

const clusterId = 'c-00000001';

function engines(): () => Marks {
  const store = storeWithCluster(() => NOW);
  return () => new Marks({ store, clock: () => NOW });
}

const listed = (marks: Marks) =>
  marks.list(clusterId).map(({ title, fromUnixMs, toUnixMs }) => [title, fromUnixMs - NOW, toUnixMs && toUnixMs - NOW]);

/** A node that has started at `ms`, on a host whose clock is a minute ahead. */
function started(slot: number, ms: number, { uptimeSeconds = 1e6, ...more }: Record<string, unknown> = {}) {
  const node = { nodeId: nodeIdOf(slot), version: '0.3.0', startedAtUnixMs: NOW + ms + 60_000, ...more };
  const sample = { capturedAtUnixMs: node.startedAtUnixMs, host: { uptimeSeconds }, nodes: [{ node }] };
  return { hostId: `h-0000000${slot}`, atUnixMs: NOW + ms, sample } as ReceivedSample;
}

it('marks an upgrade once, a reboot and new data, also if no console watched; a mere restart not', () => {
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

it('marks an operation on a host for its cluster, and not for ever if its engine died', () => {
  const open = engines();
  const marks = open();
  const reboot = {
    operationId: 'o-1',
    kind: 'hostReboot',
    title: 'Reboot',
    clusterId: null,
    startedAtUnixMs: NOW,
    endedAtUnixMs: null,
    steps: [{ hostId: 'h-00000001' }],
  } as Operation;
  marks.takeOperation(reboot);
  expect([listed(marks), listed(open())]).toEqual([[['Reboot', 0, null]], [['Reboot', 0, 0]]]);
  marks.takeOperation({ ...reboot, state: 'failed', endedAtUnixMs: NOW + 5 });
  expect(listed(marks)).toEqual([['Reboot (failed)', 0, 5]]);
});
