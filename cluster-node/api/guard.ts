/**
 * Checks permissions before every method, whether it is called by gRPC or through the gateway. A method needs root
 * unless it is listed here, so a new one is closed by default. A call whose token is newer than this node's state waits
 * until the node has caught up.
 */
import { rootOnly } from '../machine/admin/rights.ts';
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
]);

const CATCH_UP_MS = 7000;
/** Overhead in bytes of one waiting message. */
const MESSAGE_BYTES = 256;

type Methods = Pick<GrpcService, 'methods' | 'streams' | 'conversations'>;

export function guarded(port: NodePort, { methods, streams, conversations }: Methods): Methods {
  const catchUp = (timeoutMs: number) => port.readBarrier(Math.min(timeoutMs, CATCH_UP_MS)).catch(explain);
  return {
    methods: wrap(methods, (method, needsRoot): UnaryMethod => {
      const checked: UnaryMethod = (request, call) => {
        if (needsRoot) call.caller.require(rootOnly);
        return method(request, call);
      };
      return (request, call) =>
        call.caller.isAhead ? catchUp(call.timeoutMs).then(() => checked(request, call)) : checked(request, call);
    }),
    streams: wrap(
      streams,
      (method, needsRoot): StreamingMethod =>
        async (request, caller) => {
          if (caller.isAhead) await catchUp(CATCH_UP_MS);
          if (needsRoot) caller.require(rootOnly);
          return method(request, caller);
        },
    ),
    conversations: wrap(conversations, (method, needsRoot): ConversationMethod => {
      if (needsRoot) throw new Error('a conversation must check permissions itself');
      return (speaker) =>
        speaker.caller.isAhead ? heardAfter(catchUp(CATCH_UP_MS), speaker, method(speaker)) : method(speaker);
    }),
  };
}

function wrap<Method>(
  table: ReadonlyMap<string, Method>,
  guard: (method: Method, needsRoot: boolean) => Method,
): Map<string, Method> {
  const needsRoot = (path: string) => !SELF_CHECKING.some((prefix) => path.startsWith(prefix));
  return new Map([...table].map(([path, method]) => [path, OPEN.has(path) ? method : guard(method, needsRoot(path))]));
}

/** Holds back the client's messages, in order, until `ready` resolves. */
function heardAfter(ready: Promise<void>, speaker: Speaker, conversation: Conversation): Conversation {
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
