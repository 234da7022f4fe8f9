/** Real shippers in virtual time, with nodes, links and a store that fail. Clients write one slot a second. */
import { expect, it } from 'vitest';
import { Random } from '../../shared/basics/random.ts';
import { backupProblemIn } from '../../shared/contract/services/backups.ts';
import { segmentChainAfter, restorableRangesOf } from '../../shared/contract/services/periods.ts';
import type { ArchivedSegment } from '../../shared/contract/services/segments.ts';
import { LogArchiver, type LogArchiverDeps } from './archiver.ts';

const [SECOND, MINUTE, HOUR] = [1000, 60_000, 3_600_000];
const START = Date.parse('2026-11-02T00:00:00Z');
const generationId = 'c-test0001';

class Host {
  shipper: LogArchiver | null = null;
  revision = 1;
  firstSlot = 1;
  isInDoubt = false;
  reachesStore = true;
}

class Site {
  nowUnixMs = START;
  slot = 0;
  leader = 1;
  isWritten = true;
  isStoreUp = true;
  takesBackups = true;
  /** Writes to the store wait for this. */
  hang: PromiseWithResolvers<void> | null = null;
  slotBytes = 100;
  mostKeptSlots = 1800;
  location: string | null = '/mnt';
  backups: { generationId: string; slot: number; revision: number; createdAtUnixMs: number }[] = [];
  pieces: (ArchivedSegment & { by: number })[] = [];
  sentUnixMs = 0;
  listings = 0;
  /** Each change of the cluster's trouble. */
  readonly alerts: (string | null)[] = [];
  readonly hosts = [new Host(), new Host(), new Host()];

  constructor() {
    this.start(1, 2, 3);
  }

  host(slot: number): Host {
    return this.hosts[slot - 1] as Host;
  }

  start(...slots: number[]): void {
    for (const slot of slots) this.host(slot).shipper = new LogArchiver(this.#portOf(slot));
  }

  kill(...slots: number[]): void {
    for (const slot of slots) this.host(slot).shipper = null;
  }

  get running(): LogArchiver[] {
    return this.hosts.flatMap(({ shipper }) => shipper ?? []);
  }

  /** Returns how far the store was behind at most. */
  async pass(ms: number): Promise<number> {
    let behindMs = 0;
    for (const end = this.nowUnixMs + ms; this.nowUnixMs < end;) {
      this.nowUnixMs += SECOND;
      if (this.isWritten && this.running.length > 1) this.slot += 1;
      const ticks = Promise.all(this.running.map((one) => one.tick()));
      await (this.hang ? new Promise(setImmediate) : ticks);
      if (this.running.some(({ backupWantedAfter }) => (backupWantedAfter ?? -1) >= this.sentUnixMs)) this.backUp();
      const condition = this.trouble?.condition ?? null;
      if (condition !== (this.alerts.at(-1) ?? null)) this.alerts.push(condition);
      behindMs = Math.max(behindMs, this.nowUnixMs - (this.pieces.at(-1)?.untilUnixMs ?? START));
    }
    return behindMs;
  }

  backUp(): void {
    if (!this.isStoreUp || !this.takesBackups) return;
    this.backups.push({ generationId, slot: this.slot, revision: this.slot + 1, createdAtUnixMs: this.nowUnixMs });
    this.sentUnixMs = this.nowUnixMs;
  }

  get trouble() {
    const reports = this.running.map((one) => one.report());
    return backupProblemIn(
      reports.map((log) => ({ lastAtUnixMs: 0, trouble: null, lookedAtUnixMs: 0, isSettled: true, log })),
    );
  }

  get shape() {
    const { periods, gaps } = restorableRangesOf(this.backups, this.pieces);
    return { periods: periods.length, gaps: gaps.length, backups: this.backups.length };
  }

  #portOf(slot: number): LogArchiverDeps {
    const host = this.host(slot);
    const reach = () => {
      if (!this.isStoreUp || !host.reachesStore) throw new Error('the store is down');
    };
    return {
      self: { memberSlot: slot, name: `node-${slot}` },
      nowUnixMs: () => this.nowUnixMs,
      nowMs: () => this.nowUnixMs - START,
      duties: () => ({ revision: host.revision, location: this.location }),
      standing: () => ({
        leads: this.leader === slot,
        isAble: this.running.length > 1 && !host.isInDoubt,
        firstSlot: host.firstSlot,
        sentUnixMs: this.sentUnixMs,
        appliedUpTo: this.slot,
      }),
      peers: () => [1, 2, 3].filter((one) => one !== slot && this.host(one).shipper !== null),
      tell: (to, state) => this.host(to).shipper?.hear(slot, state),
      bytesAfter: (after) => (this.slot - Math.max(after, host.firstSlot)) * this.slotBytes,
      cut: async () => ({ slot: this.slot, revision: this.slot + 1, checksum: 0, untilUnixMs: this.nowUnixMs }),
      list: async () => {
        this.listings++;
        reach();
        const note = this.backups.at(-1);
        const before = this.pieces.findLast(({ lastSlot }) => lastSlot <= (note?.slot ?? Infinity));
        const last = (note && segmentChainAfter(note, this.pieces).at(-1)) ?? before;
        return {
          backup: note ? { ...note, untilUnixMs: note.createdAtUnixMs, historyId: generationId } : null,
          log: last ? { ...last, slot: last.lastSlot, historyId: generationId } : null,
        };
      },
      send: async (after, { slot: lastSlot, revision, untilUnixMs }) => {
        const firstSlot = after.slot + 1;
        if (this.hang) await this.hang.promise;
        reach();
        expect(firstSlot).toBeGreaterThanOrEqual(host.firstSlot);
        this.pieces.push({ generationId, firstSlot, lastSlot, revision, untilUnixMs, by: slot });
      },
      // As if each slot were followed by a snapshot, so the log has only what the shipper asks for.
      keepFrom: (from) => {
        host.firstSlot = Math.max(host.firstSlot, from ?? this.slot + 1, this.slot - this.mostKeptSlots);
      },
      onFailure: () => undefined,
    };
  }
}

const WHOLE = { periods: 1, gaps: 0, backups: 1 };

async function begun(): Promise<Site> {
  const site = new Site();
  await site.pass(MINUTE);
  return site;
}

it('the log archiver asks for a first backup at once, and a follower then uploads the log twice a minute', async () => {
  const site = new Site();
  expect(await site.pass(HOUR)).toBeLessThanOrEqual(31 * SECOND);
  expect(site.shape).toEqual(WHOLE);
  expect(site.pieces.length).toBeLessThanOrEqual(121);
  expect(new Set(site.pieces.map(({ by }) => by))).toEqual(new Set([2]));
  expect(site.listings).toBeLessThanOrEqual(8);
  expect(site.hosts.map(({ firstSlot }) => site.slot - firstSlot < 35)).toEqual([true, true, true]);
  expect(site.alerts).toEqual([]);
});

it('the log archiver uploads only a few empty segments while the cluster is idle, and uploads the next write at once', async () => {
  const site = await begun();
  site.isWritten = false;
  await site.pass(MINUTE);
  const before = site.pieces.length;
  await site.pass(HOUR + 2 * MINUTE);
  expect(site.pieces.slice(before).map(({ firstSlot, lastSlot }) => lastSlot + 1 - firstSlot)).toEqual([
    0, 0, 0, 0, 0, 0,
  ]);
  site.isWritten = true;
  await site.pass(SECOND);
  expect(site.pieces.at(-1)?.lastSlot).toBe(site.slot);
  expect(site.alerts).toEqual([]);
});

it.each([1, 2, 3])('the archive lags under a minute through kills and leader changes (seed %i)', async (seed) => {
  const [site, random] = [await begun(), new Random(seed)];
  for (let round = 0; round < 40; round++) {
    const [victim, isAll] = [1 + Math.floor(random.next() * 3), random.next() < 0.2];
    site.kill(...(isAll ? [1, 2, 3] : [victim]));
    site.leader = 1 + (victim % 3);
    const whileDown = await site.pass((isAll ? 5 : 90) * random.next() * SECOND);
    site.start(...(isAll ? [1, 2, 3] : [victim]));
    expect(Math.max(whileDown, await site.pass((5 + 40 * random.next()) * SECOND))).toBeLessThan(MINUTE);
  }
  expect(site.shape).toEqual(WHOLE);
  expect(site.alerts).toEqual([]);
});

it('while the backup destination hangs for 90 s, the log archiver reports which write it waits for, in one alert that later resolves', async () => {
  const site = await begun();
  site.hang = Promise.withResolvers();
  await site.pass(100 * SECOND);
  expect(site.trouble?.text).toMatch(/^node-\d has been waiting for over .+ to write the log to \/mnt\.$/);
  site.hang.resolve();
  site.hang = null;
  await site.pass(10 * SECOND);
  expect(site.alerts).toEqual(['backupFailed', null]);
});

it('after an outage of the backup destination, the log archiver catches up in segments of bounded size, with one alert that resolves', async () => {
  const site = await begun();
  [site.isStoreUp, site.slotBytes] = [false, 2 ** 18];
  await site.pass(20 * MINUTE);
  expect(site.trouble?.text).toMatch(/^node-\d could not send the log to the backup destination: the store is down\.$/);
  expect(site.listings).toBeLessThan(20 * 6 + 5);
  site.isStoreUp = true;
  // A backup that arrives first must not make a gap of what the nodes still have.
  site.backUp();
  await site.pass(30 * SECOND);
  expect(site.shape).toEqual({ ...WHOLE, backups: 2 });
  expect(Math.max(...site.pieces.map(({ firstSlot, lastSlot }) => lastSlot - firstSlot))).toBeLessThan(260);
  expect(site.alerts).toEqual(['backupFailed', null]);
});

it('the log archiver reports the gap that a long outage leaves in the archived log, and closes it with one backup afterwards', async () => {
  const site = await begun();
  site.isStoreUp = false;
  await site.pass(HOUR);
  expect(site.trouble?.text).toContain('has a gap');
  expect(site.running.map((one) => one.backupWantedAfter)).toEqual([null, null, null]);
  site.isStoreUp = true;
  await site.pass(30 * SECOND);
  expect(site.shape).toEqual({ periods: 2, gaps: 1, backups: 2 });
  expect(site.alerts).toEqual(['backupFailed', null]);
});

it('another node archives the log if one node cannot reach the backup destination', async () => {
  const site = await begun();
  site.host(2).reachesStore = false;
  expect(await site.pass(62 * MINUTE)).toBeLessThan(40 * SECOND);
  expect([site.shape, site.alerts]).toEqual([WHOLE, []]);
});

it('a node archives no log while its log may have diverged, or its backup settings are outdated', async () => {
  const site = await begun();
  const senders = async () => {
    const before = site.pieces.length;
    await site.pass(2 * MINUTE);
    return [...new Set(site.pieces.slice(before).map(({ by }) => by))];
  };
  site.host(2).isInDoubt = true;
  expect(await senders()).toEqual([3]);
  site.host(2).isInDoubt = false;
  site.host(1).revision = 2;
  site.start(2, 3);
  expect(await senders()).toEqual([1]);
});

it('log archiving starts over if the backup destination has lost its files, or is changed to another one', async () => {
  const site = await begun();
  [site.backups, site.pieces] = [[], []];
  await site.pass(11 * MINUTE);
  expect(site.shape).toEqual(WHOLE);
  [site.backups, site.pieces, site.location, site.sentUnixMs] = [[], [], '/other', 0];
  await site.pass(10 * SECOND);
  expect(site.shape).toEqual(WHOLE);
});

it('the log archiver asks for backups less and less often if they do not close the gap in the archived log', async () => {
  const site = await begun();
  site.mostKeptSlots = -1;
  await site.pass(HOUR);
  expect(site.backups.length).toBeGreaterThan(3);
  expect(site.backups.length).toBeLessThan(9);
  expect(site.alerts[0]).toBe('backupOverdue');
});

it('the log archiver raises no alert for a slow first backup or a lost quorum, and holds back no log trimming if it is disabled', async () => {
  const site = new Site();
  site.takesBackups = false;
  await site.pass(10 * MINUTE);
  site.takesBackups = true;
  await site.pass(MINUTE);
  site.kill(2, 3);
  await site.pass(HOUR);
  site.start(2, 3);
  await site.pass(MINUTE);
  expect([site.shape, site.alerts]).toEqual([WHOLE, []]);
  site.location = null;
  await site.pass(SECOND);
  expect(site.host(1).firstSlot).toBe(site.slot + 1);
});

it('a stopping node archives the end of its log, with a timestamp no later than the last one that a quorum has confirmed', async () => {
  const site = await begun();
  const { lastSlot, untilUnixMs } = site.pieces.at(-1) as ArchivedSegment;
  await site.host(1).shipper?.sendTail({ slot: site.slot, revision: site.slot + 1, checksum: 0, untilUnixMs: 0 });
  expect(site.pieces.at(-1)).toMatchObject({ by: 1, firstSlot: lastSlot + 1, lastSlot: site.slot, untilUnixMs });
});

it('a node that stops just after its start still uploads the end of its log to the backup destination', async () => {
  const site = await begun();
  const { lastSlot } = site.pieces.at(-1) as ArchivedSegment;
  for (const slot of [2, 3]) site.host(slot).shipper = null;
  site.start(1);
  await site.host(1).shipper?.sendTail({ slot: site.slot, revision: site.slot + 1, checksum: 0, untilUnixMs: 0 });
  expect(site.pieces.at(-1)).toMatchObject({ by: 1, firstSlot: lastSlot + 1, lastSlot: site.slot });
});

it('a stopping node refuses to archive the end of its log until a newly connected peer has shown that it has no newer backup settings', async () => {
  const site = await begun();
  site.start(1);
  const { shipper } = site.host(1);
  await shipper?.tick();
  const sendTail = () => shipper?.sendTail({ slot: site.slot, revision: site.slot + 1, checksum: 0, untilUnixMs: 0 });
  expect(shipper?.awaitsNewcomer).toBe(true);
  await expect(sendTail()).rejects.toThrow('newer backup settings');
  await site.pass(5 * SECOND);
  await sendTail();
  expect(site.pieces.at(-1)).toMatchObject({ lastSlot: site.slot });
});
