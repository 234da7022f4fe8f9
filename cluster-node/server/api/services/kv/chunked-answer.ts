/** Builds the chunks of a long answer one at a time, each as a step that shares the event loop with other long reads. */
import type { KeyedClient } from '../../../../monitoring/metrics/clients/counted-call.ts';
import { scheduleWorkStep } from '../../limits/step-scheduler.ts';
import type { ChunkedResponse, ChunkedResponseSink } from '../../transport/grpc/methods.ts';

interface ChunkedResponseContent {
  readonly owner: KeyedClient;
  /** Size of the whole answer in protobuf. */
  readonly bytes: number;
  readonly protobuf: () => Iterator<Buffer, void>;
  readonly json: () => Iterator<Buffer, void>;
  /** Frees the data from which the chunks are built. */
  readonly close: () => void;
}

export class ChunkedAnswer implements ChunkedResponse {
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
