import { expect, test } from 'vitest';
import type { ClientLockout } from '../../shared/contract/clients/serving.ts';
import { CALM_VITALS, Site } from './site.under-test.ts';

async function calm(size: number): Promise<Site> {
  const site = new Site(size);
  await site.run(20);
  return site;
}

const notices = (site: Site) => site.messages.flatMap((message) => message.notices);

test('a second client that is refused gets its own alert, with its one reason', async () => {
  const site = await calm(1);
  const failing: ClientLockout[] = [{ client: 'billing', failure: 'rejected', rejection: 'oversizedTransaction' }];
  site.extras.set(1, { serving: { ...CALM_VITALS.serving, failing } });
  await site.run(60);
  const lockedOut: ClientLockout[] = [{ client: 'edge', failure: 'protocol' }];
  site.extras.set(1, { serving: { ...CALM_VITALS.serving, failing, lockedOut } });
  await site.run(300);
  expect(notices(site).map(({ of, alert }) => [of, alert.advice?.cause, alert.text])).toEqual([
    ['beginning', 'requestRefused', expect.stringMatching(/billing .* too many operations/)],
    ['beginning', 'clientsUnauthorized', expect.stringMatching(/^edge /)],
  ]);
});

test('a cause that becomes known during an outage is sent once', async () => {
  const site = await calm(3);
  site.down.add(1).add(2);
  await site.run(20);
  const pathFlaws = [1, 2].map((memberSlot) => ({ memberSlot, flaw: 'unread' as const, agoMs: 0 }));
  site.extras.set(3, { longSilent: [1, 2], pathFlaws });
  await site.run(300);
  expect(notices(site).map(({ alert, isUpdate }) => [alert.condition, alert.advice?.cause, isUpdate])).toEqual([
    ['noQuorum', undefined, undefined],
    ['noQuorum', 'paused', true],
  ]);
});

test('a cut between one node and the others is one alert', async () => {
  const site = await calm(3);
  site.areClientPortsOpen = true;
  site.cut.add('1-3').add('2-3');
  await site.run(10);
  for (const [slot, longSilent] of [
    [1, [3]],
    [2, [3]],
    [3, [1, 2]],
  ] as const)
    site.extras.set(slot, { longSilent: [...longSilent], pathFlaws: [] });
  await site.run(300);
  expect(site.messages).toHaveLength(1);
  expect(notices(site)[0]?.alert.advice?.cause).toBe('linkCut');
});
