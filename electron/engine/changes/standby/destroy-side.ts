/** Adds to the destruction of a cluster what its pair needs: a standby's certificate and service, and a former source's writes. */
import { type ClusterStatus, isServing } from '../../monitoring/status/cluster-status.ts';
import { replacementOf } from '../../monitoring/status/pair-status.ts';
import { type Advice, advice, adviceText, remediesOf } from '../../state/failures/pure/advice.ts';
import { pairRoleOf, sourceOf } from '../../state/store/pure/pairs.ts';
import { type DestructionFacts, destroyClusterChange } from '../install/cluster/removal.ts';
import type { ProvisioningDeps } from '../install/cluster/rollout.ts';
import type { Change } from '../runner/change.ts';
import { awaitHostReports } from '../runner/follow.ts';
import { describeServiceGap } from './copy-service.ts';
import { lackedWritesWarnings } from './lacked-writes.ts';
import { planLoginRevocation } from './revoke-login.ts';
import { findServiceGap, type ServiceGap } from './service-gap.ts';

/** Writes that nobody has counted are a loss too, unless the hosts that have them are lost anyway. */
function lossesOf(status: ClusterStatus): Advice[] {
  const { cluster, successor, members, hosts } = status;
  if (successor === undefined || successor.state === 'destroyed') return [];
  const mayDelete = cluster.lifecycle !== 'destroying' && members.some(({ hostId }) => !hosts.get(hostId)?.failure);
  return successor.found?.lackedWrites || mayDelete ? lackedWritesWarnings(status, successor.name) : [];
}

/** A standby is brought up to date from its source. Without that, a promotion would undo the missed changes unnoticed. */
function outdatedStandbyRefusals(gaps: readonly (ServiceGap | null)[]): Advice[] {
  return gaps.flatMap((gap) => {
    if (gap === null || gap.obstacle !== null || (gap.parts.length === 0 && !gap.lacksRevocations)) return [];
    const [standby, source] = [gap.standby.cluster.name, gap.source.cluster.name];
    const text = `The standby ${standby} lacks changes to the ${describeServiceGap(gap)} that only ${source} has. Apply the plan of ${standby} first, or destroy it.`;
    return [advice(text, { kind: 'applyPlan', cluster: standby }, { kind: 'destroyCluster', cluster: standby })];
  });
}

interface Facts extends DestructionFacts {
  readonly gaps: readonly (ServiceGap | null)[];
}

export const destroySideChange: Change<{ readonly clusterId: string }, Facts, ProvisioningDeps> = {
  name: destroyClusterChange.name,
  offers: destroyClusterChange.offers,
  async observe(deps, order) {
    const { store, nodes } = deps;
    const cluster = store.cluster(order.clusterId);
    const successor = pairRoleOf(cluster) === 'frozen' && store.getCluster(replacementOf(cluster)?.clusterId ?? '');
    // Only the successor knows whether it has all writes.
    if (successor) await awaitHostReports(nodes, successor, (now) => isServing(now) !== null);
    const standbys = store.listClusters().filter((one) => sourceOf(one)?.clusterId === cluster.clusterId);
    const kept = standbys.filter(({ lifecycle }) => lifecycle !== 'destroying');
    const gaps = await Promise.all(kept.map(({ clusterId }) => findServiceGap(deps, clusterId)));
    return { ...(await destroyClusterChange.observe(deps, order)), gaps };
  },
  plan(order, facts) {
    const plan = destroyClusterChange.plan(order, facts);
    const { status, before } = facts;
    const revocation = planLoginRevocation(before, { isDestroyed: true });
    // A host that does not respond stops the destruction, and keeps its copy of the certificate.
    const at = plan.steps.findIndex(({ effect }) => effect === 'touchesData');
    return {
      ...plan,
      refusals: [...(plan.refusals ?? []), ...outdatedStandbyRefusals(facts.gaps)],
      warnings: [...(plan.warnings ?? []), ...lossesOf(status)],
      steps: plan.steps.toSpliced(at, 0, ...revocation.steps),
      async outcome(work) {
        const outcome = await plan.outcome(work);
        if (typeof outcome !== 'string' || revocation.outcome.length === 0) return outcome;
        work.run.recommend(remediesOf(revocation.outcome).remedies);
        return [outcome, ...revocation.outcome.map(adviceText)].join(' ');
      },
    };
  },
};
