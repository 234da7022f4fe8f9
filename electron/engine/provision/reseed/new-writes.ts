/** Keeps a continued restore or recovery from losing what its generation has acknowledged meanwhile. */
import { generationIdOf } from '../../../../cluster-node/contract/generation.ts';
import type { DiskSurvey } from '../../../../cluster-node/contract/salvage.ts';
import { refusedBy } from '../../changes/admission.ts';
import { advice, objections } from '../../status/advice.ts';
import type { HostApply } from '../apply/host-apply.ts';
import { namesOf } from '../rollout/hosts-away.ts';
import { onAllHosts, type Rollout } from '../rollout/rollout.ts';
import { isMajority } from '../rollout/some-hosts.ts';
import { reachNode, surveyFolder } from '../salvage/read-folder.ts';

/** A write is on the disks of a majority before it is acknowledged, in a slot after the seed's. */
export function showsWrites({ chosenUpTo, accepted, damaged }: DiskSurvey, seedSlot: number): boolean {
  return chosenUpTo > seedSlot || accepted.length + damaged.length > 0;
}

/** Emptied hosts would get the seed again. A majority of them would serve it without the nodes that have more. */
export const refuseSeedingAgain = onAllHosts('none', {
  title: 'Refuse to start a majority without the new writes',
  async run(rollout) {
    const { cluster, hosts, away } = rollout;
    const emptied = hosts.filter(({ looked }) => !looked.holds.data && !looked.holds.config);
    if (!isMajority(emptied.length, hosts.length + away.length)) return;
    if (
      !(await hasWrites(
        rollout,
        hosts.filter(({ looked }) => looked.holds.data),
      ))
    )
      return;
    const text = `Nothing is left of ${namesOf(emptied)}. Continuing would lose the writes that the new data has taken. If a disk is not mounted, mount it. Otherwise recover the cluster.`;
    throw refusedBy(objections([advice(text, { kind: 'recoverCluster', cluster: cluster.name })], []));
  },
});

async function hasWrites({ parts, cluster, run: { signal }, log }: Rollout, others: readonly HostApply[]) {
  const { seed, hasServed } = cluster.beginnings?.at(-1) ?? {};
  if (hasServed || seed === undefined) return true;
  for (const { wish } of others) {
    const on = await reachNode(parts, wish, signal);
    const survey = await surveyFolder(parts, { on, path: on.dataDir }, { signal, log });
    if (survey.generationId === generationIdOf(cluster) && showsWrites(survey, seed.slot)) return true;
  }
  return false;
}
