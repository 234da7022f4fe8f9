/** Restarts all nodes one by one, the leader last. There must be no pending changes. */

import { listed } from '../../../../../cluster-node/contract/wording.ts';
import { FailureError } from '../../../state/failures/failure.ts';
import { counted } from '../../../state/failures/pure/wording.ts';
import type { StoredCluster } from '../../../state/store/records.ts';
import type { Change } from '../../runner/change.ts';
import { memberOf } from '../../runner/follow.ts';
import { checkHosts, notRestarted, reportHostsAway } from './hosts-away.ts';
import { type NodeOnHost, observeNodes } from './node-files.ts';
import { readRecord, restartNodes } from './phases.ts';
import { onAllHosts, type ProvisioningParts, type RolloutStep, rowsOn } from './rollout.ts';

interface Facts {
  readonly cluster: StoredCluster;
  readonly nodes: readonly NodeOnHost[];
  /** Ids of the nodes that an interrupted run has restarted. */
  readonly done: readonly string[];
  /** As far as the status tells. The hosts are asked before the first restart. */
  readonly pending: readonly Pending[];
}

interface Pending extends NodeOnHost {
  readonly isOnlyStopped: boolean;
}

export const restart: Change<{ clusterId: string }, Facts, ProvisioningParts> = {
  name: 'restart',
  planLater: { outline: ({ store }, { clusterId }) => ({ ...headOf(store.cluster(clusterId)), steps: [readRecord] }) },
  observe(parts, { clusterId }) {
    const { cluster, nodes } = observeNodes(parts, clusterId);
    const status = parts.nodes.status(clusterId);
    const isOnlyStopped = cluster.lastApplied === undefined || cluster.lifecycle !== 'provisioned';
    const pending = nodes
      .filter(({ member }) => !isOnlyStopped || memberOf(status, member.nodeId).service?.state === 'stopped')
      .map((node) => ({ ...node, isOnlyStopped }));
    return {
      cluster,
      nodes,
      pending,
      done: status.storedChanges?.find(({ kind }) => kind === 'clusterRestart')?.done ?? [],
    };
  },
  plan(_, { cluster, nodes, done, pending }) {
    const left = nodes.filter(({ member }) => !done.includes(member.nodeId));
    const which = left.length === nodes.length ? 'the nodes' : listed(left.map(({ member }) => member.name));
    const hostsOf = (some: Facts['nodes']) => some.map(({ host }) => host);
    return {
      ...headOf(cluster),
      refusals: pending.length === 0 ? [] : [pendingChanges(cluster, pending)],
      resume: { order: { kind: 'restartCluster', cluster: cluster.name }, skipsDone: true },
      steps: onAllHosts([
        { ...checkHosts('majority'), rows: rowsOn(hostsOf(nodes), 'Connect', 'Check host') },
        { ...refusePending, says: 'check that the nodes run, and that no host has pending changes' },
        {
          ...restartNodes(done),
          says: `restart ${which} one after the other, the leader last, and wait until each has caught up`,
          isDone: left.length === 0,
          rows: rowsOn(hostsOf(left), 'Restart node', 'Catch up'),
        },
        reportHostsAway(notRestarted),
      ]).steps,
      outcome: () => `All ${counted(nodes.length, 'node')} of ${cluster.name} were restarted.`,
    };
  },
};

function headOf(cluster: StoredCluster) {
  const touches = { changes: ['nodes', 'leader'] } as const;
  return { kind: 'clusterRestart', title: `Restart ${cluster.name}`, cluster, lock: 'majority', touches } as const;
}

/** A restart must not apply a plan on the way. */
const refusePending: RolloutStep = {
  title: 'Refuse pending changes',
  risk: 'none',
  run({ cluster, hosts }) {
    const pending = hosts
      .filter(({ looked }) => looked.steps.length > 0)
      .map(({ desired, looked }) => ({
        ...desired,
        isOnlyStopped: looked.steps.every(({ change }) => change === 'start'),
      }));
    if (pending.length > 0) throw pendingChanges(cluster, pending);
  },
};

function pendingChanges({ name }: StoredCluster, pending: readonly Pending[]): FailureError {
  const why = pending.every(({ isOnlyStopped }) => isOnlyStopped)
    ? `${listed(pending.map(({ member }) => member.name))} ${pending.length === 1 ? 'does' : 'do'} not run`
    : `Changes are pending on ${pending.map(({ host }) => host.name).join(', ')}: a restart would change what runs there`;
  return new FailureError({
    kind: 'pendingChanges',
    message: `${why}. Nothing was restarted.`,
    nextStep: 'Review the plan and apply it. That starts or restarts the nodes that need it.',
    remedies: [{ kind: 'showPlan', cluster: name }],
  });
}
