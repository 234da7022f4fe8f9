/**
 * The audit log: who changed what, when and why. It contains every operation, with the commands that ran on hosts, and
 * changes that were made without an operation. The entries about a cluster are also kept on its hosts, where this
 * console finds those of the others.
 */

import { type AuditEntry, type AuditQuery, auditEntrySchema } from '../../../contract/state/audit.ts';
import { migrateAuditEntry } from '../../migrations/audit.ts';
import type { Failure, Operation, OperationStep } from '../../../contract/model/model.ts';
import { tryOrNull } from '../basics/attempt.ts';
import { currentCaller } from '../computer/caller.ts';
import { currentAuthor } from '../computer/person.ts';
import { failureOf } from '../failures/failure.ts';
import type { OperationBody, OperationManager } from '../operations/operations.ts';
import { newId } from '../store/ids.ts';
import type { FleetStore } from '../store/store.ts';
import { ClusterAuditLogs } from './cluster-logs.ts';
import { CommandLog } from './command-log.ts';
import type { LocalAuditEntry } from './pure/shared-entry.ts';
import { type AuditLogExchange, AuditLogSharing } from './sharing.ts';

const AUDIT = 'audit';
const storedEntrySchema = auditEntrySchema.transform(migrateAuditEntry);

/** A change that is made immediately, without an operation. */
export interface AuditedAction {
  readonly kind: string;
  readonly title: string;
  /** Name of the cluster, whose hosts get the entry at once. */
  readonly cluster?: string;
  /** Nobody ordered it. A console that only watches writes nothing on hosts, so the next change sends the entry. */
  readonly isUnordered?: boolean;
  readonly host?: string;
  readonly address?: string;
  readonly why?: string | null | undefined;
}

export class AuditLog {
  readonly logs: ClusterAuditLogs;
  readonly #sharing: AuditLogSharing;
  #read: AuditLogExchange = async () => {};
  #vouch: AuditLogExchange = async () => {};
  readonly #store: FleetStore;
  readonly #clock: () => number;
  /** Reasons for running operations, by operation id. */
  readonly #whys = new Map<string, string>();

  constructor(deps: { store: FleetStore; clock: () => number }) {
    this.#store = deps.store;
    this.#clock = deps.clock;
    this.logs = new ClusterAuditLogs(deps);
    const stopAt = (atUnixMs: number) =>
      this.#own(1, ({ kind, startedAtUnixMs }) => kind === 'nodeStop' && startedAtUnixMs === atUnixMs)[0] ?? null;
    this.#sharing = new AuditLogSharing({ ...deps, logs: this.logs, entryOf: (id) => this.#get(id), stopAt });
  }

  /** Newest first. Searches only what `shown` leaves of an entry, because a match would give the rest away. */
  list(query: AuditQuery, shown = (entry: AuditEntry) => entry): AuditEntry[] {
    const {
      limit,
      search = '',
      cluster = null,
      result = null,
      who,
      fromUnixMs = -Infinity,
      toUnixMs = Infinity,
    } = query;
    const words = search.toLowerCase().split(/\s+/).filter(Boolean);
    const isWanted = (entry: AuditEntry) => {
      if (cluster !== null && entry.cluster !== cluster) return false;
      if (result !== null && entry.result !== result) return false;
      if (who !== undefined && !isAuthorNamed(entry.who, who)) return false;
      if (entry.startedAtUnixMs > toUnixMs || this.#endOf(entry) < fromUnixMs) return false;
      const text = words.length === 0 ? '' : textOf(shown(entry));
      return words.every((word) => text.includes(word));
    };
    return this.#find(limit, isWanted);
  }

  /** Without an end, a change is either running or was cut off at an unknown time. */
  #endOf({ operationId, startedAtUnixMs, endedAtUnixMs }: AuditEntry): number {
    return endedAtUnixMs ?? (this.#sharing.isRunning(operationId) ? this.#clock() : startedAtUnixMs);
  }

  /** The entries of a cluster, by its name, that were under way in a period. Newest first. */
  during(asked: { cluster: string; fromUnixMs: number; toUnixMs: number; limit: number }): AuditEntry[] {
    const isWanted = ({ cluster, startedAtUnixMs, endedAtUnixMs }: AuditEntry) =>
      cluster === asked.cluster &&
      startedAtUnixMs <= asked.toUnixMs &&
      (endedAtUnixMs ?? asked.toUnixMs) >= asked.fromUnixMs;
    return this.#find(asked.limit, isWanted);
  }

  /** The entries of all consoles, each once. */
  #find(limit: number, isWanted: (entry: AuditEntry) => boolean): AuditEntry[] {
    // An operation on a host is in the log of each cluster there. The most trustworthy copy is used.
    const rank = ({ sealed, receivedAtUnixMs }: LocalAuditEntry) =>
      (receivedAtUnixMs === null ? 2 : 0) + Number(sealed?.signature === 'signed');
    const ranked = this.logs.all().sort((a, b) => rank(a) - rank(b));
    const shared = new Map(ranked.map((kept) => [kept.entry.operationId, kept]));
    const own = this.#own(limit, isWanted).map((entry) => {
      const kept = shared.get(entry.operationId);
      return kept?.sealed && kept.receivedAtUnixMs === null ? { ...entry, signature: kept.sealed.signature } : entry;
    });
    const others = [...shared.values()]
      .flatMap((kept) => (kept.receivedAtUnixMs === null ? [] : this.#entryFrom(kept)))
      .filter((entry) => isWanted(entry) && this.#get(entry.operationId) === null);
    return [...own, ...others].sort((a, b) => b.startedAtUnixMs - a.startedAtUnixMs).slice(0, limit);
  }

  #own(limit: number, isWanted: (entry: AuditEntry) => boolean): AuditEntry[] {
    return this.#store.findDocuments({ kind: AUDIT, schema: storedEntrySchema, limit }, isWanted);
  }

  /** Another console may have other names for the cluster and its hosts. */
  #entryFrom({ entry, sealed, followsGap }: LocalAuditEntry): AuditEntry {
    const { clusterId, version: _, operation: _operation, ...reported } = entry;
    const isOfKnownHost =
      reported.cluster === null && this.#store.listHosts().some(({ name }) => name === reported.host);
    const cluster = isOfKnownHost ? null : (this.#store.getCluster(clusterId)?.name ?? reported.cluster);
    const gap =
      followsGap &&
      `Entries before “${entry.title}” may be missing: the hosts had dropped them when this console read their log.`;
    return {
      ...reported,
      ...(gap && { gap }),
      cluster,
      signature: sealed?.signature,
      isOfOtherConsole: true,
      steps: [],
      commands: [],
    };
  }

  /** Records every operation from now on. */
  follow(operations: OperationManager): void {
    const begun = new Set<string>();
    // The engine must start on a full disk, too. The next engine tries again.
    tryOrNull(() => this.#sharing.takeOver());
    operations.onChange((operation) => {
      const { operationId } = operation;
      if (operation.endedAtUnixMs !== null) return void begun.delete(operationId);
      if (!begun.has(operationId)) this.#put(operationId, this.#entryOf(operation));
      begun.add(operationId);
      this.#sharing.takeRunning(operation);
    });
    operations.beforeEnd(async (operation) => {
      const { operationId } = operation;
      this.#whys.delete(operationId);
      try {
        this.#put(operationId, { ...this.#entryOf(operation), steps: operation.steps.map(stepOf) });
      } finally {
        await this.#sharing.end(operation);
      }
    });
  }

  /** From now on, the logs of clusters are exchanged with their hosts. */
  connect({ send, read, vouch }: Record<'send' | 'read' | 'vouch', AuditLogExchange>): void {
    this.#sharing.send = send;
    this.#read = read;
    this.#vouch = vouch;
  }

  /**
   * Signs with the current CA the entries that another trusted CA has signed. Call it just before that CA is dropped.
   * Only the console that drops it may vouch: one that learns of it later may have read entries that a leaked key has
   * signed since.
   */
  vouch(clusterId: string): Promise<void> {
    return this.#vouch(clusterId);
  }

  /** Takes the entries that other consoles have written since a host last reported. */
  refresh(clusterId: string): Promise<void> {
    return this.#read(clusterId);
  }

  /**
   * Call it before an operation first changes a host, so that other consoles expect what follows. An `emergency` does not
   * wait for the hosts, which learn of it at its end. Never throws.
   */
  async announce(operationId: string, urgency: 'planned' | 'emergency' = 'planned'): Promise<void> {
    const send = tryOrNull(() => this.#sharing.begin(operationId));
    if (urgency === 'planned') await send?.();
  }

  /** See `AuditLogSharing.keepAlive`. */
  keepAlive(): Promise<void> {
    return this.#sharing.keepAlive();
  }

  /** Adds the reason for a running operation. null: no reason was given. */
  explain(operationId: string, why: string | null): void {
    const entry = this.#get(operationId);
    if (why === null || entry === null) return;
    if (entry.endedAtUnixMs === null) this.#whys.set(operationId, why);
    this.#put(operationId, { ...entry, why });
    this.#sharing.refresh(operationId);
  }

  /** Runs `work` and records its commands. If the engine is killed meanwhile, the result stays `unknown`. */
  async of<T extends Awaited<ReturnType<OperationBody>>>(
    about: Pick<AuditEntry, 'operationId' | 'kind' | 'title' | 'cluster' | 'why' | 'plan'>,
    work: (log: CommandLog) => Promise<T>,
  ): Promise<T> {
    const startedAtUnixMs = this.#clock();
    const why = about.why ?? currentCaller()?.why;
    const who = currentAuthor();
    const log = new CommandLog({ clock: this.#clock, onChange: () => put('unknown', null) });
    const put = (result: AuditEntry['result'], outcome: string | null, failure: Failure | null = null) =>
      this.#put(about.operationId, {
        ...emptyEntry(about.operationId, about),
        ...about,
        who,
        why: why ?? this.#whys.get(about.operationId) ?? null,
        startedAtUnixMs,
        endedAtUnixMs: result === 'unknown' ? null : this.#clock(),
        result,
        outcome,
        ...adviceOf(failure),
        // A nested change has its own command log.
        commands: log.commands.length > 0 ? log.commands : (this.#get(about.operationId)?.commands ?? []),
      });
    put('unknown', null);
    this.#sharing.refresh(about.operationId);
    try {
      const outcome = await work(log);
      if (typeof outcome === 'string') put('succeeded', outcome);
      else put('unknown', outcome.outcome);
      return outcome;
    } catch (error) {
      const failure = failureOf(error);
      put(failure.kind === 'changeUnknown' ? 'unknown' : 'failed', failure.message, failure);
      throw error;
    } finally {
      if (!this.#sharing.isRunning(about.operationId)) await this.#shareAct(about.operationId)?.();
    }
  }

  /** Returns a function that sends the entry. null: it cannot be stored, which must not hide how the change has ended. */
  #shareAct(operationId: string): (() => Promise<void>) | null {
    return tryOrNull(() => {
      const entry = this.#get(operationId);
      return entry && this.#sharing.takeAct(entry);
    });
  }

  /** Records the progress of a change that spans several calls. It stays `unknown` if the last call never comes. */
  progress(
    about: Pick<AuditEntry, 'operationId' | 'kind' | 'title' | 'cluster' | 'why'>,
    { result, outcome, failure = null }: Pick<AuditEntry, 'result' | 'outcome'> & { failure?: Failure | null },
  ): void {
    const { operationId } = about;
    const known = this.#get(operationId);
    if (known !== null && known.kind !== about.kind) throw new Error(`${operationId} is another entry of the audit`);
    const entry = known ?? { ...emptyEntry(operationId, about), ...about, startedAtUnixMs: this.#clock() };
    this.#put(operationId, { ...entry, endedAtUnixMs: this.#clock(), result, outcome, ...adviceOf(failure) });
    const send = this.#shareAct(operationId);
    // The replicator owns the request, and logs its failure.
    if (known === null || result !== 'unknown' || failure !== null) send?.().catch(() => undefined);
  }

  /** Makes a change that is not an operation, and records the result. `say` describes it in one sentence. */
  async act<T>(
    act: AuditedAction,
    work: () => T | Promise<T>,
    say: (result: T) => string | Failure | null = () => null,
  ): Promise<T> {
    const startedAtUnixMs = this.#clock();
    const put = async (result: AuditEntry['result'], outcome: string | null, failure: Failure | null = null) => {
      const operationId = newId('a');
      this.#put(operationId, {
        ...emptyEntry(operationId, act),
        cluster: act.cluster ?? null,
        host: act.host ?? null,
        address: act.address,
        ...(act.why != null && { why: act.why }),
        startedAtUnixMs,
        endedAtUnixMs: this.#clock(),
        result,
        outcome,
        ...adviceOf(failure),
      });
      const send = this.#shareAct(operationId);
      if (!act.isUnordered) await send?.();
    };
    let done: T;
    try {
      done = await work();
    } catch (error) {
      const failure = failureOf(error);
      await put('failed', failure.message, failure);
      throw error;
    }
    // Work can return normally and still have failed.
    const said = say(done);
    await (said === null || typeof said === 'string' ? put('succeeded', said) : put('failed', said.message, said));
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
      ...(isCancellation(failure) && { isCancelled: true }),
      outcome,
      ...adviceOf(failure),
    };
  }

  #get(operationId: string): AuditEntry | null {
    return this.#store.getDocument(AUDIT, operationId, storedEntrySchema);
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
    who: currentAuthor(),
    why: currentCaller()?.why ?? null,
    plan: null,
    startedAtUnixMs: 0,
    endedAtUnixMs: null,
    result: 'unknown',
    outcome: null,
    steps: [],
    commands: [],
  };
}

const isCancellation = (failure: Failure | null) =>
  failure?.isCancelled === true || failure?.kind === 'aborted' || failure?.kind === 'stoppedMidway';

function adviceOf(failure: Failure | null): Pick<AuditEntry, 'nextStep' | 'remedies'> {
  return failure === null ? {} : { nextStep: failure.nextStep, remedies: failure.remedies };
}

function stepOf({ host, step, state, detail, startedAtUnixMs, endedAtUnixMs }: OperationStep): AuditEntry['steps'][0] {
  const tookMs = startedAtUnixMs === null || endedAtUnixMs === null ? null : endedAtUnixMs - startedAtUnixMs;
  return { host, step, state, detail, tookMs };
}

function isAuthorNamed(who: string, name: string): boolean {
  return `${who}@`.toLowerCase().startsWith(`${name}@`.toLowerCase());
}

function textOf(entry: AuditEntry): string {
  const { title, cluster, host, who, why, outcome, steps, commands, operationId } = entry;
  const inside = [
    ...steps.flatMap((each) => [each.host, each.detail]),
    ...commands.flatMap((c) => [c.host, c.command]),
  ];
  const cancelled = entry.isCancelled ? 'cancelled' : '';
  return [title, cluster, host, who, why, outcome, operationId, cancelled, ...inside].join('\n').toLowerCase();
}
