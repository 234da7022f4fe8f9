/**
 * Which node each writer uses: it keeps one until a call fails, and then takes the next. A series of faults would herd all
 * writers onto one node, and the write gap at that node's fault would be their timeout. So the last writer stays apart.
 */
import { WRITERS } from './load.ts';

export interface WriterTurn {
  /** Its node's index, modulo the number of nodes. */
  turn: number;
  /** Failed calls since its last answer. */
  failures: number;
}

export class WriterTurns {
  readonly all: readonly WriterTurn[] = Array.from({ length: WRITERS }, (_, at) => ({ turn: at + 1, failures: 0 }));

  note(writer: WriterTurn, { isAnswered, nodes }: { isAnswered: boolean; nodes: number }): void {
    writer.failures = isAnswered ? 0 : writer.failures + 1;
    if (isAnswered) return;
    writer.turn += 1;
    const joinsAll = this.all.every(({ turn }) => turn % nodes === writer.turn % nodes);
    const hasUntriedNode = writer.failures < nodes - 1;
    if (joinsAll && hasUntriedNode) writer.turn += 1;
  }
}
