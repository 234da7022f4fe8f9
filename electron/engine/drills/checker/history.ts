/** Input of the checker: the history that clients saw, and a model of a single copy of the data. */

/** The behaviour of a single copy of the data. States are immutable. */
export interface ConsistencyModel<State extends object, Input, Output> {
  readonly initial: State;
  /**
   * The state after `input` with the result `output`. null: this result is impossible in `state`. `output` undefined:
   * the result is unknown. Then returns the state after the operation took effect, or null if it can have none.
   */
  step(state: State, input: Input, output: Output | undefined): State | null;
  /** True if an operation with this result never changes the state. */
  onlyReads(input: Input, output: Output | undefined): boolean;
  /** True if the state afterwards does not depend on the state before. */
  overwrites(input: Input): boolean;
  /** The part of the state that reads can see. */
  labelOf(state: State): string;
  /** The label that the state must have for the operation to give this result. null: several labels allow it. */
  needs(input: Input, output: Output | undefined): string | null;
  /** Only equal states have equal keys. */
  keyOf(state: State): string | number;
  /** Text for explanations. */
  describe(input: Input, output: Output | undefined): string;
}

/** A client's request and the answer. Requests that certainly had no effect must not be in a history. */
export interface HistoryOperation<Input, Output> {
  readonly client: number;
  readonly input: Input;
  /** On a clock that all clients share. Operations that end and start at the same moment count as concurrent. */
  readonly calledAt: number;
  /** null: the result is unknown, so the operation may take effect at any time after its call, or never. */
  readonly returned: { readonly at: number; readonly output: Output } | null;
}
