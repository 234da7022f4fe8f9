/** Creates the Paxos core from the node's configuration and its recovered state. */
import { generationKeyOf } from '../../shared/contract/cluster/barrier.ts';
import { generationIdOf } from '../../shared/contract/cluster/generation.ts';
import { isLeaseRenewal } from '../../kv/command.ts';
import { PaxosCore } from '../../paxos/core.ts';
import type { LoadedNodeConfig } from './load-config.ts';
import type { RecoveredNode } from './recover.ts';

export const PAXOS_CORE_LIMITS = {
  maxUndecidedSlots: 4096,
  /** The round-trip time between hosts in one building. */
  nearMs: 3,
  /** Below this round-trip time, a message costs about as much as the trip that it saves. */
  farMs: 1.5,
  /** Applies separately to the leader's proposals and to the requests of this node's clients. */
  maxUndecidedBytes: 64 * 1024 * 1024,
  maxBatchBytes: 1024 * 1024,
} as const;

/** `boot` seeds the jitter of this run. */
export function createPaxosCore(
  { config, self }: Pick<LoadedNodeConfig, 'config' | 'self'>,
  recovered: Pick<RecoveredNode, 'configuration' | 'core' | 'machine'>,
  boot: number,
): PaxosCore {
  const { heartbeatMs, electionTimeoutMs } = config;
  const options = {
    self: self.memberSlot,
    configuration: recovered.configuration,
    barrier: recovered.machine.barrier,
    generationKey: generationKeyOf(generationIdOf(config)),
    seedSlot: config.seed?.slot ?? 0,
    heartbeatMs,
    electionTimeoutMs,
    seed: boot % 2 ** 32,
    ...PAXOS_CORE_LIMITS,
    isUrgent: isLeaseRenewal,
  };
  return new PaxosCore(options, recovered.core);
}
