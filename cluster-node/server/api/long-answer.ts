/** An answer that is too large to build at once. Each piece is made when the client has taken the one before. */
import { later } from './later-steps.ts';
import type { KeyedClient } from '../../monitoring/metrics/clients/counted-call.ts';

export interface AnswerContent {
  readonly owner: KeyedClient;
  /** Size of the whole answer in protobuf. */
  readonly bytes: number;
  readonly protobuf: () => Iterator<Buffer, void>;
  readonly json: () => Iterator<Buffer, void>;
  /** Frees what the pieces are made from. */
  readonly close: () => void;
}

export interface AnswerSink {
  /** The sink calls `LongAnswer.onDrained` when the piece has left. */
  readonly write: (piece: Buffer) => void;
  readonly end: () => void;
  readonly fail: (error: unknown) => void;
}

export class LongAnswer {
  readonly #content: AnswerContent;
  #sending: { readonly pieces: Iterator<Buffer, void>; readonly sink: AnswerSink } | null = null;
  /** Pieces share their memory, so a second step would overwrite the piece that the first one has written. */
  #isStepDue = false;

  constructor(content: AnswerContent) {
    this.#content = content;
  }

  get bytes(): number {
    return this.#content.bytes;
  }

  send(format: 'protobuf' | 'json', sink: AnswerSink): void {
    this.#sending = { pieces: this.#content[format](), sink };
    this.#sendNext();
  }

  onDrained(): void {
    if (this.#sending === null || this.#isStepDue) return;
    this.#isStepDue = true;
    later(this.#sendNext, this.#content.owner);
  }

  /** Must be called however the call ends, and may be called again. */
  close(): void {
    this.#sending = null;
    this.#content.close();
  }

  readonly #sendNext = (): void => {
    this.#isStepDue = false;
    if (this.#sending === null) return;
    const { pieces, sink } = this.#sending;
    try {
      const piece = pieces.next();
      if (!piece.done) return sink.write(piece.value);
      this.close();
      sink.end();
    } catch (error) {
      this.close();
      sink.fail(error);
    }
  };
}
