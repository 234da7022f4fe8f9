/** Converts what the charts show beside their figures: the members of a cluster, and the marks. */
import type { ChartMark, MembershipPeriod } from '../../contract/monitoring/history.ts';
import type { FleetStore } from '../state/store/store.ts';

const MAX_SEARCHED_EVENTS = 20_000;

/** Releases up to 0.5.0 kept no memberships. Their timeline has the first and the last event of each node. */
export function membershipsInTimeline(store: FleetStore, clusterId: string): MembershipPeriod[] {
  const events = store.listEvents({ clusterId, limit: MAX_SEARCHED_EVENTS });
  return [...Map.groupBy(events, ({ nodeId }) => nodeId)].flatMap(([nodeId, own]) => {
    // A node's oldest event is its own start. Later events may have a peer as their subject.
    const { subject: name, hostId } = own.findLast((one) => one.hostId && /^node-\d+$/.test(one.subject)) ?? {};
    if (!nodeId || !name || !hostId) return [];
    const times = own.map(({ atUnixMs }) => atUnixMs);
    return {
      memberSlot: Number(name.slice('node-'.length)),
      nodeId,
      name,
      hostId,
      hostName: store.getHost(hostId)?.name ?? hostId,
      ...(events.length < MAX_SEARCHED_EVENTS && { joinedAtUnixMs: Math.min(...times) }),
      leftAtUnixMs: Math.max(...times),
    };
  });
}

/** Releases up to 0.5.0 also stored a mark for each operation, under its id. Those marks now come from the audit log. */
export function withoutLoggedMarks(
  marks: readonly (ChartMark & { readonly key: string })[],
  operations: readonly { readonly operationId: string }[],
): ChartMark[] {
  const logged = new Set(operations.map(({ operationId }) => operationId));
  return marks.flatMap(({ key, ...mark }) => (logged.has(key) ? [] : mark));
}
