/**
 * Assertions that stay on in production. An invariant is a rule about this node's own state, which only a bug or
 * damaged memory can break. Never assert what a client, a peer or a disk controls.
 *
 * Write `if (broken) violated('the rule', { values })`, so that nothing is allocated while the rule holds.
 */

/** Only numbers, so that no key or value of a client reaches the log. */
type Facts = Readonly<Record<string, number>>;

export class InvariantError extends Error {
  override readonly name = 'InvariantError';
  readonly invariant: string;

  constructor(invariant: string, facts: Facts) {
    const values = Object.entries(facts).map(([name, value]) => `${name}=${value}`);
    super(`invariant violated: ${invariant}${values.length > 0 ? ` (${values.join(', ')})` : ''}`);
    this.invariant = invariant;
  }
}

type Handler = (error: InvariantError) => void;

let handler: Handler = (error) => {
  throw error;
};

/** Reports a broken invariant. Throws InvariantError unless `setInvariantHandler` was called. */
export function reportInvariantViolation(invariant: string, facts: Facts = {}): void {
  handler(new InvariantError(invariant, facts));
}

/**
 * Replaces the handler and returns the previous one. A node's handler ends the process at once, so no `catch` can hide a
 * violation. Only the simulator's handler returns, to show that its own checkers find a planted bug without help.
 */
export function setInvariantHandler(next: Handler): Handler {
  const previous = handler;
  handler = next;
  return previous;
}
