/**
 * Remembers nodes on a host that was forgotten because it seemed to be gone for good. If the host returns, they are
 * known again and can be removed. Otherwise nothing would ever stop them, and they use its ports.
 */
import * as z from 'zod';
import { homeOfOrphanedNode } from '../../migrations/orphaned-node.ts';
import {
  type StoredHost,
  type StoredMember,
  storedClusterSchema,
  storedHostSchema,
  storedMemberSchema,
} from '../../state/store/records.ts';
import type { FleetStore } from '../../state/store/store.ts';

const LEFT = 'leftNode';
const MAX_ON_ONE_HOST = 100;

const leftSchema = z.object({
  place: storedHostSchema.shape.place.unwrap(),
  /** Path of the login's home. */
  home: z.string().optional(),
  cluster: storedClusterSchema,
  member: storedMemberSchema,
});

/**
 * Called before the host and its members are deleted from the store. A host that was never reached could not be
 * recognised again.
 */
export function rememberOrphanedNodes(
  store: FleetStore,
  { place, facts }: StoredHost,
  members: readonly StoredMember[],
): void {
  if (place === null) return;
  for (const member of members) {
    const cluster = store.getCluster(member.clusterId);
    if (cluster !== null) store.putDocument(LEFT, member.nodeId, { place, home: facts?.home, cluster, member });
  }
}

/**
 * Adds the host's previous nodes again, as members that their clusters have removed. Returns clusters that were
 * destroyed meanwhile. They are added again with these nodes, to be destroyed on this host as well.
 */
export function restoreOrphanedNodes(store: FleetStore, host: StoredHost): string[] {
  const search = { kind: LEFT, schema: leftSchema, limit: MAX_ON_ONE_HOST };
  return store
    .findDocuments(search, (left) => isSameHome(left, host))
    .flatMap(({ cluster, member }) => {
      const isDestroyed = store.getCluster(cluster.clusterId) === null;
      store.transaction(() => {
        if (isDestroyed) store.putCluster({ ...cluster, name: freeName(store, cluster), lifecycle: 'destroying' });
        store.putMember({ ...member, hostId: host.hostId, isLeaving: !isDestroyed });
        store.removeDocument(LEFT, member.nodeId);
      });
      return isDestroyed ? [cluster.clusterId] : [];
    });
}

/** Forgets the nodes in homes inside a folder that was deleted. A new home at the same path is not their host. */
export function forgetOrphanedNodesIn(store: FleetStore, folder: string): void {
  const search = { kind: LEFT, schema: leftSchema, limit: Number.POSITIVE_INFINITY };
  const isInside = (left: z.infer<typeof leftSchema>) =>
    homeOfOrphanedNode(left, folder)?.startsWith(`${folder}/`) === true;
  for (const { member } of store.findDocuments(search, isInside)) store.removeDocument(LEFT, member.nodeId);
}

/** A new cluster may have the same name by now. */
function freeName(store: FleetStore, { name, clusterId }: { name: string; clusterId: string }): string {
  return store.listClusters().some((other) => other.name === name) ? clusterId : name;
}

/**
 * Matches the home folder by machine id and inode, because a reboot may change device numbers. Falls back on the path,
 * because the inode also changes on an overlay file system or on a disk restored from a copy.
 */
function isSameHome(left: z.infer<typeof leftSchema>, { place, facts }: StoredHost): boolean {
  if (place === null || place.machineId === null || place.machineId !== left.place.machineId) return false;
  return place.homeInode === left.place.homeInode || (left.home !== undefined && left.home === facts?.home);
}
