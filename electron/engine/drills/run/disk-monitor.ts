/** Monitors each running node's durability from a drill's first command on, as any command may cut a host's power. */
import { setTimeout as delay } from 'node:timers/promises';
import type { DiskCheckAfterBoot } from '../../../contract/drills/drills.ts';
import { type ClusterStatus, memberById } from '../../monitoring/status/cluster-status.ts';
import { Ended } from '../file/verdict.ts';
import { DurabilityWitness, type DurabilityWitnessDeps } from './disk-witness.ts';

/** The monitor misses the loss of writes from the last interval, plus a round trip, before a power cut. */
const POLL_INTERVAL_MS = 50;

export class DurabilityMonitor {
  readonly #deps: DurabilityWitnessDeps;
  readonly #status: () => ClusterStatus;
  readonly #witnesses = new Map<string, DurabilityWitness>();
  #isClosed = false;

  constructor(deps: DurabilityWitnessDeps, status: () => ClusterStatus) {
    this.#deps = deps;
    this.#status = status;
  }

  get found(): DiskCheckAfterBoot[] {
    return [...this.#witnesses.values()].flatMap(({ found }) => found);
  }

  /** Aborts the drill once a disk has lost writes, because another power cut could destroy the last copy of a write. */
  get ended(): Ended | null {
    return this.found.some(({ holds }) => holds === false) ? new Ended('aborted', 'a disk has lost writes') : null;
  }

  /** Call it before each command. Nodes that have just come back are judged first. */
  async begin(): Promise<void> {
    const { members, hosts } = this.#status();
    await Promise.all(
      members.map(async (node) => {
        const known = this.#witnesses.get(node.nodeId);
        if (node.sample === null || known?.knows(node.sample)) return;
        if (known) return known.poll(false);
        const witness = new DurabilityWitness(node, hosts.get(node.hostId)?.name ?? node.hostId, this.#deps);
        this.#witnesses.set(node.nodeId, witness);
        await witness.prepare();
        // `#follow` rejects if the cluster is destroyed.
        this.#follow(witness).catch(() => undefined);
      }),
    );
  }

  async #follow(witness: DurabilityWitness): Promise<void> {
    while (!this.#isClosed) {
      const node = memberById(this.#status(), witness.node.nodeId);
      await witness.poll(node?.service?.exitReason === 'dataRefused');
      await delay(POLL_INTERVAL_MS);
    }
  }

  /** Polls each node one last time. */
  async finish(): Promise<void> {
    this.close();
    await Promise.all([...this.#witnesses.values()].map((witness) => witness.poll(true)));
  }

  close(): void {
    this.#isClosed = true;
  }
}
