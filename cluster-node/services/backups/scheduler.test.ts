/** Real keepers in virtual time, with hosts, links, disks and a store that fail. */
import { expect, it } from 'vitest';
import { Random } from '../../shared/basics/random.ts';
import {
  type BackupMetadata,
  backupName,
  backupProblemIn,
  type BackupRetention,
} from '../../shared/contract/services/backups.ts';
import { BackupScheduler, type BackupSchedulerDeps } from './scheduler.ts';
import type { BackupPolicy } from './needs.ts';
import { encryptionKeyIdOf } from './receipts.ts';
import { expiredBackups } from './retention.ts';

const [MINUTE, HOUR, DAY] = [60_000, 3_600_000, 86_400_000];
/** A Monday. */
const START = Date.parse('2026-11-02T00:00:00Z');
const SIZE = 100;
const VOTERS = [1, 2, 3];

class Host {
  keeper: BackupScheduler | null = null;
  files: BackupMetadata[] = [];
  isCutOff = false;
  roomBytes = 1e9;
  revision = 1;
  /** How often the node has listed its backups, which also deletes unfinished files. */
  listings = 0;
  onTake: (() => void) | null = null;
}

class Site {
  nowUnixMs = START;
  leader = 1;
  isStoreUp = true;
  isMounted = true;
  store: BackupMetadata[] = [];
  readonly taken: BackupMetadata[] = [];
  readonly hosts = VOTERS.map(() => new Host());
  readonly policy: { -readonly [Name in keyof BackupPolicy]: BackupPolicy[Name] };
  asked = 0;

  constructor(everyMs: number, keep?: BackupRetention) {
    this.policy = { everyMs, revision: 1, store: { kind: 'folder', path: '/mnt' }, ...(keep && { keep }) };
  }

  host(slot: number): Host {
    return this.hosts[slot - 1] as Host;
  }

  async start(...slots: number[]): Promise<this> {
    for (const slot of slots) {
      const keeper = new BackupScheduler(this.#portOf(slot), this.policy.everyMs);
      await keeper.open();
      this.host(slot).keeper = keeper;
    }
    return this;
  }

  /** The keepers' steps interleave, as their questions do on a network. */
  async pass(ms: number, stepMs = 5000): Promise<void> {
    for (const end = this.nowUnixMs + ms; this.nowUnixMs < end;) {
      this.nowUnixMs += stepMs;
      await Promise.all(this.hosts.flatMap(({ keeper }) => keeper?.tick() ?? []));
    }
  }

  get trouble() {
    return backupProblemIn(this.hosts.flatMap(({ keeper, isCutOff }) => (!isCutOff && keeper?.report()) || []));
  }

  holders({ name }: BackupMetadata): number[] {
    return VOTERS.filter((slot) => this.host(slot).files.some((one) => one.name === name));
  }

  #portOf(slot: number): BackupSchedulerDeps {
    const host = this.host(slot);
    const reached = () =>
      VOTERS.map((one) => this.host(one)).filter(
        (one) => one !== host && one.keeper && !one.isCutOff && !host.isCutOff,
      );
    return {
      self: { memberSlot: slot, name: `node-${slot}` },
      nowUnixMs: () => this.nowUnixMs,
      nowMs: () => this.nowUnixMs - START,
      policy: () => ({ ...this.policy, revision: host.revision }),
      standing: () => ({ leads: this.leader === slot, hasQuorum: reached().length > 0, voters: VOTERS }),
      askOthers: async (last) => {
        this.asked++;
        return reached().flatMap(({ keeper }) => keeper?.answer(last) ?? []);
      },
      held: async () => {
        host.listings++;
        return [...host.files];
      },
      room: async () => ({ spareBytes: host.roomBytes - host.files.length * SIZE, stateBytes: SIZE }),
      take: async ({ recipients }) => {
        host.onTake?.();
        const createdAtUnixMs = this.nowUnixMs + slot;
        const named = { clusterId: 'c-test0001', clusterName: 'test', createdAtUnixMs, isEncrypted: !!recipients };
        const sizes = { snapshotBytes: SIZE, fileBytes: SIZE, fileSha256: '' };
        const note = { ...named, ...sizes, name: backupName(named), nodeName: `node-${slot}`, revision: 1 };
        this.taken.push(note);
        host.files.push(note);
        return note;
      },
      copy: async (note) => void host.files.push(note),
      send: async (notes, { keep = { hours: 24, days: 7, weeks: 4 } }) => {
        if (!this.isStoreUp) throw new Error('the store is down');
        const all = [...new Set([...this.store, ...notes])];
        const expired = expiredBackups(all, keep, this.nowUnixMs);
        this.store = all.filter(({ name }) => !expired.has(name));
        return { isOnOwnDisk: !this.isMounted };
      },
      remove: async (note) => void (host.files = host.files.filter((one) => one !== note)),
      onFailure: () => undefined,
    };
  }
}

/** Such as "03 14:30" for the third of the month. */
const timesOf = (notes: readonly BackupMetadata[]) =>
  [...new Set(notes.map(({ createdAtUnixMs }) => new Date(createdAtUnixMs).toISOString().slice(8, 16)))]
    .map((time) => time.replace('T', ' '))
    .sort();

it('the backup scheduler waits 15 minutes after the start, and then takes each due backup once and keeps it on two followers', async () => {
  const site = await new Site(6 * HOUR).start(1, 2, 3);
  await site.pass(14 * MINUTE);
  expect([site.asked, site.trouble]).toEqual([0, null]);
  await site.pass(7 * HOUR);
  expect(timesOf(site.taken)).toEqual(['02 00:15', '02 06:00']);
  expect(site.taken.map((note) => [note.nodeName, site.holders(note)])).toEqual([
    ['node-2', [2, 3]],
    ['node-2', [2, 3]],
  ]);
  expect(site.store).toEqual(site.taken);
});

it('backup retention keeps the newest three backups, and the first of each hour, day and week', async () => {
  const site = await new Site(30 * MINUTE, { hours: 3, days: 2, weeks: 1 }).start(1, 2, 3);
  await site.pass(16 * DAY, 2 * HOUR);
  await site.pass(5 * HOUR + 45 * MINUTE, 5 * MINUTE);
  const [weeks, days] = [
    ['09 00:00', '16 00:00'],
    ['17 00:00', '18 00:00'],
  ];
  const kept = [...weeks, ...days, '18 02:00', '18 03:00', '18 04:00', '18 04:30', '18 05:00', '18 05:30'];
  expect(timesOf(site.hosts.flatMap(({ files }) => files))).toEqual(kept);
  expect(timesOf(site.store)).toEqual(kept);
});

it.for([
  [{ hours: 24, days: 0, weeks: 0 }, DAY],
  [{ hours: 0, days: 7, weeks: 0 }, 7 * DAY],
  [{ hours: 0, days: 0, weeks: 4 }, 28 * DAY],
] as const)('the retention %j always keeps a backup as old as it promises', ([keep, spanMs]) => {
  let kept: { name: string; createdAtUnixMs: number }[] = [];
  for (let now = START; now < START + 50 * DAY; now += HOUR) {
    kept.push({ name: String(now), createdAtUnixMs: now });
    const expired = expiredBackups(kept, keep, now);
    kept = kept.filter(({ name }) => !expired.has(name));
    expect(kept[0]?.createdAtUnixMs).toBeLessThanOrEqual(Math.max(START, now - spanMs));
  }
});

it('backup retention expires the same backups after a long pause, or beside a backup that is dated in the future', () => {
  const at = (ms: number) => ({ name: String(ms), createdAtUnixMs: START + ms });
  const keep = { hours: 2, days: 2, weeks: 0 };
  const backups = [0, 1, 24, 25, 26, 27, 28, 29].map((hours) => at(hours * HOUR));
  const expired = new Set([26, 25, 1].map((hours) => String(hours * HOUR)));
  expect(expiredBackups(backups, keep, START + 400 * DAY)).toEqual(expired);
  expect(expiredBackups([...backups, at(900 * DAY)], keep, START + 2 * DAY)).toEqual(expired);
});

it('backup retention keeps the newest three backups from before each restore for a day, so that restores displace no backup', () => {
  const at = (minute: number, generationId: string) => ({
    name: String(minute),
    createdAtUnixMs: START + minute * MINUTE,
    generationId,
  });
  const keep = { hours: 0, days: 0, weeks: 0 };
  const backups = [
    ...[0, 10, 20, 30].map((minute) => at(minute, 'first')),
    at(31, 'try'),
    at(32, 'undo'),
    at(33, 'last'),
  ];
  expect(expiredBackups(backups, keep, START + HOUR)).toEqual(new Set(['0']));
  const nextDay = [1500, 1510, 1520].map((minute) => at(minute, 'last'));
  expect(expiredBackups([...backups, ...nextDay], keep, START + 2 * DAY).size).toBe(backups.length);
});

it('a backup whose upload failed is uploaded at once when new settings have fixed the destination', async () => {
  const site = await new Site(6 * HOUR).start(...VOTERS);
  site.isStoreUp = false;
  await site.pass(20 * MINUTE);
  for (let round = 0; round < 6; round++) {
    [site.isStoreUp, site.store] = [round % 2 === 1, []];
    for (const host of site.hosts) host.revision += 1;
    for (const { keeper } of site.hosts) keeper?.hurry();
    await site.pass(1000, 1000);
    expect(site.store).toHaveLength(round % 2);
  }
});

it('the backup scheduler takes an extra backup if the log archiver asks for one, also in a new cluster', async () => {
  const site = await new Site(6 * HOUR).start(...VOTERS);
  const ask = async (wantedAfterUnixMs: number) => {
    site.policy.wantedAfterUnixMs = wantedAfterUnixMs;
    for (const { keeper } of site.hosts) keeper?.wake();
    await site.pass(5 * MINUTE);
    return site.store.length;
  };
  const sentUnixMs = () => site.host(1).keeper?.sentUnixMs(1) ?? 0;
  expect([await ask(0), await ask(0), await ask(sentUnixMs())]).toEqual([1, 1, 2]);
  expect(sentUnixMs()).toBe(site.taken.at(-1)?.createdAtUnixMs);
});

it('a node whose disk is full deletes its oldest backups first, but never the last good one', async () => {
  const site = await new Site(HOUR).start(1, 2, 3);
  for (const host of site.hosts) host.roomBytes = 3 * SIZE;
  await site.pass(5.5 * HOUR);
  expect(timesOf(site.host(2).files)).toEqual(['02 03:00', '02 04:00', '02 05:00']);
  expect(site.trouble).toBeNull();
  for (const host of site.hosts) host.roomBytes = 0;
  await site.pass(HOUR);
  expect(timesOf(site.host(2).files)).toEqual(['02 05:00']);
  expect(site.trouble).toMatchObject({ condition: 'backupFailed', text: expect.stringContaining('its disk needs') });
  site.host(1).roomBytes = site.host(3).roomBytes = 3 * SIZE;
  await site.pass(25 * MINUTE);
  expect([site.trouble, site.holders(site.taken.at(-1) as BackupMetadata)]).toEqual([null, [1, 3]]);
});

it('a backup becomes overdue without a quorum, and is taken when the quorum is back', async () => {
  const site = await new Site(HOUR).start(1, 2, 3);
  await site.pass(1.5 * HOUR);
  site.host(1).keeper = site.host(3).keeper = null;
  await site.pass(40 * MINUTE);
  expect(site.trouble).toBeNull();
  await site.pass(10 * MINUTE);
  expect(site.trouble?.condition).toBe('backupOverdue');
  await (await site.start(1, 3)).pass(5 * MINUTE);
  expect([site.trouble, site.taken.length]).toEqual([null, 3]);
});

it('an encrypted backup is taken as soon as an encryption key is set, and not by a node that still has the earlier settings', async () => {
  const site = await new Site(DAY).start(1, 2, 3);
  await site.pass(HOUR);
  site.policy.recipients = ['age1'];
  site.host(1).revision = site.host(3).revision = 2;
  await site.pass(10 * MINUTE);
  expect(site.taken.map(({ nodeName, isEncrypted }) => [nodeName, isEncrypted])).toEqual([
    ['node-2', false],
    ['node-3', true],
  ]);
});

it('a node that reaches no peer expires no backup, because its retention settings may be outdated', async () => {
  const site = await new Site(HOUR).start(1, 2, 3);
  await site.pass(6.5 * HOUR);
  site.host(1).keeper = site.host(3).keeper = null;
  site.policy.keep = { hours: 1, days: 0, weeks: 0 };
  await site.pass(10 * MINUTE);
  expect(site.host(2).files).toHaveLength(7);
  await (await site.start(1)).pass(10 * MINUTE);
  expect(site.host(2).files).toHaveLength(3);
});

it('older backups are copied to a second host again after a node was replaced', async () => {
  const site = await new Site(HOUR).start(1, 2, 3);
  await site.pass(3.5 * HOUR);
  site.host(2).files = [];
  await (await site.start(2)).pass(20 * MINUTE);
  expect(site.taken.map((note) => site.holders(note).length)).toEqual([2, 2, 2, 2]);
});

it.each([1, 2, 3])('backups and retention hold through a day of link, node and store faults, seed %i', async (seed) => {
  const random = new Random(seed);
  const site = await new Site(30 * MINUTE, { hours: 6, days: 7, weeks: 0 }).start(1, 2, 3);
  const outages = [5, 16].map((hour) => START + hour * HOUR + random.integer(0, 59) * MINUTE);
  const reported: string[] = [];
  while (site.nowUnixMs < START + DAY + 15 * MINUTE) {
    const slot = random.integer(1, 3);
    const fault = random.integer(0, 7);
    site.isStoreUp = !outages.some((from) => site.nowUnixMs >= from && site.nowUnixMs < from + 2 * HOUR);
    if (fault === 0) site.leader = slot;
    if (fault === 1 || fault === 2) site.host(slot).isCutOff = true;
    if (fault === 3 && random.integer(0, 9) === 0 && site.isStoreUp) site.host(slot).keeper = null;
    await site.pass(random.integer(1, 12) * 10_000, 10_000);
    site.host(slot).isCutOff = false;
    if (site.host(slot).keeper === null) await site.start(slot);
    const now = site.trouble?.condition ?? 'fine';
    if (now !== (reported.at(-1) ?? 'fine')) reported.push(now);
  }
  await site.pass(10 * MINUTE);
  expect(reported).toEqual(['backupFailed', 'fine', 'backupFailed', 'fine']);
  const firstOfEach = (spanMs: number) =>
    [...Map.groupBy(site.taken, ({ createdAtUnixMs }) => Math.floor(createdAtUnixMs / spanMs)).values()].flatMap(
      (notes) => notes.slice(0, 1),
    );
  expect(firstOfEach(30 * MINUTE)).toHaveLength(49);
  // A second one needs both of its hosts to be cut off in turn, before it was copied.
  expect(site.taken.length).toBeLessThanOrEqual(49 + 12);
  const kept = [...firstOfEach(DAY), ...firstOfEach(HOUR).slice(-7), ...site.taken.slice(-3)];
  expect(timesOf(site.hosts.flatMap(({ files }) => files))).toEqual(timesOf(kept));
  expect(timesOf(site.store)).toEqual(timesOf(kept));
  expect(kept.filter((note) => site.holders(note).length < 2)).toEqual([]);
});

it("all nodes report that a backup went only to its host's own disk instead of a mounted share, until one is stored elsewhere", async () => {
  const site = await new Site(HOUR).start(...VOTERS);
  const reported = () => site.hosts.map(({ keeper }) => keeper?.report().ownDiskOf);
  site.isMounted = false;
  await site.pass(HOUR / 2);
  expect(reported()).toEqual([2, 2, 2]);
  site.isMounted = true;
  await site.host(3).keeper?.takeNow();
  await site.pass(MINUTE);
  expect(reported()).toEqual([undefined, undefined, undefined]);
});

it('a backup at the former destination does not count as uploaded after the destination setting has changed', async () => {
  const site = await new Site(6 * HOUR).start(1, 2, 3);
  await site.pass(20 * MINUTE);
  const sent = (revision: number) => site.host(2).keeper?.sentUnixMs(revision);
  expect([sent(1), sent(2)]).toEqual([site.taken[0]?.createdAtUnixMs, 0]);
});

it('no unfinished backup files are cleaned up while a requested backup is being taken', async () => {
  const host = (await new Site(6 * HOUR).start(1, 2, 3)).host(2);
  let listingsMeanwhile: number | undefined;
  host.onTake = () => {
    host.onTake = null;
    const before = host.listings;
    void host.keeper?.tick();
    listingsMeanwhile = host.listings - before;
  };
  await host.keeper?.takeNow();
  expect(listingsMeanwhile).toBe(0);
});

it.for([
  ['keeps counting a backup for the current key', 'age1current', 1],
  ['replaces a backup for a former key', 'age1former', 2],
] as const)('the backup scheduler %s', async ([, recipient, taken]) => {
  const site = await new Site(6 * HOUR).start(1, 2, 3);
  site.policy.recipients = ['age1current'];
  await site.pass(20 * MINUTE);
  for (const note of site.taken) Object.assign(note, { keyId: encryptionKeyIdOf([recipient]) });
  await site.pass(HOUR);
  expect(site.taken).toHaveLength(taken);
});
