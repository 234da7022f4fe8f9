/** Routes the calls about operations, events, people and the audit log. */
import { implement } from '@orpc/server';
import { auditCalls, type AuditEntry, describeUnreadAudit } from '../../contract/state/audit.ts';
import { eventCalls } from '../../contract/state/events.ts';
import { operationCalls } from '../../contract/state/operations.ts';
import { peopleCalls } from '../../contract/state/people.ts';
import type { AuditLog } from './audit/audit.ts';
import { currentPerson } from './computer/person.ts';
import { requireRole } from './failures/role-needed.ts';
import type { OperationManager } from './operations/operations.ts';
import type { People } from './people/people.ts';
import type { FleetStore } from './store/store.ts';
import { watchTimeline } from './store/timeline.ts';

export function operationHandlers(operations: OperationManager, audit: AuditLog, store: FleetStore) {
  const os = implement(operationCalls);
  return os.router({
    get: os.get.handler(({ input }) => operations.get(input.operationId)),
    watch: os.watch.handler(({ input, signal }) => {
      // Throws now for an unknown operation, not only when the first value is read.
      operations.get(input.operationId);
      return operations.watch(input.operationId, signal);
    }),
    stop: os.stop.handler(({ input: { operationId, why } }) => {
      const { title, clusterId } = operations.get(operationId);
      requireRole(currentPerson(), operations.roleToStop(operationId), `Stopping “${title}”`);
      const stop = () => operations.stop(operationId);
      if (!why) return stop();
      const cluster = clusterId === null ? undefined : store.getCluster(clusterId)?.name;
      return audit.act({ kind: 'operationStop', title: `Stop “${title}”`, why, ...(cluster && { cluster }) }, stop);
    }),
  });
}

export function peopleHandlers(people: People) {
  const os = implement(peopleCalls);
  return os.router({
    list: os.list.handler(() => people.list()),
    add: os.add.handler(({ input }) => people.add(input)),
    setRole: os.setRole.handler(({ input }) => people.setRole(input)),
    link: os.link.handler(({ input }) => people.link(input)),
    remove: os.remove.handler(({ input }) => people.remove(input)),
  });
}

export function eventHandlers(store: FleetStore) {
  const os = implement(eventCalls);
  return os.router({
    watch: os.watch.handler(({ input, signal }) => watchTimeline(store, { ...input, signal })),
  });
}

/** `readHosts` takes the entries of other consoles, and returns the names of the clusters that it could not read. */
export function auditHandlers(
  audit: AuditLog,
  readHosts: () => Promise<string[]>,
  shown: (entry: AuditEntry) => AuditEntry,
) {
  const os = implement(auditCalls);
  return os.router({
    clusters: os.clusters.handler(() => [
      ...new Set(audit.list({ limit: Infinity }).flatMap((one) => one.cluster ?? [])),
    ]),
    list: os.list.handler(async ({ input }) => {
      const unread = input.isFromCopy ? [] : (await readHosts()).filter((name) => name === (input.cluster ?? name));
      const [newest, ...older] = audit.list(input, shown);
      if (newest === undefined) return [];
      const gaps = unread.map(describeUnreadAudit);
      return [gaps.length > 0 ? { ...newest, gap: gaps.concat(newest.gap ?? []).join(' ') } : newest, ...older];
    }),
  });
}
