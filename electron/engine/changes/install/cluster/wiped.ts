/** The steps that keep a node from being installed again on a host that has lost it. */
import { existsSync } from 'node:fs';
import { isMajority } from '../../../../../cluster-node/shared/contract/cluster/configuration.ts';
import { formatList } from '../../../../../cluster-node/shared/contract/common/wording.ts';
import { type Advice, advice, refusalAndWarningFields } from '../../../state/failures/pure/advice.ts';
import { generationOf, type StoredCluster } from '../../../state/store/records.ts';
import { refusalError } from '../../runner/admission.ts';
import type { HostApplier } from '../host/host-apply.ts';
import { wipedMembers, wipedHostsRefusal, describeUnseededNodes, describeWipedNodes } from '../plan/wiped-hosts.ts';
import { type Rollout, type RolloutStep } from './rollout.ts';

/** `before`: the cluster before this operation. */
export const refuseWipedHosts = (before: StoredCluster): RolloutStep => ({
  id: 'refuseWipedVoters',
  title: 'Refuse to start a voter without its data',
  effect: 'none',
  run(rollout) {
    const refusal = wipedHostsRefusal(before, rolloutMembers(rollout));
    if (refusal !== null) throw refusalError(refusalAndWarningFields([refusal], []));
  },
});

/**
 * Used when a restore or recovery is resumed, because no node can be replaced until the new generation serves. A host
 * that never got the seed is left out too, unless this console has it.
 */
export const skipWipedHosts: RolloutStep = {
  id: 'skipWipedVoters',
  title: 'Leave out the voters that have lost their data',
  effect: 'none',
  run(rollout) {
    const { deps, cluster, hosts, away } = rollout;
    const needsSeed = ({ inspected }: HostApplier) =>
      inspected.steps.some(({ resource }) => resource.kind === 'shipped' && resource.source === 'seed');
    const unseeded = existsSync(deps.seeds.pathOf(cluster.clusterId, generationOf(cluster)))
      ? []
      : hosts.filter(needsSeed);
    const wiped = wipedMembers(cluster, rolloutMembers(rollout));
    const isWiped = ({ desired }: HostApplier) => wiped.some(({ nodeId }) => nodeId === desired.member.nodeId);
    rollout.emptied = hosts.filter((one) => isWiped(one) || unseeded.includes(one));
    rollout.hosts = hosts.filter((one) => !rollout.emptied.includes(one));
    if (isMajority(rollout.hosts.length, hosts.length + away.length)) return;
    const silent = away.map(({ desired }) => desired.host.name);
    const first = `Bring back ${formatList(silent)} first if you can: the only copy of some writes may be there.`;
    const check = silent.length === 0 ? [] : [advice(first, { kind: 'checkHosts', hosts: silent })];
    throw refusalError(refusalAndWarningFields([...describeSkippedNodes(rollout, 'recover'), ...check], []));
  },
};

/** Describes the hosts that `skipWipedHosts` has left out. One that still has its configuration lacks only the seed. */
export function describeSkippedNodes({ cluster, emptied }: Rollout, remedy: 'replace' | 'recover'): Advice[] {
  const members = emptied.map((one) => ({ ...memberOnHost(one), holds: one.inspected.holds }));
  const { wiped, unseeded } = Object.groupBy(members, ({ holds }) => (holds.config ? 'unseeded' : 'wiped'));
  return [
    ...(wiped ? [describeWipedNodes(cluster.name, wiped, remedy)] : []),
    ...(unseeded ? [describeUnseededNodes(cluster.name, unseeded, remedy)] : []),
  ];
}

function memberOnHost({ desired: { member, host } }: HostApplier) {
  return { ...member, host: host.name };
}

export function rolloutMembers({ hosts, away }: Rollout) {
  return [
    ...hosts.map((one) => ({ ...memberOnHost(one), holds: one.inspected.holds })),
    ...away.map((one) => ({ ...memberOnHost(one), holds: undefined })),
  ];
}
