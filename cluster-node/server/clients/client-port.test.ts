import { expect, test } from 'vitest';
import { NodeClientApiBackend, type NodeApiBackendDeps } from './client-port.ts';

test.each([
  { backlogged: 'logDisk', reason: 'slowDisk' },
  { backlogged: 'loop', reason: 'busy' },
])("a backlog in the node's $backlogged refuses client requests as $reason", async ({ backlogged, reason }) => {
  const port = new NodeClientApiBackend({
    config: {},
    self: { memberSlot: 1 },
    membership: { slots: [1] },
    pending: { size: 0 },
    gate: {},
    links: {},
    logDisk: { isBacklogged: backlogged === 'logDisk' },
    loop: { isBacklogged: backlogged === 'loop' },
  } as unknown as NodeApiBackendDeps);
  await expect(port.readBarrier(1000)).rejects.toMatchObject({ reason, mayHaveHappened: false });
  expect(port.isDiskBacklogged).toBe(backlogged === 'logDisk');
});
