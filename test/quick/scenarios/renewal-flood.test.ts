import { expect, onTestFinished, test, vi } from 'vitest';
import type { BidiStream } from '../../../cluster-node/server/api/identity/identified-call.ts';
import { LeaseRenewalPacer } from '../../../cluster-node/server/api/limits/renewal-pacer.ts';
import { keepAliveMethods } from '../../../cluster-node/server/api/services/lease/lease-service.ts';
import { encodeProtobufMessage } from '../../../cluster-node/shared/basics/encode-message.ts';
import * as pb from '../../../cluster-node/shared/contract/etcd/rpc.ts';
import { SingleMachinePort } from '../../fixtures/etcd/single-machine-port.ts';
import { until } from '../../fixtures/until.ts';

function openStream(isOverLimit: boolean, paceOf?: NonNullable<Parameters<typeof keepAliveMethods>[1]>['paceOf']) {
  let heldBytes = 0;
  const responses: pb.LeaseKeepAliveResponse[] = [];
  const failures: string[] = [];
  const bidiCall = {
    isOpen: true,
    caller: { require: () => {} },
    counted: { who: { client: { address: '10.0.0.7', certificate: 'registry', user: null } }, answered: () => {} },
    room: { take: (bytes: number) => (heldBytes += bytes), give: (bytes: number) => (heldBytes -= bytes) },
    send: (bytes: Uint8Array) => responses.push(pb.LeaseKeepAliveResponse.decode(bytes)),
    fail: ({ message }: Error) => failures.push(message),
  } as unknown as BidiStream;
  const port = new SingleMachinePort();
  const [, open] = keepAliveMethods(port, { isOverLimit: () => isOverLimit, ...(paceOf && { paceOf }) })[0]!;
  const stream = open(bidiCall);
  return {
    port,
    responses,
    failures,
    grant: (ID: bigint) => port.propose({ kind: 'leaseGrant', request: { ID, TTL: 2n } }),
    renew: (ID: bigint) => stream.onMessage(encodeProtobufMessage(pb.LeaseKeepAliveRequest, { ID })),
    answered: () => until('the responses', () => heldBytes === 0),
  };
}

test.each([
  { isOverLimit: false, pace: 'immediate', isDelayed: false, expected: 101 },
  { isOverLimit: false, pace: 'delayed', isDelayed: true, expected: 101 },
  { isOverLimit: false, pace: 'surplus', isDelayed: true, expected: 2 },
  { isOverLimit: true, pace: 'immediate', isDelayed: true, expected: 17 },
] as const)(
  'a flood of renewals of one lease does not starve other leases or later renewals: %j',
  async ({ isOverLimit, pace, isDelayed, expected }) => {
    const { port, responses, grant, renew, answered } = openStream(isOverLimit, () => pace);
    await Promise.all([1n, 2n].map(grant));
    const propose = vi.spyOn(port, 'propose');
    for (const round of [1, 2]) {
      propose.mockClear();
      for (const ID of [...Array<bigint>(100).fill(1n), 2n]) renew(ID);
      // Runs after all pending promise callbacks, and before any timer.
      await Promise.resolve();
      await new Promise((resolve) => process.nextTick(resolve));
      expect(propose.mock.calls.length === 0).toBe(isDelayed);
      await answered();
      expect(responses).toHaveLength(round * expected);
    }
  },
);

test.each([
  { isOverLimit: false, expected: 2049 + 1024 },
  { isOverLimit: true, expected: 16 + 1024 },
])('renewals of unknown leases are throttled, but real leases are renewed: %j', async ({ isOverLimit, expected }) => {
  const pace = new LeaseRenewalPacer();
  const { port, responses, grant, renew, answered } = openStream(isOverLimit, (_, ID) => pace.next('registry', ID, 0));
  await grant(1n);
  for (let ID = 5000n; ID > 0n; ID--) renew(ID);
  await new Promise((resolve) => process.nextTick(resolve));
  // This node lags: it applies the grant of lease 2 only just before its next proposal.
  vi.spyOn(port, 'propose').mockImplementationOnce((operation) => grant(2n).then(() => port.propose(operation)));
  await answered();
  expect(new Set(responses.filter(({ TTL }) => TTL > 0n).map(({ ID }) => ID))).toEqual(new Set([1n, 2n]));
  expect(responses).toHaveLength(expected + 2);
});

test('a rate-limited client gets a TTL of 0 for each of 1,000 lost leases in one round of renewals', async () => {
  const { responses, renew, answered } = openStream(true);
  for (let ID = 1n; ID <= 1000n; ID++) renew(ID);
  await answered();
  expect(new Set(responses.filter(({ TTL }) => TTL === 0n).map(({ ID }) => ID)).size).toBe(1000);
});

test.each([
  { believedLeader: 2, recovers: false, expected: ['there is no connection available'] },
  { believedLeader: 2, recovers: true, expected: [] },
  { believedLeader: 1, recovers: false, expected: [] },
])(
  'a lease renewal is forwarded, and its stream ends only on a follower whose disk stays backlogged: %j',
  async (row) => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const { port, failures, renew } = openStream(false);
    vi.spyOn(port, 'status').mockReturnValue({ believedLeader: row.believedLeader, decidedUpTo: 0, appliedUpTo: 0 });
    const propose = vi.spyOn(port, 'propose').mockReturnValue(new Promise(() => {}));
    port.isDiskBacklogged = true;
    renew(1n);
    port.isDiskBacklogged = !row.recovers;
    await vi.advanceTimersByTimeAsync(100);
    expect(propose).toHaveBeenCalledOnce();
    expect(failures).toEqual(row.expected);
  },
);
