/** Connects the client port to its meter: which methods there are, and who a call comes from. */
import type { Socket } from 'node:net';
import type { ClientMeter } from '../../../monitoring/metrics/clients/client-meter.ts';
import { MeteredCall } from '../../../monitoring/metrics/clients/counted-call.ts';
import {
  GrpcMethodMeter,
  type GrpcMethodType,
  UNKNOWN_GRPC_METHOD,
} from '../../../monitoring/metrics/clients/method-meter.ts';
import { PROBE_HEADER } from '../../../shared/contract/clients/client-calls.ts';
import type { TxnRequest } from '../../../shared/contract/etcd/rpc.ts';
import type { GrpcMethods, IdentifiedCall } from '../identity/identified-call.ts';
import type { CallStages } from '../transport/grpc/call-stages.ts';
import { type ClientConnection, HEALTH_WATCH_PATH } from './client-connection.ts';

export const LEASE_RENEWAL_METHOD = 'Lease/LeaseKeepAlive';
/** The streaming calls that give up a lock or a leadership. */
const RELEASE_METHODS = new Set(['Lock/Unlock', 'Election/Resign']);
/** Neither a block nor a shortage of memory stops these calls, because locks and leases depend on them. */
export const isEssentialMethod = ({ name }: GrpcMethodMeter) =>
  name === LEASE_RENEWAL_METHOD || RELEASE_METHODS.has(name);
/** The only method that the probe header can exclude from the counts. */
const PROBED_METHOD = 'Cluster/MemberList';
/** The streaming calls with many messages. All other streaming calls have one request and one, possibly slow, response. */
const bidiMethodTypes: Readonly<Record<string, GrpcMethodType>> = {
  '/etcdserverpb.Watch/Watch': 'bidi_stream',
  '/etcdserverpb.Lease/LeaseKeepAlive': 'bidi_stream',
  '/v3electionpb.Election/Observe': 'server_stream',
  [HEALTH_WATCH_PATH]: 'server_stream',
};

/** Returns a function to call for each new connection. Its result starts the counting of each call. */
export function createCallMetering(
  meter: ClientMeter,
  { methods, streams, bidiMethods }: GrpcMethods,
): (connection: ClientConnection, socket: Socket) => CallStages<IdentifiedCall>['beginCall'] {
  const add = (path: string, type: GrpcMethodType, isTimed: boolean) => {
    const method = meter.methods.get(path) ?? new GrpcMethodMeter(path, { type, isTimed });
    meter.methods.set(path, method);
    return method;
  };
  for (const path of methods.keys()) add(path, 'unary', true);
  for (const path of streams.keys()) add(path, 'server_stream', false);
  for (const path of bidiMethods.keys()) add(path, bidiMethodTypes[path] ?? 'unary', false);
  const unknown = add(UNKNOWN_GRPC_METHOD, 'unary', false);
  return (connection, socket) => {
    let isUsed = false;
    let calls = 0;
    return (path, headers, caller) => {
      const who = connection.identify(caller.loggedInUser());
      const method = meter.methods.get(path) ?? unknown;
      const isProbe = path === HEALTH_WATCH_PATH || (method.name === PROBED_METHOD && headers.has(PROBE_HEADER));
      if (!isProbe && !connection.isInUse) connection.noteCall(method);
      if (!isProbe) who.hasCalled = true;
      if (!isProbe && !isUsed) {
        isUsed = true;
        meter.onEvent('openedConnections', { who, prefix: null });
        socket.once('error', () => meter.onEvent('brokenConnections', { who, prefix: null }));
      }
      if (method.name === LEASE_RENEWAL_METHOD) connection.renewsLeases = true;
      const counted = new MeteredCall(isProbe ? null : meter, method, who, ++calls);
      counted.hasToken = caller.hasToken;
      return counted;
    };
  };
}

/** A transaction is counted under the prefix of this key. */
export function firstKeyOfTxn({ compare, success, failure }: TxnRequest): Uint8Array | undefined {
  const first = (success[0] ?? failure[0])?.request?.value;
  return first !== undefined && 'key' in first ? first.key : compare[0]?.key;
}
