/** Reads the record and lock on a cluster's hosts for this console. */
import { majorityOf } from '../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import type { ClusterRecordStatus } from '../../../../contract/changes/adoption.ts';
import { consoleLockHolderId } from '../../../state/audit/this-console.ts';
import { failureOf } from '../../../state/failures/failure.ts';
import { type Advice, failureAsAdvice } from '../../../state/failures/pure/advice.ts';
import type { StoredCluster } from '../../../state/store/records.ts';
import type { ClusterContext } from '../../install/host/context.ts';
import { readHostRecord } from './ask-host.ts';
import { lockedByOtherError, type ClusterRecordOnHost } from './judge.ts';
import {
  type HostRecordReadOptions,
  hostsToQuery,
  clusterRecordCheckContextOf,
  checkHostRecords,
  recordsInReply,
  readHostRecords,
} from './read-host-records.ts';
import { clusterRecordStatusOf } from './record-view.ts';

const HELD_WITHIN_MS = 3000;

/**
 * For short actions that do not take a lock. Throws FailureError `lockedByOther`. Hosts that do not answer do not
 * prevent the action, because it may be an emergency.
 */
export async function refuseWhileLocked(deps: ClusterContext, cluster: StoredCluster): Promise<void> {
  const held = await findForeignLock(deps, cluster, AbortSignal.timeout(HELD_WITHIN_MS));
  if (held !== null) throw lockedByOtherError(held, cluster);
}

/** The record and the operation lock, for display. */
export async function readClusterRecordStatus(
  deps: ClusterContext,
  cluster: StoredCluster,
): Promise<ClusterRecordStatus> {
  const signal = new AbortController().signal;
  const seen = await readHostRecords(deps, cluster, { signal, log: null });
  const view = clusterRecordStatusOf(seen, await clusterRecordCheckContextOf(deps, cluster));
  return { ...view, behind: deps.nodes.status(cluster.clusterId).behind ?? view.behind };
}

/** Like `checkHostRecords`, but returns the reason as one sentence. null: up to date, as far as the hosts answer. */
export async function staleClusterRecordAdvice(
  deps: ClusterContext,
  cluster: StoredCluster,
  asking: Partial<HostRecordReadOptions> = {},
): Promise<Advice | null> {
  try {
    await checkHostRecords(deps, cluster, { signal: new AbortController().signal, log: null, ...asking });
    // No record shows that the hosts serve a different cluster.
    const { behind } = deps.nodes.status(cluster.clusterId);
    return behind?.remedies?.some(({ kind }) => kind === 'destroyCluster') ? failureAsAdvice(behind) : null;
  } catch (error) {
    // The cluster's status has the reason why the record was not imported.
    return failureAsAdvice(deps.nodes.status(cluster.clusterId).behind ?? failureOf(error));
  }
}

/**
 * Finds out whether another console is changing a cluster. Returns as soon as that is certain, because it holds the
 * lock on a majority of the members' hosts.
 * null: no lock was found on the hosts that answer. Waits for the others until the signal aborts.
 */
async function findForeignLock(
  deps: ClusterContext,
  cluster: StoredCluster,
  signal: AbortSignal,
): Promise<ClusterRecordOnHost | null> {
  const hosts = hostsToQuery(deps, cluster);
  const members = hosts.filter(({ member }) => !member.isLeaving);
  const ask = { holder: consoleLockHolderId(deps.store), signal, log: null };
  const { promise, resolve } = Promise.withResolvers<ClusterRecordOnHost | null>();
  let answers = 0;
  const asked = hosts.map(async (at) => {
    const seen = recordsInReply(at, await readHostRecord(deps, at, ask));
    const held = seen.find(({ kept }) => kept.lock === 'held');
    if (held) resolve(held);
    if (members.includes(at)) answers += 1;
    if (answers >= majorityOf(members.length)) resolve(null);
  });
  const answered = deps.background.track('look for a lock', Promise.allSettled(asked));
  signal.addEventListener('abort', () => resolve(null), { once: true });
  return Promise.race([promise, answered.then(() => null)]);
}
