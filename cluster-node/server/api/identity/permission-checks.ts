/**
 * Checks permissions before every method, whether it is called by gRPC or through the gateway. A method needs root
 * unless it or its service is listed here. A new method of a `SELF_CHECKING` service must check permissions itself.
 * A call whose token is newer than this node's state waits until the node has caught up. A node that may not serve
 * answers only what its operator needs.
 */
import { rootOnly } from '../../../kv/admin/rights.ts';
import type { DeliberateRefusal } from '../../../monitoring/metrics/clients/counted-call.ts';
import { REVISION_REQUEST } from '../../../shared/contract/clients/revision-request.ts';
import { LOCAL_SNAPSHOT_METHOD } from '../../../shared/contract/cluster/snapshot-preamble.ts';
import { type ClientApiBackend, MAX_CALL_TIMEOUT_MS } from '../backend/backend.ts';
import { budgetExhaustedError, rethrowAsGrpcError, tryAnotherNodeError } from '../transport/grpc/errors.ts';
import type { BidiHandler } from '../transport/grpc/methods.ts';
import type { ApiCaller } from './caller.ts';
import type {
  BidiMethod,
  BidiStream,
  GrpcMethods,
  IdentifiedCall,
  StreamingMethod,
  UnaryMethod,
} from './identified-call.ts';

/** These methods check permissions themselves, because the request decides what is needed. */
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
export const OPEN_METHODS = new Set([
  '/etcdserverpb.Cluster/MemberList',
  '/etcdserverpb.Maintenance/Status',
  '/grpc.health.v1.Health/Check',
  '/grpc.health.v1.Health/Watch',
]);
/** These methods diagnose a node, and back up data that only this node has. */
const FOR_OPERATORS = [
  '/etcdserverpb.Maintenance/Alarm',
  '/etcdserverpb.Maintenance/Hash',
  '/synod.Inspection/',
  LOCAL_SNAPSHOT_METHOD,
];

const RANGE_METHOD = '/etcdserverpb.KV/Range';
/** The encoded request for the key "health". */
const HEALTH_REQUEST = Buffer.from('\n\x06health');
const isHealthCheck = (path: string, request: Uint8Array) =>
  request.length === HEALTH_REQUEST.length && path === RANGE_METHOD && HEALTH_REQUEST.equals(request);

/** A standby connects with these calls, also to a closed cluster. They show no keys, and check the caller themselves. */
const isStandbyGreeting = (path: string, request: Uint8Array) =>
  path === '/etcdserverpb.Auth/Authenticate' ||
  (path === RANGE_METHOD && Buffer.compare(request, REVISION_REQUEST) === 0);

const closedBecause = (error: string): DeliberateRefusal => ({ outcome: 'turnedAway', error });
const AS_STANDBY = closedBecause('this cluster is a standby, and serves no clients until it is promoted');
const AS_FROZEN = closedBecause('a standby has frozen this cluster, in order to serve its clients');

/** Overhead in bytes of one waiting message. */
const MESSAGE_BYTES = 256;

export function withPermissionChecks(
  backend: ClientApiBackend,
  { methods, streams, bidiMethods }: GrpcMethods,
): GrpcMethods {
  const catchUp = (caller: ApiCaller, timeoutMs: number) =>
    backend.readBarrier(Math.min(timeoutMs, MAX_CALL_TIMEOUT_MS), caller).catch(rethrowAsGrpcError);
  /** What a call must wait for; null: nothing. */
  const waitFor = (call: IdentifiedCall, timeoutMs: number, isServing: boolean): Promise<void> | null =>
    isServing && call.caller.isTurnedAway ? turnAway(call) : waitForNode(call, timeoutMs, isServing);
  const turnAway = ({ caller, counted }: IdentifiedCall) => {
    // A standby that its source turns away reports that itself.
    if (!caller.claimsToBeStandby)
      counted.refusal = backend.isFreezing || backend.machine.admin.freeze ? AS_FROZEN : AS_STANDBY;
    return Promise.reject(tryAnotherNodeError());
  };
  const waitForNode = ({ caller }: IdentifiedCall, timeoutMs: number, isServing: boolean): Promise<void> | null => {
    const admission = isServing ? backend.admission() : null;
    if (admission !== null)
      return admission.then(() => (caller.isAhead ? catchUp(caller, timeoutMs) : undefined), rethrowAsGrpcError);
    return caller.isAhead ? catchUp(caller, timeoutMs) : null;
  };
  return {
    methods: wrap(methods, (method, { path, needsRoot, isServing }): UnaryMethod => {
      const checked: UnaryMethod = (request, call) => {
        if (needsRoot) call.caller.require(rootOnly);
        return method(request, call);
      };
      return (request, call) => {
        if (isHealthCheck(path, request)) call.counted.isHealthCheck = true;
        const wait = call.caller.claimsToBeStandby && isStandbyGreeting(path, request) ? waitForNode : waitFor;
        return wait(call, call.timeoutMs, isServing)?.then(() => checked(request, call)) ?? checked(request, call);
      };
    }),
    streams: wrap(
      streams,
      (method, { needsRoot, isServing }): StreamingMethod =>
        async (request, caller, counted) => {
          const ready = waitFor({ caller, counted }, MAX_CALL_TIMEOUT_MS, isServing);
          if (ready !== null) await ready;
          if (needsRoot) caller.require(rootOnly);
          return method(request, caller, counted);
        },
    ),
    bidiMethods: wrap(bidiMethods, (method, { needsRoot, isServing }): BidiMethod => {
      if (needsRoot) throw new Error('a bidirectional call must check permissions itself');
      return (bidiCall) => {
        const handler = method(bidiCall);
        const ready = waitFor(bidiCall, MAX_CALL_TIMEOUT_MS, isServing);
        return ready === null ? handler : bufferUntilReady(ready, bidiCall, handler);
      };
    }),
  };
}

function wrap<Method>(
  table: ReadonlyMap<string, Method>,
  guard: (
    method: Method,
    kind: { readonly path: string; readonly needsRoot: boolean; readonly isServing: boolean },
  ) => Method,
): Map<string, Method> {
  const kindOf = (path: string) => ({
    path,
    needsRoot: !SELF_CHECKING.some((prefix) => path.startsWith(prefix)),
    isServing: !FOR_OPERATORS.some((prefix) => path.startsWith(prefix)),
  });
  return new Map(
    [...table].map(([path, method]) => [path, OPEN_METHODS.has(path) ? method : guard(method, kindOf(path))]),
  );
}

/** Holds back the client's messages, in order, until `ready` resolves. */
export function bufferUntilReady(ready: Promise<void>, bidiCall: BidiStream, handler: BidiHandler): BidiHandler {
  let waiting: (() => void)[] | null = [];
  ready
    .then(() => {
      for (const deliver of waiting ?? []) if (bidiCall.isOpen) deliver();
      waiting = null;
    })
    .catch((error: unknown) => bidiCall.fail(error));
  return {
    onMessage: (message) => {
      if (waiting === null) return handler.onMessage(message);
      const copy = Buffer.from(message);
      if (!bidiCall.room.take(copy.length + MESSAGE_BYTES)) throw budgetExhaustedError();
      waiting.push(() => {
        bidiCall.room.give(copy.length + MESSAGE_BYTES);
        handler.onMessage(copy);
      });
    },
    onEnd: () => (waiting === null ? handler.onEnd() : void waiting.push(() => handler.onEnd())),
    onDrained: () => handler.onDrained?.(),
    onClose: () => handler.onClose(),
  };
}
