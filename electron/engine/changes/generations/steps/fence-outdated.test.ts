import { expect, it } from 'vitest';
import { isNodeGenerationOutdated, type OutdatedNode } from './fence-outdated.ts';

/** `begun` and `served`: the newest generations that have. `runs`: the generation of the node's last sample. */
function stops(at: { begun: number; served: number; hasStoodDown?: boolean; runs?: number }): boolean {
  const { begun, served, hasStoodDown, runs } = at;
  const member = { former: hasStoodDown === undefined ? undefined : { hasStoodDown } };
  const outdated = { cluster: { generation: { number: begun } }, member, generation: served } as OutdatedNode;
  return isNodeGenerationOutdated(outdated, runs === undefined ? null : { generation: runs });
}

it('no node is stopped for running on pre-restore data until the most recently restored cluster has served clients', () => {
  expect(stops({ begun: 2, served: 1, hasStoodDown: false, runs: 1 })).toBe(false);
  expect(stops({ begun: 3, served: 2, hasStoodDown: false, runs: 1 })).toBe(false);
});

it('a node that a restore or recovery dropped from the cluster is stopped once, and again if it is later seen running', () => {
  expect(stops({ begun: 2, served: 2, hasStoodDown: false })).toBe(true);
  expect(stops({ begun: 2, served: 2, hasStoodDown: true })).toBe(false);
  expect(stops({ begun: 2, served: 2, hasStoodDown: true, runs: 1 })).toBe(true);
});

it('after a restore or recovery, a current member is stopped automatically only if it still runs on the data from before', () => {
  expect([1, 2].map((runs) => stops({ begun: 2, served: 2, runs }))).toEqual([true, false]);
  expect(stops({ begun: 2, served: 2 })).toBe(false);
});
