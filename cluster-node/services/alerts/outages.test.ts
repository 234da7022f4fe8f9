/** An outage pages once, and nothing else does. */
import { expect, test } from 'vitest';
import { alertFingerprint, alertItemOf } from './message.ts';
import { Site, START_UNIX_MS } from './site.under-test.ts';

const SENDER = { clusterId: 'c-1', cluster: 'orders', node: 'node-1', consoleUrl: undefined };
const quiet = { probes: [], servedMsAgo: 0, refusal: null, refusesPuts: false, stalledMs: 0 };

async function calm(size = 3): Promise<Site> {
  const site = new Site(size);
  await site.run(200);
  return site;
}

function delivered(site: Site, severity = 'critical'): string[] {
  const items = site.messages.flatMap(({ notices }) => notices.map((notice) => alertItemOf(notice, SENDER)));
  return items
    .filter(({ labels }) => labels['severity'] === severity)
    .map(({ isFiring, summary }) => `${isFiring ? '+' : '-'} ${summary}`);
}

async function freeze(site: Site, slots: readonly number[], [seconds, pause, times = 1]: [number, number, number?]) {
  for (let time = 0; time < times; time++) {
    for (const slot of slots) site.down.add(slot);
    await site.run(seconds);
    site.down.clear();
    await site.run(pause);
  }
}

const ONE_OUTAGE = ['+ orders has no quorum', '- orders had no quorum'];
const OF_LONE_NODE = ['+ orders has no quorum, or a node is cut off', '- orders had no quorum'];

test('the alert on a lost quorum keeps firing, even though there is a leader, until a write is committed', async () => {
  const site = await calm();
  site.down.add(3);
  site.extras.set(2, { writePendingMs: 9000 });
  await site.run(100);
  site.extras.clear();
  site.extras.set(1, { serving: { ...quiet, stalledMs: 2000 } });
  await site.run(60);
  expect(delivered(site)).toEqual([ONE_OUTAGE[0]]);
  site.extras.clear();
  await site.run(15);
  expect(delivered(site)).toEqual(ONE_OUTAGE);
});

test('an outage pages the operator only once, even if its kind changes and all nodes raise alarms', async () => {
  const site = await calm();
  const alarms = [{ kind: 'memoryShort', text: 'full' } as const];
  for (const changes of [{ refusesPuts: true }, { writesTimeOutForMs: 9000 }]) {
    for (const slot of [1, 2, 3]) site.extras.set(slot, { alarms, serving: { ...quiet, ...changes } });
    await site.run(40);
  }
  site.extras.clear();
  await site.run(30);
  expect(delivered(site)).toEqual(['+ orders refuses puts', '- orders failed to serve clients']);
  expect(
    site
      .told()
      .join()
      .match(/\w+ (putsRefused|clientsNotServed)/g),
  ).toEqual(['beginning putsRefused', 'end putsRefused']);
});

test('writes that time out on slow disks are paged with the slow disks as the cause', async () => {
  const site = await calm();
  const serving = { ...quiet, writesTimeOutForMs: 9000 };
  for (const slot of [1, 2, 3]) site.extras.set(slot, { slowSyncMs: 2800, serving });
  await site.run(40);
  const lines = site.messages.flatMap(({ notices }) => notices.flatMap((notice) => alertItemOf(notice, SENDER).lines));
  expect(lines.join()).toMatch(
    /Main cause: all 3 nodes have a slow disk.*What to do: Check what the disks .* have in common/,
  );
});

test.each([5, 9, 10, 11, 25])('an alert on a full quota keeps its title if quorum is lost at %i s', async (second) => {
  const site = await calm();
  for (const slot of [1, 2, 3]) site.extras.set(slot, { serving: { ...quiet, refusesPuts: true } });
  await site.run(second);
  await freeze(site, [2, 3], [2, 30]);
  expect(delivered(site)).toEqual(['+ orders refuses puts']);
  expect(site.alerter(1).status.firing).toMatchObject([{ title: 'orders refuses puts' }]);
});

test("when all nodes are isolated from each other, each one's alert names only itself, and the alerts share one fingerprint for deduplication", async () => {
  const site = await calm();
  site.cut.add('1-2').add('1-3').add('2-3');
  await site.run(30);
  const items = site.messages.flatMap(({ notices }) => notices.map((notice) => alertItemOf(notice, SENDER)));
  expect(items.map(({ lines }) => [...new Set(lines.join().match(/node-\d/g))])).toEqual([
    ['node-1'],
    ['node-2'],
    ['node-3'],
  ]);
  expect(items[0]?.lines.join()).toMatch(/^node-1 has lost contact with all other nodes.*network between them/);
  const otherKind = items.map((item) => ({ ...item, labels: { ...item.labels, alertname: 'SynodClientsNotServed' } }));
  expect(new Set([...items, ...otherKind].map(alertFingerprint)).size).toBe(1);
});

test('the alert that pages for an outage mentions a busy host and a deliberately injected fault', async () => {
  const site = await calm();
  site.extras.set(1, { serving: { ...quiet, stalledMs: 9000 }, isHostBusy: true }).set(2, { faults: ['slowDisk'] });
  await site.run(30);
  expect(site.messages[0]?.notices[0]?.alert.text).toMatch(
    /fault is active: at node-2\. CPU is overloaded on node-1\.$/,
  );
});

test('each of several long outages pages the operator separately', async () => {
  const site = await calm();
  await freeze(site, [2, 3], [16, 20, 5]);
  expect(delivered(site)).toEqual(Array.from({ length: 5 }, () => OF_LONE_NODE).flat());
  expect(site.messages.flatMap(({ notices }) => notices).filter(({ alert }) => alert.wasCutOff)).toEqual([]);
});

test.each([[[1, 2]], [[2, 3]]])('short outages of %j make one alert, and a long one still pages', async (slots) => {
  const site = await calm();
  await freeze(site, slots, [7, 9, 3]);
  expect(delivered(site)).toEqual([]);
  await freeze(site, slots, [7, 9, 5]);
  const recurring = '+ orders had no quorum on several occasions';
  expect(delivered(site)).toEqual([recurring]);
  await freeze(site, slots, [20, 60]);
  expect(delivered(site)).toEqual([recurring, ...OF_LONE_NODE]);
});

test.each([
  ['one after the other', '0000000011111111', ['end slowDisk']],
  ['in turns', `00000000${'10'.repeat(30)}`, []],
])('repeated short outages with two causes send one alert per cause: %s', async (_, order, between) => {
  const site = await calm();
  const problems = [{ writePendingMs: 9000 }, { alarms: [{ kind: 'diskFull' as const, text: 'full' }] }];
  for (const which of order) {
    for (const slot of [2, 3]) site.extras.set(slot, problems[Number(which)]!);
    await site.run(4);
    site.extras.clear();
    await site.run(12);
  }
  const outages = site.messages.flatMap(({ notices }) => notices).filter(({ alert }) => alert.condition === 'noQuorum');
  expect(outages.map(({ of, alert }) => `${of} ${alert.advice?.cause}`)).toEqual([
    'beginning slowDisk',
    ...between,
    'beginning diskFull',
  ]);
});

test.each([3, 1])('a flapping node in a cluster of %i sends one warning and no page', async (size) => {
  const site = await calm(size);
  await freeze(site, [size], [6, 14, 15]);
  await site.run(120);
  expect(delivered(site)).toEqual([]);
  expect(
    delivered(site, 'warning')
      .filter((one) => one.includes('node-'))
      .map((one) => one[0]),
  ).toEqual(['+', '-']);
});

test.each([
  [['1-2', '1-3'], []],
  [['1-2', '1-3', '2-3'], ONE_OUTAGE],
])('with the peer links %j cut, nodes confer over client ports and page only for an outage', async (links, wanted) => {
  const site = await calm();
  site.areClientPortsOpen = true;
  for (const link of links) site.cut.add(link);
  await site.run(120);
  site.cut.clear();
  await site.run(60);
  expect(delivered(site)).toEqual(wanted);
  expect(site.messages).toHaveLength(2);
});

test('a node that is down for just under a minute in every two is reported', async () => {
  const site = await calm();
  await freeze(site, [3], [55, 65, 6]);
  expect(delivered(site, 'warning')[0]).toBe('+ node-3 of orders did not respond on several occasions');
});

test("one node's full disk sends a warning, but does not page the operator", async () => {
  const site = await calm();
  site.extras.set(3, { alarms: [{ kind: 'diskFull', text: 'full' }] });
  await site.run(30);
  expect([delivered(site), site.told()]).toEqual([[], ['beginning diskFull, beginning noMargin']]);
});

test('a node whose network link keeps going down and up does not page the operator', async () => {
  const site = await calm();
  for (let time = 0; time < 8; time++) {
    site.cut.add('1-2').add('1-3');
    await site.run(7);
    site.cut.clear();
    await site.run(9);
  }
  expect(delivered(site)).toEqual([]);
  expect(delivered(site, 'warning')).toContain('+ node-1 of orders did not respond on several occasions');
});

test('an earlier on-and-off outage does not affect the alert on the next outage, which gets the advice for its own cause', async () => {
  const site = await calm();
  await freeze(site, [2, 3], [5, 2, 9]);
  await site.run(120);
  for (const slot of [2, 3]) site.extras.set(slot, { alarms: [{ kind: 'diskFull', text: 'full' }] });
  await site.run(30);
  expect(delivered(site)).toEqual([...OF_LONE_NODE, ONE_OUTAGE[0]]);
  const last = site.messages.flatMap(({ notices }) => notices).findLast(({ alert }) => alert.condition === 'noQuorum');
  expect(alertItemOf(last!, SENDER).lines.at(-1)).toContain('What to do: Free up some space');
});

test.each([
  ['CPU', { isHostBusy: true, shortage: 'cpu' }],
  ['memory', { shortage: 'memory' }],
] as const)('syncs that are slow because of a %s shortage are not paged as a slow disk', async (resource, shortage) => {
  const site = await calm();
  const serving = { ...quiet, writesTimeOutForMs: 9000 };
  for (const slot of [1, 2, 3]) site.extras.set(slot, { slowSyncMs: 900, slowSyncPauseMs: 700, ...shortage, serving });
  await site.run(40);
  const lines = site.messages.flatMap(({ notices }) => notices.flatMap((notice) => alertItemOf(notice, SENDER).lines));
  expect(lines.join()).toMatch(new RegExp(`Main cause: all 3 nodes keep stalling.*What to do: Raise any ${resource}`));
});

test('corrupted packets that cut off one node after another are one alert, which blames none of them', async () => {
  const site = new Site(3);
  await site.run(200);
  for (const self of [1, 2, 3]) {
    const peers = [1, 2, 3].filter((slot) => slot !== self);
    site.extras.set(self, { pathFlaws: peers.map((memberSlot) => ({ memberSlot, flaw: 'corrupted', agoMs: 0 })) });
  }
  for (let spell = 0; spell < 16; spell++) {
    site.cut.clear();
    site.cut.add(spell % 2 ? '1-2' : '1-3');
    await site.run(6);
  }
  const alerts = site.messages.flatMap(({ notices }) => notices.map(({ alert }) => alert));
  expect(alerts).toMatchObject([
    {
      title: 'orders has links that corrupt packets',
      nodeIds: ['n-1', 'n-2', 'n-3'],
      advice: { cause: 'packetsCorrupted' },
    },
  ]);
});

test('the message that resolves an outage alert names the same nodes as the alert did, whichever node returns first', async () => {
  const site = await calm(5);
  await freeze(site, [3, 4, 5], [40, 0]);
  await freeze(site, [2, 4, 5], [2, 30]);
  const lines = site.messages.flatMap(({ notices }) => notices.flatMap((notice) => alertItemOf(notice, SENDER).lines));
  const places = lines.filter((line) => line.startsWith('Where'));
  expect(places).toEqual(Array(2).fill(expect.stringMatching(/^Where: node-3.*node-4.*node-5/)));
});

test.each([
  ['is reported afterwards', 90, 0, ['- orders had no quorum']],
  ['is not reported if it was short', 4, 0, []],
  [
    'is not reported again after the alert of the first node to return',
    90,
    30,
    [expect.stringMatching(/^\+/), expect.stringMatching(/^-/)],
  ],
])('a crash of all nodes %s', async (_, downSeconds, aloneSeconds, expected) => {
  const site = await calm();
  const fromUnixMs = START_UNIX_MS + site.nowMs;
  for (const slot of [1, 2, 3]) site.down.add(slot);
  for (const [slot, seconds] of [
    [1, downSeconds],
    [2, aloneSeconds],
    [3, 1],
  ] as const) {
    await site.run(seconds);
    site.extras.set(slot, { lastCrash: { fromUnixMs, toUnixMs: START_UNIX_MS + site.nowMs } });
    site.restart(slot);
  }
  await site.run(120);
  expect(delivered(site)).toEqual(expected);
});

const linesOf = (site: Site) =>
  site.messages.flatMap(({ notices }) => notices.flatMap((notice) => alertItemOf(notice, SENDER).lines));

test("a cut-off node's alert shows its failed connections as its own, and is not resolved as a lost quorum", async () => {
  const site = await calm();
  site.cut.add('1-2').add('2-3');
  site.extras.set(2, { linkErrors: [{ memberSlot: 3, lastError: 'no answer' }] });
  await site.run(40);
  site.cut.clear();
  site.extras.clear();
  await site.run(30);
  expect(delivered(site)).toEqual([OF_LONE_NODE[0], '- orders had a node that was cut off']);
  expect(new Set(linesOf(site).filter((line) => line.startsWith('Last error')))).toEqual(
    new Set(['Last error of node-2: it cannot connect to node-3: no answer']),
  );
});

test('a node that stays away while writes stall on and off is one absence, which the outage names and which is dated from its start', async () => {
  const site = await calm();
  site.extras.set(3, { writePendingMs: 9000 });
  await site.run(40);
  site.extras.clear();
  await site.run(100);
  site.messages.length = 0;
  const downAtUnixMs = START_UNIX_MS + site.nowMs;
  site.down.add(3);
  await site.run(10);
  for (let time = 0; time < 4; time++) {
    site.extras.set(1, { serving: { ...quiet, stalledMs: 9000 } });
    await site.run(12);
    site.extras.clear();
    await site.run(4);
  }
  await site.run(5);
  expect(delivered(site, 'warning')).toEqual([
    '+ node-3 of orders does not respond',
    '+ orders tolerates no further failure',
  ]);
  expect(linesOf(site)[0]).toContain('node-3 does not respond');
  const warnings = site.alerter(1).status.firing.filter(({ level }) => level === 'warn');
  expect(Math.max(...warnings.map(({ sinceUnixMs }) => sinceUnixMs - downAtUnixMs))).toBeLessThan(5000);
});

test('the alert on a hanging disk is dated from the start of the pending write', async () => {
  const site = await calm();
  const seenAtUnixMs = START_UNIX_MS + site.nowMs;
  site.extras.set(3, { writePendingMs: 5500 });
  await site.run(30);
  expect(site.messages[0]?.notices[0]?.alert.sinceUnixMs).toBeLessThan(seenAtUnixMs);
  expect(linesOf(site)).toContainEqual(expect.stringMatching(/^Since: .* or earlier$/));
});

test("the alert on a node's lossy links does not come to name a healthy node while the loss fades", async () => {
  const site = await calm();
  const lossy = { lossyLinks: [{ memberSlot: 3, isProven: true }] };
  site.extras.set(1, lossy).set(2, lossy);
  await site.run(45);
  site.extras.delete(2);
  await site.run(4);
  site.extras.clear();
  await site.run(30);
  expect(linesOf(site).filter((line) => line.startsWith('Where'))).toEqual(Array(2).fill('Where: node-3 (10.0.0.3)'));
});
