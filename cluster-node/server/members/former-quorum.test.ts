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

it('after a recovery from a lost quorum, the old majority counts as back once enough of its nodes connect at the same time', () => {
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

it('after two interrupted recoveries from a lost quorum, a majority of the cluster from before both is still detected when it returns', () => {
  const former = detectorOf({ ...generation, formerQuorum: 2, earlierQuorums: [2] });
  former.hear({ nodeId: 'n-1', clusterId: previous }, 0);
  former.hear({ nodeId: 'n-2', clusterId: 'c-00000001' }, 0);
  expect(former.hasReturned).toBe(false);
  former.hear({ nodeId: 'n-3', clusterId: 'c-00000001' }, 0);
  expect(former.hasReturned).toBe(true);
});

it('after a restore from a backup, which has fenced a majority of the old nodes, old nodes that connect never count as a returned quorum', () => {
  const former = detectorOf(generation);
  for (const nodeId of ['n-2', 'n-3']) former.hear({ nodeId, clusterId: previous }, 0);
  expect(former.hasReturned).toBe(false);
});

it('a node remembers across a restart that the majority lost before a recovery is back, and this blocks no new recovery', async ({
  onTestFinished,
}) => {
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
