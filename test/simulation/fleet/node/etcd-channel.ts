/** Stands in for the engine's gRPC channel. It calls the real methods of a simulated node's client API, without HTTP/2. */
import { GrpcError } from '../../../../cluster-node/server/api/transport/grpc/errors.ts';
import { CONSOLE_USER } from '../../../../cluster-node/shared/contract/clients/console-user.ts';
import { STANDBY_HEADER } from '../../../../cluster-node/shared/contract/clients/standby.ts';
import {
  ETCD_SNAPSHOT_METHOD,
  SYNOD_SNAPSHOT_METHOD,
} from '../../../../cluster-node/shared/contract/cluster/snapshot-preamble.ts';
import { EtcdCallError, errorOfGrpcStatus } from '../../../../electron/engine/hosts/etcd/call-error.ts';
import type { EtcdChannel } from '../../../../electron/engine/hosts/etcd/client.ts';
import type { EtcdTimeouts } from '../../../../electron/engine/hosts/etcd/grpc-channel.ts';
import type { EtcdEndpoint } from '../../../../electron/engine/hosts/etcd/open-session.ts';
import { commonNameOf } from './certificates.ts';
import { ClientApi } from './client-api.ts';
import type { Location } from './machine.ts';
import { reaches } from './network.ts';
import type { NodeProcess, World } from './process.ts';

const DELAY_MS = 1;
const STREAM_SILENCE_MS = 20_000;

/** The console that calls. */
export interface Origin extends Location {
  readonly isAlive: () => boolean;
}

interface Connection {
  readonly process: NodeProcess;
  readonly api: ClientApi;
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
    return this.#call(timeoutMs, (api) => api.unary(path, message, timeoutMs));
  }

  async *stream(path: string, message: Uint8Array): AsyncGenerator<Uint8Array, void, void> {
    const method = path === ETCD_SNAPSHOT_METHOD ? SYNOD_SNAPSHOT_METHOD : path;
    yield* await this.#call(STREAM_SILENCE_MS, (api) => api.stream(method, message));
  }

  close(): void {
    this.#isClosed = true;
    for (const fail of this.#running) fail(this.#error('timeout', 'the client was closed'));
  }

  #call<T>(timeoutMs: number, work: (api: ClientApi) => Promise<T>): Promise<T> {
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
      const { process, api } = found;
      after(timeoutMs, () => reject(this.#error('timeout', `no response within ${timeoutMs} ms`)));
      const answer = (settle: () => void) => reaches(this.#origin, process.machine) && after(delayMs, settle);
      if (!reaches(this.#origin, process.machine)) return;
      void process
        .whileAlive(work(api), () => this.#error('timeout', 'the connection was lost'))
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
    const { network } = this.#world;
    // A tunnel with the bare name of a host leads from there to the client port.
    const relay = [...network.machines].find(({ name }) => name === tunnel?.name);
    if (relay && tunnel?.onlyRoute() === 'tunnel' && (network.areSitesCut || !reaches(this.#origin, relay)))
      return { code: 'ETIMEDOUT', afterMs: connectMs };
    const process = network.connect(this.#origin, 'client', { address, port: Number(port) });
    if (process === 'silent') return { code: 'ETIMEDOUT', afterMs: connectMs };
    if (process === 'refused') return { code: 'ECONNREFUSED', afterMs: DELAY_MS };
    const tls = given && { ca: given.ca ?? '', cert: given.cert ?? '', key: given.key ?? '' };
    const isDirect = tls !== null && (relay !== undefined || tunnel?.onlyRoute() !== 'tunnel');
    const code = isDirect ? process.tlsErrorFor(tls, address) : null;
    if (code !== null) return { code, afterMs: DELAY_MS };
    tunnel?.onRoute(isDirect ? 'direct' : 'tunnel');
    const commonName = isDirect ? commonNameOf(tls) : CONSOLE_USER;
    const isStandby = this.#to.headers?.[STANDBY_HEADER] !== undefined;
    this.#connection = { process, api: new ClientApi(process.deps.port, { commonName, isStandby }) };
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
