/** The standbys that lack this cluster's alert receivers, as their nodes report it. This cluster alerts for them. */
import type { StandbyNodeNote } from '../../shared/contract/clients/service-summary.ts';

/** A node asks every few seconds. */
const FORGET_AFTER_MS = 20_000;

export class OutdatedStandbys {
  /** Any standby has reported since this node's start, outdated or not. */
  hasHeard = false;
  readonly #nowMs: () => number;
  readonly #nodes = new Map<string, { readonly cluster: string; readonly heardAtMs: number }>();

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  hear({ cluster, nodeId, lacksReceivers }: StandbyNodeNote): void {
    this.hasHeard = true;
    if (lacksReceivers) this.#nodes.set(nodeId, { cluster, heardAtMs: this.#nowMs() });
    else this.#nodes.delete(nodeId);
  }

  names(): string[] {
    for (const [nodeId, { heardAtMs }] of this.#nodes)
      if (this.#nowMs() - heardAtMs > FORGET_AFTER_MS) this.#nodes.delete(nodeId);
    return [...new Set(Array.from(this.#nodes.values(), ({ cluster }) => cluster))];
  }
}
