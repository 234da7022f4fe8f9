/** Converts the audit entries and operations of a fleet file. */
import * as z from 'zod';
import type { Operation, OperationStep } from '../../contract/model/model.ts';
import type { AuditEntry } from '../../contract/state/audit.ts';
import type { AuditedOperationProgress } from '../state/audit/pure/shared-entry.ts';
import type { ClusterAuditLogs } from '../state/audit/cluster-logs.ts';
import type { FleetStore } from '../state/store/store.ts';

/** The first releases gave the address of an added host only in the entry's outcome. */
export function migrateAuditEntry(entry: AuditEntry): AuditEntry {
  const isInWords = entry.kind === 'hostAdd' && entry.address === undefined;
  const address = isInWords ? /@([^@]+), port \d+$/.exec(entry.outcome ?? '')?.[1] : undefined;
  return address === undefined ? entry : { ...entry, address };
}

/** Exists once the stored operations are in the clusters' logs. */
const IMPORTED = 'sharedAuditImported';
/** When each stopped node was stopped, by node id. Release 0.5.0 writes it with every operation. */
const STOPPED = 'stoppedNodes';
const MAX_IMPORTED = 1000;

interface AuditImportDeps {
  readonly store: FleetStore;
  readonly logs: ClusterAuditLogs;
  /** The audit entry of the node stop that began at this time. */
  readonly stopAt: (atUnixMs: number) => AuditEntry | null;
}

/** Before 0.6.0, clusters had no audit log. Passes the operations that the logs lack to `share`, once. */
export function migrateOperationsToAuditLogs(
  { store, logs, stopAt }: AuditImportDeps,
  share: (progress: AuditedOperationProgress) => void,
): void {
  const stopped = store.getDocument(STOPPED, STOPPED, z.record(z.string(), z.number()));
  if (stopped === null && store.getDocument(IMPORTED, IMPORTED, z.boolean()) !== null) return;
  store.transaction(() => {
    const known = new Set(logs.all().map(({ entry }) => entry.operationId));
    for (const stored of store.listOperations(MAX_IMPORTED).reverse()) {
      if (known.has(stored.operationId)) continue;
      const operation = { ...stored, steps: stored.steps.map(withVerb) };
      share({ operation, hasBegun: false, activeUntilUnixMs: operation.endedAtUnixMs ?? 0 });
    }
    // A node can stay stopped after its stop operation is gone, because the store keeps only the newest operations.
    for (const [nodeId, atUnixMs] of Object.entries(stopped ?? {})) {
      const member = store.getMember(nodeId);
      if (member === null || logs.stops(member.clusterId).has(nodeId)) continue;
      const entry = stopAt(atUnixMs);
      if (entry === null || known.has(entry.operationId)) continue;
      const { operationId, title, startedAtUnixMs, endedAtUnixMs, outcome } = entry;
      const { clusterId } = member;
      const about = { operationId, title, startedAtUnixMs, endedAtUnixMs, outcome, clusterId, nodeId };
      const operation: Operation = { ...about, kind: 'nodeStop', state: 'succeeded', steps: [], failure: null };
      share({ operation, hasBegun: false, activeUntilUnixMs: atUnixMs });
    }
    store.removeDocument(STOPPED, STOPPED);
    store.putDocument(IMPORTED, IMPORTED, true);
  });
}

/** The first releases gave a step's verb only in its name. A drill's steps read "3. restart follower". */
function withVerb(row: OperationStep): OperationStep {
  const isStart = ['Start', 'Restart', 'Start node', 'Restart node'].includes(row.step);
  return { ...row, verb: row.verb ?? (isStart ? 'start' : /^\d+\. (\w+)/.exec(row.step)?.[1]) };
}
