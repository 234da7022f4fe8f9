/** Disarms etcd's alarms through the client API. Doing it twice changes nothing, so any node may be asked again. */
import { parseFreezeAlarm, STANDBY_HEADER } from '../../../../cluster-node/shared/contract/clients/standby.ts';
import {
  type AlarmMember,
  AlarmRequest_AlarmAction,
  AlarmType,
} from '../../../../cluster-node/shared/contract/etcd/rpc.ts';
import { askNodes, type NodesToAsk } from './ask-nodes.ts';

const { GET, DEACTIVATE } = AlarmRequest_AlarmAction;

/** Nodes let no other call change a freeze. */
function withFreezeRights(nodes: NodesToAsk): NodesToAsk {
  return { ...nodes, routes: nodes.routes.map((route) => ({ ...route, headers: { [STANDBY_HEADER]: '1' } })) };
}

/** Returns the names of the alarms that have ended. A freeze stays unless `thaws`. Throws the errors of `askNodes`. */
export async function disarmAlarms(nodes: NodesToAsk, { thaws }: { readonly thaws: boolean }): Promise<string[]> {
  // List the alarms only once, so that a retry does not disarm an alarm that was raised in the meantime.
  let alarms: readonly AlarmMember[] | undefined;
  const ended = new Set<string>();
  await askNodes(
    {
      ...withFreezeRights(nodes),
      mayChange: true,
      check: 'Once the cluster responds again, check the status for remaining alarms.',
    },
    async (client) => {
      alarms ??= (await client.alarm({ action: GET, memberID: 0n, alarm: AlarmType.NONE })).alarms;
      for (const alarm of alarms) {
        if (!thaws && alarm.alarm === AlarmType.CORRUPT && parseFreezeAlarm(alarm.memberID) !== null) continue;
        const answer = await client.alarm({ action: DEACTIVATE, ...alarm });
        if (answer.alarms.length > 0) ended.add(alarm.alarm === AlarmType.CORRUPT ? 'CORRUPT' : 'NOSPACE');
      }
    },
  );
  return [...ended];
}
