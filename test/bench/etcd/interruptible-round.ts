const SIGNALS = ['SIGINT', 'SIGTERM'] as const;

/** Closes a round's clusters at its end or after a signal, even if the signal arrives while they are being closed. */
export class InterruptibleRound {
  readonly cleanup = new AsyncDisposableStack();
  /** After a signal, this ends the process. */
  exit: Promise<void> | undefined;
  readonly #interrupt: () => void;
  #closing: Promise<void> | undefined;

  constructor(hint = '') {
    this.#interrupt = () => {
      process.stderr.write(`Interrupted. ${hint}\n`);
      this.exit ??= this.#close().finally(() => process.exit(130));
    };
    for (const signal of SIGNALS) process.on(signal, this.#interrupt);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#close();
    await this.exit;
    for (const signal of SIGNALS) process.off(signal, this.#interrupt);
  }

  #close(): Promise<void> {
    return (this.#closing ??= this.cleanup.disposeAsync());
  }
}
