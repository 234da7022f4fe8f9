/** A stored cluster of three nodes, for tests of plans that bring nodes files. */
import { observedExample } from '../../../monitoring/status/observed-under-test.ts';
import { foundingMemberFields, type StoredCluster, type StoredHost } from '../../../state/store/records.ts';
import type { NodeOnHost } from './node-files.ts';

const observed = observedExample({ voters: 3 });

export const cluster = observed.cluster as StoredCluster;

export const nodes: readonly NodeOnHost[] = observed.members.map((member) => ({
  member: { ...member, ...foundingMemberFields, clusterId: cluster.clusterId, dataFolder: null },
  host: { hostId: member.hostId, name: `host-${member.memberSlot}` } as StoredHost,
}));
