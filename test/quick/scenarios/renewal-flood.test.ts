import { expect, test, vi } from 'vitest';
import type { Speaker } from '../../../cluster-node/server/api/grpc-conversation.ts';
import { keepAliveMethods } from '../../../cluster-node/server/api/lease-service.ts';
import { encodeMessage } from '../../../cluster-node/shared/basics/encode-message.ts';
import * as pb from '../../../cluster-node/shared/contract/etcd/rpc.ts';
import { SingleMachinePort } from '../../fixtures/etcd/single-machine-port.ts';
import { until } from '../../fixtures/until.ts';

test.each([
  { isOverLimit: false, pace: 'immediate', isDelayed: false, expected: 101 },
  { isOverLimit: false, pace: 'delayed', isDelayed: true, expected: 101 },
  { isOverLimit: false, pace: 'surplus', isDelayed: true, expected: 2 },
  { isOverLimit: true, pace: 'immediate', isDelayed: true, expected: 17 },
] as const)(
  'a flood of renewals spares other leases and later renewals: %j',
  async ({ isOverLimit, pace, isDelayed, expected }) => {
    let [pending, responses] = [0, 0];
    const speaker = {
      isOpen: true,
      caller: { require: () => {} },
      counted: { who: { client: { address: '10.0.0.7', certificate: 'registry', user: null } }, answered: () => {} },
      room: { take: () => (pending += 1), give: () => (pending -= 1) },
      say: () => (responses += 1),
    } as unknown as Speaker;
    const port = new SingleMachinePort();
    const propose = vi.spyOn(port, 'propose');
    const [, open] = keepAliveMethods(
      port,
      () => isOverLimit,
      () => pace,
    )[0]!;
    const stream = open(speaker);
    for (const round of [1, 2]) {
      propose.mockClear();
      for (const ID of [...Array<bigint>(100).fill(1n), 2n])
        stream.onMessage(encodeMessage(pb.LeaseKeepAliveRequest, { ID }));
      // Runs after all pending promise callbacks, and before any timer.
      await Promise.resolve();
      await new Promise((resolve) => process.nextTick(resolve));
      expect(propose.mock.calls.length === 0).toBe(isDelayed);
      await until('the responses', () => pending === 0);
      expect(responses).toBe(round * expected);
    }
  },
);
