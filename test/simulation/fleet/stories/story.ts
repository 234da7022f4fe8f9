/** A story is a test on a new simulated cluster of three nodes, in virtual time. It takes the same course each time. */
import { expect, it } from 'vitest';
import { natively } from '../../natively.ts';
import type { Desk } from './desk.ts';
import type { Stage } from './stage.ts';

natively<typeof import('../virtual/swap.ts')>('./fleet/virtual/swap.ts').makeSwappable();
await natively<typeof import('../stand-ins.ts')>('./fleet/stand-ins.ts').installStandIns();
const { play } = natively<typeof import('./stage.ts')>('./fleet/stories/stage.ts');

/** `ann` is the console that has created the cluster. */
export function story(title: string, tell: (ann: Desk, stage: Stage) => Promise<void>): void {
  it(title, () => play(tell));
}

export async function expectNothingToApply(desk: Desk): Promise<void> {
  expect(await desk.plan()).toMatchObject({ changes: 0, refusals: [] });
}

export const saying = (words: string): unknown => expect.stringContaining(words);
