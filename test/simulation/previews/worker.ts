/** The simulated fleet replaces the timers of its thread. */
import { enableCompileCache } from 'node:module';
import { parentPort, workerData } from 'node:worker_threads';
import { makeSwappable } from '../fleet/virtual/swap.ts';

enableCompileCache();
makeSwappable();
const { calmDay } = await import('./calm-day.ts');
parentPort?.postMessage(await calmDay(workerData));
