/**
 * Admits one test file per core. A running cluster takes CPU time even while its test waits, so more files would
 * starve each other. One more worker runs the files that need no core, in the time that the others leave.
 */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { availableParallelism } from 'node:os';
import type { TestProject } from 'vitest/node';
import type { Cost } from './costs/table.ts';

declare module 'vitest' {
  interface ProvidedContext {
    coreSemaphorePort: number;
  }
}

export const CORES = Math.min(availableParallelism(), 4);

/** A file that uses less of a core than this mostly waits. */
const MIN_CORE_RATIO = 0.3;

/** A file whose cost is unknown needs a core. */
export const needsCore = (cost: Cost | undefined): boolean =>
  cost === undefined || cost.cpuSeconds >= MIN_CORE_RATIO * cost.wallSeconds;

/** A worker connects, holds a core when it receives a line, and keeps it until the connection ends. */
export async function setup(project: TestProject): Promise<() => void> {
  const queue: Socket[] = [];
  const server = createServer((worker) => {
    if (queue.push(worker) <= CORES) worker.write('\n');
    worker.resume().on('error', () => {});
    worker.on('close', () => {
      const at = queue.indexOf(worker);
      queue.splice(at, 1);
      if (at < CORES) queue[CORES - 1]?.write('\n');
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  project.provide('coreSemaphorePort', (server.address() as AddressInfo).port);
  return () => void server.close();
}
