/**
 * The steps of an apply for nodes that cannot run beside this release's nodes. All nodes stop before any of their files
 * change, so two releases never run together. The steps need only a shell on the hosts, and can all be repeated.
 */
import type { UpgradeNeed } from '../../../migrations/minimum-release.ts';
import { FailureError, failureOf } from '../../../state/failures/failure.ts';
import { advice, asNextStep, nextStepOf } from '../../../state/failures/pure/advice.ts';
import type { StoredCluster } from '../../../state/store/records.ts';
import { mapHostsInParallel } from './all-hosts.ts';
import { upgradeNeedOnHosts, upgradeOutageRisk } from './examine-hosts.ts';
import { checkHostsStep } from './hosts-away.ts';
import type { Rollout, RolloutStep } from './rollout.ts';
import { refuseUnacceptedRisks } from '../../runner/risks.ts';

/** `before`: the cluster before the apply. */
export function outageUpgradeSteps(before: StoredCluster) {
  let need: UpgradeNeed | null = null;
  let hasBegunToStop = false;
  const applies = () => need !== null;
  /** Decides whether the steps apply. */
  const check = async (rollout: Rollout) => {
    need = upgradeNeedOnHosts(
      rollout.deps,
      before,
      rollout.hosts.map(({ inspected }) => inspected),
    );
    if (need?.isBlocked) throw new FailureError(need);
    if (need !== null) refuseUnacceptedRisks([upgradeOutageRisk(need)], rollout.accepted);
    if (need === null || rollout.away.length === 0) return;
    [rollout.hosts, rollout.away] = [[...rollout.hosts, ...rollout.away], []];
    await checkHostsStep('all').run(rollout);
  };
  const upload: RolloutStep = {
    id: 'uploadPrograms',
    title: 'Upload the programs while the nodes run',
    applies,
    run: ({ hosts }) => mapHostsInParallel(hosts, (one) => one.upload()),
  };
  const stop: RolloutStep = {
    id: 'stopNodes',
    title: 'Stop all nodes',
    effect: 'stopsVoter',
    applies,
    run({ hosts }) {
      hasBegunToStop = true;
      return mapHostsInParallel(hosts, (one) => one.stop());
    },
  };
  /** Follows the installation. From then on, an ordinary apply can start the nodes. */
  const storeRelease: RolloutStep = {
    id: 'storeNewRelease',
    title: 'Store the new release',
    applies,
    async run({ deps: { store }, cluster: { clusterId, runtimeVersion, releaseVersion }, claim }: Rollout) {
      store.putCluster({ ...store.cluster(clusterId), runtimeVersion, releaseVersion });
      await claim.recordProgress();
    },
  };
  const explain = (error: unknown) => (hasBegunToStop ? withOutageAdvice(before.name, error) : error);
  return { check, upload, stop, storeRelease, explain };
}

/** Nothing starts the stopped nodes again, and the error of a host does not say that. */
function withOutageAdvice(cluster: string, cause: unknown): FailureError {
  const failure = failureOf(cause);
  const outage = advice(`The nodes of ${cluster} may stay stopped until you run the upgrade again.`, {
    kind: 'upgradeCluster',
    cluster,
  });
  return new FailureError({ ...failure, ...asNextStep(nextStepOf(failure), outage) }, { cause });
}
