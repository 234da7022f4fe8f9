import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { KvOperation } from '../../../kv/command.ts';
import { LeaseTable } from '../../../kv/leases.ts';
import { LeaseRenewalBatcher } from './lease-renewals.ts';
import type { ClientApiBackend } from './backend.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function renewalsOnHeldLog(backend: object = {}) {
  const proposed: unknown[] = [];
  const decide: (() => void)[] = [];
  const propose = ({ request }: KvOperation) =>
    new Promise((resolve) => {
      proposed.push(request);
      decide.push(() => resolve({ kind: 'leaseRenew', response: { header: { revision: 1n }, seconds: [10, 20] } }));
    });
  return {
    proposed,
    decide,
    renewals: new LeaseRenewalBatcher({ propose, ...backend } as unknown as ClientApiBackend),
  };
}

test('lease renewals that arrive during a Paxos proposal share the next one, which starts as soon as the first is decided', async () => {
  const { proposed, decide, renewals } = renewalsOnHeldLog();
  const answers = [1n, 2n, 3n, 2n].map((id) => renewals.renew(id));
  await vi.advanceTimersByTimeAsync(0);
  expect(proposed).toEqual([[1n]]);
  decide[0]?.();
  await vi.advanceTimersByTimeAsync(0);
  expect(proposed).toEqual([[1n], [2n, 3n]]);
  decide[1]?.();
  expect((await Promise.all(answers)).map(({ seconds }) => seconds)).toEqual([10, 10, 20, 10]);
});

test('a lost proposal of lease renewals delays the next batch of renewals by only 100 ms', async () => {
  const { proposed, renewals } = renewalsOnHeldLog();
  for (const id of [1n, 2n]) void renewals.renew(id);
  await vi.advanceTimersByTimeAsync(100);
  expect(proposed).toEqual([[1n], [2n]]);
});

/** Lease 1 as this node sees it, and as the cluster has it. The numbers are slots of its last renewal. */
test.each([
  { what: 'of the restored state', here: 7, truly: 7, seconds: null },
  { what: 'of a restored state that this node lacks so far', here: null, truly: 7, seconds: null },
  { what: 'granted after the restore', here: 8, truly: 8, seconds: 10 },
  { what: 'granted again under its old id while this node lags', here: 7, truly: 9, seconds: 10 },
])('a lease $what is renewed for $seconds seconds', async ({ here, truly, seconds }) => {
  const machine = { leases: new LeaseTable(), revision: 1 };
  const see = (renewedAt: number | null) => renewedAt && machine.leases.grant({ id: 1n, ttl: 10, renewedAt });
  see(here);
  const readBarrier = () => Promise.resolve().then(() => see(truly));
  const { proposed, decide, renewals } = renewalsOnHeldLog({ takenBackTo: 7, machine, readBarrier });
  const answer = renewals.renew(1n);
  await vi.advanceTimersByTimeAsync(0);
  decide[0]?.();
  expect((await answer).seconds).toBe(seconds);
  expect(proposed).toEqual(seconds === null ? [] : [[1n]]);
});

test.for([0, 100])('a lease renewal is not answered by a proposal that began %i ms before it', async (agoMs) => {
  const { proposed, decide, renewals } = renewalsOnHeldLog();
  const answered: string[] = [];
  void renewals.renew(1n).then(() => answered.push('first'));
  await vi.advanceTimersByTimeAsync(agoMs);
  void renewals.renew(1n).then(() => answered.push('second'));
  decide[0]?.();
  await vi.advanceTimersByTimeAsync(0);
  expect({ answered, proposed }).toEqual({ answered: ['first'], proposed: [[1n], [1n]] });
  decide[1]?.();
  await vi.advanceTimersByTimeAsync(0);
  expect(answered).toEqual(['first', 'second']);
});

test('a lease renewal whose proposal fails is not acknowledged, and does not delay later renewals', async () => {
  const response = { header: { revision: 5n }, seconds: [null] };
  const propose = vi.fn().mockRejectedValueOnce(new Error('no leader'));
  propose.mockResolvedValueOnce({ kind: 'error', response }).mockResolvedValue({ kind: 'leaseRenew', response });
  const { renewals } = renewalsOnHeldLog({ propose });
  await expect(renewals.renew(1n)).rejects.toThrow('no leader');
  await expect(renewals.renew(1n)).rejects.toThrow('the result of a error');
  expect(await renewals.renew(1n)).toEqual({ seconds: null, revision: 5n });
});

test('a full batch of lease renewals is proposed at once', async () => {
  const { proposed, renewals } = renewalsOnHeldLog();
  for (let id = 1n; id <= 10_002n; id++) void renewals.renew(id);
  await vi.advanceTimersByTimeAsync(0);
  expect(proposed.map((ids) => (ids as bigint[]).length)).toEqual([1, 10_000]);
});
