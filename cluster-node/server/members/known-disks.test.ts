import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { KnownPeerDisks } from './known-disks.ts';

let dir: string;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'synod-known-'));
});
afterEach(() => rmSync(dir, { recursive: true, force: true }));

const never = (error: unknown) => {
  throw error;
};

it('a node accepts a peer that returns with the disk it had before, also after a restart, and refuses it with another disk', async () => {
  const first = await KnownPeerDisks.open(dir, never);
  expect(first.meet(2, 'aaaa')).toBeNull();
  expect(first.meet(3, 'bbbb')).toBeNull();
  expect(first.meet(2, 'aaaa')).toBeNull();
  await first.close();
  const second = await KnownPeerDisks.open(dir, never);
  expect(second.meet(2, 'aaaa')).toBeNull();
  expect(second.meet(3, 'cccc')).toMatch(/member 3 comes with another disk \(cccc\) than it had \(bbbb\)/);
  await second.close();
});

it("an older copy of a peer's disk is detected by its shorter log, also after a restart", async () => {
  const first = await KnownPeerDisks.open(dir, never);
  first.meet(2, 'aaaa');
  for (const syncedUpTo of [10, 10, 500]) expect(first.follow(2, syncedUpTo)).toBeNull();
  await first.close();
  const second = await KnownPeerDisks.open(dir, never);
  expect(second.meet(2, 'aaaa')).toBeNull();
  expect(second.follow(2, 499)).toMatch(/older copy of its disk: its log ends with record 499 and had record 500/);
  expect(second.follow(2, 501)).toBeNull();
  // Nothing is known of a node that was never seen as a member.
  expect(second.follow(3, 1)).toBeNull();
  await second.close();
});

it("the length of a peer's log is remembered even if this node is killed", async () => {
  const killed = await KnownPeerDisks.open(dir, never);
  killed.meet(2, 'aaaa');
  killed.follow(2, 500);
  await vi.waitFor(() => expect(readFileSync(join(dir, 'known-disks.latest'), 'utf8')).toMatch(/500/), 30_000);
  const next = await KnownPeerDisks.open(dir, never);
  expect(next.follow(2, 481)).toMatch(/ends with record 481 and had record 500.*its drive has lost writes/);
});

it('a node forgets which data disk a member had once that member is removed', async () => {
  const disks = await KnownPeerDisks.open(dir, never);
  disks.meet(2, 'aaaa');
  disks.keep([1, 3]);
  expect(disks.meet(2, 'bbbb')).toBeNull();
  await disks.close();
});

it("a damaged file of the peers' disk identities is reported, ignored and rebuilt", async () => {
  const disks = await KnownPeerDisks.open(dir, never);
  disks.meet(2, 'aaaa');
  await disks.close();
  const path = join(dir, 'peers.json');
  writeFileSync(path, readFileSync(path, 'utf8').replace('aaaa', 'aaab'));
  const troubles: unknown[] = [];
  const again = await KnownPeerDisks.open(dir, (error) => troubles.push(error));
  expect(String(troubles[0])).toMatch(/peers\.json.*is damaged; it is rebuilt as they connect/);
  expect(again.meet(2, 'aaaa')).toBeNull();
  await again.close();
});
