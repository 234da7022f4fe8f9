/** Adds to the destruction of a cluster what its freeze needs: a standby's certificate and a former source's writes. */
import { type ClusterStatus, isServing } from '../../monitoring/status/cluster-status.ts';
import { replacementOf } from '../../monitoring/status/pair-status.ts';
import { type Advice, adviceText, remediesOf } from '../../state/failures/pure/advice.ts';
import { pairRoleOf } from '../../state/store/pure/pairs.ts';
import { destroyClusterChange } from '../install/cluster/removal.ts';
import { awaitHostReports } from '../runner/follow.ts';
import { lackedWritesWarnings } from './lacked-writes.ts';
import { planLoginRevocation } from './revoke-login.ts';

/** Writes that nobody has counted are a loss too, unless the hosts that have them are lost anyway. */
function lossesOf(status: ClusterStatus): Advice[] {
  const { cluster, successor, members, hosts } = status;
  if (successor === undefined || successor.state === 'destroyed') return [];
  const mayDelete = cluster.lifecycle !== 'destroying' && members.some(({ hostId }) => !hosts.get(hostId)?.failure);
  return successor.found?.lackedWrites || mayDelete ? lackedWritesWarnings(status, successor.name) : [];
}

export const destroySideChange: typeof destroyClusterChange = {
  ...destroyClusterChange,
  async observe(deps, order) {
    const { store, nodes } = deps;
    const cluster = store.cluster(order.clusterId);
    const successor = pairRoleOf(cluster) === 'frozen' && store.getCluster(replacementOf(cluster)?.clusterId ?? '');
    // Only the successor knows whether it has all writes.
    if (successor) await awaitHostReports(nodes, successor, (now) => isServing(now) !== null);
    return destroyClusterChange.observe(deps, order);
  },
  plan(order, facts) {
    const plan = destroyClusterChange.plan(order, facts);
    const { status, before } = facts;
    const revocation = planLoginRevocation(before, { isDestroyed: true });
    // A host that does not respond stops the destruction, and keeps its copy of the certificate.
    const at = plan.steps.findIndex(({ effect }) => effect === 'touchesData');
    return {
      ...plan,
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
