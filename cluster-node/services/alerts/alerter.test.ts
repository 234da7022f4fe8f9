import { describe, expect, test } from 'vitest';
import { hourlyBackups } from '../../shared/contract/calls/sample-under-test.ts';
import { Random } from '../../shared/basics/random.ts';
import { CALM_VITALS, START_UNIX_MS, Site } from './site.under-test.ts';

async function calm(...given: ConstructorParameters<typeof Site>): Promise<Site> {
  const site = new Site(...given);
  await site.run(20);
  return site;
}

const lose = (site: Site, ...slots: number[]) => slots.forEach((slot) => site.down.add(slot));
const bringBack = (site: Site, ...slots: number[]) => slots.forEach((slot) => site.restart(slot));

describe('one problem sends one alert message, and one when it ends:', () => {
  test.each([
    [3, [1, 2]],
    [3, [2, 3]],
    [5, [1, 3, 5]],
  ])('a lost quorum, when of %i nodes %j are lost', async (size, lost) => {
    const site = await calm(size);
    lose(site, ...lost);
    await site.run(15);
    expect(site.told()).toEqual(['beginning noQuorum']);
    await site.run(200);
    bringBack(site, ...lost);
    await site.run(100);
    expect(site.told()).toEqual(['beginning noQuorum', 'end noQuorum']);
  });

  test('a node that is down and the resulting loss of fault tolerance are sent in the same messages, even if the leader changes', async () => {
    const site = await calm(3);
    lose(site, 1);
    await site.run(100);
    site.leader = 3;
    await site.run(100);
    bringBack(site, 1);
    await site.run(100);
    expect(site.told()).toEqual(['beginning nodeSilent, beginning noMargin', 'end nodeSilent, end noMargin']);
  });

  test('a node that restarts during an alert does not send it again', async () => {
    const site = await calm(1);
    site.extras.set(1, { store: { bytes: 95, quotaBytes: 100 } });
    await site.run(30);
    site.restart(1);
    await site.run(60);
    site.extras.clear();
    await site.run(30);
    expect(site.told()).toEqual(['beginning quotaNearlyFull', 'end quotaNearlyFull']);
  });

  test('an outage that a restart of all nodes ends is reported with its full duration', async () => {
    const site = await calm(3);
    lose(site, 2, 3);
    await site.run(300);
    bringBack(site, 1, 2, 3);
    await site.run(60);
    expect(site.told()).toEqual(['beginning noQuorum', 'end noQuorum']);
    const { sinceUnixMs, endedAtUnixMs } = site.messages[1]!.notices[0]!.alert;
    expect(endedAtUnixMs! - sinceUnixMs).toBeCloseTo(300_000, -4);
  });

  test("nodes that hear each other only through a third do not end each other's alerts", async () => {
    const site = await calm(3);
    site.leader = 2;
    site.cut.add('1-3');
    site.extras.set(3, {
      host: [{ level: 'bad', subject: 'array md0', text: '1 of 2 disks work.', nextStep: 'Mend it.' }],
    });
    await site.run(300);
    expect(site.told()).toEqual(['beginning hostBad']);
  });

  test("a node's alarm is not reported as resolved just because the node stops answering", async () => {
    const site = await calm(5);
    site.extras.set(2, { alarms: [{ kind: 'snapshotFailed', text: 'no snapshot' }] });
    await site.run(30);
    lose(site, 2);
    await site.run(100);
    expect(site.told()).toEqual(['beginning alarm', 'beginning nodeSilent']);
  });

  test.each(['logDiffers', 'logsSplit'] as const)(
    'a node with the alarm %s is reported in an alert, and does not count towards the quorum',
    async (kind) => {
      const site = await calm(3);
      site.extras.set(2, { alarms: [{ kind, text: 'its log differs' }] });
      await site.run(100);
      expect(site.told()).toEqual(['beginning alarmStopsVotes, beginning noMargin']);
    },
  );

  test('a backup that fails is one problem, however many nodes say so', async () => {
    const site = await calm(3);
    const trouble = { condition: 'backupFailed', text: 'The store is down.', nextStep: 'Mend it.' } as const;
    const backups = { ...hourlyBackups, lastAtUnixMs: null, lookedAtUnixMs: START_UNIX_MS, isSettled: false, trouble };
    for (const slot of [1, 2, 3]) site.extras.set(slot, { backups });
    await site.run(100);
    site.extras.clear();
    await site.run(60);
    expect(site.told()).toEqual(['beginning backupFailed', 'end backupFailed']);
  });

  test('expired certificates send a new alert, without an end message for the earlier warning', async () => {
    const site = await calm(3);
    site.extras.set(2, { certificatesExpireAtUnixMs: START_UNIX_MS + 80_000 });
    await site.run(150);
    expect(site.told()).toEqual(['beginning certificatesExpiring', 'beginning certificatesExpired']);
  });
});

describe('no alert is sent', () => {
  test('for a rolling restart, however long it takes in total', async () => {
    const site = await calm(3);
    for (const slot of [3, 2, 1]) {
      lose(site, slot);
      await site.run(40);
      bringBack(site, slot);
    }
    await site.run(60);
    expect(site.told()).toEqual([]);
  });

  test('for an outage that was seen only by a node that had lost its whole network', async () => {
    const site = await calm(3);
    site.cut.add('1-2').add('1-3');
    site.takes = (from) => from !== 1;
    await site.run(45);
    site.cut.clear();
    site.takes = () => true;
    await site.run(400);
    expect(site.told()).toEqual([]);
  });

  test('to a newly added alert receiver for a problem that ended before it was added', async () => {
    const site = await calm(3);
    lose(site, 2, 3);
    await site.run(30);
    bringBack(site, 2, 3);
    await site.run(60);
    site.configure({ receivers: [{ name: 'constructor', kind: 'webhook', origin: '' }] });
    await site.run(60);
    expect(site.told('constructor')).toEqual([]);
  });
});

describe('an alert receiver that fails', () => {
  test('for requests from one host gets the alert from the next host', async () => {
    const site = await calm(5);
    site.takes = (from) => from !== 1;
    lose(site, 3, 4, 5);
    await site.run(29);
    expect(site.messages.map(({ from }) => from)).toEqual([2]);
  });

  test('shows as failing, is retried rarely, and then gets all missed alerts in one message', async () => {
    const site = await calm(3);
    site.takes = () => false;
    for (let outage = 0; outage < 2; outage++) {
      lose(site, 2, 3);
      await site.run(30);
      bringBack(site, 2, 3);
      await site.run(400);
    }
    expect(site.alerter(1).status.failures).toMatchObject([{ receiver: 'webhook', reason: 'refused' }]);
    expect(site.attempts).toBeLessThan(50);
    site.takes = () => true;
    await site.run(310);
    expect(site.told()).toEqual(['missed noQuorum']);
    expect(site.messages[0]?.notices[0]?.alert.missedSinceUnixMs).toBeLessThan(START_UNIX_MS + 30_000);
    expect([1, 2, 3].flatMap((slot) => site.alerter(slot).status.failures)).toEqual([]);
  });

  test('for one recipient shows as failing, and the other recipients are told once', async () => {
    const site = await calm(3);
    site.refusesOneRecipient = true;
    lose(site, 2, 3);
    await site.run(200);
    expect(site.told()).toEqual(['beginning noQuorum']);
    expect(site.alerter(1).status.failures).toMatchObject([{ reason: 'refused one' }]);
  });

  test('and is an Alertmanager later gets each missed alert as firing for a minute', async () => {
    const site = await calm(3, ['alertmanager']);
    site.takes = () => false;
    lose(site, 2, 3);
    await site.run(30);
    bringBack(site, 2, 3);
    await site.run(60);
    site.takes = () => true;
    await site.run(300);
    expect(site.told('alertmanager')).toEqual(['missed noQuorum', 'end noQuorum']);
    expect(site.messages[1]!.atMs - site.messages[0]!.atMs).toBeGreaterThan(55_000);
  });
});

test("Alertmanager gets a firing alert again each minute, and a dead man's switch gets its heartbeat only while clients are served", async () => {
  const site = await calm(3, ['alertmanager', 'heartbeat']);
  await site.run(180);
  expect(site.told('heartbeat')).toHaveLength(4);
  lose(site, 2, 3);
  await site.run(200);
  expect(site.told('heartbeat')).toHaveLength(4);
  expect(site.told('alertmanager')).toEqual(Array.from({ length: 4 }, () => 'beginning noQuorum'));
  bringBack(site, 2, 3);
  const serving = { probes: [], servedMsAgo: null, refusal: null, refusesPuts: true, stalledMs: 0 };
  for (const slot of [1, 2, 3]) site.extras.set(slot, { serving });
  lose(site, 1);
  await site.run(100);
  expect(site.told('heartbeat')).toHaveLength(4);
  site.extras.clear();
  await site.run(5);
  expect(site.told('heartbeat')).toHaveLength(5);
});

describe('an alert silence', () => {
  test("of one host hides its node's alerts but no cluster outage, and alerts that still fire are sent when it ends", async () => {
    const site = await calm(3);
    site.configure({ silences: [{ nodeId: 'n-3', untilUnixMs: START_UNIX_MS + 400_000 }] });
    lose(site, 3);
    await site.run(150);
    expect(site.told()).toEqual([]);
    expect(site.alerter(1).status.firing.map(({ isSilenced }) => isSilenced)).toEqual([true, true]);
    lose(site, 2);
    await site.run(30);
    bringBack(site, 2);
    await site.run(250);
    expect(site.told()).toEqual(['beginning noQuorum', 'end noQuorum', 'beginning nodeSilent, beginning noMargin']);
  });

  test("begins and ends with a host's maintenance", async () => {
    const site = await calm(3);
    for (const slot of [1, 2]) site.extras.set(slot, { inMaintenance: 'n-3' });
    lose(site, 3);
    await site.run(150);
    expect(site.told()).toEqual([]);
    site.extras.clear();
    await site.run(30);
    expect(site.told()).toEqual(['beginning nodeSilent, beginning noMargin']);
  });

  test.each([0, 3])(
    'for host maintenance hides the alerts of slow reboots, if the maintenance ends %i s after the node is back',
    async (seconds) => {
      const site = await calm(3);
      for (const rebooted of [3, 2, 1, 3]) {
        for (const slot of [1, 2, 3]) site.extras.set(slot, { inMaintenance: `n-${rebooted}` });
        await site.run(2);
        lose(site, rebooted);
        await site.run(180);
        bringBack(site, rebooted);
        await site.run(seconds);
      }
      site.extras.clear();
      await site.run(200);
      expect(site.told()).toEqual([]);
    },
  );

  test('of the whole cluster hides alerts that begin and end during it, and they are not sent afterwards', async () => {
    const site = await calm(3);
    site.configure({ silences: [{ untilUnixMs: START_UNIX_MS + 200_000 }] });
    lose(site, 2, 3);
    await site.run(60);
    bringBack(site, 2, 3);
    await site.run(300);
    expect(site.told()).toEqual([]);
  });
});

test('the alert state that nodes exchange still fits into one peer protocol frame with many long alerts', async () => {
  const site = await calm(9);
  const host = Array.from(
    { length: 6 },
    (_, at) => ({ level: 'bad', subject: `disk ${at}`, text: '"'.repeat(600), nextStep: '' }) as const,
  );
  for (const { memberSlot } of site.members) site.extras.set(memberSlot, { host });
  await site.run(12);
  const vitals = { ...CALM_VITALS, host };
  const alerts = site
    .alerter(1)
    .poll({ monotonicMs: site.nowMs, unixMs: START_UNIX_MS, vitals, members: site.members });
  expect(site.alerter(1).status.firing).toHaveLength(54);
  expect(alerts).not.toBeNull();
  expect(Buffer.byteLength(JSON.stringify({ alerts }))).toBeLessThan(65_536);
});

const [MINUTE, HOUR] = [60_000, 3_600_000];
const seeds = (process.env['SYNOD_ALERT_SEEDS'] ?? '1').split(',').map(Number);

test.each(seeds)('a day of flapping links and failing receivers sends few alerts, seed %i', async (seed) => {
  const random = new Random(seed);
  const site = await calm(3);
  const outages: { fromMs: number; toMs: number }[] = [];
  let flaps = 0;
  let failing = { untilMs: 0, from: [1] };
  site.takes = (from) => site.nowMs >= failing.untilMs || !failing.from.includes(from);
  const isQuiet = () =>
    [1, 2, 3].map((slot) => site.alerter(slot).status).every((one) => one.firing.length + one.failures.length === 0);
  const pass = async (ms: number) => {
    for (const endMs = site.nowMs + ms; site.nowMs < endMs;) {
      const hadLeader = site.leader !== 0;
      await site.step(2000);
      if (site.leader === 0 && hadLeader) outages.push({ fromMs: site.nowMs, toMs: site.nowMs });
      if (site.leader === 0) outages.at(-1)!.toMs = site.nowMs;
    }
  };
  while (site.nowMs < 24 * HOUR) {
    if (random.chance(0.5))
      failing = {
        untilMs: site.nowMs + random.between(MINUTE, 12 * MINUTE),
        from: random.pick([[1], [1, 2], [1, 2, 3]]),
      };
    for (const endMs = site.nowMs + random.between(MINUTE, 8 * MINUTE); site.nowMs < endMs; flaps++) {
      site.cut.clear();
      for (const link of ['1-2', '1-3', '2-3']) if (random.chance(0.6)) site.cut.add(link);
      if (random.chance(0.3)) bringBack(site, ...site.down);
      else if (random.chance(0.15) && site.down.size < 2) lose(site, random.integer(1, 3));
      await pass(random.pick([2000, 4000, 8000, 20_000, 40_000]));
    }
    site.cut.clear();
    bringBack(site, ...site.down);
    do await pass(MINUTE);
    while (!isQuiet());
    await pass(MINUTE);
    // While nothing is wrong and nothing is owed, one look stands for many.
    await site.step(random.between(10 * MINUTE, 2 * HOUR));
  }

  const notices = site.messages.flatMap((message) => message.notices);
  const reported = notices.flatMap(({ alert }) =>
    alert.key.startsWith('writesStopped') && alert.endedAtUnixMs !== null && !alert.wasCutOff
      ? {
          fromMs: (alert.missedSinceUnixMs ?? alert.sinceUnixMs) - START_UNIX_MS,
          toMs: alert.endedAtUnixMs - START_UNIX_MS,
        }
      : [],
  );
  const long = outages.filter(({ fromMs, toMs }) => toMs - fromMs >= 16_000);
  const isReported = (outage: (typeof long)[number]) =>
    reported.some(({ fromMs, toMs }) => fromMs <= outage.toMs && toMs >= outage.fromMs);
  expect(long.length).toBeGreaterThan(15);
  expect(long.filter((outage) => !isReported(outage))).toEqual([]);
  const last = new Map(notices.map(({ alert, of }) => [alert.key, of]));
  expect([...last].filter(([, of]) => of === 'beginning')).toEqual([]);
  // Only warnings are held down. Each long outage has messages of its own.
  const warnings = site.messages.filter((one) =>
    one.notices.every(({ alert }) => !alert.key.startsWith('writesStopped')),
  );
  const busiestHour = Math.max(
    ...warnings.map((one) => warnings.filter(({ atMs }) => atMs >= one.atMs && atMs < one.atMs + HOUR).length),
  );
  expect(busiestHour).toBeLessThanOrEqual(25);
  expect(site.messages.length).toBeLessThan(flaps / 2 + 2 * long.length);
});

describe('a node that hears no other node', () => {
  test.each([14, 16, 18, 26, 28])('pages nobody when its cable returns after %i s', async (seconds) => {
    const site = await calm(3);
    site.cut.add('1-3').add('2-3');
    site.takes = (from) => from !== 3;
    await site.run(seconds);
    site.takes = () => true;
    await site.run(3);
    site.cut.clear();
    await site.run(100);
    expect(site.told()).toEqual([]);
  });

  test('still pages the operator if only every second connection to the alert receiver succeeds', async () => {
    const site = await calm(3);
    site.takes = () => site.attempts % 2 === 0;
    lose(site, 1, 2);
    await site.run(40);
    expect(site.told()).toEqual(['beginning noQuorum']);
  });

  test('still pages the operator if every connection to the alert receiver is slow', async () => {
    const site = await calm(3);
    site.connectMs = 2000;
    lose(site, 1, 2);
    await site.run(20);
    expect([site.told(), site.attempts]).toEqual([['beginning noQuorum'], 2]);
  });
});
