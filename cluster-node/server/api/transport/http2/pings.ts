/**
 * Answers a client's pings. gRPC for Go pings after every response to estimate the bandwidth, unless its last ping is still
 * unanswered. For a caller that waits for each small response, that doubles the messages. So while little is sent, the
 * answer to this one kind of ping waits. Large responses end the wait, so that the client's windows can grow.
 */
import type { Http2FrameWriter } from './output.ts';
import { DEFAULT_HTTP2_WINDOW_BYTES, http2FrameFlag, http2FrameType } from './wire.ts';

export const BANDWIDTH_PING_PAYLOAD = Buffer.of(2, 4, 16, 16, 9, 14, 7, 7);
/** With a TTL below 30 s, this spans at least two renewals of a lease, which then share one ping. */
const WAIT_MS = 10_000;
/**
 * Up to this many bytes sent, a ping's answer may wait: the client enlarges its windows only when two thirds of them
 * are used during one ping.
 */
const LITTLE_BYTES = DEFAULT_HTTP2_WINDOW_BYTES / 4;

type PingOutput = Pick<Http2FrameWriter, 'frame' | 'totalBytes'>;

export class Http2Pings {
  readonly #output: PingOutput;
  #answeredAtBytes = 0;
  #waiting: NodeJS.Timeout | null = null;

  constructor(output: PingOutput) {
    this.#output = output;
  }

  onPing(payload: Buffer): void {
    this.#answerWaiting();
    if (this.#hasSentMuch || !payload.equals(BANDWIDTH_PING_PAYLOAD)) this.#answer(payload);
    else this.#waiting = setTimeout(() => this.#answerWaiting(), WAIT_MS).unref();
  }

  onWritten(): void {
    if (this.#hasSentMuch) this.#answerWaiting();
  }

  close(): void {
    clearTimeout(this.#waiting ?? undefined);
    this.#waiting = null;
  }

  get #hasSentMuch(): boolean {
    return this.#output.totalBytes - this.#answeredAtBytes > LITTLE_BYTES;
  }

  #answerWaiting(): void {
    if (this.#waiting === null) return;
    clearTimeout(this.#waiting);
    this.#waiting = null;
    this.#answer(BANDWIDTH_PING_PAYLOAD);
  }

  #answer(payload: Buffer): void {
    this.#answeredAtBytes = this.#output.totalBytes;
    this.#output.frame({ type: http2FrameType.ping, flags: http2FrameFlag.ack, streamId: 0 }, payload);
  }
}
