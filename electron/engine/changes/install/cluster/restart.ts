/** Restarts all nodes one by one, the leader last. There must be no pending changes. */
import { pluralize, formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import type { StoredCluster, StoredMember } from '../../../state/store/records.ts';
import type { Change } from '../../runner/change.ts';
import { memberOf } from '../../runner/follow.ts';
import { checkHostsStep, notRestartedError, reportUnreachableHosts } from './hosts-away.ts';
import { type NodeOnHost, observeNodes } from './node-files.ts';
import { readClusterRecordStep, restartNodes } from './phases.ts';
import { createRolloutSteps, type ProvisioningDeps, type RolloutStep, stepNamesForHosts } from './rollout.ts';
import type { ClusterStatus } from '../../../monitoring/status/cluster-status.ts';
import { consentOf, needsEveryVoter, restartRisks } from '../../runner/consent.ts';

interface Facts {
  readonly status: ClusterStatus;
  readonly cluster: StoredCluster;
  readonly nodes: readonly NodeOnHost[];
  /** The nodes that an interrupted run has restarted, and that work now. */
  readonly skipped: readonly StoredMember[];
  /** The pending changes according to the status. The hosts themselves are checked before the first restart. */
  readonly pending: readonly Pending[];
}

interface Pending extends NodeOnHost {
  readonly needsOnlyStart: boolean;
}

export const rollingRestartChange: Change<{ clusterId: string }, Facts, ProvisioningDeps> = {
  name: 'restart',
  planLater: {
    outline: ({ store }, { clusterId }) => ({ ...headOf(store.cluster(clusterId)), steps: [readClusterRecordStep] }),
  },
  observe(deps, { clusterId }) {
    const { cluster, nodes } = observeNodes(deps, clusterId);
    const status = deps.nodes.status(clusterId);
    const hasNewSettings = cluster.lastApplied !== undefined && cluster.lifecycle === 'provisioned';
    const pending = nodes
      .filter(({ member }) => hasNewSettings || memberOf(status, member.nodeId).service?.state === 'stopped')
      .map((node) => ({ ...node, needsOnlyStart: !hasNewSettings }));
    const restarted = status.storedChanges?.find(({ kind }) => kind === 'clusterRestart')?.done ?? [];
    const working = nodes.map(({ member }) => member).filter(({ memberSlot }) => status.working.includes(memberSlot));
    return { cluster, status, nodes, pending, skipped: working.filter(({ nodeId }) => restarted.includes(nodeId)) };
  },
  plan(_, { cluster, status, nodes, skipped, pending }) {
    const left = nodes.filter(({ member }) => !skipped.includes(member));
    const which = left.length === nodes.length ? 'the nodes' : formatList(left.map(({ member }) => member.name));
    const hostsOf = (some: Facts['nodes']) => some.map(({ host }) => host);
    return {
      ...headOf(cluster),
      refusals: pending.length === 0 ? [] : [pendingChanges(cluster, pending)],
      risks: restartRisks(status),
      consent: consentOf(status, { outage: needsEveryVoter(status) }),
      resume: { order: { kind: 'restartCluster', cluster: cluster.name }, skipsDone: true },
      steps: createRolloutSteps([
        { ...checkHostsStep('majority'), rows: stepNamesForHosts(hostsOf(nodes), 'Connect', 'Check host') },
        { ...refusePendingChanges, says: 'check that the nodes run, and that no host has pending changes' },
        {
          ...restartNodes(skipped.map(({ nodeId }) => nodeId)),
          says: `restart ${which} one after the other, the leader last, and wait until each has caught up`,
          isDone: left.length === 0,
          rows: stepNamesForHosts(hostsOf(left), 'Restart node', 'Catch up'),
        },
        reportUnreachableHosts(notRestartedError),
      ]).steps,
      outcome: () =>
        skipped.length === 0
          ? `All ${pluralize(nodes.length, 'node')} of ${cluster.name} were restarted.`
          : `The restart of ${cluster.name} is finished. It skipped ${formatList(skipped.map(({ name }) => name))}, which the interrupted run had restarted.`,
    };
  },
};

function headOf(cluster: StoredCluster) {
  const touches = { changes: ['nodes', 'leader'] } as const;
  return { kind: 'clusterRestart', title: `Restart ${cluster.name}`, cluster, lock: 'majority', touches } as const;
}

/** A restart must not apply pending changes as a side effect. It does replace a missing supervisor. */
export const refusePendingChanges: RolloutStep = {
  id: 'refusePendingChanges',
  title: 'Refuse pending changes',
  effect: 'none',
  run({ cluster, hosts }) {
    const pending = hosts
      .filter(({ inspected }) => inspected.steps.some(({ onlySupervises }) => !onlySupervises))
      .map(({ desired, inspected, mustStart }) => ({
        ...desired,
        needsOnlyStart: mustStart && inspected.steps.every(({ change }) => change === 'start'),
      }));
    if (pending.length > 0) throw pendingChanges(cluster, pending);
  },
};

function pendingChanges({ name }: StoredCluster, pending: readonly Pending[]): FailureError {
  const why = pending.every(({ needsOnlyStart }) => needsOnlyStart)
    ? `${formatList(pending.map(({ member }) => member.name))} ${pending.length === 1 ? 'is' : 'are'} not running`
    : `Changes are pending on ${pending.map(({ host }) => host.name).join(', ')}: a restart would change what runs there`;
  return new FailureError({
    kind: 'pendingChanges',
    message: `${why}. Nothing was restarted.`,
    nextStep: 'Review the plan and apply it. That starts or restarts the nodes that need it.',
    remedies: [{ kind: 'showPlan', cluster: name }],
  });
}
