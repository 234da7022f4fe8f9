/** Which generations have served, as their running nodes show. */
import {
  generationHasServed,
  isLaterGeneration,
  parseGenerationId,
} from '../../../cluster-node/shared/contract/cluster/generation.ts';
import type { NodeProcess } from './node/process.ts';
import type { World } from './world.ts';

export class ServedGenerations {
  readonly #world: World;
  readonly #served = new Map<string, { readonly atMs: number; decidedUpTo: number }>();
  /** The digest of the seed with which each generation's nodes have started. */
  readonly #seeds = new Map<string, string>();
  /** A process that has just ended may have been the only one to know. */
  #lastSeen: readonly NodeProcess[] = [];

  constructor(world: World) {
    this.#world = world;
  }

  /** Call it whenever a node has started or ended. */
  poll(): void {
    const running = this.#world.nodes.running();
    for (const process of running) this.#checkSeed(process);
    for (const { node, deps } of [...this.#lastSeen, ...running]) {
      const { decidedUpTo } = deps.loop.status();
      if (!generationHasServed(decidedUpTo, node.config.seed)) continue;
      const served = this.#served.get(node.generationId) ?? { atMs: this.#world.scheduler.nowMs, decidedUpTo };
      served.decidedUpTo = Math.max(served.decidedUpTo, decidedUpTo);
      this.#served.set(node.generationId, served);
    }
    this.#lastSeen = running;
  }

  /** As of the last poll. */
  get ids(): string[] {
    return [...this.#served.keys()];
  }

  /** The id of the generation that counts. A former member may begin to serve after the one that supersedes it. */
  get newest(): string {
    return this.ids.findLast((id) => !this.isSuperseded(id)) ?? '';
  }

  /** Two consoles have recovered the cluster on different hosts, and both results have served. */
  get haveRivals(): boolean {
    const numbered = this.ids.map(parseGenerationId).map((id) => `${id.clusterId} ${id.number}`);
    return new Set(numbered).size < numbered.length;
  }

  /** When it was first seen to have served. undefined: never. */
  sinceMs(id: string): number | undefined {
    return this.#served.get(id)?.atMs;
  }

  /** 0: it has not served. */
  decidedUpTo(id: string): number {
    return this.#served.get(id)?.decidedUpTo ?? 0;
  }

  isSuperseded(id: string): boolean {
    return this.ids.some((other) => isLaterGeneration(other, id));
  }

  /** undefined: none of its nodes has started. */
  seedSha256Of(id: string): string | undefined {
    return this.#seeds.get(id);
  }

  /** Nodes and recoveries combine all logs that have the same generation id. */
  #checkSeed({ node: { generationId, config, self } }: NodeProcess): void {
    if (config.seed === undefined) return;
    const { sha256 } = config.seed;
    if ((this.#seeds.get(generationId) ?? sha256) !== sha256)
      this.#world.story.fail('one seed for each generation', `${self.name} starts ${generationId} from a second seed`);
    this.#seeds.set(generationId, sha256);
  }
}
