/** Who plays which part in a trial. The parts are given anew each time, so that a changed cluster can be used again. Pure. */
import type { FleetSnapshot } from '../../../electron/contract/fleet.ts';

export interface Part {
  readonly node: string;
  readonly host: string;
}

export interface Cast {
  readonly first: Part;
  readonly second: Part;
  readonly third: Part;
  /** The host without a node. */
  readonly spare: string;
  /** In milliseconds; it differs from the cluster's. */
  readonly otherHeartbeat: number;
}

/** An idle node costs less with fewer heartbeats. */
export const HEARTBEAT_MS = 200;

function partsOf({ clusters: [cluster], hosts }: FleetSnapshot) {
  const nodeOn = (host: string) => cluster?.nodes.find(({ hostId }) => hostId === host);
  const sorted = hosts.toSorted((one, other) => one.name.localeCompare(other.name));
  const parts = sorted.flatMap(({ hostId, name: host }) => {
    const node = nodeOn(hostId);
    return node === undefined ? [] : [{ node: node.name, host, isMoved: node.dataFolder !== undefined }];
  });
  return { parts, spare: sorted.find(({ hostId }) => nodeOn(hostId) === undefined)?.name };
}

export function castOf(fleet: FleetSnapshot): Cast {
  const { parts, spare } = partsOf(fleet);
  const [first, second, third] = parts;
  if (!first || !second || !third || !spare) throw new Error('a trial needs three nodes and a spare host');
  const otherHeartbeat = fleet.clusters[0]?.heartbeatMs === HEARTBEAT_MS ? HEARTBEAT_MS - 20 : HEARTBEAT_MS;
  return { first, second, third, spare, otherHeartbeat };
}

/** The command that brings a cluster back to three nodes in their standard folders, if one is needed. */
export function undoing(fleet: FleetSnapshot): string | null {
  const { parts, spare } = partsOf(fleet);
  const moved = parts.find(({ isMoved }) => isMoved);
  if (parts.length === 2) return `cluster add-node orders ${spare} --yes --accept-outage`;
  if (parts.length === 4) return `cluster remove-node orders ${parts[3]?.node} --yes --accept-outage`;
  return moved === undefined ? null : `cluster move-node orders ${moved.node} --yes --accept-outage`;
}
