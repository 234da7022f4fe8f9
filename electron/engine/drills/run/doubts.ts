/** Follows the faults that had no effect yet when they were injected. A disk fault, for example, waits for a write. */
import { setTimeout as delay } from 'node:timers/promises';
import type { FaultView } from '../../../contract/model/model.ts';
import type { FaultAccess } from '../../changes/actions/fault-port.ts';
import type { ClusterStatus } from '../../monitoring/status/cluster-status.ts';
import type { MemberStatus } from '../../monitoring/status/member-status.ts';

/** A host that hangs must not hold up the next step or the healing. */
const ANSWER_WITHIN_MS = 1000;

interface Doubt {
  readonly fault: FaultView;
  /** The node's state before the fault. */
  readonly holder: MemberStatus;
  asking: Promise<void> | null;
}

export class DrillCaveats {
  readonly #port: FaultAccess;
  readonly #open = new Set<Doubt>();

  constructor(port: FaultAccess) {
    this.#port = port;
  }

  addLastFault(before: ClusterStatus): void {
    const [fault] = this.#port.ledger.list(before.cluster.clusterId);
    for (const holder of before.members)
      if (fault?.nodes.some(({ nodeId }) => nodeId === holder.nodeId)) this.#open.add({ fault, holder, asking: null });
  }

  /** Asks each holder again, unless its last answer is still awaited. Never rejects. */
  async seekProofs(): Promise<void> {
    const held = [...this.#open].filter(({ fault }) => this.#port.ledger.get(fault.faultId)?.endedAtUnixMs === null);
    if (held.length === 0) return;
    const answers = held.map((doubt) => (doubt.asking ??= this.#ask(doubt).finally(() => (doubt.asking = null))));
    await Promise.race([Promise.allSettled(answers), delay(ANSWER_WITHIN_MS, undefined, { ref: false })]);
  }

  /** Each fault with the nodes on which no effect was seen. `isWhole`: no node showed an effect. */
  unproven({ members }: ClusterStatus): { title: string; names: string[]; isWhole: boolean }[] {
    // A short fault may end before the node's process has exited. A new process id then proves the fault's effect.
    const hasRestarted = ({ fault, holder }: Doubt) =>
      fault.disables === 'process' &&
      members.some(({ nodeId, sample }) => nodeId === holder.nodeId && sample && sample.pid !== holder.sample?.pid);
    const open = [...this.#open].filter((doubt) => !hasRestarted(doubt));
    return [...Map.groupBy(open, ({ fault }) => fault)].map(([{ title, nodes }, doubts]) => ({
      title,
      names: doubts.map(({ holder }) => holder.name),
      isWhole: doubts.length === nodes.length,
    }));
  }

  async #ask(doubt: Doubt): Promise<void> {
    const { hostId, nodeId } = doubt.holder;
    const { faults } = await this.#port.agents.call(hostId, 'listFaults', { nodeId });
    const active = faults.find(({ faultId }) => faultId === doubt.fault.faultId);
    if (active && (active.hasBitten || active.droppedMessages > 0)) this.#open.delete(doubt);
  }
}
