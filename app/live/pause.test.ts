import { getEventListeners } from 'node:events';
import { expect, it } from 'vitest';
import { abortableDelay } from './pause.ts';

it('abortableDelay ends after its time or on abort, and removes its listener', async () => {
  const stop = new AbortController();
  expect(await abortableDelay(1, stop.signal)).toBe(true);
  expect(getEventListeners(stop.signal, 'abort')).toEqual([]);
  const waiting = abortableDelay(3_600_000, stop.signal);
  stop.abort();
  expect(await waiting).toBe(false);
  expect(await abortableDelay(3_600_000, stop.signal)).toBe(false);
  expect(getEventListeners(stop.signal, 'abort')).toEqual([]);
});
