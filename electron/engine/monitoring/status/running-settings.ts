/** The timeouts and settings that the nodes report to run with. Pure. */
import { clientAddressOf } from '../../../../cluster-node/shared/contract/cluster/node-addresses.ts';
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { type ConfiguredSettings, changedSettingNames, describeSetting } from '../../../contract/model/settings.ts';
import { activeTlsSans } from '../../state/store/pure/pending-settings.ts';
import type { StoredCluster } from '../../state/store/records.ts';
import { type ClusterStatus, leaderMember } from './cluster-status.ts';
import type { MemberStatus } from './member-status.ts';

/** null: the node does not report them. */
export function runningSettingsOf(member: Pick<MemberStatus, 'sample'> | null): ConfiguredSettings | null {
  if (!member?.sample?.settings) return null;
  const { heartbeatMs, electionTimeoutMs, ...settings } = member.sample.settings;
  return { heartbeatMs, electionTimeoutMs, settings };
}

/** Such as "quota auto on node-1 and node-2, but quota 1GiB on node-3". */
export function describeDifferingSettings({ members }: Pick<ClusterStatus, 'members'>): string[] {
  const ofNodes = new Set(members.flatMap((member) => [clientAddressOf(member), ...(member.formerAddresses ?? [])]));
  const withTlsSans = ({ sample }: MemberStatus, running: ConfiguredSettings) => {
    const names = (sample?.certificates.otherNames ?? []).filter((name) => !ofNodes.has(name)).toSorted();
    return { ...running, settings: { ...running.settings, ...(names.length > 0 && { tlsSans: names }) } };
  };
  const nodes = members.flatMap((member) => {
    const running = runningSettingsOf(member);
    return running ? { name: member.name, running: withTlsSans(member, running) } : [];
  });
  const [first, ...others] = nodes;
  const names = new Set(first ? others.flatMap(({ running }) => changedSettingNames(first.running, running)) : []);
  return [...names].map((setting) =>
    [...Map.groupBy(nodes, ({ running }) => describeSetting(setting, running))]
      .toSorted(([, a], [, b]) => b.length - a.length)
      .map(([value, same]) => `${value} on ${formatList(same.map(({ name }) => name))}`)
      .join(', but '),
  );
}

/**
 * The cluster without the settings that are only saved, for a change that configures some nodes but not all. After an
 * unfinished apply the nodes may have the old or the new settings, so the leader's count.
 */
export function withSettingsInForce(cluster: StoredCluster, status: ClusterStatus): StoredCluster {
  if (cluster.lastApplied === undefined) return cluster;
  const running = cluster.lifecycle === 'provisioned' ? null : runningSettingsOf(leaderMember(status));
  const inForce = running ?? cluster.lastApplied;
  return { ...cluster, ...inForce, settings: { ...inForce.settings, tlsSans: [...activeTlsSans(cluster)] } };
}
