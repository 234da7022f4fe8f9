import { expect, test } from 'vitest';
import type { ClientLockout } from '../../shared/contract/clients/serving.ts';
import { CALM_VITALS, Site } from './site.under-test.ts';

async function calm(size: number): Promise<Site> {
  const site = new Site(size);
  await site.run(20);
  return site;
}

const notices = (site: Site) => site.messages.flatMap((message) => message.notices);

test("a second client whose requests are refused gets an alert of its own, which names only that client's reason", async () => {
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

test.each([20, 200])('a cause found %i s into an outage is sent as one alert update', async (seconds) => {
  const site = await calm(3);
  site.down.add(1).add(2);
  await site.run(seconds);
  site.extras.set(3, { longSilent: [1, 2], unread: [1, 2] });
  await site.run(300);
  expect(notices(site).map(({ alert, isUpdate }) => [alert.condition, alert.advice?.cause, isUpdate])).toEqual([
    ['noQuorum', undefined, undefined],
    ['noQuorum', 'paused', true],
  ]);
});

test('an alert first sent without an error text is updated once when an error is known, however often that error changes', async () => {
  const site = await calm(3);
  site.down.add(3);
  await site.run(120);
  for (const lastError of ['EHOSTUNREACH', 'ETIMEDOUT', 'ECONNRESET']) {
    for (const slot of [1, 2]) site.extras.set(slot, { linkErrors: [{ memberSlot: 3, lastError }] });
    await site.run(60);
  }
  const own = notices(site).filter(({ alert }) => alert.condition !== 'noMargin');
  expect(own.map(({ alert, isUpdate }) => [alert.lastErrors?.map(({ text }) => text), isUpdate])).toEqual([
    [undefined, undefined],
    [[expect.stringContaining('EHOSTUNREACH')], true],
  ]);
  expect(site.messages).toHaveLength(2);
});

test('an alert calls a node down, not unresponsive, if its host refuses connections', async () => {
  const site = await calm(3);
  site.down.add(3);
  site.extras.set(1, { closed: [3] });
  await site.run(120);
  expect(notices(site).map(({ alert }) => alert.condition)).toEqual(['nodeDown', 'noMargin']);
});

test('a node whose connections all other hosts refuse alerts that it may be cut off, not that the others are down', async () => {
  const site = await calm(3);
  site.down.add(1).add(2);
  site.extras.set(3, { closed: [1, 2] });
  await site.run(60);
  expect(notices(site).map(({ alert }) => alert.title)).toEqual([expect.stringMatching(/or a node is cut off$/)]);
});

test('a network partition between one node and the others sends one alert', async () => {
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

test('a second node that is cut off by a later network partition gets an alert of its own', async () => {
  const site = await calm(5);
  site.areClientPortsOpen = true;
  const slots = [1, 2, 3, 4, 5];
  const cutOff = async (...apart: number[]) => {
    for (const slot of slots) {
      const longSilent = slots.filter((other) => other !== slot && (apart.includes(slot) || apart.includes(other)));
      for (const other of longSilent) site.cut.add(`${slot}-${other}`);
      site.extras.set(slot, { longSilent, pathFlaws: [] });
    }
    await site.run(300);
  };
  await cutOff(5);
  await cutOff(4, 5);
  const down = notices(site).filter(({ alert }) => alert.condition === 'nodeCutOff');
  expect(down.map(({ alert }) => [alert.nodeIds, alert.advice?.cause])).toEqual([
    [['n-5'], 'linkCut'],
    [['n-4'], 'linkCut'],
  ]);
});

test.each([
  ['slowDisk', ['beginning linksSlow']],
  ['slowLinks', []],
] as const)('while the fault %s is injected, slow links send the alerts %j', async (kind, sent) => {
  const site = await calm(3);
  const slowTo = (...slots: number[]) => slots.map((memberSlot) => ({ memberSlot, roundTripMs: 600 }));
  site.extras.set(1, { slowLinks: slowTo(3) }).set(2, { slowLinks: slowTo(3) });
  site.extras.set(3, { slowLinks: slowTo(1, 2), faults: [kind] });
  await site.run(120);
  expect(site.told()).toEqual(sent);
});

test.each([
  [[2, 3], 'linkCut'],
  [[2], undefined],
])('a lone node whose host has no route to %j names the cause %s', async (unroutable, cause) => {
  const site = await calm(3);
  site.down.add(2).add(3);
  site.extras.set(1, { unroutable });
  await site.run(120);
  expect(notices(site).map(({ alert }) => [alert.title, alert.advice?.cause])).toEqual([
    ['orders has no quorum, or a node is cut off', cause],
  ]);
});

const shop = { address: '10.0.0.9', certificate: 'shop', user: null };
const cutOff = {
  ...CALM_VITALS.serving,
  refused: [{ client: 'shop at 10.0.0.9', failure: 'unreachable' as const, names: shop }],
};

test('clients that are cut off from every node get one alert that names them and guesses no cause', async () => {
  const site = await calm(3);
  for (const slot of [1, 2, 3]) site.extras.set(slot, { serving: cutOff });
  await site.run(20);
  expect(notices(site).map(({ alert }) => [alert.condition, alert.advice, alert.text])).toEqual([
    ['clientsImpaired', undefined, expect.stringMatching(/fallen silent.* include shop at 10.0.0.9\.$/)],
  ]);
});

test('clients that are cut off from some nodes get no alert while another node serves clients', async () => {
  const site = await calm(3);
  for (const slot of [1, 2]) site.extras.set(slot, { serving: cutOff });
  site.extras.set(3, { serving: { ...CALM_VITALS.serving, servedMsAgo: 500 } });
  await site.run(120);
  expect(notices(site)).toEqual([]);
});

test('a client that misses deleted keys gets an alert that advises undoing the deletion', async () => {
  const site = await calm(3);
  site.extras.set(2, { serving: { ...CALM_VITALS.serving, refused: [{ client: 'portal', failure: 'keysMissing' }] } });
  await site.run(20);
  expect(notices(site).map(({ alert }) => [alert.advice?.text, alert.text])).toEqual([
    [expect.stringContaining('synod kv undo'), expect.stringMatching(/^portal .* finds none/)],
  ]);
});

test('the alert of an outage names the clients whose requests have failed', async () => {
  const site = await calm(1);
  site.extras.set(1, { serving: { ...CALM_VITALS.serving, refusesPuts: true, unserved: [shop] } });
  await site.run(20);
  expect(notices(site).map(({ alert }) => alert.text)).toEqual([expect.stringContaining('include shop at 10.0.0.9.')]);
});
