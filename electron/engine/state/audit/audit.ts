/**
 * The audit log: who changed what, when and why. It contains every operation, with the commands that ran on hosts, and
 * changes that were made without an operation.
 */

import { type AuditEntry, type AuditQuestion, auditEntrySchema } from '../../../contract/audit.ts';
import type { Failure, Operation, OperationStep } from '../../../contract/model.ts';
import { failureOf } from '../failures/failure.ts';
import type { OperationBody, Operations } from '../operations/operations.ts';
import { newId } from '../store/ids.ts';
import type { FleetStore } from '../store/store.ts';
import { CommandLog } from './command-log.ts';
import { loginHere } from './this-console.ts';

const AUDIT = 'audit';

/** A change that is made immediately, without an operation. */
export interface Act {
  readonly kind: string;
  readonly title: string;
  /** Name of the cluster. */
  readonly cluster?: string;
  readonly host?: string;
  readonly address?: string;
}

export class Audit {
  readonly #store: FleetStore;
  readonly #clock: () => number;
  /** Reasons for running operations, by operation id. */
  readonly #whys = new Map<string, string>();

  constructor(parts: { store: FleetStore; clock: () => number }) {
    this.#store = parts.store;
    this.#clock = parts.clock;
  }

  /** Newest first. */
  list({ limit, search = '', cluster = null, result = null }: AuditQuestion): AuditEntry[] {
    const words = search.toLowerCase().split(/\s+/).filter(Boolean);
    const isWanted = (entry: AuditEntry) => {
      if (cluster !== null && entry.cluster !== cluster) return false;
      if (result !== null && entry.result !== result) return false;
      const text = words.length === 0 ? '' : textOf(entry);
      return words.every((word) => text.includes(word));
    };
    const found = this.#store.findDocuments({ kind: AUDIT, schema: auditEntrySchema, limit }, isWanted);
    return found.sort((a, b) => b.startedAtUnixMs - a.startedAtUnixMs);
  }

  /** The entries of a cluster, by its name, that were under way in a period. Newest first. */
  during(asked: { cluster: string; fromUnixMs: number; toUnixMs: number; limit: number }): AuditEntry[] {
    const isWanted = ({ cluster, startedAtUnixMs, endedAtUnixMs }: AuditEntry) =>
      cluster === asked.cluster &&
      startedAtUnixMs <= asked.toUnixMs &&
      (endedAtUnixMs ?? asked.toUnixMs) >= asked.fromUnixMs;
    return this.#store.findDocuments({ kind: AUDIT, schema: auditEntrySchema, limit: asked.limit }, isWanted);
  }

  /** Records every operation from now on. */
  follow(operations: Operations): void {
    const begun = new Set<string>();
    operations.onChange((operation) => {
      const { operationId } = operation;
      const ended = operation.endedAtUnixMs !== null;
      if (begun.has(operationId) && !ended) return;
      begun.add(operationId);
      this.#put(operationId, { ...this.#entryOf(operation), ...(ended && { steps: operation.steps.map(stepOf) }) });
      if (!ended) return;
      begun.delete(operationId);
      this.#whys.delete(operationId);
    });
  }

  /** Adds the reason for a running operation. null: no reason was given. */
  explain(operationId: string, why: string | null): void {
    const entry = this.#get(operationId);
    if (why === null || entry === null) return;
    if (entry.endedAtUnixMs === null) this.#whys.set(operationId, why);
    this.#put(operationId, { ...entry, why });
  }

  /** Runs `work` and records its commands. If the engine is killed meanwhile, the result stays `unknown`. */
  async of<T extends Awaited<ReturnType<OperationBody>>>(
    about: Pick<AuditEntry, 'operationId' | 'kind' | 'title' | 'cluster' | 'why' | 'plan'>,
    work: (log: CommandLog) => Promise<T>,
  ): Promise<T> {
    const startedAtUnixMs = this.#clock();
    const log = new CommandLog({ clock: this.#clock, onChange: () => put('unknown', null) });
    const put = (result: AuditEntry['result'], outcome: string | null, failure: Failure | null = null) =>
      this.#put(about.operationId, {
        ...emptyEntry(about.operationId, about),
        ...about,
        why: about.why ?? this.#whys.get(about.operationId) ?? null,
        startedAtUnixMs,
        endedAtUnixMs: result === 'unknown' ? null : this.#clock(),
        result,
        outcome,
        ...adviceOf(failure),
        // A change within this one has a log of its own.
        commands: log.commands.length > 0 ? log.commands : (this.#get(about.operationId)?.commands ?? []),
      });
    put('unknown', null);
    try {
      const outcome = await work(log);
      if (typeof outcome === 'string') put('succeeded', outcome);
      else put('unknown', outcome.outcome);
      return outcome;
    } catch (error) {
      const failure = failureOf(error);
      put(failure.kind === 'changeUnknown' ? 'unknown' : 'failed', failure.message, failure);
      throw error;
    }
  }

  /** Records where a change stands that is made in several calls. It stays `unknown` if the last one never comes. */
  progress(
    about: Pick<AuditEntry, 'operationId' | 'kind' | 'title' | 'cluster' | 'why'>,
    { result, outcome, failure = null }: Pick<AuditEntry, 'result' | 'outcome'> & { failure?: Failure | null },
  ): void {
    const { operationId } = about;
    const known = this.#get(operationId);
    if (known !== null && known.kind !== about.kind) throw new Error(`${operationId} is another entry of the audit`);
    const entry = known ?? { ...emptyEntry(operationId, about), ...about, startedAtUnixMs: this.#clock() };
    this.#put(operationId, { ...entry, endedAtUnixMs: this.#clock(), result, outcome, ...adviceOf(failure) });
  }

  /** Makes a change that is not an operation, and records the result. `say` describes it in one sentence. */
  async act<T>(act: Act, work: () => T | Promise<T>, say: (result: T) => string | null = () => null): Promise<T> {
    const startedAtUnixMs = this.#clock();
    const put = (result: AuditEntry['result'], outcome: string | null, failure: Failure | null = null) => {
      const operationId = newId('a');
      this.#put(operationId, {
        ...emptyEntry(operationId, act),
        cluster: act.cluster ?? null,
        host: act.host ?? null,
        address: act.address,
        startedAtUnixMs,
        endedAtUnixMs: this.#clock(),
        result,
        outcome,
        ...adviceOf(failure),
      });
    };
    let done: T;
    try {
      done = await work();
    } catch (error) {
      const failure = failureOf(error);
      put('failed', failure.message, failure);
      throw error;
    }
    put('succeeded', say(done));
    return done;
  }

  /** Keeps what is already recorded: commands, reason, and the name of a cluster that may be gone now. */
  #entryOf(operation: Operation): AuditEntry {
    const { operationId, clusterId, state, startedAtUnixMs, endedAtUnixMs, outcome, failure } = operation;
    const known = this.#get(operationId) ?? emptyEntry(operationId, operation);
    const cluster = clusterId === null ? null : (this.#store.getCluster(clusterId)?.name ?? null);
    const hosts = new Set(operation.steps.map(({ host }) => host));
    const [host = null] = hosts.size === 1 ? hosts : [];
    return {
      ...known,
      cluster: known.cluster ?? cluster,
      host,
      startedAtUnixMs,
      endedAtUnixMs,
      result: state === 'succeeded' || state === 'failed' ? state : 'unknown',
      outcome,
      ...adviceOf(failure),
    };
  }

  #get(operationId: string): AuditEntry | null {
    return this.#store.getDocument(AUDIT, operationId, auditEntrySchema);
  }

  #put(operationId: string, entry: AuditEntry): void {
    this.#store.putDocument(AUDIT, operationId, entry);
  }
}

function emptyEntry(operationId: string, { kind, title }: { kind: string; title: string }): AuditEntry {
  return {
    operationId,
    kind,
    title,
    cluster: null,
    host: null,
    who: loginHere(),
    why: null,
    plan: null,
    startedAtUnixMs: 0,
    endedAtUnixMs: null,
    result: 'unknown',
    outcome: null,
    steps: [],
    commands: [],
  };
}

function adviceOf(failure: Failure | null): Pick<AuditEntry, 'nextStep' | 'remedies'> {
  return failure === null ? {} : { nextStep: failure.nextStep, remedies: failure.remedies };
}

function stepOf({ host, step, state, detail, startedAtUnixMs, endedAtUnixMs }: OperationStep): AuditEntry['steps'][0] {
  const tookMs = startedAtUnixMs === null || endedAtUnixMs === null ? null : endedAtUnixMs - startedAtUnixMs;
  return { host, step, state, detail, tookMs };
}

function textOf(entry: AuditEntry): string {
  const { title, cluster, host, who, why, outcome, steps, commands, operationId } = entry;
  const inside = [
    ...steps.flatMap((each) => [each.host, each.detail]),
    ...commands.flatMap((c) => [c.host, c.command]),
  ];
  return [title, cluster, host, who, why, outcome, operationId, ...inside].join('\n').toLowerCase();
}
