/** The steps that keep a node from being installed again on a host that has lost it. */
import { refusedBy } from '../../changes/admission.ts';
import { type Advice, objections } from '../../status/advice.ts';
import type { StoredCluster } from '../../store/records.ts';
import { emptiedMembers, emptiedRefusal, sayEmptied } from '../plan/emptied-hosts.ts';
import { type ClusterStep, onAllHosts, type Rollout } from './rollout.ts';
import { isMajority } from './some-hosts.ts';

/** `before`: the cluster before this operation. */
export const refuseEmptied = (before: StoredCluster): ClusterStep =>
  onAllHosts('none', {
    title: 'Refuse to start a voter without its data',
    run(rollout) {
      const refusal = emptiedRefusal(before, membersIn(rollout));
      if (refusal !== null) throw refused(refusal);
    },
  });

/** For a generation that is continued, since no node can be replaced before it serves. `needs`: the hosts that must remain. */
export const leaveOutEmptied = (needs: 'all' | 'majority'): ClusterStep =>
  onAllHosts('none', {
    title: 'Leave out the voters that have lost their data',
    run(rollout) {
      const { cluster, hosts, away } = rollout;
      const emptied = emptiedMembers(cluster, membersIn(rollout));
      if (emptied.length === 0) return;
      rollout.hosts = hosts.filter(({ wish }) => !emptied.some(({ nodeId }) => nodeId === wish.member.nodeId));
      const goesOn = needs === 'majority' && isMajority(rollout.hosts.length, hosts.length + away.length);
      rollout.emptied = sayEmptied(cluster.name, emptied, goesOn);
      if (!goesOn) throw refused(rollout.emptied);
    },
  });

function refused(refusal: Advice) {
  return refusedBy(objections([refusal], []));
}

function membersIn({ hosts, away }: Rollout) {
  return [...hosts, ...away].map((one) => ({
    ...one.wish.member,
    host: one.wish.host.name,
    holds: away.includes(one) ? undefined : one.looked.holds,
  }));
}
