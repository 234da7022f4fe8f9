import { expect, it } from 'vitest';
import { FormerQuorumDetector } from './former-quorum.ts';

const generation = { number: 3, startedAtUnixMs: 1, nextMemberSlot: 4 };
const previous = 'c-00000001/2/1';

it('is back from when a quorum of the previous generation connects until all its nodes are silent', () => {
  const former = new FormerQuorumDetector({ ...generation, formerQuorum: 2 });
  former.hear({ nodeId: 'n-2', clusterId: previous }, 0);
  former.hear({ nodeId: 'n-2', clusterId: previous }, 1000);
  former.hear({ nodeId: 'n-9', clusterId: 'c-00000001' }, 1000);
  expect(former.isBack(1000)).toBe(false);
  former.hear({ nodeId: 'n-3', clusterId: previous }, 2000);
  expect([former.isBack(5999), former.isBack(6999), former.isBack(7000)]).toEqual([true, true, false]);
  former.hear({ nodeId: 'n-3', clusterId: previous }, 8000);
  expect(former.isBack(8000)).toBe(false);
});

it('is back when a quorum connects of a generation that two interrupted recoveries have not superseded', () => {
  const former = new FormerQuorumDetector({ ...generation, formerQuorum: 2, earlierQuorums: [2] });
  former.hear({ nodeId: 'n-1', clusterId: previous }, 0);
  former.hear({ nodeId: 'n-2', clusterId: 'c-00000001' }, 0);
  expect(former.isBack(0)).toBe(false);
  former.hear({ nodeId: 'n-3', clusterId: 'c-00000001' }, 0);
  expect(former.isBack(0)).toBe(true);
});

it('is never back after a restore, which has fenced a majority', () => {
  const former = new FormerQuorumDetector(generation);
  for (const nodeId of ['n-2', 'n-3']) former.hear({ nodeId, clusterId: previous }, 0);
  expect(former.isBack(0)).toBe(false);
});
