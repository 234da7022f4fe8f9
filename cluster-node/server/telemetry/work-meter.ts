/** Counts the node's long work, so that a console waits for as long as it advances. */
import type { NodeWorkProgress } from '../../shared/contract/common/node-work.ts';

export class WorkProgressMeter {
  current: NodeWorkProgress | null = null;

  /** The caller advances `done` of the result. */
  begin(kind: NodeWorkProgress['kind'], total: number | null): NodeWorkProgress {
    return (this.current = { kind, done: 0, total });
  }
}

export async function* countChunkProgress(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  work: Pick<NodeWorkProgress, 'done'>,
): AsyncGenerator<Uint8Array, void, void> {
  for await (const chunk of chunks) {
    work.done += chunk.length;
    yield chunk;
  }
}
