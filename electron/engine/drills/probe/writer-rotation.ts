/**
 * Assigns writers to nodes. A writer keeps its node until a call fails, and then takes the next. A series of faults
 * could drive all writers onto one node, and a fault there would then show a write gap as long as their timeout. So a
 * writer skips the node that all other writers use.
 */
import { PROBE_WRITER_COUNT } from './load.ts';

export interface WriterCursor {
  /** The index of the writer's node, modulo the number of nodes. */
  attempt: number;
  /** Failed calls since its last answer. */
  failures: number;
}

export class WriterRotation {
  readonly all: readonly WriterCursor[] = Array.from({ length: PROBE_WRITER_COUNT }, (_, at) => ({
    attempt: at + 1,
    failures: 0,
  }));

  note(writer: WriterCursor, { isAnswered, nodes }: { isAnswered: boolean; nodes: number }): void {
    writer.failures = isAnswered ? 0 : writer.failures + 1;
    if (isAnswered) return;
    writer.attempt += 1;
    const joinsAll = this.all.every(({ attempt }) => attempt % nodes === writer.attempt % nodes);
    const hasUntriedNode = writer.failures < nodes - 1;
    if (joinsAll && hasUntriedNode) writer.attempt += 1;
  }
}
