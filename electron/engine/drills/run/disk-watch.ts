/** Keeps a witness on each running node from a drill's first command on, since any command may cut a host's power. */
import { setTimeout as delay } from 'node:timers/promises';
import type { DiskAfterBoot } from '../../../contract/drills.ts';
import type { ClusterStatus } from '../../status/cluster-status.ts';
import { DiskWitness, type WitnessParts } from './disk-witness.ts';

/** The loss of writes that are younger than this, plus a round trip, is not seen. */
const LOOK_EVERY_MS = 50;

export class DiskWatch {
  readonly #parts: WitnessParts;
  readonly #status: () => ClusterStatus;
  readonly #witnesses = new Map<string, DiskWitness>();
  readonly #looking = new Map<DiskWitness, Promise<void>>();
  #isClosed = false;

  constructor(parts: WitnessParts, status: () => ClusterStatus) {
    this.#parts = parts;
    this.#status = status;
  }

  get found(): DiskAfterBoot[] {
    return [...this.#witnesses.values()].flatMap(({ found }) => found);
  }

  /** Call it before each command. */
  async begin(): Promise<void> {
    const { members, hosts } = this.#status();
    const unwatched = members.filter(({ nodeId, sample }) => sample !== null && !this.#witnesses.has(nodeId));
    await Promise.all(
      unwatched.map(async (node) => {
        const witness = new DiskWitness(node, hosts.get(node.hostId)?.name ?? node.hostId, this.#parts);
        this.#witnesses.set(node.nodeId, witness);
        await witness.prepare();
        // It rejects if the cluster is destroyed.
        this.#looking.set(
          witness,
          this.#follow(witness).catch(() => undefined),
        );
      }),
    );
  }

  async #follow(witness: DiskWitness): Promise<void> {
    while (!this.#isClosed) {
      const node = this.#status().members.find(({ nodeId }) => nodeId === witness.node.nodeId);
      await witness.look(node?.service?.exitReason === 'dataRefused');
      await delay(LOOK_EVERY_MS);
    }
  }

  /** Takes a last look at each node. */
  async finish(): Promise<void> {
    this.close();
    await Promise.all([...this.#looking].map(([witness, looking]) => looking.then(() => witness.look(true))));
  }

  close(): void {
    this.#isClosed = true;
  }
}
