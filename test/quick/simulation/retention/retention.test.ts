/** Pruning a destination leaves every point since the oldest retained backup restorable, and its size bounded. */
import { expect, it, vi } from 'vitest';
import { Random } from '../../../../cluster-node/shared/basics/random.ts';
import {
  type BackupRetention,
  DEFAULT_BACKUP_RETENTION,
} from '../../../../cluster-node/shared/contract/services/backups.ts';
import { segmentNamePrefix } from '../../../../cluster-node/shared/contract/services/segments.ts';
import { Generation, listSite, MemoryStorage, type Site } from './site.ts';

const [MINUTE, HOUR, DAY] = [60_000, 3_600_000, 86_400_000];
const SEEDS = Number(process.env.SYNOD_RETENTION_SEEDS ?? 12);
const STEPS = 80;

function openSite(keep: BackupRetention): Site {
  const clock = { nowUnixMs: Date.parse('2026-11-02T00:00:00Z') };
  return { store: new MemoryStorage(), clusterId: 'c-test0001', clock, keep, keys: new Map(), points: [] };
}

/** Checks each deletion of a backup, by comparing what a restore can reach before and after the job. */
async function checkPruning(site: Site, prune: () => Promise<unknown>): Promise<void> {
  const store = new MemoryStorage(site.store.files);
  await prune();
  if ((await store.names()).every((name) => site.store.files.has(name))) return;
  const [before, after] = [await listSite({ ...site, store }), await listSite(site)];
  const oldestUnixMs = Math.min(...after.backups.map(({ createdAtUnixMs }) => createdAtUnixMs));
  const lost = site.points
    .filter((point) => point.atUnixMs >= oldestUnixMs && !after.canRestore(point))
    .filter((point) => before.canRestore(point) && before.isInPeriod(point));
  expect(lost).toEqual([]);
}

it.for(Array.from({ length: SEEDS }, (_, at) => at + 1))(
  'pruning backups loses no restore point since the oldest retained backup (seed %i)',
  async (seed) => {
    const random = new Random(seed);
    const anyKeep = () => ({
      hours: random.pick([0, 2, 24]),
      days: random.pick([0, 1, 7]),
      weeks: random.pick([0, 0, 4]),
    });
    const site = openSite(anyKeep());
    const standbySite = { ...openSite({ hours: 0, days: 0, weeks: 0 }), store: site.store, clock: site.clock };
    const standby = new Generation({ ...standbySite, clusterId: 'c-standby1' });
    let cluster = new Generation(site);
    const backUp = () => cluster.backUp();
    const events = [
      ...Array.from({ length: 8 }, () => backUp),
      () => cluster.archive().then(async () => (cluster = await cluster.replace())),
      async () => (cluster = await cluster.replace()),
      () => cluster.loseLog(),
      () => cluster.sendDamagedSegment(),
      () => cluster.changeKey(),
      () => cluster.revert(random.integer(1, 4)),
      () => standby.backUp().then(() => standby.archive()),
      () => ((site.keep = anyKeep()), backUp()),
    ];
    await backUp();
    for (let step = 0; step < STEPS; step++) {
      site.clock.nowUnixMs += Math.round(random.gap(random.pick([MINUTE, MINUTE, HOUR, DAY])));
      for (let count = random.integer(0, 2); count > 0; count--) cluster.write();
      if (random.chance(0.7)) await cluster.archive();
      if (random.chance(0.5)) cluster.write();
      await checkPruning(site, random.pick(events));
    }
    expect(site.points.some((await listSite(site)).canRestore)).toBe(true);

    // Once all of this has aged out, only the policy's own backups and the log since the oldest of them are left.
    site.keep = { hours: 0, days: 2, weeks: 0 };
    for (let count = 0; count < 16; count++) {
      site.clock.nowUnixMs += 8 * HOUR;
      cluster.write();
      await cluster.archive();
      await backUp();
    }
    const { backups, pieces } = await listSite(site);
    expect(backups.length).toBeLessThanOrEqual(5);
    expect(pieces.length).toBeLessThanOrEqual(9);
  },
);

it('pruning backups keeps every point in time restorable after ten restores within an hour', async () => {
  const site = openSite(DEFAULT_BACKUP_RETENTION);
  let cluster = new Generation(site);
  await cluster.backUp();
  for (let tries = 0; tries < 10; tries++) {
    for (let count = 0; count < 5; count++) {
      cluster.write();
      await cluster.archive();
      await cluster.backUp();
    }
    cluster = await cluster.replace();
  }
  site.clock.nowUnixMs += 2 * DAY;
  await cluster.backUp();
  const { canRestore, backups } = await listSite(site);
  expect(site.points.filter((point) => !canRestore(point))).toEqual([]);
  expect(backups.length).toBeLessThanOrEqual(23);
});

it('pruning backups keeps the first backup after a disaster recovery while the cut-off old majority still uploads its own', async () => {
  const site = openSite({ hours: 3, days: 0, weeks: 0 });
  const lost = new Generation(site);
  await lost.backUp();
  const recovered = await lost.replace();
  for (let hour = 0; hour < 30; hour++) {
    site.clock.nowUnixMs += 2 * HOUR;
    await lost.backUp();
    recovered.write();
    await recovered.archive();
    if (hour % 20 === 19) await recovered.backUp();
    const { canRestore } = await listSite(site);
    expect(site.points.slice(-4).filter((point) => !canRestore(point))).toEqual([]);
  }
});

it.for([true, false])('frequent backups are thinned to the retention policy (log archive: %s)', async (isArchiving) => {
  const site = openSite({ hours: 4, days: 1, weeks: 0 });
  const cluster = new Generation(site);
  for (let count = 0; count < 200; count++) {
    site.clock.nowUnixMs += 20 * MINUTE;
    if (count % 50 < 40) cluster.write();
    await cluster.backUp();
    if (isArchiving) await cluster.archive();
    expect((await listSite(site)).backups.length).toBeLessThanOrEqual(3 + 5 + 2);
  }
});

it('pruning backups lists the archived log segments of an old, still needed backup only daily or when the retention policy changes', async () => {
  const site = openSite(DEFAULT_BACKUP_RETENTION);
  const cluster = new Generation(site);
  await cluster.backUp();
  await cluster.loseLog();
  const gap = segmentNamePrefix(site.clusterId, site.clock.nowUnixMs);
  const listing = vi.spyOn(site.store, 'namesIn');
  const listsGapAfter = async (ms: number) => {
    site.clock.nowUnixMs += ms;
    cluster.write();
    await cluster.archive();
    listing.mockClear();
    await cluster.backUp();
    return listing.mock.calls.some(([folder, { after = gap } = {}]) => gap.startsWith(`${folder}/`) && after < gap);
  };
  for (let count = 0; count < 19; count++) await listsGapAfter(6 * HOUR);
  const listed = [];
  for (let count = 0; count < 5; count++) listed.push(await listsGapAfter(6 * HOUR));
  site.keep = { ...site.keep, weeks: 3 };
  expect([...listed, await listsGapAfter(HOUR)]).toEqual([true, false, false, false, true, true]);
  const { canRestore } = await listSite(site);
  expect(site.points.slice(2).filter((point) => !canRestore(point))).toEqual([]);
});
