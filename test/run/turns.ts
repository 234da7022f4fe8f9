/**
 * One test file at a time for each core gets a turn: a running cluster takes CPU time even while its test waits, so more of them
 * starve each other. One more worker runs the files that need no turn, in the time that the others leave.
 */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { availableParallelism } from 'node:os';
import type { TestProject } from 'vitest/node';

declare module 'vitest' {
  interface ProvidedContext {
    turnsPort: number;
  }
}

export const CORES = Math.min(availableParallelism(), 4);

/** These work at a low priority, or mostly wait and have at most a few nodes. */
const WITHOUT_TURN = [
  'cli/installed',
  'cli/restore-moment',
  'clients/patroni',
  'released/released',
  'node/recovery-point',
  'run/test-run',
  'runbooks/runbooks',
  'agent/pause',
  'agent/supervisor',
  'desktop/graphics',
  'hosts/home-unit',
  'hosts/logins',
  'hosts/strict-hosts',
  'hosts/system-unit',
  'lab/lab',
  'lab/variations',
  'ssh/exec',
  'ssh/failures',
  'ssh/openssh-login',
  'ssh/shell',
];

export const needsTurn = (path: string): boolean =>
  !WITHOUT_TURN.some((name) => path.endsWith(`/test/system/${name}.test.ts`));

/** A worker connects, has its turn when it receives a line, and keeps it until the connection ends. */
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
  project.provide('turnsPort', (server.address() as AddressInfo).port);
  return () => void server.close();
}
