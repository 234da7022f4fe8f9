/** Verifies that the nodes have the fault, and checks whether it has affected them yet. */

import { setTimeout as delay } from 'node:timers/promises';
import type { FaultEffectCheck } from '../../../../../cluster-node/shared/contract/faults/fault-description.ts';
import { formatDuration, formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { MemberStatus } from '../../../monitoring/status/member-status.ts';
import type { OperationRun } from '../../../state/operations/operations.ts';
import type { FaultAccess } from '../fault-port.ts';
import { ignoreNotRunning } from '../healing.ts';
import { type FaultInjection, injectFault } from '../inject.ts';
import { VERIFY_FAULT_STEP } from '../verify-partition.ts';

const INSPECT_INTERVAL_MS = 50;

/** The parts of an `ActionKind` for a fault whose targets and settings are chosen in a form. */
export const faultActionDefaults = { recordedAs: 'faultInject', offers: () => [], alias: '' } as const;

/** Injects the fault, and says whether its effect was seen. */
export function injectAndVerifyFault(
  port: FaultAccess,
  run: OperationRun,
  injection: Omit<FaultInjection, 'proofs' | 'proven'> & { proof: FaultEffectCheck },
) {
  const proven = async (faultId: string) => (await verifyFaultEffect(port, run, { ...injection, faultId })).outcome;
  return injectFault(port, run, { ...injection, proofs: [VERIFY_FAULT_STEP], proven });
}

/** Returns the outcome, and the nodes on which the fault had an effect. */
export async function verifyFaultEffect(
  port: FaultAccess,
  run: OperationRun,
  {
    faultId,
    holders,
    proof,
    ttlMs,
    nature,
  }: Pick<FaultInjection, 'holders' | 'ttlMs' | 'nature'> & { faultId: string; proof: FaultEffectCheck },
): Promise<{ outcome: string; bitten: MemberStatus[] }> {
  const endsAt = port.clock() + proof.withinMs;
  const bites = async ({ hostId, nodeId }: MemberStatus) => {
    for (;;) {
      const held = await port.agents.call(hostId, 'listFaults', { nodeId }).catch(ignoreNotRunning);
      const active = held?.faults.find((fault) => fault.faultId === faultId);
      if (held) port.ledger.noteHeld(nodeId, held);
      if (!active || active.hasBitten || port.clock() >= endsAt) return active?.hasBitten === true;
      await delay(INSPECT_INTERVAL_MS, undefined, { signal: run.signal });
    }
  };
  const { detail, bitten } = await run.step(VERIFY_FAULT_STEP, async () => {
    const answers = await Promise.all(holders.map(bites));
    const bitten = holders.filter((_, at) => answers[at]);
    const others = formatList(holders.filter((_, at) => !answers[at]).map(({ name }) => name));
    return others === ''
      ? { state: 'succeeded', bitten, detail: `Effect confirmed: ${proof.seen}` }
      : { state: 'unknown', bitten, detail: `No effect was seen on ${others}: ${proof.unseen}` };
  });
  return { outcome: `Injected for ${formatDuration(ttlMs)}: ${nature.title}. ${detail}.`, bitten };
}
