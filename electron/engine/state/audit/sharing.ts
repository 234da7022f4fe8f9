/** Puts this console's audit entries into the logs of the clusters that they concern, and says when to send them. */
import type { AuditEntry } from '../../../contract/state/audit.ts';
import type { Operation } from '../../../contract/model/model.ts';
import { migrateOperationsToAuditLogs } from '../../migrations/audit.ts';
import type { FleetStore } from '../store/store.ts';
import type { ClusterAuditLogs } from './cluster-logs.ts';
import {
  OPERATION_LIVENESS_TIMEOUT_MS,
  type AuditedOperationProgress,
  auditedOperationOf,
  clusterAuditFieldsOf,
} from './pure/shared-entry.ts';

/** Writes a cluster's log to its hosts, or reads it there. Returns within seconds, and never throws. */
export type AuditLogExchange = (clusterId: string) => Promise<void>;

interface AuditLogSharingDeps {
  readonly store: FleetStore;
  readonly logs: ClusterAuditLogs;
  readonly clock: () => number;
  readonly entryOf: (operationId: string) => AuditEntry | null;
  /** The audit entry of the node stop that began at this time. */
  readonly stopAt: (atUnixMs: number) => AuditEntry | null;
}

/** These operations leave the hosts untouched unless they say otherwise. Their entries go with the next change. */
const MAY_ONLY_READ = new Set<Operation['kind']>(['clusterCreate', 'labUp']);

export class AuditLogSharing {
  send: AuditLogExchange = async () => {};
  readonly #deps: AuditLogSharingDeps;
  /** Keyed by operation id. `shared`: the last version in the logs, used to skip updates that would not change it. */
  readonly #running = new Map<string, AuditedOperationProgress & { readonly shared: string }>();

  constructor(deps: AuditLogSharingDeps) {
    this.#deps = deps;
  }

  /** Call it once, before the first operation. */
  takeOver(): void {
    const { logs, clock } = this.#deps;
    for (const { entry, receivedAtUnixMs } of logs.all()) {
      const { operation, endedAtUnixMs } = entry;
      const wasKilled = receivedAtUnixMs === null && endedAtUnixMs === null && operation !== undefined;
      if (wasKilled && operation.activeUntilUnixMs > clock())
        logs.write({ ...entry, operation: { ...operation, activeUntilUnixMs: clock() } });
    }
    migrateOperationsToAuditLogs(this.#deps, (progress) => this.#share(progress));
  }

  /** For a change without an operation. Returns a function that sends it. */
  takeAct(entry: AuditEntry): () => Promise<void> {
    const { store, logs } = this.#deps;
    const clusterIds = store.listClusters().flatMap(({ name, clusterId }) => (name === entry.cluster ? clusterId : []));
    for (const clusterId of clusterIds) logs.write({ ...clusterAuditFieldsOf(entry), clusterId });
    return () => this.#sendTo(clusterIds);
  }

  takeRunning(operation: Operation): void {
    const activeUntilUnixMs = operation.startedAtUnixMs + OPERATION_LIVENESS_TIMEOUT_MS;
    const before = this.#running.get(operation.operationId) ?? { hasBegun: false, activeUntilUnixMs, shared: '' };
    const progress = { ...before, operation };
    const parts = this.#clustersOf(operation, null).map((clusterId) => [clusterId, this.#partFor(clusterId, progress)]);
    const shared = JSON.stringify(parts);
    this.#running.set(operation.operationId, { ...progress, shared });
    if (shared !== progress.shared) this.#share(progress);
  }

  isRunning(operationId: string): boolean {
    return this.#running.has(operationId);
  }

  /** The entry of a running operation has changed. */
  refresh(operationId: string): void {
    const progress = this.#running.get(operationId);
    if (progress) this.#share(progress);
  }

  /** The operation is about to change a host. Returns a function that tells the hosts. */
  begin(operationId: string): () => Promise<void> {
    const before = this.#running.get(operationId);
    const progress = before && !before.hasBegun ? { ...before, hasBegun: true } : null;
    if (progress) this.#running.set(operationId, progress);
    const clusterIds = progress ? this.#share(progress) : [];
    return () => this.#sendTo(clusterIds);
  }

  /** Tells the other consoles that the long operations still run. Call it several times within `OPERATION_LIVENESS_TIMEOUT_MS`. */
  async keepAlive(): Promise<void> {
    const nowUnixMs = this.#deps.clock();
    const due = [...this.#running.values()].filter(
      (one) => one.activeUntilUnixMs - nowUnixMs < OPERATION_LIVENESS_TIMEOUT_MS / 2,
    );
    const clusterIds = due.flatMap((before) => {
      const progress = { ...before, activeUntilUnixMs: nowUnixMs + OPERATION_LIVENESS_TIMEOUT_MS };
      this.#running.set(progress.operation.operationId, progress);
      const concerned = this.#share(progress);
      return progress.hasBegun ? concerned : [];
    });
    await this.#sendTo([...new Set(clusterIds)]);
  }

  /** A refused operation has not touched the hosts, so its entry is not sent to them now either. */
  async end(operation: Operation): Promise<void> {
    const { operationId, kind, state, endedAtUnixMs } = operation;
    const hasBegun = this.#running.get(operationId)?.hasBegun ?? false;
    this.#running.delete(operationId);
    const clusterIds = this.#share({ operation, hasBegun, activeUntilUnixMs: endedAtUnixMs ?? 0 });
    if (hasBegun || (state === 'succeeded' && !MAY_ONLY_READ.has(kind))) await this.#sendTo(clusterIds);
  }

  /** Returns the ids of the clusters whose logs contain the entry. */
  #share(progress: AuditedOperationProgress): string[] {
    const entry = this.#deps.entryOf(progress.operation.operationId);
    if (entry === null) return [];
    const clusterIds = this.#clustersOf(progress.operation, entry);
    for (const clusterId of clusterIds)
      this.#deps.logs.write({
        ...clusterAuditFieldsOf(entry),
        clusterId,
        operation: this.#partFor(clusterId, progress),
      });
    return clusterIds;
  }

  #partFor(clusterId: string, progress: AuditedOperationProgress) {
    return auditedOperationOf(progress, this.#deps.store.listMembers(clusterId));
  }

  /** An operation on hosts concerns the clusters on them. A backup names its cluster only in its entry. */
  #clustersOf({ clusterId, steps, startedAtUnixMs }: Operation, entry: AuditEntry | null): string[] {
    const { store } = this.#deps;
    if (clusterId !== null) return store.getCluster(clusterId) === null ? [] : [clusterId];
    const hostIds = new Set(steps.flatMap(({ hostId }) => hostId ?? []));
    return store
      .listClusters()
      .filter(({ createdAtUnixMs }) => createdAtUnixMs <= startedAtUnixMs)
      .filter(
        (one) => one.name === entry?.cluster || store.listMembers(one.clusterId).some((m) => hostIds.has(m.hostId)),
      )
      .map((one) => one.clusterId);
  }

  async #sendTo(clusterIds: readonly string[]): Promise<void> {
    await Promise.all(clusterIds.map((clusterId) => this.send(clusterId)));
  }
}
