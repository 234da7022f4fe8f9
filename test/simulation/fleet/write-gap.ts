/** Holds the real changes to the promise that planned work on a healthy cluster stops writes for less than a second. */
import { setTimeout as sleep } from 'node:timers/promises';
import { inSeconds } from './story.ts';
import type { World } from './world.ts';

const PROMISED_GAP_MS = 1000;
/** Links and the leader have settled after this time without a fault. */
export const CALM_MS = 15_000;

/** A quick writer works beside `command`. */
export async function withShortGap<T>(world: World, command: () => Promise<T>): Promise<T> {
  const { clients, scheduler, story } = world;
  const fromMs = scheduler.nowMs;
  let isOver = false;
  clients.wake();
  clients.addWriter({ everyMs: 150, isOver: () => isOver });
  const result = await command();
  await sleep(PROMISED_GAP_MS);
  isOver = true;
  const toMs = scheduler.nowMs;
  if (!world.wasCalm({ fromMs: fromMs - CALM_MS, toMs })) return result;
  story.count('checks of the write gap');
  let lastMs = fromMs;
  for (const { atMs } of [...clients.acknowledged.filter((write) => write.atMs > fromMs), { atMs: toMs }]) {
    if (atMs - lastMs >= PROMISED_GAP_MS)
      story.fail('no outage without consent', `no write from ${inSeconds(lastMs)} to ${inSeconds(atMs)}`);
    lastMs = atMs;
  }
  return result;
}
