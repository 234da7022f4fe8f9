import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import type { Generation } from '../../shared/contract/cluster/generation.ts';
import { FormerQuorumDetector, openFormerQuorumDetector } from './former-quorum.ts';

const generation = { number: 3, startedAtUnixMs: 1, nextMemberSlot: 4 };
const clusterId = 'c-00000001';
const previous = 'c-00000001/2/1';
const detectorOf = (generation: Generation) =>
  new FormerQuorumDetector({ clusterId, generation }, { readSync: () => null, write: vi.fn() });

it('the former quorum counts as returned once enough of its nodes connect at the same time', () => {
  const former = detectorOf({ ...generation, formerQuorum: 2 });
  former.hear({ nodeId: 'n-2', clusterId: previous }, 0);
  former.hear({ nodeId: 'n-2', clusterId: previous }, 1000);
  former.hear({ nodeId: 'n-9', clusterId: 'c-00000001' }, 1000);
  former.hear({ nodeId: 'n-3', clusterId: previous }, 6000);
  expect(former.hasReturned).toBe(false);
  former.hear({ nodeId: 'n-2', clusterId: previous }, 10_999);
  expect(former.hasReturned).toBe(true);
  former.hear({ nodeId: 'n-3', clusterId: previous }, 60_000);
  expect(former.hasReturned).toBe(true);
});

it('the former quorum counts as returned if it is of a generation before two interrupted recoveries', () => {
  const former = detectorOf({ ...generation, formerQuorum: 2, earlierQuorums: [2] });
  former.hear({ nodeId: 'n-1', clusterId: previous }, 0);
  former.hear({ nodeId: 'n-2', clusterId: 'c-00000001' }, 0);
  expect(former.hasReturned).toBe(false);
  former.hear({ nodeId: 'n-3', clusterId: 'c-00000001' }, 0);
  expect(former.hasReturned).toBe(true);
});

it('the former quorum never counts as returned after a restore, which has fenced a majority', () => {
  const former = detectorOf(generation);
  for (const nodeId of ['n-2', 'n-3']) former.hear({ nodeId, clusterId: previous }, 0);
  expect(former.hasReturned).toBe(false);
});

it('a returned former quorum survives a restart, and blocks no new recovery', async ({ onTestFinished }) => {
  const folder = mkdtempSync(join(tmpdir(), 'synod-former-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const open = (startedAtUnixMs: number, number = generation.number) => {
    const config = { clusterId, generation: { ...generation, number, startedAtUnixMs, formerQuorum: 1 } };
    return openFormerQuorumDetector({ loaded: { config, firstStartPath: join(folder, 'birth') }, logger: console });
  };
  open(1).hear({ nodeId: 'n-2', clusterId: previous }, 0);
  await expect.poll(() => readdirSync(folder), { timeout: 30_000 }).toEqual(['former-quorum.json']);
  const nodes = [open(1), open(0, 2), open(2), open(2, 2), open(2, 4)];
  expect(nodes.map(({ hasReturned }) => hasReturned)).toEqual([true, true, false, false, false]);
});
