/**
 * This console's copy of each cluster's audit log: its own entries, and those that it has read on the hosts. Marks on
 * charts, planned work and stopped nodes are all derived from it. `changes/sharing/record/audit-copies.ts` talks to the hosts.
 */
import type { NodeStop } from '../../../contract/model/authors.ts';
import type { FleetStore } from '../store/store.ts';
import {
  type LoggedOperation,
  LOCAL_AUDIT_BYTES,
  isVouchedCopy,
  lastStopOrStartByNode,
  operationsIn,
  retainedAuditEntries,
  operatorStopsIn,
  supersedesAuditEntry,
} from './pure/cluster-log.ts';
import {
  type LocalAuditEntry,
  localAuditEntrySchema,
  type ClusterAuditEntry,
  type AuditedOperation,
} from './pure/shared-entry.ts';

/** A document for each entry of each cluster. */
const SHARED = 'sharedAudit';
/** Charts and post-mortems keep this many operations of a cluster, even if the hosts have dropped them. */
const MAX_OPERATIONS = 1000;

interface Log {
  /** Keyed by operation id. */
  readonly entries: Map<string, LocalAuditEntry>;
  /** The status asks for these many times a second. null: not derived since the last change. */
  derived: { readonly operations: LoggedOperation[]; readonly stops: Map<string, NodeStop> } | null;
}

export class ClusterAuditLogs {
  readonly #store: FleetStore;
  readonly #clock: () => number;
  /** Keyed by cluster id. null: not read from the store yet. */
  #logs: Map<string, Log> | null = null;

  constructor(deps: { store: FleetStore; clock: () => number }) {
    this.#store = deps.store;
    this.#clock = deps.clock;
  }

  /** Includes the clusters that no longer exist. */
  all(): LocalAuditEntry[] {
    return [...this.#loaded().values()].flatMap(({ entries }) => [...entries.values()]);
  }

  entries(clusterId: string): LocalAuditEntry[] {
    return [...this.#log(clusterId).entries.values()];
  }

  /** Oldest first. */
  operations(clusterId: string): readonly LoggedOperation[] {
    return this.#derived(clusterId).operations;
  }

  /** See `operatorStopsIn`. */
  stops(clusterId: string): ReadonlyMap<string, NodeStop> {
    return this.#derived(clusterId).stops;
  }

  /** Stores an entry of this console as a new version, unless nothing has changed. */
  write(given: Omit<ClusterAuditEntry, 'version'>): void {
    const known = this.#log(given.clusterId).entries.get(given.operationId)?.entry;
    const operation = given.operation && { ...given.operation, nodes: this.#afterOthers(given, given.operation) };
    const version = known?.version ?? 0;
    const entry = localAuditEntrySchema.shape.entry.parse({ ...given, operation, version: version + 1 });
    if (JSON.stringify({ ...entry, version }) !== JSON.stringify(known))
      this.#put({ entry, sealed: null, receivedAtUnixMs: null });
  }

  /** Orders a stop or start after all the known ones, even if another console's clock is ahead. */
  #afterOthers({ clusterId, startedAtUnixMs }: Omit<ClusterAuditEntry, 'version'>, { nodes }: AuditedOperation) {
    if (nodes.length === 0) return nodes;
    const earlier = lastStopOrStartByNode(
      this.entries(clusterId).filter((one) => (one.receivedAtUnixMs ?? Infinity) <= startedAtUnixMs),
    );
    return nodes.map((order) => {
      const atUnixMs = Math.max(order.atUnixMs, (earlier.get(order.nodeId)?.atUnixMs ?? -1) + 1);
      return { ...order, atUnixMs };
    });
  }

  /** Stores the text of a known entry, or a new judgement of its signature. */
  seal(kept: LocalAuditEntry, sealed: NonNullable<LocalAuditEntry['sealed']>): void {
    this.#put({ ...kept, sealed });
  }

  /** Adds what a host has. */
  merge(clusterId: string, found: readonly Pick<LocalAuditEntry, 'entry' | 'sealed' | 'followsGap'>[]): void {
    if (found.length === 0) return;
    const { entries } = this.#log(clusterId);
    this.#store.transaction(() => {
      for (const one of found) {
        const kept = { ...one, receivedAtUnixMs: this.#clock() };
        const known = entries.get(kept.entry.operationId);
        if (known !== undefined && isVouchedCopy(kept, known)) this.#put({ ...known, sealed: kept.sealed });
        else if (known === undefined || supersedesAuditEntry(kept, known)) this.#put({ ...known, ...kept });
      }
      this.retained(clusterId);
    });
  }

  /** The entries that belong on the hosts, oldest first. Forgets those that are needed neither there nor here. */
  retained(clusterId: string): LocalAuditEntry[] {
    const log = this.#log(clusterId);
    const nodeIds = this.#store.listMembers(clusterId).map(({ nodeId }) => nodeId);
    const retained = retainedAuditEntries([...log.entries.values()], nodeIds);
    if (retained.length === log.entries.size) return retained;
    const isProven = ({ isOfOtherConsole, signature }: LoggedOperation) => !isOfOtherConsole || signature === 'signed';
    const operations = this.operations(clusterId).filter(isProven).slice(-MAX_OPERATIONS);
    const shown = retainedAuditEntries([...log.entries.values()], nodeIds, LOCAL_AUDIT_BYTES);
    const needed = new Set([...shown.map(({ entry }) => entry), ...operations].map((one) => one.operationId));
    for (const [operationId, { sealed }] of log.entries) {
      if (sealed === null || needed.has(operationId)) continue;
      this.#store.removeDocument(SHARED, `${clusterId}/${operationId}`);
      log.entries.delete(operationId);
      log.derived = null;
    }
    return retained;
  }

  #put(kept: LocalAuditEntry): void {
    const { clusterId, operationId } = kept.entry;
    const log = this.#log(clusterId);
    this.#store.putDocument(SHARED, `${clusterId}/${operationId}`, kept);
    log.entries.set(operationId, kept);
    log.derived = null;
  }

  #derived(clusterId: string) {
    const log = this.#log(clusterId);
    log.derived ??= {
      operations: operationsIn(this.entries(clusterId)),
      stops: operatorStopsIn(this.entries(clusterId)),
    };
    return log.derived;
  }

  #log(clusterId: string): Log {
    const logs = this.#loaded();
    return logs.getOrInsertComputed(clusterId, () => ({ entries: new Map(), derived: null }));
  }

  #loaded(): Map<string, Log> {
    if (this.#logs !== null) return this.#logs;
    const stored = this.#store.listDocuments(SHARED, localAuditEntrySchema, Infinity).reverse();
    this.#logs = new Map();
    for (const kept of stored) this.#log(kept.entry.clusterId).entries.set(kept.entry.operationId, kept);
    return this.#logs;
  }
}
