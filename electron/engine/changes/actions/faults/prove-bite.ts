/** Verifies that the nodes have the fault, and checks whether it has affected them yet. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Proof } from '../../../../../cluster-node/contract/fault-description.ts';
import { listed } from '../../../../../cluster-node/contract/wording.ts';
import type { MemberStatus } from '../../../monitoring/status/member-status.ts';
import type { OperationRun } from '../../../state/operations/operations.ts';
import type { FaultPort } from '../fault-port.ts';
import { unlessNotRunning } from '../healing.ts';
import { PROVE } from '../prove-cut.ts';

const LOOK_EVERY_MS = 50;

/** Returns a sentence for the outcome, and the nodes on which the fault had an effect. */
export async function proveBite(
  port: FaultPort,
  run: OperationRun,
  { faultId, holders, proof }: { faultId: string; holders: readonly MemberStatus[]; proof: Proof },
): Promise<{ sentence: string; bitten: MemberStatus[] }> {
  const endsAt = port.clock() + proof.withinMs;
  const bites = async ({ hostId, nodeId }: MemberStatus) => {
    for (;;) {
      const held = await port.agents.call(hostId, 'listFaults', { nodeId }).catch(unlessNotRunning);
      const active = held?.faults.find((fault) => fault.faultId === faultId);
      if (held) port.ledger.noteHeld(nodeId, held);
      if (!active || active.hasBitten || port.clock() >= endsAt) return active?.hasBitten === true;
      await delay(LOOK_EVERY_MS, undefined, { signal: run.signal });
    }
  };
  const { detail, bitten } = await run.step(PROVE, async () => {
    const answers = await Promise.all(holders.map(bites));
    const bitten = holders.filter((_, at) => answers[at]);
    const others = listed(holders.filter((_, at) => !answers[at]).map(({ name }) => name));
    return others === ''
      ? { state: 'succeeded', bitten, detail: `It works: ${proof.seen}` }
      : { state: 'unknown', bitten, detail: `No effect was seen on ${others}: ${proof.unseen}` };
  });
  return { sentence: `${detail}.`, bitten };
}
