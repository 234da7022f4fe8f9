/** Connects the client port to its meter: which methods there are, and who a call comes from. */
import type { Socket } from 'node:net';
import { PROBE_HEADER } from '../../shared/contract/clients/client-calls.ts';
import { clientKey } from '../../shared/contract/clients/traffic.ts';
import type { ClientMeter } from '../../monitoring/metrics/clients/client-meter.ts';
import { CountedCall, type KeyedClient } from '../../monitoring/metrics/clients/counted-call.ts';
import { MethodMeter, type MethodType, UNKNOWN_METHOD } from '../../monitoring/metrics/clients/method-meter.ts';
import { addressOf } from '../net/address.ts';
import { type Caller, commonNameOf, MOST_NAME_LENGTH } from './caller.ts';
import type { RequestHeaders } from './http2/header-decoder.ts';

/** The header hides no other call. */
const PROBED_METHOD = 'Cluster/MemberList';
/** The other conversations have one request and one answer, which may take long. */
const conversationTypes: Readonly<Record<string, MethodType>> = {
  '/etcdserverpb.Watch/Watch': 'bidi_stream',
  '/etcdserverpb.Lease/LeaseKeepAlive': 'bidi_stream',
  '/v3electionpb.Election/Observe': 'server_stream',
};

export type BeginCall = (path: string, headers: RequestHeaders, caller: Caller) => CountedCall;

/** Returns a function for each new connection, whose result begins the counting of its calls. */
export function countCalls(
  meter: ClientMeter,
  { methods, streams, conversations }: Record<'methods' | 'streams' | 'conversations', ReadonlyMap<string, unknown>>,
): (socket: Socket) => BeginCall {
  const add = (path: string, type: MethodType, isTimed: boolean) => {
    const method = meter.methods.get(path) ?? new MethodMeter(path, { type, isTimed });
    meter.methods.set(path, method);
    return method;
  };
  for (const path of methods.keys()) add(path, 'unary', true);
  for (const path of streams.keys()) add(path, 'server_stream', false);
  for (const path of conversations.keys()) add(path, conversationTypes[path] ?? 'unary', false);
  const unknown = add(UNKNOWN_METHOD, 'unary', false);
  return (socket) => {
    const address = addressOf(socket);
    const certificate = commonNameOf(socket).slice(0, MOST_NAME_LENGTH) || null;
    const keyed = (user: string | null): KeyedClient => {
      const client = { address, certificate, user: user?.slice(0, MOST_NAME_LENGTH) ?? null };
      return { key: clientKey(client), client };
    };
    let lastUser: string | null = null;
    let who = keyed(null);
    return (path, headers, caller) => {
      const user = caller.loggedInUser();
      if (user !== lastUser) who = keyed((lastUser = user));
      const method = meter.methods.get(path) ?? unknown;
      const isProbe = method.name === PROBED_METHOD && headers.has(PROBE_HEADER);
      return new CountedCall(isProbe ? null : meter, method, who);
    };
  };
}
