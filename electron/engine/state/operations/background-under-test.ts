import { pino } from 'pino';
import { onTestFinished } from 'vitest';
import { BackgroundWork } from './background.ts';

/** It stops when the test ends. */
export function backgroundForTest(log = pino({ enabled: false })): BackgroundWork {
  const background = new BackgroundWork(log);
  onTestFinished(() => background.stop());
  return background;
}
