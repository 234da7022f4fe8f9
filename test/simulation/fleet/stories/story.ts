/** A story is a test on a new simulated cluster of three nodes, in virtual time. It takes the same course each time. */
import { expect, it } from 'vitest';
import { installStandIns } from '../stand-ins.ts';
import type { Desk } from './desk.ts';
import { play, type Stage } from './stage.ts';

await installStandIns();

/** Nothing here waits for real time, so this only ends a story that hangs. A story that is ended disturbs the next ones. */
const TIMEOUT_MS = 300_000;

/** `ann` is the console that has created the cluster. */
export function story(title: string, tell: (ann: Desk, stage: Stage) => Promise<void>): void {
  it.each([title])('%s', () => play(tell), TIMEOUT_MS);
}

export async function expectNothingToApply(desk: Desk): Promise<void> {
  expect(await desk.plan()).toMatchObject({ changes: 0, refusals: [] });
}

export const saying = (words: string): unknown => expect.stringContaining(words);

/** The first step of a restore or recovery after its commit. */
export const COMMITTED = 'Note that the generation serves';
