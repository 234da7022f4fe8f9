/**
 * Notices that another console has healed a fault of the drill. Nodes do not say who healed, so it is inferred: the fault
 * is gone before its deadline, the drill did not end it, and it did not die with its process.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { FaultView } from '../../../contract/model/model.ts';
import type { FaultAccess } from '../../changes/actions/fault-port.ts';
import type { ClusterStatus } from '../../monitoring/status/cluster-status.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';

/** A host that hangs must not hold up the next step. */
const ANSWER_WITHIN_MS = 1000;
/** A fault that ends this close to its deadline counts as expired. */
const DEADLINE_DOUBT_MS = 2000;

interface Hold {
  readonly fault: FaultView;
  /** The node's state before the fault. */
  readonly holder: MemberStatus;
  readonly lastsUntilUnixMs: number;
  asking: Promise<void> | null;
}

export class ExternalHealDetector {
  /** The title of a fault that somebody else has healed. */
  found: string | null = null;
  readonly #port: FaultAccess;
  readonly #status: () => ClusterStatus;
  readonly #holds = new Set<Hold>();

  constructor(port: FaultAccess, status: () => ClusterStatus) {
    this.#port = port;
    this.#status = status;
  }

  /** Follows the fault that the drill has just injected. */
  follow(fault: FaultView, { before, ttlMs }: { before: ClusterStatus; ttlMs: number }): void {
    const lastsUntilUnixMs = fault.injectedAtUnixMs + ttlMs - DEADLINE_DOUBT_MS;
    for (const holder of before.members)
      if (fault.nodes.some(({ nodeId }) => nodeId === holder.nodeId))
        this.#holds.add({ fault, holder, lastsUntilUnixMs, asking: null });
  }

  /** The drill is about to end the faults of these nodes itself; by default, of all. */
  release(nodeIds?: readonly string[]): void {
    for (const hold of this.#holds) if (nodeIds?.includes(hold.holder.nodeId) ?? true) this.#holds.delete(hold);
  }

  /** Asks the nodes whose fault seems gone, because a late sample can mislead the ledger. Never rejects. */
  async poll(): Promise<void> {
    const { ledger, clock } = this.#port;
    const seemsGone = ({ fault, holder, lastsUntilUnixMs }: Hold) =>
      clock() < lastsUntilUnixMs &&
      ledger.get(fault.faultId)?.nodes.find(({ nodeId }) => nodeId === holder.nodeId)?.state === 'healed';
    const answers = [...this.#holds]
      .filter(seemsGone)
      .map((hold) => (hold.asking ??= this.#ask(hold).finally(() => (hold.asking = null))));
    if (answers.length > 0)
      await Promise.race([Promise.allSettled(answers), delay(ANSWER_WITHIN_MS, undefined, { ref: false })]);
  }

  async #ask(hold: Hold): Promise<void> {
    const { agents, clock } = this.#port;
    const { fault, holder } = hold;
    const { faults, isComplete } = await agents.call(holder.hostId, 'listFaults', { nodeId: holder.nodeId });
    if (!isComplete || faults.some(({ faultId }) => faultId === fault.faultId)) return;
    const isEarly = clock() < hold.lastsUntilUnixMs;
    // A fault that keeps a node down is stored in a file and outlives the process, as does a fault in the kernel.
    const wasHealed = fault.disables === 'process' || fault.actsIn === 'kernel' || (await this.#isSameProcess(holder));
    if (wasHealed !== null && this.#holds.delete(hold) && isEarly && wasHealed) this.found ??= fault.title;
  }

  /** null: it is not known yet. */
  async #isSameProcess({ hostId, nodeId, sample: before }: MemberStatus): Promise<boolean | null> {
    const now = await this.#port.agents.call(hostId, 'glance', { nodeId }).catch(() => null);
    return now ? now.pid === before?.pid : null;
  }
}
