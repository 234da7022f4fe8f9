/** Disarms etcd's alarms through the client API. Doing it twice changes nothing, so any node may be asked again. */
import {
  type AlarmMember,
  AlarmRequest_AlarmAction,
  AlarmType,
} from '../../../../cluster-node/shared/contract/etcd/rpc.ts';
import { askNodes, type NodesToAsk } from './ask-nodes.ts';

const { GET, DEACTIVATE } = AlarmRequest_AlarmAction;

/** Returns the names of the alarms that have ended. Throws the errors of `askNodes`. */
export async function disarmAlarms(nodes: NodesToAsk): Promise<string[]> {
  // List the alarms only once, so that a retry does not disarm an alarm that was raised in the meantime.
  let alarms: readonly AlarmMember[] | undefined;
  const ended = new Set<string>();
  await askNodes(
    { ...nodes, mayChange: true, check: 'Once the cluster responds again, check the status for remaining alarms.' },
    async (client) => {
      alarms ??= (await client.alarm({ action: GET, memberID: 0n, alarm: AlarmType.NONE })).alarms;
      for (const alarm of alarms) {
        const answer = await client.alarm({ action: DEACTIVATE, ...alarm });
        if (answer.alarms.length > 0) ended.add(alarm.alarm === AlarmType.CORRUPT ? 'CORRUPT' : 'NOSPACE');
      }
    },
  );
  return [...ended];
}
