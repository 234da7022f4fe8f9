/** A line of a file, counted from 1. */
interface Origin {
  readonly path: string;
  readonly number: number;
}

export const withSourceLocation = ({ path, number }: Origin, text: string): string => `${path} line ${number}: ${text}`;

/** An error in the operator's SSH configuration. `message` contains file and line, if known. */
export class ConfigError extends Error {
  override readonly name = 'ConfigError';
  readonly kind = 'badConfiguration';
  readonly nextStep = 'Correct the SSH configuration, and try again.';
  readonly #origin: Origin | undefined;

  constructor(problem: string, origin?: Origin) {
    super(origin ? withSourceLocation(origin, problem) : problem);
    this.#origin = origin;
  }

  /** Adds file and line to a ConfigError that has none. */
  static at(origin: Origin, error: unknown): unknown {
    return error instanceof ConfigError && !error.#origin ? new ConfigError(error.message, origin) : error;
  }
}
