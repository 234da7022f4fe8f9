/** Decides whether a rollout may go on without hosts that do not answer, and says what is left for them. */
import { isMajority } from '../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { lostHostAdvice } from '../../../hosts/registry/host-in-use.ts';
import { isServing } from '../../../monitoring/status/cluster-status.ts';
import { lostQuorumAdvice } from '../../../monitoring/status/lost-quorum.ts';
import { FailureError, failureOf } from '../../../state/failures/failure.ts';
import { type Advice, advice, asNextStep, nextStepOf } from '../../../state/failures/pure/advice.ts';
import type { HostApplier } from '../host/host-apply.ts';
import type { DesiredHost } from '../host/desired-host.ts';
import { mapHostsInParallel } from './all-hosts.ts';
import { type Rollout, type RolloutStep } from './rollout.ts';
import { hasStoppedWriting } from './some-hosts.ts';

/**
 * Inspects the hosts. `needs` says how many must answer. `allWhileServing`: all, but a majority is enough if the
 * cluster has lost its quorum, because the change cannot make that worse. `allToBegin`: all, for a new cluster.
 */
export const checkHostsStep = (needs: 'all' | 'allToBegin' | 'allWhileServing' | 'majority'): RolloutStep => ({
  id: 'checkHosts',
  title: 'Check the hosts',
  effect: 'none',
  async run(rollout) {
    const { deps, cluster, hosts, run } = rollout;
    const away = new Map<HostApplier, unknown>();
    await mapHostsInParallel(hosts, async (one) => {
      await one.check().catch((error: unknown) => {
        if (needs === 'all' || deps.hosts.isReachable(one.desired.host.hostId)) throw error;
        away.set(one, error);
      });
    });
    const [first] = away;
    if (first === undefined) return;
    const [{ desired }, error] = first;
    const status = () => deps.nodes.status(cluster.clusterId);
    if (!isMajority(hosts.length - away.size, hosts.length)) throw orElse(error, lostQuorumAdvice(status()));
    if (needs === 'allToBegin') throw orElse(error, workaround(desired, false));
    if (needs !== 'majority' && !(await hasStoppedWriting(deps.nodes, cluster.clusterId, run.signal)))
      throw orElse(error, workaround(desired, isServing(status()) === true));
    rollout.hosts = hosts.filter((one) => !away.has(one));
    rollout.away = [...away.keys()];
  },
});

/** Ends the rollout with this failure if hosts did not answer. */
export const reportUnreachableHosts = (failure: (rollout: Rollout) => FailureError): RolloutStep => ({
  id: 'reportSkippedHosts',
  title: 'Report the hosts that did not respond',
  effect: 'none',
  applies: ({ away }) => away.length > 0,
  run(rollout) {
    throw failure(rollout);
  },
});

function workaround({ cluster, member, host }: DesiredHost, isServed: boolean): Advice {
  return isServed
    ? lostHostAdvice({ cluster: cluster.name, node: member.name, host: host.name })
    : advice(
        `If ${host.name} is permanently lost and ${cluster.name} has never served clients, destroy the cluster and create it again without that host.`,
        { kind: 'destroyCluster', cluster: cluster.name },
      );
}

/** Adds `remedy` to an unreachable host's error, as advice in case the host never answers again. */
function orElse(error: unknown, remedy: Advice | null): unknown {
  if (remedy === null) return error;
  const failure = failureOf(error);
  return new FailureError({ ...failure, ...asNextStep(nextStepOf(failure), remedy) }, { cause: error });
}

export function hostNamesOf(work: readonly HostApplier[]): string {
  return formatList(work.map((one) => one.desired.member.name));
}

/** `held`: why nodes were not restarted with the new files. null: all reachable nodes use them. */
export function skippedHostsError(
  { cluster: { name }, away, stopped }: Rollout,
  held: string | null = null,
): FailureError {
  const hosts = formatList(away.map((one) => one.desired.host.name));
  const does = away.length === 1 ? 'does' : 'do';
  const missing = away.length === 0 ? '' : ` ${hosts} ${does} not respond and ${does} not have the changes yet.`;
  const before = [
    ...(away.length > 0 ? [`bring back ${hosts}`] : []),
    ...(held !== null && stopped.length > 0 ? [`start ${hostNamesOf(stopped)}`] : []),
  ];
  return new FailureError({
    kind: 'hostsLeft',
    message:
      held === null
        ? `${name} is serving, and the reachable hosts have all changes.${missing}`
        : `The reachable hosts have all changes, but not all nodes were restarted with them. ${held}${missing}`,
    nextStep: `To finish, ${formatList(before)}, then apply the plan again.${held === null ? '' : ' If writes stop before that, apply it immediately.'}`,
    remedies: [{ kind: 'applyPlan', cluster: name }],
  });
}

export function notRestartedError({ cluster: { name }, away }: Rollout): FailureError {
  const hosts = formatList(away.map(({ desired }) => desired.host.name));
  return new FailureError({
    kind: 'notAllRestarted',
    message: `All nodes of ${name} were restarted except ${hostNamesOf(away)}: ${hosts} ${away.length === 1 ? 'does' : 'do'} not respond.`,
    nextStep: `Once ${hosts} ${away.length === 1 ? 'responds' : 'respond'}, restart ${hostNamesOf(away)}.`,
    remedies: away.map(({ desired }) => ({ kind: 'restartNode', cluster: name, node: desired.member.name })),
  });
}
