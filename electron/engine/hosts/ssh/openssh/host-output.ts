/** A command's output as a stream. The host may only send more after the data was read. */
import { Readable } from 'node:stream';

export class HostOutput extends Readable {
  readonly #taken: (bytes: number) => void;
  /** Received bytes that were not read yet. */
  #untakenBytes = 0;

  /** `taken` is called with the number of further bytes that the host may send. */
  constructor(taken: (bytes: number) => void) {
    super();
    this.#taken = taken;
  }

  deliver(bytes: Buffer): void {
    const hasRoom = this.destroyed || this.readableEnded || this.push(bytes);
    if (hasRoom) this.#taken(bytes.length);
    else this.#untakenBytes += bytes.length;
  }

  override _read(): void {
    const bytes = this.#untakenBytes;
    this.#untakenBytes = 0;
    if (bytes > 0) this.#taken(bytes);
  }
}
