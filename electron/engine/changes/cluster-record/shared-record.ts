/** Reads the record and lock on a cluster's hosts for this console. */
import { majorityOf } from '../../../../cluster-node/shared/contract/cluster/configuration.ts';
import type { SharedClusterRecord } from '../../../contract/adoption.ts';
import { lockHolderOf } from '../../state/audit/this-console.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { type Advice, failureAsAdvice } from '../../state/failures/pure/advice.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import type { ClusterContext } from '../install/host/context.ts';
import { readHostRecord } from './ask-host.ts';
import { lockedByOtherError, type RecordOnHost } from './judge.ts';
import {
  type RecordReadOptions,
  hostsToQuery,
  recordCheckContextOf,
  checkHostRecords,
  recordsInReply,
  readHostRecords,
} from './read-host-records.ts';
import { recordView } from './record-view.ts';

const HELD_WITHIN_MS = 3000;

/**
 * For short actions that do not take a lock. Throws FailureError `lockedByOther`. Hosts that do not answer do not
 * prevent the action, because it may be an emergency.
 */
export async function refuseWhileLocked(parts: ClusterContext, cluster: StoredCluster): Promise<void> {
  const held = await findForeignLock(parts, cluster, AbortSignal.timeout(HELD_WITHIN_MS));
  if (held !== null) throw lockedByOtherError(held, cluster);
}

/** The record and the operation lock, for display. */
export async function viewSharedRecord(parts: ClusterContext, cluster: StoredCluster): Promise<SharedClusterRecord> {
  const signal = new AbortController().signal;
  const seen = await readHostRecords(parts, cluster, { signal, log: null });
  const view = recordView(seen, await recordCheckContextOf(parts, cluster));
  return { ...view, behind: parts.nodes.status(cluster.clusterId).behind ?? view.behind };
}

/** Like `checkHostRecords`, but returns the reason as one sentence. null: up to date, as far as the hosts answer. */
export async function staleRecordAdvice(
  parts: ClusterContext,
  cluster: StoredCluster,
  asking: Partial<RecordReadOptions> = {},
): Promise<Advice | null> {
  try {
    await checkHostRecords(parts, cluster, { signal: new AbortController().signal, log: null, ...asking });
    return null;
  } catch (error) {
    // The cluster's status has the reason why the record was not imported.
    return failureAsAdvice(parts.nodes.status(cluster.clusterId).behind ?? failureOf(error));
  }
}

/**
 * Finds out whether another console is changing a cluster. Returns as soon as that is certain, because it holds the
 * lock on a majority of the members' hosts.
 * null: no lock was found on the hosts that answer. Waits for the others until the signal aborts.
 */
async function findForeignLock(
  parts: ClusterContext,
  cluster: StoredCluster,
  signal: AbortSignal,
): Promise<RecordOnHost | null> {
  const hosts = hostsToQuery(parts, cluster);
  const members = hosts.filter(({ member }) => !member.isLeaving);
  const ask = { holder: lockHolderOf(parts.store), signal, log: null };
  const { promise, resolve } = Promise.withResolvers<RecordOnHost | null>();
  let answers = 0;
  const asked = hosts.map(async (at) => {
    const seen = recordsInReply(at, await readHostRecord(parts, at, ask));
    const held = seen.find(({ kept }) => kept.lock === 'held');
    if (held) resolve(held);
    if (members.includes(at)) answers += 1;
    if (answers >= majorityOf(members.length)) resolve(null);
  });
  void Promise.allSettled(asked).then(() => resolve(null));
  signal.addEventListener('abort', () => resolve(null), { once: true });
  return promise;
}
