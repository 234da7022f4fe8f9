/**
 * The highest revision that a cluster's clients can have seen, as far as anything tells. The bump covers what is missed
 * here: the writes until the nodes stop, or those in a log since its last snapshot.
 */
import type { StoredMember } from '../../state/store/records.ts';
import { reachNode } from '../data-folders/read-folder.ts';
import { snapshotRevisions } from '../data-folders/salvage-scripts.ts';
import type { Rollout } from '../install/cluster/rollout.ts';
import { answeringNodes } from './present-data.ts';

interface Found {
  readonly revision: number;
  /** Where it is known from. */
  readonly from: string;
}

/** A damaged header may say anything. */
const MOST_BELIEVED = 2 ** 51;

/** Asks the running nodes, and the disks of the others. */
export async function highestRevision(rollout: Rollout): Promise<Found> {
  const { parts, cluster } = rollout;
  const answering = await answeringNodes(parts, cluster);
  const silent = parts.store
    .listMembers(cluster.clusterId)
    .filter(({ nodeId }) => !answering.some(({ way }) => way.member.nodeId === nodeId));
  const disks = await Promise.all(silent.map((member) => onDisk(rollout, member).catch(() => [])));
  const observed = parts.nodes.status(cluster.clusterId).members.map((one) => one.observation?.sample?.revision ?? 0);
  const first = cluster.beginnings?.at(-1)?.revision ?? parts.seeds.of(cluster)?.revisionBump ?? 0;
  const all = [
    ...answering.map(({ way, revision }) => ({ revision, from: `reported by ${way.member.name}` })),
    ...disks.flat(),
    { revision: Math.max(first, ...observed), from: 'as far as this console knows' },
  ];
  return all.reduce((highest, one) => (one.revision > highest.revision ? one : highest));
}

async function onDisk({ parts, cluster, run }: Rollout, member: StoredMember): Promise<Found[]> {
  const { signal } = run;
  const { login, dataDir } = await reachNode(parts, { cluster, member }, signal);
  const revisions = await parts.port.read(snapshotRevisions, dataDir, { login, signal });
  return revisions
    .filter((revision) => revision <= MOST_BELIEVED)
    .map((revision) => ({ revision, from: `in a snapshot of ${member.name}` }));
}
