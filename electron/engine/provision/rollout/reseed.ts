/**
 * The phases that begin a cluster's next generation: the same nodes start again from one snapshot, the seed, and their
 * data is set aside. Restoring in place, going back and recovering are lists of them.
 *
 * `beginGeneration` is the one step that decides. Before it, no data is touched, and an apply starts the nodes as they
 * were. After it, the new generation is the wanted state, and an apply does what is left, also on a host that was away.
 */
import { nextGeneration } from '../../../../cluster-node/contract/generation.ts';
import { listed } from '../../../../cluster-node/contract/wording.ts';
import { isServing } from '../../status/cluster-status.ts';
import { asFounder, type Beginning, generationOf, type StoredCluster } from '../../store/records.ts';
import { allHosts } from './all-hosts.ts';
import * as phase from './phases.ts';
import { type Rollout, type RolloutPhase, runPhases, WHOLE } from './rollout.ts';

export interface NextGeneration extends Pick<Beginning, 'kind' | 'seed' | 'revision'> {
  /** The nodes that begin it. The other members become former members. Missing: all members. */
  readonly nodeIds?: readonly string[];
}

/** Asked when the phase's turn comes, so that earlier phases may have made the seed. */
type Next = (rollout: Rollout) => NextGeneration;

/** The path on this computer at which the seed of the next generation must be. */
export function nextSeedPath({ parts, cluster }: Pick<Rollout, 'parts' | 'cluster'>): string {
  return parts.seeds.pathOf(cluster.clusterId, generationOf(cluster) + 1);
}

/** Makes the following looks and plans aim at the next generation. Stores nothing. */
export const aimAtGeneration = (next: Next): RolloutPhase => ({
  title: 'Plan for the next generation',
  run: (rollout) => aim(rollout, next(rollout)),
});

/** Uploads what is large, and changes nothing that a running node uses. */
export const uploadFiles: RolloutPhase = {
  title: 'Upload the programs and the seed',
  run: ({ hosts }) => allHosts(hosts, (one) => one.upload()),
};

export const stopNodes: RolloutPhase = {
  title: 'Stop the nodes',
  async run(rollout) {
    setLifecycle(rollout, 'provisioning');
    await allHosts(rollout.hosts, (one) => one.stop());
  },
};

export const beginGeneration = (next: Next): RolloutPhase => ({
  title: 'Store and record the next generation',
  async run(rollout) {
    const { parts, claim, run } = rollout;
    const { store } = parts;
    const { cluster, members } = await aim(rollout, next(rollout));
    await run.step({ ...WHOLE, step: 'Begin the generation' }, async () => {
      store.transaction(() => {
        for (const member of store.listMembers(cluster.clusterId))
          store.putMember({ ...member, isLeaving: true, former: { hasStoodDown: false } });
        for (const member of members) store.putMember(member);
        store.putCluster({ ...cluster, lifecycle: 'provisioning' });
      });
      await claim.recordProgress();
      return { state: 'succeeded', detail: `number ${generationOf(cluster)}` };
    });
  },
});

export const noteServing: RolloutPhase = {
  title: 'Note that the generation serves',
  run: ({ parts, cluster, away }) => parts.seeds.planted(cluster.clusterId, { isEverywhere: away.length === 0 }),
};

/** Follows `beginGeneration`. */
export const startGeneration: readonly RolloutPhase[] = [
  { title: 'Plan again', run: ({ hosts }) => allHosts(hosts, (one) => one.lookAgain()) },
  phase.issueCertificates,
  phase.installFiles,
  phase.startNodes,
  phase.verifyHosts,
  phase.awaitQuorum,
  noteServing,
  phase.testWrite,
];

/**
 * Runs a list that has `beginGeneration` in it. After a failure before that phase, starts the nodes again on the data
 * that they have. Throws the errors of the phases.
 */
export async function runReseed(rollout: Rollout, phases: readonly RolloutPhase[]): Promise<void> {
  const { store, seeds } = rollout.parts;
  const before = store.cluster(rollout.cluster.clusterId);
  try {
    await runPhases(rollout, phases);
    setLifecycle(rollout, 'provisioned');
  } catch (error) {
    const now = store.cluster(before.clusterId);
    if (generationOf(now) > generationOf(before)) setLifecycle(rollout, 'incomplete');
    else {
      await seeds.discard(before.clusterId, generationOf(before) + 1);
      if (now.lifecycle !== before.lifecycle)
        setLifecycle(rollout, (await startAsBefore(rollout)) ? before.lifecycle : 'incomplete');
    }
    throw error;
  }
}

/** What is left for hosts that did not answer, after a space. Empty if all did. Recommends the apply. */
export function sayHostsAway({ parts, away, run, cluster }: Rollout): string {
  if (away.length === 0 || isServing(parts.nodes.status(cluster.clusterId)) === false) return '';
  run.recommend([{ kind: 'applyPlan', cluster: cluster.name }]);
  const hosts = listed(away.map(({ wish }) => wish.host.name));
  return ` ${hosts} did not answer. The other nodes refuse the old data there: apply the plan when ${away.length === 1 ? 'it is' : 'they are'} back.`;
}

async function startAsBefore({ hosts, run }: Rollout): Promise<boolean> {
  if (run.signal.aborted) return false;
  const ends = await Promise.allSettled(hosts.map((one) => one.undoStop()));
  return ends.every(({ status }) => status === 'fulfilled');
}

function setLifecycle({ parts: { store }, cluster }: Rollout, lifecycle: StoredCluster['lifecycle']): void {
  store.putCluster({ ...store.cluster(cluster.clusterId), lifecycle });
}

/** The members of the next generation are its founders, at their present addresses. */
async function aim(rollout: Rollout, { nodeIds, ...next }: NextGeneration) {
  const { store, planning, clock } = rollout.parts;
  const { unmanaged: _, ...before } = store.cluster(rollout.cluster.clusterId);
  const all = [...store.listMembers(before.clusterId), ...store.listLeaving(before.clusterId)];
  const generation = nextGeneration(before, all, clock());
  const membersBefore = store.listMembers(before.clusterId).length;
  const beginning = { ...next, membersBefore, generation: generation.number, beganAtUnixMs: clock(), hasServed: false };
  const cluster = planning.withVersions({
    ...before,
    founders: [],
    generation,
    beginnings: [...(before.beginnings ?? []), beginning],
  });
  const members = all
    .filter(({ nodeId, isLeaving }) => nodeIds?.includes(nodeId) ?? !isLeaving)
    .toSorted((one, other) => one.memberSlot - other.memberSlot)
    .map((member) => ({ ...member, ...asFounder, former: undefined }));
  const wishes = await planning.wishes(cluster, members);
  const aimed = (some: Rollout['hosts']) =>
    some.filter((one) => {
      const wish = wishes.find(({ member }) => member.nodeId === one.wish.member.nodeId);
      if (wish) one.aimAt({ ...wish, moved: [] });
      return wish !== undefined;
    });
  rollout.hosts = aimed(rollout.hosts);
  rollout.away = aimed(rollout.away);
  return { cluster, members };
}
