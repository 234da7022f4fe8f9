/** Asks the members' client ports whether the cluster still serves. SSH may be cut while clients are served. */

import { EtcdCallError } from '../../../hosts/etcd/call-error.ts';
import { EtcdClient } from '../../../hosts/etcd/client.ts';
import type { ConsoleTls } from '../../../state/certificates/cluster-keys.ts';
import { progressTimeoutsMs } from '../../../state/failures/limits.ts';
import { endpointOf, type StoredMember } from '../../../state/store/records.ts';
import { isTlsFailure } from '../../install/host/not-serving.ts';

/** Long enough for one lost packet while connecting. */
const TIMEOUTS = { callMs: 2000, connectMs: 2500, isPatient: true };
/** For a port that accepted the connection, and was slow with the handshake. */
const SLOW_TIMEOUTS = { ...TIMEOUTS, connectMs: progressTimeoutsMs.reports };

export interface PortProbeResults {
  /** Names of the nodes that answered a linearizable read. */
  readonly serving: readonly string[];
  /** Names of the nodes whose port is open but whose TLS handshake failed. Existing connections may still work. */
  readonly unasked: readonly string[];
}

type Asked = Pick<StoredMember, 'name' | 'address' | 'clientPort'>;

/** Never throws. */
export async function probeClientPorts(members: readonly Asked[], tls: ConsoleTls): Promise<PortProbeResults> {
  const ask = async (member: Asked, timeouts = TIMEOUTS) => {
    const client = new EtcdClient({ endpoint: endpointOf(member), tls }, timeouts);
    await client.get('synod/verify/').finally(() => client.close());
  };
  const askTwice = (member: Asked) =>
    ask(member).catch((error: unknown) => {
      if (error instanceof EtcdCallError && error.isSilence && error.kind === 'notSent')
        return ask(member, SLOW_TIMEOUTS);
      throw error;
    });
  const answers = await Promise.allSettled(members.map(askTwice));
  const namesWith = (holds: (answer: PromiseSettledResult<void>) => boolean) =>
    members.filter((_, at) => answers[at] !== undefined && holds(answers[at])).map(({ name }) => name);
  return {
    serving: namesWith(({ status }) => status === 'fulfilled'),
    unasked: namesWith((answer) => answer.status === 'rejected' && isTlsFailure(answer.reason)),
  };
}
