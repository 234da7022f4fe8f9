/** Calls a standby's source at whichever endpoint works, with its login. It never calls another cluster. */
import { grpcCode } from '../../kv/errors.ts';
import { REVISION_REQUEST } from '../../shared/contract/clients/revision-request.ts';
import * as pb from '../../shared/contract/etcd/rpc.ts';
import type { DutySecrets } from '../../shared/contract/services/duties.ts';
import {
  STANDBY_KEY_SECRET_NAME,
  STANDBY_PASSWORD_SECRET_NAME,
  type StandbySource,
} from '../../shared/contract/services/standby.ts';
import { AUTHENTICATE, type CallCount, SourceCallError, SourceConnection } from './source-connection.ts';

/** Answers that are no fault of the connection. After any other error, the next call connects and logs in again. */
const ORDINARY = new Set<number | null>([
  grpcCode.outOfRange,
  grpcCode.unimplemented,
  grpcCode.notFound,
  grpcCode.dataLoss,
]);
/**
 * The answers to a token that has expired, or that is older than a change of the users. etcd's maintenance calls give
 * these errors no code of their own.
 */
const MAY_NEED_LOGIN = new Set<number | null>([
  grpcCode.unauthenticated,
  grpcCode.invalidArgument,
  grpcCode.permissionDenied,
  grpcCode.unknown,
]);
/** A failed attempt to connect is the result of all calls for this long, so that wrong passwords do not flood the source. */
const RETRY_MS = 500;

export const hasGrpcCode = (error: unknown, code: number) => error instanceof SourceCallError && error.code === code;

/** The endpoints change with the source's members. */
type Source = Omit<StandbySource, 'endpoints'> & { readonly endpoints: () => readonly string[] };

export class SourceClient {
  readonly keyCalls: CallCount = { begun: 0, ended: 0 };
  readonly #source: Source;
  readonly #secrets: DutySecrets;
  readonly #signal: AbortSignal;
  #connecting: Promise<SourceConnection> | null = null;
  /** The calls that were refused together share one login. */
  readonly #logins = new Map<SourceConnection, Promise<unknown>>();

  /** The signal closes the client. */
  constructor(source: Source, secrets: DutySecrets, signal: AbortSignal) {
    this.#source = source;
    this.#secrets = secrets;
    this.#signal = signal;
  }

  get etcdClusterId(): string {
    return this.#source.etcdClusterId;
  }

  /**
   * All calls in `run` go to one member. If the token is refused, it runs again with a new one. The connection stays,
   * because its watch outlives the token. Rejects with SourceCallError.
   */
  async use<Result>(run: (connection: SourceConnection) => Promise<Result>): Promise<Result> {
    const connection = await this.connection();
    const { token } = connection;
    try {
      return await run(connection).catch(async (error: unknown) => {
        const { user } = this.#source;
        if (user === undefined || !(error instanceof SourceCallError && MAY_NEED_LOGIN.has(error.code))) throw error;
        if (connection.token === token) await this.#logInAgain(connection, user);
        return run(connection);
      });
    } catch (error) {
      if (error instanceof SourceCallError && !ORDINARY.has(error.code)) connection.close();
      throw error;
    }
  }

  unary(path: string, request: Uint8Array): Promise<Uint8Array> {
    return this.use((connection) => connection.unary(path, request));
  }

  async connection(): Promise<SourceConnection> {
    const known = (this.#connecting ??= this.#connectToAny());
    const connection = await known;
    if (connection.isOpen) return connection;
    if (this.#connecting === known) this.#connecting = null;
    return (this.#connecting ??= this.#connectToAny());
  }

  /** Takes the first member that proves to have a leader. A load balancer comes last, because it drops a frozen source. */
  async #connectToAny(): Promise<SourceConnection> {
    const endpoints = this.#source.endpoints();
    const attempts = endpoints.map((endpoint) => this.#connect(endpoint));
    const direct = attempts.filter((_, at) => !this.#source.indirectEndpoints?.includes(endpoints[at] ?? ''));
    void Promise.allSettled(attempts);
    const first = await Promise.any(direct)
      .catch(() => Promise.any(attempts))
      .catch(({ errors }: { errors: Error[] }) => {
        setTimeout(() => (this.#connecting = null), RETRY_MS);
        throw new SourceCallError(errors.map(({ message }) => message).join('; '), null);
      });
    for (const attempt of attempts) attempt.then((other) => other === first || other.close()).catch(() => undefined);
    return first;
  }

  async #connect(endpoint: string): Promise<SourceConnection> {
    const { ca, cert, user, etcdClusterId } = this.#source;
    const key = this.#secrets[STANDBY_KEY_SECRET_NAME];
    const connection = await SourceConnection.open(endpoint, { ca, cert, key }, this.#signal);
    connection.keyCalls = this.keyCalls;
    try {
      if (user !== undefined) connection.token = await this.#logIn(connection, user);
      const { header } = pb.RangeResponse.decode(await connection.unary('/etcdserverpb.KV/Range', REVISION_REQUEST));
      if (header?.clusterId === BigInt(etcdClusterId)) return connection;
      throw new SourceCallError(`${endpoint}: another cluster answers there`, null);
    } catch (error) {
      connection.close();
      throw error;
    }
  }

  #logInAgain(connection: SourceConnection, name: string): Promise<unknown> {
    const login =
      this.#logins.get(connection) ??
      this.#logIn(connection, name)
        .then((token) => (connection.token = token))
        .finally(() => this.#logins.delete(connection));
    this.#logins.set(connection, login);
    return login;
  }

  /** undefined: authentication is off. */
  async #logIn(connection: SourceConnection, name: string): Promise<string | undefined> {
    const password = this.#secrets[STANDBY_PASSWORD_SECRET_NAME] ?? '';
    const request = pb.AuthenticateRequest.encode({ name, password }).finish();
    try {
      return pb.AuthenticateResponse.decode(await connection.unary(AUTHENTICATE, request)).token;
    } catch (error) {
      if (hasGrpcCode(error, grpcCode.failedPrecondition)) return undefined;
      throw error;
    }
  }
}
