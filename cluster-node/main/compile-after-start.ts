/** Gets the code of a node that has started compiled, without taking CPU time from clients that are reconnecting. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from 'pino';
import { tuneV8Compilers } from '../server/process/v8-tuning.ts';
import { warmUpElections } from '../server/startup/rehearsal.ts';
import type { JitWarmUp } from '../server/warm-up/warm-up.ts';

/** A node that starts with this many leases expects their holders to reconnect, and leaves the CPU to them for a while. */
const RECONNECTION = { leases: 500, forMs: 10_000 };
/** The rehearsal is delayed so that the real election and waiting clients go first. */
const REHEARSE_AFTER_MS = 1500;

const processDeps = {
  tuneV8Compilers,
  warmUpElections,
  sleep: (ms: number): Promise<void> => sleep(ms, undefined, { ref: false }),
};

/** Never rejects. */
export async function compileAfterStart(
  node: { readonly leaseCount: number; readonly warmUp: Pick<JitWarmUp, 'run'> },
  logger: Logger,
  deps = processDeps,
): Promise<void> {
  if (node.leaseCount >= RECONNECTION.leases) {
    deps.tuneV8Compilers('sparing');
    await deps.sleep(RECONNECTION.forMs);
  }
  deps.tuneV8Compilers('eager');
  await Promise.all([
    node.warmUp.run().then(
      (outcome) => logger.info(outcome, 'the warm-up has ended'),
      (error: unknown) => logger.warn({ err: error }, 'the warm-up failed'),
    ),
    deps
      .sleep(REHEARSE_AFTER_MS)
      .then(deps.warmUpElections)
      .catch((error: unknown) => logger.warn({ err: error }, 'the rehearsal of an election failed')),
  ]);
}
