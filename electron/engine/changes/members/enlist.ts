/** The first change when a node is added: it is stored, and the cluster is locked. */
import { posix } from 'node:path';
import { dataDirOn } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import { loginFor } from '../../hosts/port/host-port.ts';
import type { StoredMember } from '../../state/store/records.ts';
import type { ClusterWork } from '../install/cluster/rollout.ts';
import { removeEmptyFolders } from './move-scripts.ts';
import { putMember } from './work.ts';

/** Stores the node first, so that its host is locked too. Throws FailureError; then the node is stored as before. */
export async function enlist(work: ClusterWork, member: StoredMember): Promise<void> {
  const { store } = work.parts;
  const before = store.getMember(member.nodeId);
  putMember(work, member);
  try {
    await work.claim.takeWith(member);
  } catch (error) {
    if (before === null) store.removeMember(member.nodeId);
    else store.putMember(before);
    throw error;
  }
  if (before?.dataFolder && before.dataFolder !== member.dataFolder) await tidy(work, member, before.dataFolder);
}

/** Removes the empty folders that an earlier attempt made in another data folder, if that disk allows it. */
async function tidy({ parts, cluster, run, log }: ClusterWork, member: StoredMember, folder: string): Promise<void> {
  const { signal } = run;
  const data = dataDirOn(folder, member.nodeId);
  const paths = [data, posix.dirname(data), posix.dirname(posix.dirname(data))];
  await parts.port
    .run(removeEmptyFolders, paths, { login: loginFor(cluster, member), signal, log, what: `clean up ${folder}` })
    .catch(() => signal.throwIfAborted());
}
