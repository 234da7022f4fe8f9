import { expect, test } from 'vitest';
import type { MailReceiver } from '../../shared/contract/services/alert-settings.ts';
import type { Alert } from './alert.ts';
import { AlertTable } from './alert-table.ts';
import { AlertDispatcher } from './dispatcher.ts';

test('an alert mail reaches a greylisted recipient on a later attempt, and nobody gets it twice', async () => {
  const receiver = { name: 'mail', kind: 'mail', to: ['ann', 'bob'] } as MailReceiver;
  const alert: Partial<Alert> = { key: 'k', round: 1, endedAtUnixMs: null, audience: ['mail'], told: {}, nodeIds: [] };
  const attempts: string[] = [];
  const courier = new AlertDispatcher(receiver, new AlertTable([alert as Alert]), async (to) => {
    const kind = (['partial', 'undelivered'] as const)[attempts.push((to as MailReceiver).to.join()) - 1];
    return kind ? { kind, cause: 'mailAddresses', reason: '', deferred: ['bob'] } : null;
  });
  const priority = {
    rank: 0,
    isFirst: true,
    isPeerSending: false,
    isServed: true,
    isClosed: false,
    isAlone: false,
    afterMs: 10_000,
    silences: [],
  };
  for (let nowMs = 0; nowMs < 900_000; nowMs += 10_000) {
    courier.tick({ ...priority, nowMs, unixMs: nowMs });
    await Promise.resolve();
  }
  expect([attempts, courier.failure]).toEqual([['ann,bob', 'bob', 'bob'], null]);
});
