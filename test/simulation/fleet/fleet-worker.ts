/** A worker thread of fleet-seeds.ts. It first sends the names of the controls, and then an outcome for each job. */
import 'zod/compile';
import { enableCompileCache } from 'node:module';
import { parentPort } from 'node:worker_threads';
import type { FleetJob } from './fleet-seeds.ts';
import { makeSwappable } from './virtual/swap.ts';

enableCompileCache();
makeSwappable();
const { controlNames, simulateFleet } = await import('./simulate-fleet.ts');
parentPort?.on(
  'message',
  (job: FleetJob) => void simulateFleet(job).then((outcome) => parentPort?.postMessage(outcome)),
);
parentPort?.postMessage(controlNames);
