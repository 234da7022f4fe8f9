import { expect, it } from 'vitest';
import { isNodeGenerationOutdated, type OutdatedNode } from './fence-outdated.ts';

/** `begun` and `served`: the newest generations that have. `runs`: the generation of the node's last sample. */
function stops(at: { begun: number; served: number; hasStoodDown?: boolean; runs?: number }): boolean {
  const { begun, served, hasStoodDown, runs } = at;
  const member = { former: hasStoodDown === undefined ? undefined : { hasStoodDown } };
  const outdated = { cluster: { generation: { number: begun } }, member, generation: served } as OutdatedNode;
  return isNodeGenerationOutdated(outdated, runs === undefined ? null : { generation: runs });
}

it('no node is stopped as outdated while the newest generation has not served', () => {
  expect(stops({ begun: 2, served: 1, hasStoodDown: false, runs: 1 })).toBe(false);
  expect(stops({ begun: 3, served: 2, hasStoodDown: false, runs: 1 })).toBe(false);
});

it('a former member is stopped as outdated once, and again if it is seen running', () => {
  expect(stops({ begun: 2, served: 2, hasStoodDown: false })).toBe(true);
  expect(stops({ begun: 2, served: 2, hasStoodDown: true })).toBe(false);
  expect(stops({ begun: 2, served: 2, hasStoodDown: true, runs: 1 })).toBe(true);
});

it('a member is stopped as outdated only if it runs on the data of an earlier generation', () => {
  expect([1, 2].map((runs) => stops({ begun: 2, served: 2, runs }))).toEqual([true, false]);
  expect(stops({ begun: 2, served: 2 })).toBe(false);
});
