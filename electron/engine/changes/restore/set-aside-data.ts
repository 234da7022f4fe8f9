/** Finds and deletes the data of earlier generations in the nodes' data folders. All that former members have is such data. */
import { SET_ASIDE_PREFIX, setAsideIn } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import type { SetAside } from '../../../contract/restore.ts';
import type { StoredCluster, StoredMember } from '../../state/store/records.ts';
import { reachNode } from '../data-folders/read-folder.ts';
import type { ClusterWork } from '../install/cluster/rollout.ts';
import type { ClusterContext } from '../install/host/context.ts';
import { stepName } from '../install/host/host-apply.ts';
import { candidatesOf } from '../recover/remains.ts';
import { listSetAside, removeSetAside } from './set-aside-scripts.ts';

/** The host of a former member is often gone for good. */
const FORMER_WITHIN_MS = 8000;

export async function findSetAside(parts: ClusterContext, cluster: StoredCluster): Promise<SetAside> {
  const { beginnings = [] } = cluster;
  if (cluster.generation === undefined) return { generations: [], unknownOn: [] };
  const members = candidatesOf(parts, cluster).filter(({ former }) => !former?.isRival);
  const answers = await Promise.allSettled(members.map((member) => copiesOf(parts, cluster, member)));
  const copies = answers.flatMap((one) => (one.status === 'fulfilled' ? one.value : []));
  const beginningOf = (wanted: number) => beginnings.find(({ generation }) => generation === wanted);
  const generations = [...Map.groupBy(copies, ({ generation }) => generation)].map(([generation, found]) => ({
    generation,
    untilUnixMs: beginningOf(generation + 1)?.beganAtUnixMs ?? null,
    hasServed: beginningOf(generation)?.hasServed ?? true,
    copies: found.map(({ copy }) => copy),
  }));
  return {
    generations: generations.toSorted((one, other) => other.generation - one.generation),
    unknownOn: members
      .filter((_, at) => answers[at]?.status === 'rejected')
      .map(({ hostId }) => parts.hosts.get(hostId).name),
  };
}

async function copiesOf(parts: ClusterContext, cluster: StoredCluster, member: StoredMember) {
  const signal = new AbortController().signal;
  const isFormer = member.former !== undefined;
  const on = await reachNode(parts, { cluster, member }, isFormer ? AbortSignal.timeout(FORMER_WITHIN_MS) : signal);
  const { host, dataDir, place, login } = on;
  const config = isFormer ? place.node(member.nodeId).config : null;
  const found = await parts.port.read(listSetAside, { dataDir, config }, { login, signal });
  return found.map(({ generation, isOwn, bytes }) => {
    const copy = { node: member.name, host: host.name, path: isOwn ? dataDir : setAsideIn(dataDir, generation), bytes };
    return { generation, copy: { ...copy, ...(isFormer && { isFormer }) } };
  });
}

/** Deletes all that this member has set aside. */
export async function deleteCopies(
  { parts, cluster, claim, run, log }: ClusterWork,
  member: StoredMember,
): Promise<void> {
  const { host, place, dataDir, login } = await reachNode(parts, { cluster, member }, run.signal);
  await run.step(stepName(host, 'Delete the data that was set aside'), async () => {
    const call = { login, signal: run.signal, log, what: `delete ${dataDir}/${SET_ASIDE_PREFIX}*` };
    await parts.port.run(removeSetAside, { place: place.name, dataDir, fence: claim.fence(place) }, call);
    return { state: 'succeeded', detail: `in ${dataDir}` };
  });
}
