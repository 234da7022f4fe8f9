/**
 * Limits how much output a terminal may send before the console has shown it. Endless output then waits on the host,
 * and Ctrl-C does not have to wait behind megabytes of it.
 */
const CHARACTERS_AHEAD = 128 * 1024;

export class OutputAllowance {
  #left = CHARACTERS_AHEAD;
  #granted = Promise.withResolvers<void>();
  readonly #given: Promise<void>;

  /** `signal` aborts when the terminal is closed. */
  constructor(signal: AbortSignal) {
    this.#given = new Promise((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }));
  }

  /** Waits until `characters` more may be sent. */
  async spend(characters: number): Promise<void> {
    this.#left -= characters;
    while (this.#left <= 0) if (await Promise.race([this.#granted.promise, this.#given.then(() => true)])) return;
  }

  grant(characters: number): void {
    this.#left += characters;
    this.#granted.resolve();
    this.#granted = Promise.withResolvers<void>();
  }
}
