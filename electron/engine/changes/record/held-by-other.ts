/**
 * Finds out whether another console is changing a cluster. Returns as soon as that is certain, because it holds the
 * lock on a majority of the members' hosts.
 */
import { majorityOf } from '../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { holderOf } from '../../state/audit/this-console.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import type { ClusterContext } from '../install/host/context.ts';
import { readHost } from './ask-host.ts';
import type { SeenOn } from './judge.ts';
import { askedHostsOf, seenIn } from './look-at-record.ts';

/** null: no lock was found on the hosts that answer. Waits for the others until the signal aborts. */
export async function heldByOther(
  parts: ClusterContext,
  cluster: StoredCluster,
  signal: AbortSignal,
): Promise<SeenOn | null> {
  const hosts = askedHostsOf(parts, cluster);
  const members = hosts.filter(({ member }) => !member.isLeaving);
  const ask = { holder: holderOf(parts.store), signal, log: null };
  const { promise, resolve } = Promise.withResolvers<SeenOn | null>();
  let answers = 0;
  const asked = hosts.map(async (at) => {
    const seen = seenIn(at, await readHost(parts, at, ask));
    const held = seen.find(({ kept }) => kept.lock === 'held');
    if (held) resolve(held);
    if (members.includes(at)) answers += 1;
    if (answers >= majorityOf(members.length)) resolve(null);
  });
  void Promise.allSettled(asked).then(() => resolve(null));
  signal.addEventListener('abort', () => resolve(null), { once: true });
  return promise;
}
