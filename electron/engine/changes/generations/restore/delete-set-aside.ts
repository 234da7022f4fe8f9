/** Deletes the data of earlier generations at the members whose hosts answer. */
import { formatBytes, formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import type { OldGenerationData } from '../../../../contract/changes/restore.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import { advice, asNextStep } from '../../../state/failures/pure/advice.ts';
import type { StoredCluster, StoredMember } from '../../../state/store/records.ts';
import { mapHostsInParallel } from '../../install/cluster/all-hosts.ts';
import type { ClusterStep, ProvisioningDeps } from '../../install/cluster/rollout.ts';
import type { Change } from '../../runner/change.ts';
import { unfinishedAbandonError } from './facts.ts';
import { deleteMemberOldGenerations, findOldGenerationData } from './set-aside-data.ts';

interface Order {
  readonly clusterId: string;
  /** The generations that the operator saw. Default: all. */
  readonly generations?: readonly number[] | undefined;
}

interface Facts extends OldGenerationData {
  readonly cluster: StoredCluster;
  readonly members: readonly StoredMember[];
  readonly blocking?: FailureError | null;
}

export const deleteOldGenerationsChange: Change<Order, Facts, ProvisioningDeps> = {
  name: 'deleteSetAside',
  planLater: {
    outline(deps, { clusterId }) {
      const cluster = deps.store.cluster(clusterId);
      return { ...headOf(cluster), refusals: [unfinishedAbandonError(deps, cluster, []) ?? []].flat(), steps: [] };
    },
  },
  async observe(deps, { clusterId }) {
    const cluster = deps.store.cluster(clusterId);
    const [members, blocking] = [deps.store.listMembers(clusterId), unfinishedAbandonError(deps, cluster, [])];
    return { ...(await findOldGenerationData(deps, cluster)), cluster, members, blocking };
  },
  plan(order, facts) {
    const { cluster, generations } = facts;
    const copies = generations.flatMap((one) => one.copies.filter(({ isFormer }) => !isFormer));
    if (copies.length === 0)
      return {
        ...headOf(cluster),
        steps: [],
        outcome: () => `No member of ${cluster.name} has data set aside.${describeLeft(facts)}`,
      };
    const unseen = generations
      .map(({ generation }) => generation)
      .filter((one) => order.generations?.includes(one) === false);
    const members = facts.members.filter(({ name }) => copies.some(({ node }) => node === name));
    const deletion: ClusterStep = {
      id: 'deleteSetAside',
      title: 'Delete the data that was set aside',
      effect: 'touchesData',
      says: copies.map(({ host, path, bytes }) => `${host}: delete ${path} (${formatBytes(bytes)})`),
      run: (work) => mapHostsInParallel(members, (member) => deleteMemberOldGenerations(work, member)),
    };
    const bytes = copies.reduce((sum, copy) => sum + copy.bytes, 0);
    return {
      ...headOf(cluster),
      refusals: facts.blocking ? [facts.blocking] : unseen.length === 0 ? [] : [notShown(cluster, unseen)],
      steps: [deletion],
      outcome: () =>
        `The data that was set aside in ${cluster.name} was deleted: ${formatBytes(bytes)}.${describeLeft(facts)}`,
    };
  },
};

function headOf(cluster: StoredCluster) {
  const { name } = cluster;
  const text = `This deletes the data that was set aside in ${name}.`;
  const title = `Delete the data that was set aside in ${name}`;
  const risks = [{ kind: 'deletion', subject: name, text }] as const;
  return { kind: 'setAsideDelete', title, cluster, risks, touches: { changes: [] }, lock: 'majority' } as const;
}

function notShown({ name }: StoredCluster, unseen: readonly number[]): FailureError {
  return new FailureError({
    kind: 'consentOutdated',
    message: `Generation ${formatList(unseen)} of ${name} is set aside too, and was not shown. Nothing was deleted.`,
    ...asNextStep(advice('Check the list again.', { kind: 'showSetAside', cluster: name })),
  });
}

function describeLeft({ generations, unknownOn }: OldGenerationData): string {
  const former = new Set(
    generations.flatMap((one) => one.copies.flatMap(({ isFormer, node }) => (isFormer ? node : []))),
  );
  return [
    unknownOn.length === 0 ? '' : ` ${formatList(unknownOn)} did not respond, and may still have data set aside.`,
    former.size === 0 ? '' : ` Former members keep their data until they are removed: ${formatList([...former])}.`,
  ].join('');
}
