/**
 * Which node each writer uses: it keeps one until a call fails, and then takes the next. A series of faults would herd all
 * writers onto one node, and the write gap at that node's fault would be their timeout. So the last writer stays apart.
 */
import { WRITER_COUNT } from './load.ts';

export interface WriterCursor {
  /** The index of the writer's node, modulo the number of nodes. */
  attempt: number;
  /** Failed calls since its last answer. */
  failures: number;
}

export class WriterRotation {
  readonly all: readonly WriterCursor[] = Array.from({ length: WRITER_COUNT }, (_, at) => ({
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
