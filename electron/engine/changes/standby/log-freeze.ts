/** A console freezes a Synod cluster as a standby does, with an alarm in its log. */
import {
  type FreezeAlarm,
  freezeMemberId,
  STANDBY_HEADER,
} from '../../../../cluster-node/shared/contract/clients/standby.ts';
import { AlarmRequest_AlarmAction, AlarmType } from '../../../../cluster-node/shared/contract/etcd/rpc.ts';
import { EtcdClient } from '../../hosts/etcd/client.ts';
import type { ProvisioningDeps } from '../install/cluster/rollout.ts';

/** Tries these nodes in turn. false: none of them has confirmed it. */
export async function logFreeze(
  { store, routes, log }: Pick<ProvisioningDeps, 'store' | 'routes' | 'log'>,
  { clusterId, nodes }: { readonly clusterId: string; readonly nodes: readonly { readonly nodeId: string }[] },
  freeze: FreezeAlarm,
): Promise<boolean> {
  const members = store.listMembers(clusterId).filter(({ nodeId }) => nodes.some((one) => one.nodeId === nodeId));
  const alarm = {
    action: AlarmRequest_AlarmAction.ACTIVATE,
    memberID: freezeMemberId(freeze),
    alarm: AlarmType.CORRUPT,
  };
  for (const route of await routes.asConsole(store.cluster(clusterId), members)) {
    const client = new EtcdClient({ ...route, headers: { [STANDBY_HEADER]: '1' } });
    try {
      await client.alarm(alarm);
      return true;
    } catch (err) {
      log.warn({ err }, 'a node of the former source did not confirm the freeze');
    } finally {
      client.close();
    }
  }
  return false;
}
