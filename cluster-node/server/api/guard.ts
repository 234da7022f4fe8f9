/**
 * Checks permissions before every method, whether it is called by gRPC or through the gateway. A method needs root
 * unless it is listed here, so a new one is closed by default. A call whose token is newer than this node's state waits
 * until the node has caught up. A node that may not serve answers only what its operator needs.
 */
import { KNOWN_SNAPSHOT } from '../../shared/contract/cluster/snapshot-preamble.ts';
import { rootOnly } from '../../kv/admin/rights.ts';
import type { Caller } from './caller.ts';
import { explain } from './calls.ts';
import { type Conversation, type ConversationMethod, noRoom, type Speaker } from './grpc-conversation.ts';
import type { GrpcService, UnaryMethod } from './grpc-server.ts';
import type { StreamingMethod } from './grpc-stream.ts';
import type { NodePort } from './port.ts';

/** These check permissions themselves, because the request decides what is needed. */
const SELF_CHECKING = [
  '/etcdserverpb.KV/',
  '/etcdserverpb.Watch/',
  '/etcdserverpb.Lease/',
  '/etcdserverpb.Auth/',
  '/etcdserverpb.Maintenance/Alarm',
  '/v3lockpb.Lock/',
  '/v3electionpb.Election/',
];
/** Clients call these to find a node before they log in. */
const OPEN = new Set([
  '/etcdserverpb.Cluster/MemberList',
  '/etcdserverpb.Maintenance/Status',
  '/grpc.health.v1.Health/Check',
  '/grpc.health.v1.Health/Watch',
]);
/** These show what is wrong with a node, and save what only it has. */
const FOR_OPERATORS = [
  '/etcdserverpb.Maintenance/Alarm',
  '/etcdserverpb.Maintenance/Hash',
  '/synod.Inspection/',
  KNOWN_SNAPSHOT,
];

export const CATCH_UP_MS = 7000;
/** Overhead in bytes of one waiting message. */
const MESSAGE_BYTES = 256;

export type Methods = Pick<GrpcService, 'methods' | 'streams' | 'conversations'>;

export function guarded(port: NodePort, { methods, streams, conversations }: Methods): Methods {
  const catchUp = (caller: Caller, timeoutMs: number) =>
    port.readBarrier(Math.min(timeoutMs, CATCH_UP_MS), caller).catch(explain);
  /** What a call must wait for; null: nothing. */
  const before = (caller: Caller, timeoutMs: number, isServing: boolean): Promise<void> | null => {
    const admission = isServing ? port.admission() : null;
    if (admission !== null)
      return admission.then(() => (caller.isAhead ? catchUp(caller, timeoutMs) : undefined), explain);
    return caller.isAhead ? catchUp(caller, timeoutMs) : null;
  };
  return {
    methods: wrap(methods, (method, { needsRoot, isServing }): UnaryMethod => {
      const checked: UnaryMethod = (request, call) => {
        if (needsRoot) call.caller.require(rootOnly);
        return method(request, call);
      };
      return (request, call) =>
        before(call.caller, call.timeoutMs, isServing)?.then(() => checked(request, call)) ?? checked(request, call);
    }),
    streams: wrap(
      streams,
      (method, { needsRoot, isServing }): StreamingMethod =>
        async (request, caller, counted) => {
          const ready = before(caller, CATCH_UP_MS, isServing);
          if (ready !== null) await ready;
          if (needsRoot) caller.require(rootOnly);
          return method(request, caller, counted);
        },
    ),
    conversations: wrap(conversations, (method, { needsRoot, isServing }): ConversationMethod => {
      if (needsRoot) throw new Error('a conversation must check permissions itself');
      return (speaker) => {
        const conversation = method(speaker);
        const ready = before(speaker.caller, CATCH_UP_MS, isServing);
        return ready === null ? conversation : heardAfter(ready, speaker, conversation);
      };
    }),
  };
}

function wrap<Method>(
  table: ReadonlyMap<string, Method>,
  guard: (method: Method, kind: { readonly needsRoot: boolean; readonly isServing: boolean }) => Method,
): Map<string, Method> {
  const kindOf = (path: string) => ({
    needsRoot: !SELF_CHECKING.some((prefix) => path.startsWith(prefix)),
    isServing: !FOR_OPERATORS.some((prefix) => path.startsWith(prefix)),
  });
  return new Map([...table].map(([path, method]) => [path, OPEN.has(path) ? method : guard(method, kindOf(path))]));
}

/** Holds back the client's messages, in order, until `ready` resolves. */
export function heardAfter(ready: Promise<void>, speaker: Speaker, conversation: Conversation): Conversation {
  let waiting: (() => void)[] | null = [];
  ready
    .then(() => {
      for (const hear of waiting ?? []) if (speaker.isOpen) hear();
      waiting = null;
    })
    .catch((error: unknown) => speaker.fail(error));
  return {
    onMessage: (message) => {
      if (waiting === null) return conversation.onMessage(message);
      const copy = Buffer.from(message);
      if (!speaker.room.take(copy.length + MESSAGE_BYTES)) throw noRoom();
      waiting.push(() => {
        speaker.room.give(copy.length + MESSAGE_BYTES);
        conversation.onMessage(copy);
      });
    },
    onEnd: () => (waiting === null ? conversation.onEnd() : void waiting.push(() => conversation.onEnd())),
    onDrained: () => conversation.onDrained?.(),
    onClose: () => conversation.onClose(),
  };
}
