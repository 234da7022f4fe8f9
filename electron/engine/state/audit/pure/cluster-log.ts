/** What follows from the entries of a cluster's audit log: its operations, its stopped nodes, and what the hosts keep. */
import type { NodeStop } from '../../../../contract/model/authors.ts';
import {
  OPERATION_LIVENESS_TIMEOUT_MS,
  type LocalAuditEntry,
  type ClusterAuditEntry,
  type AuditedOperation,
} from './shared-entry.ts';

/** The largest log on a host. */
export const MAX_AUDIT_LOG_BYTES = 1024 * 1024;
/** A full log is cut back to this, so that it is rarely written as a whole. */
const RETAINED_BYTES = (MAX_AUDIT_LOG_BYTES * 3) / 4;
/** A console keeps more than any host can have, so that it shows all their entries. */
export const LOCAL_AUDIT_BYTES = MAX_AUDIT_LOG_BYTES * 2;

/** An operation of any console. */
export interface LoggedOperation
  extends Omit<AuditedOperation, 'nodes'>,
    Pick<ClusterAuditEntry, 'operationId' | 'who' | 'why' | 'result' | 'startedAtUnixMs' | 'endedAtUnixMs'> {
  readonly isOfOtherConsole: boolean;
  readonly signature: NodeStop['signature'];
}

/** Oldest first. No entry is dated later than its arrival, whatever another console's or a host's clock says. */
export function operationsIn(log: readonly LocalAuditEntry[]): LoggedOperation[] {
  const operations = log.flatMap(({ entry, sealed, receivedAtUnixMs }) => {
    const { operation, operationId, who, why, result, startedAtUnixMs, endedAtUnixMs } = entry;
    if (operation === undefined) return [];
    const latestUnixMs = receivedAtUnixMs ?? Infinity;
    return {
      ...operation,
      operationId,
      who,
      why,
      result,
      startedAtUnixMs: Math.min(startedAtUnixMs, latestUnixMs),
      endedAtUnixMs: endedAtUnixMs === null ? null : Math.min(endedAtUnixMs, latestUnixMs),
      activeUntilUnixMs: Math.min(operation.activeUntilUnixMs, latestUnixMs + OPERATION_LIVENESS_TIMEOUT_MS),
      isOfOtherConsole: receivedAtUnixMs !== null,
      signature: sealed?.signature,
    };
  });
  return operations.sort((a, b) => a.startedAtUnixMs - b.startedAtUnixMs);
}

/** null: still running. If its console was killed, an operation ends when that console's last keep-alive expires. */
export function operationEndTime(
  { endedAtUnixMs, activeUntilUnixMs }: Pick<LoggedOperation, 'endedAtUnixMs' | 'activeUntilUnixMs'>,
  nowUnixMs: number,
): number | null {
  return endedAtUnixMs ?? (nowUnixMs < activeUntilUnixMs ? null : activeUntilUnixMs);
}

type Order = AuditedOperation['nodes'][number] & { readonly kept: LocalAuditEntry };

/** The last stop or start of each node, by node id. A start wins over a stop with the same timestamp. */
export function lastStopOrStartByNode(log: readonly LocalAuditEntry[]): Map<string, Order> {
  const orders = log.flatMap((kept) => kept.entry.operation?.nodes.map((order) => ({ ...order, kept })) ?? []);
  orders.sort((a, b) => a.atUnixMs - b.atUnixMs || Number(b.isStopped) - Number(a.isStopped));
  return new Map(orders.map((order) => [order.nodeId, order]));
}

/** The nodes that an operator has stopped and nobody has started since, by node id. */
export function operatorStopsIn(log: readonly LocalAuditEntry[]): Map<string, NodeStop> {
  const stops = [...lastStopOrStartByNode(log).values()].filter(({ isStopped }) => isStopped);
  return new Map(
    stops.map(({ nodeId, kept: { entry, sealed } }) => {
      const { who, why, startedAtUnixMs: atUnixMs } = entry;
      return [nodeId, { who, why, atUnixMs, ...(sealed && { signature: sealed.signature }) }];
    }),
  );
}

/**
 * The entries that belong on the hosts, oldest first: the last stop or start of each of these nodes, plus the newest
 * entries. Half of the space is reserved for signed entries, so that a host cannot push them out with entries of its
 * own.
 */
export function retainedAuditEntries(
  log: readonly LocalAuditEntry[],
  nodeIds: readonly string[],
  maxBytes = RETAINED_BYTES,
): LocalAuditEntry[] {
  const newestFirst = log.toSorted((a, b) => b.entry.startedAtUnixMs - a.entry.startedAtUnixMs);
  const retained = new Set<LocalAuditEntry>();
  let freeBytes = maxBytes;
  const take = (candidates: readonly LocalAuditEntry[], shareBytes: number) => {
    const leftBytes = Math.max(0, freeBytes - shareBytes);
    for (const kept of candidates) {
      if (kept.sealed === null || retained.has(kept)) continue;
      const bytes = Buffer.byteLength(kept.sealed.line) + 1;
      if (freeBytes - bytes < leftBytes) return;
      freeBytes -= bytes;
      retained.add(kept);
    }
  };
  const orders = lastStopOrStartByNode(log);
  const isSigned = ({ sealed }: LocalAuditEntry) => sealed?.signature === 'signed';
  take(
    nodeIds.flatMap((nodeId) => orders.get(nodeId)?.kept ?? []),
    maxBytes,
  );
  take(newestFirst.filter(isSigned), maxBytes / 2);
  take(newestFirst, maxBytes);
  return newestFirst.filter((kept) => retained.has(kept)).reverse();
}

/**
 * `lines`: a host's log, which may have been cut back. `found`: its entries that this console did not have. Returns the
 * id of the oldest of them, unless the log joins what is `known`. Stops and starts prove nothing, because they outlast
 * a cut.
 */
export function entryAfterGap(
  lines: readonly string[],
  { known, found }: { known: readonly LocalAuditEntry[]; found: readonly ClusterAuditEntry[] },
): string | undefined {
  const isOrdinary = ({ operation }: ClusterAuditEntry) => !operation?.nodes.length;
  const [oldest] = found.filter(isOrdinary).toSorted((a, b) => a.startedAtUnixMs - b.startedAtUnixMs);
  const earlier = known.filter(({ entry }) => entry.startedAtUnixMs <= (oldest?.startedAtUnixMs ?? 0));
  const onHost = new Set(lines);
  // A new CA signs a known entry again, which changes its line.
  const isOnHost = ({ entry, sealed }: LocalAuditEntry) =>
    onHost.has(sealed?.line ?? '') || entry.operationId === oldest?.operationId;
  const isJoined = earlier.some((kept) => isOrdinary(kept.entry) && isOnHost(kept));
  return earlier.length > 0 && !isJoined ? oldest?.operationId : undefined;
}

/** Whether `found` is `known` with the signature of a new CA. */
export function isVouchedCopy(found: LocalAuditEntry, known: LocalAuditEntry): boolean {
  const isNowSigned = known.sealed?.signature === 'unverified' && found.sealed?.signature === 'signed';
  return isNowSigned && JSON.stringify(found.entry) === JSON.stringify(known.entry);
}

/** Whether `found`, from a host, replaces what is known of its entry. Only a signed version replaces a signed one. */
export function supersedesAuditEntry(found: LocalAuditEntry, known: LocalAuditEntry): boolean {
  const isNewer = found.entry.version > known.entry.version;
  const isSigned = found.sealed?.signature === 'signed';
  if (known.receivedAtUnixMs === null || known.sealed?.signature === 'signed') return isSigned && isNewer;
  return isSigned || isNewer;
}
