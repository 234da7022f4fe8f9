/** Remembers which nodes and hosts a cluster had when, so that their history outlasts them. */
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import type { NodeRecording } from '../../../contract/incidents/causes.ts';
import { type MembershipPeriod, membershipPeriodSchema } from '../../../contract/monitoring/history.ts';
import type { ClusterPeriod } from '../../../contract/incidents/incidents.ts';
import type { HostContext } from '../../hosts/registry/context.ts';
import { membershipsInTimeline } from '../../migrations/charts.ts';
import { HISTORY_RETENTION_SECONDS } from './store/tiers.ts';

/** A document for each cluster. */
const MEMBERSHIPS = 'memberships';
const storedSchema = z.array(membershipPeriodSchema);
/** A flight record that begins more than this long after its node joined is not the node's first record, which was lost. */
const MAX_INSTALL_MS = 10 * 60_000;

type Deps = Pick<HostContext, 'store' | 'clock'>;
type Placed = Pick<MembershipPeriod, 'nodeId' | 'hostId'>;

const isSame = (a: Placed, b: Placed) => a.nodeId === b.nodeId && a.hostId === b.hostId;

/** Present and former members, by member slot. A change that has not been saved yet is dated now. */
export function membershipsOf(deps: Deps, clusterId: string): MembershipPeriod[] {
  const { store, clock } = deps;
  const known = store.getDocument(MEMBERSHIPS, clusterId, storedSchema) ?? membershipsInTimeline(store, clusterId);
  const isFirstGeneration = store.getCluster(clusterId)?.generation === undefined;
  const present = store.listMembers(clusterId).map(({ memberSlot, nodeId, name, hostId, joined }): MembershipPeriod => {
    const member = { memberSlot, nodeId, name, hostId, hostName: store.getHost(hostId)?.name ?? hostId };
    const { joinedAtUnixMs } = known.find((one) => isSame(one, member)) ?? { joinedAtUnixMs: clock() };
    const isFounder = isFirstGeneration && joined === null;
    return isFounder || joinedAtUnixMs === undefined ? member : { ...member, joinedAtUnixMs };
  });
  const former = known
    .filter((one) => !present.some((member) => isSame(one, member)))
    .map((one) => ({ ...one, leftAtUnixMs: one.leftAtUnixMs ?? clock() }))
    .filter(({ leftAtUnixMs }) => clock() - leftAtUnixMs < HISTORY_RETENTION_SECONDS * 1000);
  return [...former, ...present].sort((a, b) => a.memberSlot - b.memberSlot);
}

/** Call it after each change of the fleet. */
export function saveMemberships(deps: Deps): void {
  for (const { clusterId } of deps.store.listClusters()) save(deps, clusterId, membershipsOf(deps, clusterId));
}

/**
 * Corrects join times from the flight records. A node is stored before it is installed, or long after another console
 * added it.
 */
export function correctJoinTimes(
  deps: Deps,
  clusterId: string,
  records: readonly (Placed &
    Pick<NodeRecording, 'events'> & { readonly samples: readonly { readonly atUnixMs: number }[] })[],
): void {
  const memberships = membershipsOf(deps, clusterId).map((one) => {
    const { samples: [sample] = [], events: [event] = [] } = records.find((record) => isSame(record, one)) ?? {};
    if (sample === undefined || one.joinedAtUnixMs === undefined) return one;
    const delayMs = sample.atUnixMs - one.joinedAtUnixMs;
    const isFirstRun = event?.kind === 'runBegan' && !event.lastRun && delayMs < MAX_INSTALL_MS;
    const joinedAtUnixMs = Math.min(sample.atUnixMs, isFirstRun ? event.atUnixMs : one.joinedAtUnixMs);
    return { ...one, joinedAtUnixMs };
  });
  if (deps.store.getCluster(clusterId) !== null) save(deps, clusterId, memberships);
}

function save({ store }: Deps, clusterId: string, memberships: MembershipPeriod[]): void {
  if (!isDeepStrictEqual(memberships, store.getDocument(MEMBERSHIPS, clusterId, storedSchema)))
    store.putDocument(MEMBERSHIPS, clusterId, memberships);
}

/** The flight records of a period's members. Omits nodes that joined after it; nodes that have left are unreadable. */
export function flightRecordsOfPeriod(
  deps: Deps,
  period: ClusterPeriod,
  records: readonly NodeRecording[],
): NodeRecording[] {
  const running = deps.store.listRunningOperations();
  return membershipsOf(deps, period.clusterId).flatMap((member) => {
    const { joinedAtUnixMs = 0, leftAtUnixMs = 0 } = member;
    const record = records.find((one) => isSame(one, member));
    if (record) {
      const hasRun =
        joinedAtUnixMs <= period.fromUnixMs || (record.samples[0]?.atUnixMs ?? Infinity) <= period.toUnixMs;
      // Keep an unreadable record, because its node may have joined earlier than this console knows, unless it is being
      // installed now.
      const isInstalling = running.some(
        (one) => one.clusterId === period.clusterId && one.startedAtUnixMs <= joinedAtUnixMs,
      );
      if (!hasRun && (record.problem === null || isInstalling)) return [];
      return joinedAtUnixMs > period.fromUnixMs && joinedAtUnixMs <= period.toUnixMs
        ? { ...record, joinedAtUnixMs }
        : record;
    }
    const wasMember = joinedAtUnixMs <= period.toUnixMs && leftAtUnixMs > period.fromUnixMs;
    if (!wasMember || records.some(({ memberSlot }) => memberSlot === member.memberSlot)) return [];
    const problem = 'The node has since been removed from the cluster.';
    return { ...member, samples: [], events: [], readAtUnixMs: deps.clock(), lastRun: null, problem, isRemoved: true };
  });
}
