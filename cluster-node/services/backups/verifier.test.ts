/** Real verifiers in virtual time. Each node sees one of several disks at the destination's path. */
import { expect, it } from 'vitest';
import { backupAlertIn, backupName } from '../../shared/contract/services/backups.ts';
import { type ChecksumComparison, historyIdOf } from '../../shared/contract/services/histories.ts';
import { bestVerifiedBackupRead, type BackupChain } from '../../shared/contract/services/verification.ts';
import type { BackupCheckResult } from './verification-problems.ts';
import { RecoveryVerifier } from './verifier.ts';

const START = Date.parse('2026-11-02T00:00:00Z');
const CLUSTER = 'c-test0001';
const BACKUP = backupName({ clusterName: 'test', clusterId: CLUSTER, createdAtUnixMs: START, isEncrypted: false });

class Site {
  seconds = 0;
  slot = 0;
  /** The member slot of each check. */
  readonly checks: number[] = [];
  readonly chains = new Map<string, BackupChain>();
  readonly verifiers = new Map<number, RecoveryVerifier>();
  readonly disks: string[];
  /** The member whose host exports the share. */
  exporter = 0;
  flaw: BackupCheckResult | null = null;
  comparison: ChecksumComparison | null = 'same';
  isJoined = true;

  constructor(disks: string[], skewMs = 0) {
    this.disks = disks;
    const slots = disks.map((_, at) => at + 1);
    for (const memberSlot of slots) {
      const verifier = new RecoveryVerifier(
        {
          self: { memberSlot, name: `node-${memberSlot}` },
          nowMs: () => this.seconds * 1000,
          nowUnixMs: () => START + this.seconds * 1000 + memberSlot * skewMs,
          leads: () => memberSlot === 1,
          isOnlyMember: () => disks.length === 1,
          peers: () => slots.filter((one) => one !== memberSlot),
          tell: (to, state) => this.verifiers.get(to)?.hear(memberSlot, state),
          onFailure: () => undefined,
          check: async () => {
            this.checks.push(memberSlot);
            const chain = this.chains.get(disks[memberSlot - 1] ?? '');
            return (
              this.flaw ?? {
                ...(chain ? { kind: 'intact', chain, points: [], isJoined: this.isJoined } : { kind: 'empty' }),
                comparison: this.comparison,
                isOnOwnDisk: this.exporter === memberSlot,
              }
            );
          },
        },
        { location: '/mnt', keyId: 'none' },
      );
      this.verifiers.set(memberSlot, verifier);
    }
  }

  async write(lastWriter: number, fork?: BackupChain['fork']): Promise<this> {
    const untilUnixMs = START + this.seconds * 1000;
    const historyId = fork ? historyIdOf(CLUSTER, untilUnixMs) : CLUSTER;
    const end = { slot: ++this.slot, revision: this.slot, untilUnixMs, historyId };
    this.chains.set(this.disks[lastWriter - 1] ?? '', { backup: BACKUP, end, lastWriter, fork });
    this.verifiers.get(lastWriter)?.onWritten(end);
    return this.pass(10);
  }

  async pass(seconds: number): Promise<this> {
    for (const end = this.seconds + seconds; this.seconds < end; this.seconds++)
      await Promise.all([...this.verifiers.values()].map((one) => one.tick()));
    return this;
  }

  get reading() {
    return bestVerifiedBackupRead([...this.verifiers.values()].map((one) => one.report()));
  }

  get verifiedSlot() {
    return this.reading?.isSecondHost ? this.reading.chain.end.slot : null;
  }

  get trouble() {
    const calm = { lastAtUnixMs: 0, trouble: null, lookedAtUnixMs: 0, isSettled: true };
    return backupAlertIn([...this.verifiers.values()].map((one) => ({ ...calm, verification: one.report() })))?.text;
  }
}

const shared = () => ['share', 'share', 'share'];
const BROKEN = {
  kind: 'broken',
  reason: 'it is damaged',
  backupAtUnixMs: START,
  isOnOwnDisk: false,
  comparison: 'same',
} as const;

it.for([0, 60_000, -60_000])(
  'each uploaded file is verified once, by the other follower, with clocks %i ms apart',
  async (skewMs) => {
    const site = await new Site(shared(), skewMs).write(2);
    expect(site.checks.splice(0).sort((a, b) => a - b)).toEqual([1, 2, 3]);
    for (const writer of [2, 2, 3]) await site.write(writer);
    expect([site.checks, site.verifiedSlot, site.trouble]).toEqual([[3, 3, 2], 4, undefined]);
  },
);

it("backups in a folder on each host's local disk do not count as verified, and are reported as not shared until a share is mounted", async () => {
  const site = await new Site(['a', 'b', 'c']).write(2);
  expect([site.verifiedSlot, site.trouble]).toEqual([null, undefined]);
  await site.pass(120);
  expect([site.verifiedSlot, site.trouble]).toEqual([null, expect.stringContaining('not shared')]);
  expect(site.verifiers.get(1)?.backupWantedAfterUnixMs).toBe(0);
  site.disks.fill('share');
  await (await site.write(2)).pass(60);
  expect([site.verifiedSlot, site.trouble]).toEqual([2, undefined]);
});

it('backups stay verified by the two hosts that see the shared folder, while the third host is reported as not seeing it', async () => {
  const site = await new Site(['share', 'share', 'own']).write(2);
  for (let second = 0; second < 200; second++) expect((await site.pass(1)).verifiedSlot).toBe(1);
  expect(site.trouble).toMatch(/^node-3 does not see/);
});

it("damage to an idle cluster's backups is found in ten minutes, withdraws the verified recovery point and prompts a new backup", async () => {
  const site = await new Site(shared()).write(2);
  site.flaw = BROKEN;
  await site.pass(600);
  expect([site.reading, site.verifiers.get(1)?.backupWantedAfterUnixMs]).toEqual([null, START]);
  site.flaw = null;
  await (await site.write(2)).pass(200);
  expect([site.verifiedSlot, site.trouble]).toEqual([2, undefined]);
});

it('the backup verifier asks for a new backup if the last uploaded file is gone from the destination', async () => {
  const site = await new Site(['own']).write(1);
  const lost = { slot: 2, revision: 2, untilUnixMs: START + 10_000, historyId: CLUSTER };
  site.verifiers.get(1)?.onWritten(lost);
  await site.pass(10);
  expect([site.reading, site.verifiers.get(1)?.backupWantedAfterUnixMs]).toEqual([null, lost.untilUnixMs]);
});

it('the backup verifier reports a destination that cannot be read, and withdraws the verified recovery point', async () => {
  const site = await new Site(shared()).write(2);
  site.flaw = { kind: 'unreadable', reason: 'permission denied' };
  await site.pass(900);
  expect([site.reading, site.trouble]).toEqual([null, expect.stringContaining('permission denied')]);
});

it('the backup verifier asks for new backups less and less often if they do not make the archive restorable again', async () => {
  const site = await new Site(['own']).write(1);
  expect(site.reading).toMatchObject({ isSecondHost: false });
  const wanted = new Set<number | undefined>();
  for (let minute = 0; minute < 120; minute++) {
    site.flaw = { ...BROKEN, backupAtUnixMs: START + minute };
    wanted.add((await site.pass(60)).verifiers.get(1)?.backupWantedAfterUnixMs);
  }
  expect(wanted.size).toBe(7);
});

/** The archive ends at slot 100 of a history that the nodes have discarded. */
async function forked() {
  const site = new Site(shared());
  site.slot = 99;
  await site.write(2);
  site.comparison = 'differs';
  await site.pass(600);
  const discarded = { slot: 100, revision: 100, untilUnixMs: START };
  const beginHistory = () => {
    [site.comparison, site.slot] = ['same', 4];
    return site.write(2, { generationId: CLUSTER, shared: null, discarded });
  };
  return { site, beginHistory, report: () => site.verifiers.get(3)?.report() };
}

it('archived writes that a rolled-back cluster has discarded do not count as verified, and are reported for a while after a new backup', async () => {
  const { site, beginHistory, report } = await forked();
  expect([site.reading, report()?.problem?.kind]).toEqual([null, 'forked']);
  expect(site.verifiers.get(1)?.backupWantedAfterUnixMs).toBe(START);
  await beginHistory();
  expect([site.verifiedSlot, site.trouble]).toEqual([5, expect.stringContaining('had reached revision 100')]);
  await site.pass(300);
  expect([site.trouble, report()?.forkNotice?.isAlert]).toEqual([undefined, false]);
  site.seconds += 86_400;
  expect(report()?.forkNotice).toBeUndefined();
});

it("the notice that the cluster's log has forked from its backup archive ends when the operator tests the backups", async () => {
  const { site, beginHistory, report } = await forked();
  await beginHistory();
  const dismissed = site.verifiers.get(1)?.noticeToDismiss();
  site.verifiers.get(1)?.request();
  await site.pass(5);
  expect(dismissed?.()).toContain('had reached revision 100');
  expect([site.verifiedSlot, site.trouble, report()?.forkNotice]).toEqual([5, undefined, undefined]);
});

it('the backup verifier asks for a new backup if the archive has no log checksums to compare', async () => {
  const site = new Site(shared());
  site.isJoined = false;
  await site.write(2);
  expect([site.verifiedSlot, site.verifiers.get(3)?.backupWantedAfterUnixMs]).toEqual([null, START]);
});

it("a backup archive too old to compare with the nodes' log checksums counts as verified only if its start was verified before", async () => {
  const [known, foreign] = [await new Site(shared()).write(2), new Site(shared())];
  known.comparison = foreign.comparison = 'unknown';
  expect([(await known.write(2)).verifiedSlot, (await foreign.write(2)).verifiedSlot]).toEqual([2, null]);
});

it('the backup destination is neither verified nor reported as faulty while the nodes cannot compare it with their log', async () => {
  const site = new Site(shared());
  site.comparison = null;
  await (await site.write(2)).pass(200);
  expect([site.verifiedSlot, site.trouble]).toEqual([null, undefined]);
  site.comparison = 'same';
  expect((await site.pass(10)).verifiedSlot).toBe(1);
});

it('a requested verification of the backups makes every node check the backup destination', async () => {
  const site = await new Site(shared()).write(2);
  site.disks[0] = 'own';
  const answer = site.verifiers.get(2)?.request();
  expect(answer?.()).toBeNull();
  await site.pass(5);
  expect(answer?.()).toMatchObject([{ kind: 'notShared' }]);
});

it('the backup verifier waits for the status report of a node that has just connected, but not for ever', async () => {
  const site = new Site(shared());
  site.verifiers.delete(1);
  await site.write(2);
  expect([site.checks, site.verifiers.get(2)?.request()()]).toEqual([[], null]);
  await site.pass(15);
  expect(site.verifiedSlot).toBe(1);
});

it("all nodes warn that the shared backup folder lies on one member's own disk, until that member finds otherwise", async () => {
  const site = new Site(shared());
  site.exporter = 1;
  await (await site.write(2)).pass(120);
  expect([site.verifiers.get(3)?.report().ownDiskOf, site.trouble]).toEqual([1, expect.stringContaining('own disk')]);
  site.exporter = 0;
  await site.pass(600);
  expect([site.verifiers.get(3)?.report().ownDiskOf, site.trouble]).toEqual([undefined, undefined]);
});

it("the warning that the shared backup folder lies on one member's own disk stays after another member checks the folder", async () => {
  const site = new Site(shared());
  site.exporter = 1;
  await (await site.write(2)).pass(100);
  site.checks.length = 0;
  await site.write(2);
  expect([site.checks, site.verifiers.get(3)?.report().ownDiskOf]).toEqual([[3], 1]);
});

it('backup files that are too outdated to verify are reported only if a new backup has not helped', async () => {
  const site = new Site(shared());
  site.flaw = { ...BROKEN, kind: 'outdated' };
  expect((await (await site.write(2)).pass(300)).trouble).toBeUndefined();
  site.flaw = { ...BROKEN, kind: 'outdated', backupAtUnixMs: START + 1 };
  expect((await site.pass(60)).trouble).toContain('cannot verify');
});

it.for([
  [null, 1],
  [{ kind: 'unreadable', reason: 'there is no such directory' }, null],
] as const)('a failed backup upload rechecks the destination at once, finding %j', async ([flaw, verifiedSlot]) => {
  const site = await new Site(shared()).write(2);
  site.flaw = flaw;
  site.verifiers.get(2)?.onWriteFailed();
  expect((await site.pass(5)).verifiedSlot).toBe(verifiedSlot);
});
