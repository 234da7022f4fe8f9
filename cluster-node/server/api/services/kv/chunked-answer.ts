/** A response that is too large to build at once. Each chunk is built when the client has read the previous chunk. */
import { scheduleWorkStep } from '../../limits/step-scheduler.ts';
import type { KeyedClient } from '../../../../monitoring/metrics/clients/counted-call.ts';

export interface ChunkedResponseContent {
  readonly owner: KeyedClient;
  /** Size of the whole answer in protobuf. */
  readonly bytes: number;
  readonly protobuf: () => Iterator<Buffer, void>;
  readonly json: () => Iterator<Buffer, void>;
  /** Frees the data from which the chunks are built. */
  readonly close: () => void;
}

export interface ChunkedResponseSink {
  /** The sink calls `ChunkedResponse.onDrained` when the chunk has been sent. */
  readonly write: (chunk: Buffer) => void;
  readonly end: () => void;
  readonly fail: (error: unknown) => void;
}

export class ChunkedResponse {
  readonly #content: ChunkedResponseContent;
  #sending: { readonly chunks: Iterator<Buffer, void>; readonly sink: ChunkedResponseSink } | null = null;
  /** Prevents scheduling a second step, which would overwrite the first step's chunk: all chunks share one buffer. */
  #isStepDue = false;

  constructor(content: ChunkedResponseContent) {
    this.#content = content;
  }

  get bytes(): number {
    return this.#content.bytes;
  }

  send(format: 'protobuf' | 'json', sink: ChunkedResponseSink): void {
    this.#sending = { chunks: this.#content[format](), sink };
    this.#sendNext();
  }

  onDrained(): void {
    if (this.#sending === null || this.#isStepDue) return;
    this.#isStepDue = true;
    scheduleWorkStep(this.#sendNext, this.#content.owner);
  }

  /** Must be called however the call ends, and may be called again. */
  close(): void {
    this.#sending = null;
    this.#content.close();
  }

  readonly #sendNext = (): void => {
    this.#isStepDue = false;
    if (this.#sending === null) return;
    const { chunks, sink } = this.#sending;
    try {
      const chunk = chunks.next();
      if (!chunk.done) return sink.write(chunk.value);
      this.close();
      sink.end();
    } catch (error) {
      this.close();
      sink.fail(error);
    }
  };
}
