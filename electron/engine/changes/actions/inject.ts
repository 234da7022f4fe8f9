/**
 * Injects a fault. All affected nodes are asked in parallel to set the fault's deadline and then apply it. If one of
 * them fails, the others are healed immediately, because a partly applied fault is not the one that was requested.
 */

import type { Fault, FaultLease } from '../../../../cluster-node/shared/contract/faults/fault.ts';
import type { PacketMatch } from '../../../../cluster-node/shared/contract/faults/fault-traffic.ts';
import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { isOutcomeUnknown } from '../../hosts/agents/agent-error.ts';
import type { FaultTraits } from '../../monitoring/faults/pure/fault-state.ts';
import { hostNameOf } from '../../monitoring/status/cluster-status.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import { failureOf } from '../../state/failures/failure.ts';
import type { OperationRun, OperationStepName } from '../../state/operations/operations.ts';
import { newId } from '../../state/store/ids.ts';
import { type FaultAccess } from './fault-port.ts';
import { healFaultOnNode } from './healing.ts';

export interface FaultInjection {
  readonly clusterId: string;
  readonly fault: Fault;
  readonly nature: FaultTraits;
  readonly ttlMs: number;
  readonly holders: readonly MemberStatus[];
  /** Per-node overrides, keyed by node id. */
  readonly own?: ReadonlyMap<string, { readonly fault?: Fault; readonly aim: PacketMatch }>;
  /** What each holder does: "Set the deadline and cut the links". */
  readonly step: string;
  /** The steps that `proven` runs. */
  readonly proofs: readonly OperationStepName[];
  /** Verifies that the fault has an effect, and returns the outcome. If it throws, the fault is removed again. */
  readonly proven: (faultId: string) => Promise<string>;
}

/** Body of a `faultInject` operation: returns its outcome, throws FailureError if the fault could not be applied. */
export async function injectFault(port: FaultAccess, run: OperationRun, injection: FaultInjection): Promise<string> {
  const { clusterId, nature, ttlMs, holders } = injection;
  const faultId = newId('f');
  run.announce([...holders.map((holder) => stepOf(port, injection, holder)), ...injection.proofs]);
  port.ledger.begin({ ...nature, faultId, clusterId, ttlMs, operationId: run.operationId });
  try {
    await injectOnAll(port, run, { faultId, injection });
    const outcome = await injection.proven(faultId);
    port.ledger.release(faultId);
    return outcome;
  } catch (error) {
    await takeBack(port, faultId, holders);
    throw error;
  }
}

export function describeFaultExpiry(ttlMs: number): string {
  return `Heal the fault. It expires automatically after ${formatDuration(ttlMs)}, with or without this console.`;
}

function stepOf(port: FaultAccess, { clusterId, step }: FaultInjection, { hostId }: MemberStatus): OperationStepName {
  return { hostId, host: hostNameOf(port.observed(clusterId), { hostId }), step };
}

async function injectOnAll(
  port: FaultAccess,
  run: OperationRun,
  { faultId, injection }: { faultId: string; injection: FaultInjection },
): Promise<void> {
  const { ttlMs, holders } = injection;
  const attempts = await Promise.allSettled(
    holders.map((holder) =>
      run.step(stepOf(port, injection, holder), async () => {
        const { fault = injection.fault, aim } = injection.own?.get(holder.nodeId) ?? {};
        await injectOn(port, { holder, aim, lease: { faultId, fault, ttlMs } });
        return { state: 'succeeded', detail: `expires on ${holder.name} in ${formatDuration(ttlMs)}` };
      }),
    ),
  );
  const failed = attempts.find((attempt) => attempt.status === 'rejected');
  if (failed) throw failed.reason;
}

async function injectOn(
  port: FaultAccess,
  at: { holder: MemberStatus; lease: FaultLease; aim: PacketMatch | undefined },
): Promise<void> {
  const { nodeId, hostId } = at.holder;
  const { faultId, ttlMs } = at.lease;
  try {
    const active = await port.agents.call(hostId, 'injectFault', {
      nodeId,
      lease: at.lease,
      ...(at.aim && { aim: at.aim }),
    });
    port.ledger.note(faultId, { nodeId, state: 'active', active });
  } catch (error) {
    const failure = failureOf(error);
    if (isOutcomeUnknown(error)) port.ledger.noteUnknown(faultId, { nodeId, failure, ttlMs });
    else port.ledger.note(faultId, { nodeId, state: 'failed', failure });
    throw error;
  }
}

/** Heals the nodes that applied the fault, so that nothing stays half-applied. */
async function takeBack(port: FaultAccess, faultId: string, holders: readonly MemberStatus[]): Promise<void> {
  const took = port.ledger.get(faultId)?.nodes.filter((node) => node.state !== 'failed') ?? [];
  const nodes = holders.filter((holder) => took.some((node) => node.nodeId === holder.nodeId));
  await Promise.all(nodes.map((node) => healFaultOnNode(port, { faultId, node }).catch(() => undefined)));
  port.ledger.release(faultId, 'neverBit');
}
