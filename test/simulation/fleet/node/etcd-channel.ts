/** Stands in for the engine's gRPC channel. It calls the real methods of a simulated node's client API, without HTTP/2. */
import { grpcCode } from '../../../../cluster-node/kv/errors.ts';
import { MeteredCall } from '../../../../cluster-node/monitoring/metrics/clients/counted-call.ts';
import { GrpcMethodMeter } from '../../../../cluster-node/monitoring/metrics/clients/method-meter.ts';
import { ApiCaller } from '../../../../cluster-node/server/api/identity/caller.ts';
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
import { GrpcError } from '../../../../cluster-node/server/api/transport/grpc/errors.ts';
import { CONSOLE_USER } from '../../../../cluster-node/shared/contract/clients/console-user.ts';
import { encodeAuthor } from '../../../../cluster-node/shared/contract/clients/stamp.ts';
import {
  ETCD_SNAPSHOT_METHOD,
  SYNOD_SNAPSHOT_METHOD,
} from '../../../../cluster-node/shared/contract/cluster/snapshot-preamble.ts';
import { EtcdCallError, errorOfGrpcStatus } from '../../../../electron/engine/hosts/etcd/call-error.ts';
import type { EtcdChannel } from '../../../../electron/engine/hosts/etcd/client.ts';
import type { EtcdTimeouts } from '../../../../electron/engine/hosts/etcd/grpc-channel.ts';
import type { EtcdEndpoint } from '../../../../electron/engine/hosts/etcd/open-session.ts';
import { clientTlsErrorOf, commonNameOf } from './certificates.ts';
import type { Location } from './machine.ts';
import { reaches } from './network.ts';
import type { NodeProcess, World } from './process.ts';

const DELAY_MS = 1;
const STREAM_SILENCE_MS = 20_000;
const NOT_COUNTED = new MeteredCall(null, new GrpcMethodMeter('/', { type: 'unary', isTimed: false }), {
  key: '',
  client: { address: '', certificate: null, user: null },
});

/** The console that calls. */
export interface Origin extends Location {
  readonly isAlive: () => boolean;
}

type Service = ReturnType<typeof withPermissionChecks> & { readonly caller: ApiCaller };

interface Connection {
  readonly process: NodeProcess;
  readonly service: Service;
}

export class SimulatedEtcdChannel implements EtcdChannel {
  readonly #world: World;
  readonly #origin: Origin;
  readonly #to: EtcdEndpoint & EtcdTimeouts;
  readonly #running = new Set<(error: Error) => void>();
  #connection: Connection | null = null;
  #isClosed = false;

  constructor(world: World, origin: Origin, to: EtcdEndpoint & EtcdTimeouts) {
    this.#world = world;
    this.#origin = origin;
    this.#to = to;
  }

  unary(path: string, message: Uint8Array): Promise<Uint8Array> {
    const timeoutMs = this.#to.callMs;
    return this.#call(timeoutMs, async ({ methods, caller }) => {
      const method = methods.get(path) ?? unknownMethod;
      const answer = await method(message, { caller, counted: NOT_COUNTED, timeoutMs, keepAnswer: () => true });
      if (answer instanceof Uint8Array) return answer;
      throw new Error(`the answer to ${path} is too long for a simulated channel`);
    });
  }

  async *stream(path: string, message: Uint8Array): AsyncGenerator<Uint8Array, void, void> {
    yield* await this.#call(STREAM_SILENCE_MS, async ({ streams, caller }) => {
      const source = await (streams.get(path === ETCD_SNAPSHOT_METHOD ? SYNOD_SNAPSHOT_METHOD : path) ?? unknownMethod)(
        message,
        caller,
        NOT_COUNTED,
      );
      const answers: Uint8Array[] = [];
      for (let next = source.next(); next !== null; next = source.next())
        if (next.length > 0) answers.push(Buffer.from(next));
      source.close();
      return answers;
    });
  }

  close(): void {
    this.#isClosed = true;
    for (const fail of this.#running) fail(this.#error('timeout', 'the client was closed'));
  }

  #call<T>(timeoutMs: number, work: (service: Service) => Promise<T>): Promise<T> {
    const { scheduler } = this.#world;
    if (this.#isClosed) return Promise.reject(this.#error('notSent', 'the client was closed'));
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    // A dead console hears nothing.
    const after = (ms: number, settle: () => void) =>
      scheduler.after(ms, () => this.#origin.isAlive() && this.#running.delete(reject) && settle());
    if (!this.#origin.isAlive()) return promise;
    this.#running.add(reject);
    const delayMs = DELAY_MS * this.#world.network.slowness.line;
    scheduler.after(delayMs, () => {
      const found = this.#connect();
      if ('code' in found)
        return after(found.afterMs, () => reject(this.#error('notSent', 'cannot connect', found.code)));
      const { process, service } = found;
      after(timeoutMs, () => reject(this.#error('timeout', `no response within ${timeoutMs} ms`)));
      const answer = (settle: () => void) => reaches(this.#origin, process.machine) && after(delayMs, settle);
      if (!reaches(this.#origin, process.machine)) return;
      void process
        .whileAlive(work(service), () => this.#error('timeout', 'the connection was lost'))
        .then(
          (result) => answer(() => resolve(result)),
          (error: unknown) => answer(() => reject(this.#asCallError(error))),
        );
    });
    return promise;
  }

  /** A console without a key, or one that asks for the tunnel, comes through SSH to the node's own socket. */
  #connect(): Connection | { readonly code: string; readonly afterMs: number } {
    if (this.#connection?.process.isAlive) return this.#connection;
    const { endpoint, tls: given, tunnel, connectMs } = this.#to;
    const { hostname, port } = new URL(endpoint);
    const address = hostname.replace(/^\[|\]$/g, '');
    const process = this.#world.network.connect(this.#origin, 'client', { address, port: Number(port) });
    if (process === 'silent') return { code: 'ETIMEDOUT', afterMs: connectMs };
    if (process === 'refused') return { code: 'ECONNREFUSED', afterMs: DELAY_MS };
    const tls = given && { ca: given.ca ?? '', cert: given.cert ?? '', key: given.key ?? '' };
    const isDirect = tls !== null && tunnel?.onlyRoute() !== 'tunnel';
    const code = isDirect ? clientTlsErrorOf(process.certificates, tls, address) : null;
    if (code !== null) return { code, afterMs: DELAY_MS };
    tunnel?.onRoute(isDirect ? 'direct' : 'tunnel');
    this.#connection = { process, service: serviceOf(process, () => (isDirect ? commonNameOf(tls) : CONSOLE_USER)) };
    return this.#connection;
  }

  #asCallError(error: unknown): unknown {
    if (!(error instanceof GrpcError)) return error;
    const trailers = { 'grpc-status': String(error.code), 'grpc-message': encodeURIComponent(error.message) };
    return errorOfGrpcStatus(trailers, this.#to.endpoint);
  }

  #error(kind: EtcdCallError['kind'], text: string, code?: string): EtcdCallError {
    const cause = code === undefined ? undefined : Object.assign(new Error(code), { code });
    return new EtcdCallError(kind, `${this.#to.endpoint}: ${text}${code ? `: ${code}` : ''}`, { cause });
  }
}

function serviceOf({ deps: { port } }: NodeProcess, commonName: () => string): Service {
  const tokens = new AuthTokens(port, Date.now);
  const methods = withPermissionChecks(port, {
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
    bidiMethods: new Map(),
  });
  const authorOf = (user: string | null) => encodeAuthor({ address: '', certificate: commonName(), user });
  const caller = new ApiCaller({ backend: port, tokens, commonName, authorOf }, null, false);
  return { ...methods, caller };
}

function unknownMethod(): never {
  throw new GrpcError(grpcCode.unimplemented, 'a simulated node does not have this method');
}
