/** Checks periodically that a node's queues stay within the limits of its options, whatever happens to it. */
import type { Ballot } from '../../cluster-node/shared/contract/cluster/ballot.ts';
import type { PaxosCoreOptions, PaxosCoreStatus } from '../../cluster-node/paxos/interface.ts';
import { Violation } from '../../cluster-node/programs/simulator/violation.ts';
import type { Control } from './controls.ts';
import type { Mix } from './swarm.ts';

/** The limits that a core is configured with. */
export function boundsOf(
  mix: Mix,
  { isUnbounded, sendsAll }: Control,
): Omit<PaxosCoreOptions, 'self' | 'configuration' | 'seed' | 'heartbeatMs' | 'electionTimeoutMs'> {
  return {
    maxUndecidedSlots: isUnbounded ? Number.MAX_SAFE_INTEGER : mix.maxUndecidedSlots,
    maxUndecidedBytes: isUnbounded ? Number.MAX_SAFE_INTEGER : mix.maxUndecidedBytes,
    maxBatchBytes: sendsAll ? Number.MAX_SAFE_INTEGER : mix.maxBatchBytes,
    nearMs: mix.nearMs,
    farMs: mix.nearMs / 2,
    memorySlots: mix.memorySlots,
  };
}

/** Messages that wait for a disk that is stalled for seconds: a few for each heartbeat and each batch that came. */
const MAX_HELD_MESSAGES = 5000;

export class Bounds {
  #ballot: Ballot = 0;
  #undecidedSlots = 0;

  check(status: PaxosCoreStatus, held: number, maxUndecidedSlots: number): void {
    const { role, promised, undecidedSlots, pendingRequests } = status;
    // Writes and reads are counted separately.
    if (pendingRequests > 2 * maxUndecidedSlots)
      throw new Violation('bounded queues', `${pendingRequests} requests wait`);
    if (held > MAX_HELD_MESSAGES) throw new Violation('bounded queues', `${held} messages wait for the disk`);
    if (role !== 'leader') return;
    // A new leader must take over what others left, plus a stop entry, but admits nothing more until that is decided.
    const isFirst = promised !== this.#ballot;
    if (!isFirst && undecidedSlots > Math.max(maxUndecidedSlots + 1, this.#undecidedSlots))
      throw new Violation(
        'bounded queues',
        `${undecidedSlots} slots are undecided, ${this.#undecidedSlots} were before`,
      );
    this.#ballot = promised;
    this.#undecidedSlots = undecidedSlots;
  }
}
