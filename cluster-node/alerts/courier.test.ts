import { expect, test } from 'vitest';
import { Site } from './site.under-test.ts';

async function troubled(): Promise<Site> {
  const site = new Site(5, ['webhook', 'alertmanager']);
  await site.run(20);
  site.extras.set(5, { store: { bytes: 95, quotaBytes: 100 } });
  return site;
}

const senders = (site: Site) => site.messages.filter(({ receiver }) => receiver === 'webhook').map(({ from }) => from);

test('a receiver that confirms after minutes gets each message once, and delays no other', async () => {
  const site = await troubled();
  site.answersAfterMs = (_, receiver) => (receiver === 'webhook' ? 120_000 : 0);
  await site.run(30);
  site.extras.clear();
  await site.run(60);
  expect(site.told('alertmanager').at(-1)).toBe('end quotaNearlyFull');
  await site.run(240);
  expect(site.told()).toEqual(['beginning quotaNearlyFull', 'end quotaNearlyFull']);
});

test('nodes whose attempts hang leave the message to one that gets through', async () => {
  const site = await troubled();
  site.takes = (from) => from > 2;
  site.answersAfterMs = () => 90_000;
  await site.run(360);
  expect(senders(site)).toEqual([3]);
});

test('one node takes over from a sender that dies while it waits', async () => {
  const site = await troubled();
  site.answersAfterMs = () => 300_000;
  await site.run(100);
  site.down.add(1);
  await site.run(30);
  expect(senders(site)).toEqual([1, 2]);
});
