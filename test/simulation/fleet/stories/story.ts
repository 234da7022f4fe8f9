/** A story is a test on a new simulated cluster of three nodes, in virtual time. It takes the same course each time. */
import { expect, it } from 'vitest';
import { natively } from '../../natively.ts';
import type { Desk } from './desk.ts';
import type { Stage } from './stage.ts';
import type * as SwapModule from '../virtual/swap.ts';
import type * as StandInsModule from '../stand-ins.ts';
import type * as StageModule from './stage.ts';

(natively('./fleet/virtual/swap.ts') as typeof SwapModule).makeSwappable();
await (natively('./fleet/stand-ins.ts') as typeof StandInsModule).installStandIns();
const { play } = natively('./fleet/stories/stage.ts') as typeof StageModule;

/** `ann` is the console that has created the cluster. */
export function story(title: string, tell: (ann: Desk, stage: Stage) => Promise<void>): void {
  it.each([title])('%s', () => play(tell));
}

export async function expectNothingToApply(desk: Desk): Promise<void> {
  expect(await desk.plan()).toMatchObject({ changes: 0, refusals: [] });
}

export const saying = (words: string): unknown => expect.stringContaining(words);
