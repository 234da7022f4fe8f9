/**
 * The depth-first search of linearizability.ts. It uses its own stack, because an order may contain thousands of
 * operations.
 */
import type { ConsistencyModel, HistoryOperation } from './history.ts';

/** Cost of storing a configuration, as a number of calls to the model. */
const STEPS_PER_CONFIGURATION = 20;

export interface LinearizationResult {
  readonly verdict: 'ok' | 'violation' | 'unknown';
  /** The effort: calls to the model, plus the cost of stored configurations. */
  readonly steps: number;
}

/** Index of an operation. Completed operations come first, sorted by call, then those with an unknown result. */
type OperationIndex = number;

interface Choice<State> {
  readonly place: OperationIndex;
  readonly next: State;
}

interface Frame<State> {
  readonly state: State;
  /** The state before each open operation (one with an unknown result) placed since the last completed operation. */
  readonly chain: readonly State[];
  /** The operation that led here. null: at the root. */
  readonly placed: OperationIndex | null;
  /** Possible next operations, most promising last. null: not computed yet. */
  choices: Choice<State>[] | null;
}

export class LinearizationSearch<State extends object, Input, Output> {
  readonly #model: ConsistencyModel<State, Input, Output>;
  readonly #maxSteps: number;
  readonly #operations: readonly HistoryOperation<Input, Output>[];
  readonly #completedCount: number;
  readonly #isPlaced: Uint8Array;
  readonly #open: readonly OperationIndex[];
  /** Open operations whose effect depends on the state. */
  readonly #openDependent: readonly OperationIndex[];
  /** The other open operations, by the label that they lead to. */
  readonly #openByLabel: ReadonlyMap<string, readonly OperationIndex[]>;
  readonly #openPlaced = new Set<OperationIndex>();
  readonly #seen = new Set<string>();
  /** Index of the first completed operation that is not placed. */
  #low = 0;
  /** Index after the last completed operation that is placed. */
  #high = 0;
  #steps = 0;

  constructor(
    model: ConsistencyModel<State, Input, Output>,
    history: readonly HistoryOperation<Input, Output>[],
    maxSteps: number,
  ) {
    this.#model = model;
    this.#maxSteps = maxSteps;
    const byCall = history.toSorted((a, b) => a.calledAt - b.calledAt);
    const completed = byCall.filter(({ returned }) => returned !== null);
    this.#operations = [
      ...completed,
      ...byCall.filter(({ input, returned }) => returned === null && !model.onlyReads(input, undefined)),
    ];
    this.#completedCount = completed.length;
    this.#open = this.#operations.flatMap(({ returned }, place) => (returned === null ? place : []));
    this.#openDependent = this.#open.filter((place) => !model.overwrites(this.#operation(place).input));
    const overwriting = this.#open.filter((place) => model.overwrites(this.#operation(place).input));
    this.#openByLabel = Map.groupBy(overwriting, (place) => {
      const after = model.step(model.initial, this.#operation(place).input, undefined);
      return after === null ? '' : model.labelOf(after);
    });
    this.#isPlaced = new Uint8Array(byCall.length);
  }

  run(): LinearizationResult {
    const stack: Frame<State>[] = [{ state: this.#model.initial, chain: [], placed: null, choices: null }];
    for (let top = stack.at(-1); top !== undefined; top = stack.at(-1)) {
      if (this.#low === this.#completedCount) return { verdict: 'ok', steps: this.#steps };
      if (this.#steps >= this.#maxSteps) return { verdict: 'unknown', steps: this.#steps };
      top.choices ??= this.#choices(top);
      const choice = top.choices.pop();
      if (choice === undefined) {
        stack.pop();
        if (top.placed !== null) this.#takeBack(top.placed);
      } else if (this.#enter(choice)) {
        const chain = this.#isOpen(choice.place) ? [...top.chain, top.state] : [];
        stack.push({ state: choice.next, chain, placed: choice.place, choices: null });
      }
    }
    return { verdict: 'violation', steps: this.#steps };
  }

  /** Returns false if this configuration was already tried without success. */
  #enter({ place, next }: Choice<State>): boolean {
    this.#put(place);
    this.#steps += STEPS_PER_CONFIGURATION;
    const key = this.#configurationKey(next);
    if (this.#seen.has(key)) {
      this.#takeBack(place);
      return false;
    }
    this.#seen.add(key);
    return true;
  }

  #choices({ state, chain }: Frame<State>): Choice<State>[] {
    const here = this.#model.keyOf(state);
    const choices: Choice<State>[] = [];
    const candidates: OperationIndex[] = [];
    // The next operation must have been called before this time, because no unplaced operation may have returned
    // earlier.
    let mustBeCalledBy = Number.POSITIVE_INFINITY;
    for (let place = this.#low; place < this.#completedCount; place++) {
      if (this.#isPlaced[place]) continue;
      const { input, calledAt, returned } = this.#operation(place);
      if (calledAt > mustBeCalledBy || returned === null) break;
      mustBeCalledBy = Math.min(mustBeCalledBy, returned.at);
      candidates.push(place);
      const next = this.#step(state, place);
      if (next === null) continue;
      if (this.#model.onlyReads(input, returned.output) && this.#model.keyOf(next) === here) return [{ place, next }];
      if (!this.#isSameWithout(chain, { place, next })) choices.push({ place, next });
    }
    const open = this.#openChoices({ state, chain }, { candidates, mustBeCalledBy });
    // Choices are taken from the end, so open operations are tried last.
    return [...open, ...choices.reverse()];
  }

  #openChoices(
    { state, chain }: Pick<Frame<State>, 'state' | 'chain'>,
    { candidates, mustBeCalledBy }: { readonly candidates: readonly OperationIndex[]; readonly mustBeCalledBy: number },
  ): Choice<State>[] {
    const choices: Choice<State>[] = [];
    const here = this.#model.keyOf(state);
    const ledTo = new Set<string | number>();
    const longerChain = [...chain, state];
    for (const place of this.#openThatMayHelp(candidates)) {
      if (this.#isPlaced[place]) continue;
      const { input, calledAt } = this.#operation(place);
      if (calledAt > mustBeCalledBy || (chain.length > 0 && this.#model.overwrites(input))) continue;
      const next = this.#step(state, place);
      if (next === null || this.#isSameWithout(chain, { place, next })) continue;
      const key = this.#model.keyOf(next);
      // Among equal operations, only the one that was called first needs to be tried.
      if (key === here || (this.#model.overwrites(input) && ledTo.has(key))) continue;
      if (this.#model.overwrites(input)) ledTo.add(key);
      if (this.#isOfUse(next, longerChain, candidates)) choices.push({ place, next });
    }
    return choices;
  }

  /**
   * Open operations that produce a label which a candidate needs. All of them, if a candidate accepts several labels.
   */
  #openThatMayHelp(candidates: readonly OperationIndex[]): readonly OperationIndex[] {
    const help = new Set(this.#openDependent);
    for (const place of [...candidates, ...this.#openDependent]) {
      const { input, returned } = this.#operation(place);
      if (this.#isPlaced[place] || this.#model.overwrites(input)) continue;
      const label = this.#model.needs(input, returned?.output);
      if (label === null) return this.#open;
      for (const open of this.#openByLabel.get(label) ?? []) help.add(open);
    }
    return [...help];
  }

  /** True if an operation can follow that would have a different result without the open operations before it. */
  #isOfUse(state: State, chain: readonly State[], candidates: readonly OperationIndex[]): boolean {
    return [...candidates, ...this.#openDependent].some((place) => {
      if (this.#isPlaced[place]) return false;
      const next = this.#step(state, place);
      return next !== null && !this.#isSameWithout(chain, { place, next });
    });
  }

  /** True if the result is the same without some of the open operations that were placed just before. */
  #isSameWithout(chain: readonly State[], { place, next }: Choice<State>): boolean {
    return chain.some((before) => {
      const without = this.#step(before, place);
      return without !== null && this.#model.keyOf(without) === this.#model.keyOf(next);
    });
  }

  #step(state: State, place: OperationIndex): State | null {
    this.#steps++;
    const { input, returned } = this.#operation(place);
    return this.#model.step(state, input, returned?.output);
  }

  #put(place: OperationIndex): void {
    this.#isPlaced[place] = 1;
    if (this.#isOpen(place)) {
      this.#openPlaced.add(place);
      return;
    }
    this.#high = Math.max(this.#high, place + 1);
    while (this.#isPlaced[this.#low] && this.#low < this.#completedCount) this.#low++;
  }

  #takeBack(place: OperationIndex): void {
    this.#isPlaced[place] = 0;
    if (this.#isOpen(place)) {
      this.#openPlaced.delete(place);
      return;
    }
    this.#low = Math.min(this.#low, place);
    while (this.#high > 0 && !this.#isPlaced[this.#high - 1]) this.#high--;
  }

  /**
   * A unique key of a configuration. It is short if few operations overlap, because everything before `#low` is
   * placed.
   */
  #configurationKey(state: State): string {
    let beyond = '';
    for (let place = this.#low + 1; place < this.#high; place++) if (this.#isPlaced[place]) beyond += ` ${place}`;
    const open = [...this.#openPlaced].toSorted((a, b) => a - b).join(' ');
    return `${this.#low}|${beyond}|${open}|${this.#model.keyOf(state)}`;
  }

  #isOpen(place: OperationIndex): boolean {
    return place >= this.#completedCount;
  }

  #operation(place: OperationIndex): HistoryOperation<Input, Output> {
    return this.#operations[place] as HistoryOperation<Input, Output>;
  }
}
