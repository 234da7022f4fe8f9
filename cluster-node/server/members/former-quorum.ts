/**
 * Notices that the majority which a recovery took for lost is back. Its nodes keep trying to connect here. They may be
 * acknowledging writes, and one write in the new generation would supersede those. So a new generation that has not
 * served yet holds back its writes.
 */
import { type Generation, parseGenerationId } from '../../shared/contract/cluster/generation.ts';

/** A node tries to connect at least once a second. */
const HEARD_FOR_MS = 5000;

export class FormerQuorumDetector {
  /** The quorum sizes of the generations that none has superseded, by their numbers. */
  readonly #quorums: ReadonlyMap<number, number>;
  /** The times are monotonic, and the keys are node ids. */
  readonly #heard = new Map<string, { readonly generation: number; readonly atMs: number }>();
  #isBack = false;

  constructor({ number = 1, formerQuorum, earlierQuorums = [] }: Partial<Generation> = {}) {
    const sizes = formerQuorum === undefined ? [] : [formerQuorum, ...earlierQuorums];
    this.#quorums = new Map(sizes.map((size, at) => [number - 1 - at, size]));
  }

  /** A node with a valid certificate has said hello from an earlier generation. */
  hear({ nodeId, clusterId }: { readonly nodeId: string; readonly clusterId: string }, nowMs: number): void {
    const generation = parseGenerationId(clusterId).number;
    if (this.#quorums.has(generation)) this.#heard.set(nodeId, { generation, atMs: nowMs });
  }

  /** True from when a former quorum is heard until all former nodes are silent, because any one of them may have new writes. */
  isBack(nowMs: number): boolean {
    if (this.#heard.size === 0) return false;
    for (const [nodeId, { atMs }] of this.#heard) if (nowMs - atMs >= HEARD_FOR_MS) this.#heard.delete(nodeId);
    const heard = Map.groupBy(this.#heard.values(), ({ generation }) => generation);
    this.#isBack = [...this.#quorums].some(
      ([number, size]) => (heard.get(number)?.length ?? 0) >= (this.#isBack ? 1 : size),
    );
    return this.#isBack;
  }
}
