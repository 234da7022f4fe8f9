/** Stands in for a standby's gRPC connection to one node of its source. It closes when the source falls silent during a call. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { VirtualTimeScheduler } from '../../../../cluster-node/programs/simulator/scheduler.ts';
import type { ClientApiBackend } from '../../../../cluster-node/server/api/backend/backend.ts';
import { GrpcError } from '../../../../cluster-node/server/api/transport/grpc/errors.ts';
import { SourceCallError, type SourceConnection } from '../../../../cluster-node/services/standby/source-connection.ts';
import { framedGrpcMessage } from '../../../../cluster-node/shared/formats/grpc-messages.ts';
import { currentProcess, type VirtualProcess } from '../virtual/virtual-time.ts';
import { commonNameOf, type Tls } from './certificates.ts';
import { ClientApi } from './client-api.ts';
import type { Machine } from './machine.ts';
import { type Listener, type Network, reaches } from './network.ts';

const DELAY_MS = 2;
const SILENCE_MS = 3000;
const CALL_MS = 10_000;

export interface SourceNode extends Listener {
  readonly isAlive: boolean;
  readonly deps: { readonly port: ClientApiBackend };
  admits(caller: Tls): boolean;
  tlsErrorFor(caller: Tls, address: string): string | null;
}

export interface SourceCaller {
  readonly scheduler: VirtualTimeScheduler;
  readonly network: Network<SourceNode>;
  readonly machine: Machine;
}

/** Keyed by the process in which a node's standby works. */
export const callersOfSources = new WeakMap<VirtualProcess, SourceCaller>();

interface Ends {
  readonly from: SourceCaller;
  readonly to: SourceNode;
  readonly tls: Tls;
}

export class SimulatedSourceConnection implements Pick<SourceConnection, keyof SourceConnection> {
  readonly endpoint: string;
  token: string | undefined;
  keyCalls = { begun: 0, ended: 0 };
  isOpen = true;
  readonly #ends: Ends;
  readonly #api: ClientApi;
  /** End the calls that are under way. */
  readonly #onClose = new Set<(error: SourceCallError) => void>();

  private constructor(endpoint: string, ends: Ends) {
    this.endpoint = endpoint;
    this.#ends = ends;
    this.#api = new ClientApi(ends.to.deps.port, { commonName: commonNameOf(ends.tls), isStandby: true });
  }

  static readonly open: typeof SourceConnection.open = async (endpoint, { ca = '', cert = '', key = '' }, signal) => {
    const process = currentProcess();
    const from = process && callersOfSources.get(process);
    if (from === undefined) throw new Error('only a simulated node may call a source');
    const { hostname: address, port } = new URL(endpoint);
    const tls = { ca, cert, key };
    await sleep(DELAY_MS);
    const { network, machine } = from;
    const to = network.areSitesCut ? 'silent' : network.connect(machine, 'client', { address, port: Number(port) });
    if (to === 'silent') await sleep(SILENCE_MS);
    const code = to === 'silent' ? 'ETIMEDOUT' : to === 'refused' ? 'ECONNREFUSED' : to.tlsErrorFor(tls, address);
    if (typeof to === 'string' || code !== null || signal.aborted)
      throw new SourceCallError(`${endpoint}: ${code}`, null, { cause: Object.assign(new Error(), { code }) });
    const connection = new SimulatedSourceConnection(endpoint, { from, to, tls });
    const close = () => connection.close();
    signal.addEventListener('abort', close);
    connection.#onClose.add(() => signal.removeEventListener('abort', close));
    return connection as unknown as SourceConnection;
  };

  close(why = 'the connection was closed'): void {
    this.isOpen = false;
    for (const fail of this.#onClose) fail(new SourceCallError(`${this.endpoint}: ${why}`, null));
    this.#onClose.clear();
  }

  unary(path: string, request: Uint8Array): Promise<Uint8Array> {
    if (!this.isOpen) return Promise.reject(new SourceCallError(`${this.endpoint}: the connection was closed`, null));
    const { promise, resolve, reject } = Promise.withResolvers<Uint8Array>();
    const answer = (settle: () => void) => this.#send(() => this.#onClose.delete(reject) && settle());
    this.#onClose.add(reject);
    this.#ends.from.scheduler.after(SILENCE_MS, () => this.#onClose.has(reject) && this.close('no response in time'));
    this.#send(() =>
      this.#api.unary(path, request, CALL_MS).then(
        (result) => answer(() => resolve(result)),
        (error: unknown) => answer(() => reject(this.#errorOf(error))),
      ),
    );
    return promise;
  }

  async *stream(path: string, request: Uint8Array): AsyncGenerator<Uint8Array, void, void> {
    if (!this.isOpen) throw new SourceCallError(`${this.endpoint}: the connection was closed`, null);
    const arrived: (Uint8Array | SourceCallError | null)[] = [];
    let wake: () => void = () => undefined;
    let leave: () => void = () => undefined;
    const arrive = (next: (typeof arrived)[number]) => {
      arrived.push(next);
      wake();
    };
    // Nothing is sent again, so a lost message ends the connection.
    const answer = (next: (typeof arrived)[number]) => this.#send(() => arrive(next), { mustArrive: true });
    const onEnd = (error: unknown) => answer(error === null ? null : this.#errorOf(error));
    this.#onClose.add(arrive);
    this.#send(() => (leave = this.#api.listen(path, request, { onMessage: answer, onEnd })), { mustArrive: true });
    try {
      for (;;) {
        if (arrived.length === 0) await new Promise<void>((resolve) => (wake = resolve));
        const next = arrived.shift();
        if (next instanceof SourceCallError) throw next;
        if (!next) return;
        yield next;
      }
    } finally {
      this.#onClose.delete(arrive);
      this.#ends.from.scheduler.after(DELAY_MS, () => leave());
    }
  }

  async *body(path: string, request: Uint8Array): AsyncGenerator<Buffer, void, void> {
    for await (const message of this.stream(path, request)) yield Buffer.from(framedGrpcMessage(message));
  }

  /** In either direction. A node closes the connections whose certificates it no longer admits. */
  #send(arrive: () => unknown, { mustArrive = false } = {}): void {
    const { from, to, tls } = this.#ends;
    from.scheduler.after(DELAY_MS, () => {
      if (!this.isOpen) return;
      if (from.network.areSitesCut || !reaches(from.machine, to.machine)) {
        if (mustArrive) this.close('no response in time');
      } else if (!to.isAlive || !to.admits(tls)) this.close('the connection was reset');
      else arrive();
    });
  }

  /** Any other error is a bug, and ends the simulation. */
  #errorOf(error: unknown): SourceCallError {
    if (error instanceof GrpcError) return new SourceCallError(`${this.endpoint}: ${error.message}`, error.code);
    throw error;
  }
}
