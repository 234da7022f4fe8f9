/** The real methods of a simulated node's client API, as one connection calls them. */
import { grpcCode } from '../../../../cluster-node/kv/errors.ts';
import { MeteredCall } from '../../../../cluster-node/monitoring/metrics/clients/counted-call.ts';
import { GrpcMethodMeter } from '../../../../cluster-node/monitoring/metrics/clients/method-meter.ts';
import type { ClientApiBackend } from '../../../../cluster-node/server/api/backend/backend.ts';
import { ApiCaller } from '../../../../cluster-node/server/api/identity/caller.ts';
import type { BidiStream, GrpcMethods } from '../../../../cluster-node/server/api/identity/identified-call.ts';
import { withPermissionChecks } from '../../../../cluster-node/server/api/identity/permission-checks.ts';
import { AuthTokens } from '../../../../cluster-node/server/api/identity/tokens.ts';
import { defaultClientServerLimits } from '../../../../cluster-node/server/api/limits/server-limits.ts';
import { alarmMethods } from '../../../../cluster-node/server/api/services/administration/alarm-service.ts';
import { authMethods } from '../../../../cluster-node/server/api/services/administration/auth-service.ts';
import { memberMethods } from '../../../../cluster-node/server/api/services/administration/member-service.ts';
import { snapshotMethods } from '../../../../cluster-node/server/api/services/administration/snapshot-service.ts';
import { statusMethods } from '../../../../cluster-node/server/api/services/administration/status-service.ts';
import { inspectionMethods } from '../../../../cluster-node/server/api/services/inspection/inspection-service.ts';
import { kvMethods } from '../../../../cluster-node/server/api/services/kv/kv-service.ts';
import { writeIfUnchangedMethod } from '../../../../cluster-node/server/api/services/kv/write-if-unchanged.ts';
import { leaseMethods } from '../../../../cluster-node/server/api/services/lease/lease-service.ts';
import { watchMethods } from '../../../../cluster-node/server/api/services/watch/watch-service.ts';
import { GrpcError } from '../../../../cluster-node/server/api/transport/grpc/errors.ts';
import type { BidiHandler, CallMemory } from '../../../../cluster-node/server/api/transport/grpc/methods.ts';
import { encodeAuthor } from '../../../../cluster-node/shared/contract/clients/stamp.ts';

const NOT_COUNTED = new MeteredCall(null, new GrpcMethodMeter('/', { type: 'unary', isTimed: false }), {
  key: '',
  client: { address: '', certificate: null, user: null },
});

const ENDLESS_MEMORY: CallMemory = {
  takenBytes: 0,
  isAmple: true,
  isScarce: false,
  take: () => true,
  has: () => true,
  give() {},
  close() {},
};

interface Listener {
  readonly onMessage: (message: Uint8Array) => void;
  /** `error` null: the node has ended the call without one. */
  readonly onEnd: (error: unknown) => void;
}

/** The calls throw or reject with GrpcError. */
export class ClientApi {
  readonly #table: GrpcMethods;
  readonly #caller: ApiCaller;

  constructor(port: ClientApiBackend, { commonName, isStandby }: { commonName: string; isStandby: boolean }) {
    const tokens = new AuthTokens(port, Date.now);
    this.#table = withPermissionChecks(port, {
      methods: new Map([
        ...kvMethods(port, defaultClientServerLimits),
        ...leaseMethods(port),
        ...statusMethods(port),
        ...memberMethods(port, 'https'),
        ...alarmMethods(port),
        ...authMethods(port, tokens),
        ...inspectionMethods(port),
        writeIfUnchangedMethod(port, defaultClientServerLimits),
      ]),
      streams: new Map(snapshotMethods(port)),
      bidiMethods: new Map(watchMethods(port, defaultClientServerLimits.progressMs)),
    });
    const authorOf = (user: string | null) => encodeAuthor({ address: '', certificate: commonName, user });
    const connection = { backend: port, tokens, commonName: () => commonName, authorOf, isStandby };
    this.#caller = new ApiCaller(connection, null, false);
  }

  async unary(path: string, message: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    const method = this.#table.methods.get(path) ?? unknownMethod;
    const answer = await method(message, {
      caller: this.#caller,
      counted: NOT_COUNTED,
      timeoutMs,
      keepAnswer: () => true,
    });
    if (answer instanceof Uint8Array) return answer;
    throw new Error(`the answer to ${path} is too long for a simulated channel`);
  }

  async stream(path: string, message: Uint8Array): Promise<Uint8Array[]> {
    const source = await (this.#table.streams.get(path) ?? unknownMethod)(message, this.#caller, NOT_COUNTED);
    const answers: Uint8Array[] = [];
    for (let next = source.next(); next !== null; next = source.next())
      if (next.length > 0) answers.push(Buffer.from(next));
    source.close();
    return answers;
  }

  /** Begins a bidirectional call with its only request. Returns a function with which the client leaves. */
  listen(path: string, request: Uint8Array, { onMessage, onEnd }: Listener): () => void {
    let handler: BidiHandler | undefined;
    const end = (error: unknown = null) => {
      if (!call.isOpen) return;
      call.isOpen = false;
      handler?.onClose();
      onEnd(error);
    };
    const call = {
      caller: this.#caller,
      counted: NOT_COUNTED,
      isOpen: true as boolean,
      unsentBytes: 0,
      send: (message, tail) => onMessage(Buffer.concat(tail ? [message, tail] : [message])),
      end,
      fail: end,
      abort: end,
      room: ENDLESS_MEMORY,
      lastingRoom: ENDLESS_MEMORY,
      hasRoomFor: () => true,
    } satisfies BidiStream;
    try {
      handler = (this.#table.bidiMethods.get(path) ?? unknownMethod)(call);
      handler.onMessage(request);
    } catch (error) {
      end(error);
    }
    return () => end();
  }
}

function unknownMethod(): never {
  throw new GrpcError(grpcCode.unimplemented, 'a simulated node does not have this method');
}
