/**
 * An operation is a request that is followed to its end. It has steps, each on one host or on the whole cluster. This
 * class runs operations, stores them, and reports their progress.
 *
 * Every operation ends. If its body throws, it has failed. If the engine is killed meanwhile, the next engine on the
 * same state folder marks it `unknown`, because nobody saw its end.
 */
import type { Logger } from 'pino';
import type { Operation, OperationStep } from '../../../contract/model/model.ts';
import type { Role } from '../../../contract/model/person.ts';
import { roleToStop } from '../../../contract/state/operations.ts';
import { tryOrNull } from '../basics/attempt.ts';
import { type Remedy } from '../../../contract/model/remedies.ts';
import { streamLatestValues } from '../basics/latest.ts';
import { asPerson, currentPerson, currentTeamMember } from '../computer/person.ts';
import { FailureError, failureOf, isAbort } from '../failures/failure.ts';
import { remediesOf } from '../failures/pure/advice.ts';
import { newId } from '../store/ids.ts';
import type { FleetStore } from '../store/store.ts';

const PROGRESS_INTERVAL_MS = 100;

export interface OperationStepName {
  /** null: the step concerns the whole operation. */
  readonly hostId: string | null;
  readonly host: string | null;
  /** A few words, such as "Upload runtime". Unique for each host of an operation. */
  readonly step: string;
  readonly verb?: OperationStep['verb'];
  /** The step cleans up, so it also runs after the operation was stopped. */
  readonly runsAfterStop?: true;
}

export interface OperationStepResult {
  readonly state: 'succeeded' | 'unchanged' | 'skipped' | 'unknown';
  readonly detail: string | null;
}

export interface StepProgressReporter {
  /** `ratio` is from 0 to 1. Shown at most ten times a second. */
  progress(ratio: number, detail?: string): void;
}

/** Passed to the body of an operation. */
export interface OperationRun {
  readonly operationId: string;
  /** Aborts when the operation is stopped or the engine closes. */
  readonly signal: AbortSignal;
  /** Sets the cluster that the operation concerns, if that is only known later. */
  concerns(clusterId: string): void;
  /** Adds remedies for the operation's outcome or failure. */
  recommend(remedies: readonly Remedy[] | undefined): void;
  /** Adds future steps as `pending`, so that the operator sees them. Existing steps stay. */
  announce(steps: readonly OperationStepName[]): void;
  /** Runs one step. An error is recorded as the step's failure and thrown again as a FailureError. */
  step<R extends OperationStepResult>(
    name: OperationStepName,
    action: (report: StepProgressReporter) => Promise<R>,
  ): Promise<R>;
}

/** `members`: which nodes there are, and what is installed. `nodes`: whether they run. `node ID`: whether one runs. */
export type ClusterResource = 'members' | 'nodes' | `node ${string}` | 'leader' | 'data';
export const NON_DATA_RESOURCES: readonly ClusterResource[] = ['members', 'nodes', 'leader'];

export interface OperationSpec {
  readonly kind: Operation['kind'];
  readonly title: string;
  readonly clusterId?: string | null;
  readonly nodeId?: string | null;
  /** Ids of additional hosts and clusters on which the operation blocks other changes. */
  readonly reserves?: readonly string[];
  /** What the operation changes. Default: everything except the data. */
  readonly changes?: readonly ClusterResource[];
  /** The running parent operation, which keeps the cluster reserved until it ends. */
  readonly partOf?: string | undefined;
  /** The role that can continue it, if that depends on more than its kind. */
  readonly roleToStop?: Role | undefined;
}

export type RunningOperation = Operation & Pick<Entry, 'reserves' | 'changes' | 'partOf' | 'startedBy'>;

/** Such as "Restart orders, started by ann". */
export const titleWithAuthor = ({ title, startedBy }: Pick<RunningOperation, 'title' | 'startedBy'>) =>
  startedBy === undefined ? title : `${title}, started by ${startedBy}`;

interface Entry extends Pick<OperationSpec, 'partOf' | 'roleToStop'> {
  readonly operation: Operation;
  readonly reserves: string[];
  readonly changes: readonly ClusterResource[];
  /** The team member who began it. undefined: the state folder's owner, or the engine itself. */
  readonly startedBy?: string | undefined;
  readonly abort: AbortController;
  done: Promise<void>;
}

/** Returns the outcome as one sentence. `unknown`: nobody can tell how it ended. */
export type OperationBody = (run: OperationRun) => Promise<string | { state: 'unknown'; outcome: string }>;

export class OperationManager {
  readonly #store: FleetStore;
  readonly #log: Logger;
  readonly #clock: () => number;
  readonly #running = new Map<string, Entry>();
  /**
   * Ended operations whose end could not be stored because the disk was full. The next engine will mark them as
   * interrupted.
   */
  readonly #unstored = new Map<string, Operation>();
  #beforeEnd: (ended: Operation) => Promise<void> = async () => {};
  readonly #listeners = new Set<(operation: Operation) => void>();
  #isClosed = false;

  constructor(options: { store: FleetStore; log: Logger; clock: () => number }) {
    this.#store = options.store;
    this.#log = options.log;
    this.#clock = options.clock;
    this.#endWhatWasInterrupted();
  }

  /** Starts the body and returns without waiting for it. If the store throws, nothing is started. */
  begin(spec: OperationSpec, body: OperationBody): Operation {
    const operation: Operation = {
      operationId: newId('o'),
      kind: spec.kind,
      title: spec.title,
      clusterId: spec.clusterId ?? null,
      nodeId: spec.nodeId ?? null,
      state: 'running',
      startedAtUnixMs: this.#clock(),
      endedAtUnixMs: null,
      steps: [],
      outcome: null,
      failure: null,
    };
    this.#store.putOperation(operation);
    const abort = new AbortController();
    if (this.#isClosed) abort.abort();
    const { partOf, reserves = [], changes = NON_DATA_RESOURCES } = spec;
    const scope = { partOf, changes, reserves: [...reserves], startedBy: currentTeamMember() };
    const entry = { operation, ...scope, roleToStop: spec.roleToStop, abort, done: Promise.resolve() };
    if (partOf && spec.clusterId) this.#running.get(partOf)?.reserves.push(spec.clusterId);
    this.#running.set(operation.operationId, entry);
    this.#tell(operation);
    // The operation outlives its call, and keeps its author.
    entry.done = asPerson(currentPerson(), () => this.#run(operation, abort.signal, body));
    return structuredClone(operation);
  }

  async #run(operation: Operation, signal: AbortSignal, body: OperationBody): Promise<void> {
    const end = { ...(await this.#resultOf(operation, signal, body)), endedAtUnixMs: this.#clock() };
    for (const step of operation.steps) if (step.state === 'pending') step.state = 'skipped';
    // Store the result first, so that a finished restore does not look unfinished if the engine is killed during the wait
    // below.
    tryOrNull(() => this.#store.putOperation({ ...operation, ...end, isStopping: undefined }));
    await this.#beforeEnd({ ...operation, ...end }).catch((error: unknown) =>
      this.#log.error({ operation: operation.operationId, err: error }, 'end of an operation not recorded'),
    );
    Object.assign(operation, end);
    delete operation.isStopping;
    this.#running.delete(operation.operationId);
    this.#changed(operation);
  }

  async #resultOf(operation: Operation, signal: AbortSignal, body: OperationBody): Promise<Partial<Operation>> {
    try {
      const result = await body(this.#runOf(operation, signal));
      return typeof result === 'string'
        ? { state: 'succeeded', outcome: result }
        : { state: result.state, outcome: result.outcome };
    } catch (error) {
      const failure = failureOf(error);
      // The caller gets the failure. Unexpected errors also go to the log.
      const level = failure.kind === 'internal' ? 'warn' : 'info';
      this.#log[level]({ operation: operation.operationId, kind: operation.kind, err: error }, 'operation failed');
      return {
        // An aborted body may have stopped before, during or after a change. Nobody knows which.
        state: signal.aborted && isAbort(error) ? 'unknown' : 'failed',
        failure: { ...failure, ...remediesOf([operation, failure]) },
        outcome: failure.message,
      };
    }
  }

  /** An operation's end is published only after `record` returns, because a command exits when it sees the end. */
  beforeEnd(record: (ended: Operation) => Promise<void>): void {
    this.#beforeEnd = record;
  }

  #runOf(operation: Operation, signal: AbortSignal): OperationRun {
    return {
      operationId: operation.operationId,
      signal,
      concerns: (clusterId) => {
        operation.clusterId = clusterId;
        this.#changed(operation);
      },
      recommend: (remedies) => void Object.assign(operation, remediesOf([operation, { remedies }])),
      announce: (steps) => {
        for (const name of steps) this.#stepOf(operation, name);
        this.#changed(operation);
      },
      step: (name, action) => this.#runStep({ operation, signal, name }, action),
    };
  }

  async #runStep<R extends OperationStepResult>(
    at: { operation: Operation; signal: AbortSignal; name: OperationStepName },
    action: (report: StepProgressReporter) => Promise<R>,
  ): Promise<R> {
    const step = this.#stepOf(at.operation, at.name);
    if (!at.name.runsAfterStop) at.signal.throwIfAborted();
    if (at.name.verb) step.verb = at.name.verb;
    Object.assign(step, { state: 'running', startedAtUnixMs: this.#clock(), endedAtUnixMs: null, failure: null });
    this.#changed(at.operation);
    try {
      const result = await action(this.#reportOf(at.operation, step));
      step.state = result.state;
      step.detail = result.detail;
      return result;
    } catch (error) {
      step.state = at.signal.aborted && isAbort(error) ? 'unknown' : 'failed';
      step.failure = failureOf(error, at.name);
      step.detail = step.state === 'unknown' ? 'stopped before its end' : step.failure.message;
      throw isAbort(error) ? error : new FailureError(step.failure, { cause: error });
    } finally {
      step.endedAtUnixMs = this.#clock();
      step.progressRatio = null;
      this.#changed(at.operation);
    }
  }

  #reportOf(operation: Operation, step: OperationStep): StepProgressReporter {
    let shownAt = Number.NEGATIVE_INFINITY;
    return {
      progress: (ratio, detail) => {
        step.progressRatio = Math.min(1, Math.max(0, ratio));
        if (detail !== undefined) step.detail = detail;
        const now = this.#clock();
        if (now - shownAt < PROGRESS_INTERVAL_MS) return;
        shownAt = now;
        this.#tell(operation);
      },
    };
  }

  #stepOf(operation: Operation, name: OperationStepName): OperationStep {
    const known = operation.steps.find((step) => step.hostId === name.hostId && step.step === name.step);
    if (known) return known;
    const step: OperationStep = {
      hostId: name.hostId,
      host: name.host,
      step: name.step,
      state: 'pending',
      detail: null,
      progressRatio: null,
      startedAtUnixMs: null,
      endedAtUnixMs: null,
      failure: null,
    };
    operation.steps.push(step);
    return step;
  }

  /** Throws FailureError `notFound`. */
  get(operationId: string): Operation {
    const running = this.#running.get(operationId);
    if (running) return structuredClone(running.operation);
    const ended = this.#unstored.get(operationId) ?? this.#store.getOperation(operationId);
    if (ended) return ended;
    throw new FailureError({
      kind: 'notFound',
      message: `There is no operation ${operationId}.`,
      nextStep: 'Only the last 500 operations are kept. Check the event list.',
    });
  }

  /** All running operations and the last `ended` ones that have ended, newest first. */
  recent(ended: number): Operation[] {
    const running = [...this.#running.values()].map((entry) => structuredClone(entry.operation));
    const over = this.#store
      .listOperations(ended + running.length)
      .filter((one) => !this.#running.has(one.operationId))
      .map((one) => this.#unstored.get(one.operationId) ?? one);
    return [...running, ...over.slice(0, ended)].sort((a, b) => b.startedAtUnixMs - a.startedAtUnixMs);
  }

  /** All running operations, oldest first. */
  running(): RunningOperation[] {
    return [...this.#running.values()].map(({ operation, reserves, changes, partOf, startedBy }) =>
      structuredClone({ ...operation, reserves, changes, partOf, startedBy }),
    );
  }

  /** undefined: no team member began the operation, or it has ended. */
  startedBy(operationId: string): string | undefined {
    return this.#running.get(operationId)?.startedBy;
  }

  /** Yields the operation now and after each change, until it ends. Throws FailureError `notFound`. */
  watch(operationId: string, signal?: AbortSignal): AsyncGenerator<Operation, void, void> {
    return streamLatestValues({
      read: () => this.get(operationId),
      subscribe: (onChange) => this.onChange((operation) => operation.operationId === operationId && onChange()),
      isLast: (operation) => operation.endedAtUnixMs !== null,
      signal,
    });
  }

  /** Waits until the operation has ended. Throws FailureError `notFound`. */
  async settled(operationId: string): Promise<Operation> {
    await this.#running.get(operationId)?.done;
    return this.get(operationId);
  }

  /** Throws FailureError `notFound`. */
  roleToStop(operationId: string): Role {
    return this.#running.get(operationId)?.roleToStop ?? roleToStop(this.get(operationId).kind);
  }

  /** Asks the operation to stop, and waits until it has. Throws FailureError `notFound`. */
  stop(operationId: string): Promise<Operation> {
    const entry = this.#running.get(operationId);
    if (entry && !entry.abort.signal.aborted) {
      entry.operation.isStopping = true;
      entry.abort.abort();
      this.#tell(entry.operation);
    }
    return this.settled(operationId);
  }

  /** Calls the listener after each change of any operation. Returns a function that unsubscribes. */
  onChange(listener: (operation: Operation) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Stops all running operations and waits until they have ended. One that begins later is stopped at once. */
  async close(): Promise<void> {
    this.#isClosed = true;
    const entries = [...this.#running.values()];
    for (const entry of entries) entry.abort.abort();
    await Promise.all(entries.map((entry) => entry.done));
  }

  /** Never throws: the operation continues even if it cannot be stored. */
  #changed(operation: Operation): void {
    try {
      this.#store.putOperation(operation);
    } catch (error) {
      this.#log.error({ operation: operation.operationId, err: error }, 'operation not stored');
      if (operation.endedAtUnixMs !== null) this.#unstored.set(operation.operationId, operation);
    }
    this.#tell(operation);
  }

  #tell(operation: Operation): void {
    for (const listener of this.#listeners)
      try {
        listener(operation);
      } catch (error) {
        this.#log.error(
          { operation: operation.operationId, err: error },
          'a listener failed on a change of an operation',
        );
      }
  }

  #endWhatWasInterrupted(): void {
    for (const operation of this.#store.listRunningOperations()) {
      for (const step of operation.steps) {
        if (step.state === 'running') step.state = 'unknown';
        if (step.state === 'pending') step.state = 'skipped';
      }
      const outcome = 'The engine exited during this operation. It is unknown how far the operation progressed.';
      this.#store.putOperation({
        ...operation,
        state: 'unknown',
        endedAtUnixMs: this.#clock(),
        outcome,
        isStopping: undefined,
      });
    }
  }
}
