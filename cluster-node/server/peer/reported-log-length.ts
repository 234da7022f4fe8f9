/**
 * The length of this node's log, as reported to one peer. The peer remembers it (server/members/known-disks.ts), and so
 * notices a disk that comes back without records that it had confirmed.
 */

/** See Storage. */
export interface LocalLogLength {
  readonly foundUpTo: number;
  readonly votedUpTo: number;
}

export class ReportedLogLength {
  readonly #log: LocalLogLength;
  /** null: the peer has accepted no hello since this node started. */
  #reported: number | null = null;

  constructor(log: LocalLogLength) {
    this.#log = log;
  }

  /** Until a hello is accepted, this leaves out the records written since the start: they would hide lost records. */
  get now(): number {
    return this.#reported === null ? this.#log.foundUpTo : this.#log.votedUpTo;
  }

  onWelcome(): void {
    this.#reported = this.#log.foundUpTo;
  }

  /** The length to send before the next messages, which may depend on the newest vote. null: it was already sent. */
  news(): number | null {
    const { votedUpTo } = this.#log;
    return votedUpTo === this.#reported ? null : (this.#reported = votedUpTo);
  }
}
