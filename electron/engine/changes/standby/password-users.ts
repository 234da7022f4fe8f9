/** etcd's tokens do not survive a promotion, so its preview names the users whose clients must log in again. */
import { isStandbyStage } from '../../../../cluster-node/shared/contract/clients/standby.ts';
import { formatList } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { EtcdClient } from '../../hosts/etcd/client.ts';
import { type ClusterStatus, leaderMember, standbyReportOf } from '../../monitoring/status/cluster-status.ts';
import type { ClusterContext } from '../install/host/context.ts';

const MAX_NAMES = 20;

/** Reads the standby's copy of the users, because etcd may be lost. Empty: the source is no etcd. null: unknown. */
export async function findPasswordUsers(
  { store, routes }: ClusterContext,
  status: ClusterStatus,
): Promise<string[] | null> {
  const [report, leader] = [standbyReportOf(status), leaderMember(status)];
  if (!report?.isOfEtcd || !isStandbyStage(report.stage) || leader === null) return [];
  const { clusterId } = status.cluster;
  const members = store.listMembers(clusterId).filter(({ nodeId }) => nodeId === leader.nodeId);
  for (const route of await routes.asConsole(store.cluster(clusterId), members)) {
    const client = new EtcdClient(route);
    const access = await client.inspect('Access', { serializable: true }).catch(() => null);
    client.close();
    if (access === null) continue;
    return access.isEnabled ? access.users.flatMap(({ name, hasPassword }) => (hasPassword ? name : [])).sort() : [];
  }
  return null;
}

export function passwordUserWarnings(users: readonly string[] | null): string[] {
  if (users?.length === 0) return [];
  const more = users && users.length > MAX_NAMES ? [`${users.length - MAX_NAMES} more`] : [];
  const who = users
    ? `Users with a password: ${formatList([...users.slice(0, MAX_NAMES), ...more])}.`
    : 'The users could not be read.';
  return [
    `etcd's tokens become invalid, so clients that log in with a password must log in again. ${who} Restart their clients if these use python-etcd3, APISIX or jetcd.`,
  ];
}
