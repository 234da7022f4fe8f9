/**
 * Notices that the majority which a recovery took for lost has returned. Its nodes keep trying to connect here. They may be
 * acknowledging writes, and one write in the new generation would supersede those. So a new generation that has not
 * served yet holds back its writes.
 */
import { dirname, join } from 'node:path';
import type { Logger } from 'pino';
import * as z from 'zod';
import { generationIdOf, type OfGeneration, parseGenerationId } from '../../shared/contract/cluster/generation.ts';
import { nodeLayout } from '../../shared/contract/host/host-layout.ts';
import { jsonCodec, StateFile } from '../../storage/state-file.ts';

/** A node tries to connect at least once a second. */
const HEARD_FOR_MS = 5000;

/** Holds the id of the generation whose former majority has returned, so that a restart does not end the wait. */
interface FormerQuorumFile {
  readSync(): string | null;
  write(generationId: string): unknown;
}

export function openFormerQuorumDetector(node: {
  loaded: { config: OfGeneration; firstStartPath: string };
  logger: Pick<Logger, 'warn'>;
}): FormerQuorumDetector {
  const path = join(dirname(node.loaded.firstStartPath), nodeLayout.formerQuorum);
  return new FormerQuorumDetector(node.loaded.config, new StateFile(path, jsonCodec(z.string()), node.logger));
}

export class FormerQuorumDetector {
  /** The quorum sizes of the generations that none has superseded, by their numbers. */
  readonly #quorums: ReadonlyMap<number, number>;
  /** The times are monotonic, and the keys are node ids. */
  readonly #heard = new Map<string, { readonly generation: number; readonly atMs: number }>();
  readonly #generationId: string;
  readonly #file: FormerQuorumFile;
  #hasReturned: boolean;

  constructor(cluster: OfGeneration, file: FormerQuorumFile) {
    const { number = 1, formerQuorum, earlierQuorums = [] } = cluster.generation ?? {};
    const sizes = formerQuorum === undefined ? [] : [formerQuorum, ...earlierQuorums];
    this.#quorums = new Map(sizes.map((size, at) => [number - 1 - at, size]));
    this.#generationId = generationIdOf(cluster);
    this.#file = file;
    const noted = sizes.length === 0 ? null : file.readSync();
    this.#hasReturned = noted !== null && (noted === this.#generationId || hasReplaced(noted, this.#generationId));
  }

  /** A node with a valid certificate has said hello from an earlier generation. */
  hear({ nodeId, clusterId }: { readonly nodeId: string; readonly clusterId: string }, nowMs: number): void {
    const generation = parseGenerationId(clusterId).number;
    const size = this.#quorums.get(generation);
    if (size === undefined || this.#hasReturned) return;
    this.#heard.set(nodeId, { generation, atMs: nowMs });
    const heard = [...this.#heard.values()].filter(
      (one) => one.generation === generation && nowMs - one.atMs < HEARD_FOR_MS,
    );
    if (heard.length >= size) this.noteReturn();
  }

  /** Also call this if a peer has heard the majority, because one write through any node would supersede it. */
  noteReturn(): void {
    if (!this.#hasReturned) this.#file.write(this.#generationId);
    this.#hasReturned = true;
  }

  /** Stays true if the former nodes fall silent again, because they may still have their new writes. */
  get hasReturned(): boolean {
    return this.#hasReturned;
  }
}

/** A recovery that replaced this one, and was abandoned, may have overwritten its note. Abandoned numbers are used again. */
function hasReplaced(otherId: string, ownId: string): boolean {
  const [other, own] = [parseGenerationId(otherId), parseGenerationId(ownId)];
  return other.number > own.number && other.startedAtUnixMs > own.startedAtUnixMs;
}
