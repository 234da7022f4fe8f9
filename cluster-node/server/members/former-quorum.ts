/**
 * Notices that the majority which a recovery took for lost is back. Its nodes keep trying to connect here. They may be
 * acknowledging writes, and one write in the new generation would supersede those. So a new generation that has not
 * served yet holds back its writes.
 */
import { type Generation, parseGenerationId } from '../../shared/contract/cluster/generation.ts';

/** A node tries to connect at least once a second. */
const HEARD_FOR_MS = 5000;

export class FormerQuorumDetector {
  readonly #generation: Generation | undefined;
  /** The times are monotonic, and the keys are node ids. */
  readonly #heardAtMs = new Map<string, number>();
  #isBack = false;

  constructor(generation: Generation | undefined) {
    this.#generation = generation;
  }

  /** A node with a valid certificate has said hello from an earlier generation. */
  hear({ nodeId, clusterId }: { readonly nodeId: string; readonly clusterId: string }, nowMs: number): void {
    if (parseGenerationId(clusterId).number + 1 === this.#generation?.number) this.#heardAtMs.set(nodeId, nowMs);
  }

  /** True from when a former quorum is heard until all of its nodes are silent, because any one of them may have new writes. */
  isBack(nowMs: number): boolean {
    const quorum = this.#generation?.formerQuorum;
    if (quorum === undefined || this.#heardAtMs.size === 0) return false;
    for (const [nodeId, atMs] of this.#heardAtMs) if (nowMs - atMs >= HEARD_FOR_MS) this.#heardAtMs.delete(nodeId);
    this.#isBack = this.#heardAtMs.size >= (this.#isBack ? 1 : quorum);
    return this.#isBack;
  }
}
