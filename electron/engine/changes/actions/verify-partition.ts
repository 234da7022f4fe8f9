/** Verifies a partition: the nodes that apply it must drop messages. */
import { setTimeout as delay } from 'node:timers/promises';
import { pluralize, formatDuration, formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';
import type { ObservedCluster } from '../../monitoring/status/observed-cluster.ts';
import { FailureError } from '../../state/failures/failure.ts';
import type { OperationRun, OperationStepName } from '../../state/operations/operations.ts';
import type { FaultAccess } from './fault-port.ts';
import { whyCannotInject } from './holders.ts';

export const VERIFY_FAULT_STEP: OperationStepName = { hostId: null, host: null, step: 'Check the effect' };
/** Heartbeats cross every link many times in this time. */
const BITE_WITHIN_MS = 3000;
const INSPECT_INTERVAL_MS = 50;

/** Explains why a partition cannot be verified: it cuts no link between two running nodes, so no message can be dropped. */
export function whyPartitionUnverified(observed: ObservedCluster, idle: readonly MemberStatus[]): string {
  const why = idle.map((one) => `${one.name} ${whyCannotInject(observed, one)}`);
  return `not confirmed yet: nothing is sent on the cut links${why.length > 0 ? `, since ${formatList(why)}` : ''}`;
}

/** Waits until each of these nodes has dropped something; returns how many messages were dropped in all. */
export async function verifyPartition(
  port: FaultAccess,
  run: OperationRun,
  at: { faultId: string; nodes: readonly MemberStatus[]; unproven: string | null },
): Promise<number> {
  let dropped = 0;
  await run.step(VERIFY_FAULT_STEP, async () => {
    if (at.unproven !== null) return { state: 'unknown', detail: at.unproven };
    const endsAt = port.clock() + BITE_WITHIN_MS;
    for (;;) {
      run.signal.throwIfAborted();
      const seen = await Promise.all(at.nodes.map((node) => droppedOn(port, { faultId: at.faultId, node })));
      dropped = seen.reduce((sum, one) => sum + one.dropped, 0);
      const silent = seen.filter((one) => one.dropped === 0).map((one) => one.name);
      if (silent.length === 0) return { state: 'succeeded', detail: `${pluralize(dropped, 'message')} dropped` };
      if (port.clock() > endsAt) throw neverBit(silent);
      await delay(INSPECT_INTERVAL_MS, undefined, { signal: run.signal });
    }
  });
  return dropped;
}

async function droppedOn(port: FaultAccess, at: { faultId: string; node: MemberStatus }) {
  const { nodeId, hostId, name } = at.node;
  const held = await port.agents.call(hostId, 'listFaults', { nodeId });
  port.ledger.noteHeld(nodeId, held);
  return { name, dropped: held.faults.find((fault) => fault.faultId === at.faultId)?.droppedMessages ?? 0 };
}

function neverBit(silent: readonly string[]): FailureError {
  return new FailureError({
    kind: 'notInjected',
    message: `${formatList(silent)} accepted the fault but dropped no message within ${formatDuration(BITE_WITHIN_MS)}, so the fault was removed.`,
    nextStep: 'Check that these nodes are connected to their peers, then inject the fault again.',
  });
}
