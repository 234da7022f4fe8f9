/**
 * The identity of a caller: the user of its token or, without a token, the user named by the common name of the
 * client's certificate.
 */
import type { Socket } from 'node:net';
import { unescape } from 'node:querystring';
import { TLSSocket } from 'node:tls';
import { type PermissionCheck, rootOnly } from '../../../kv/admin/rights.ts';
import { authErrors, type EtcdError } from '../../../kv/errors.ts';
import { FAIL_FAST_HEADER, PROBE_HEADER } from '../../../shared/contract/clients/client-calls.ts';
import { CONSOLE_USER } from '../../../shared/contract/clients/console-user.ts';
import {
  CHANGE_REASON_HEADER,
  type EncodedAuthor,
  encodeAuthor,
  MAX_CHANGE_REASON_LENGTH,
  MAX_OPERATOR_NAME_LENGTH,
  OPERATOR_HEADER,
} from '../../../shared/contract/clients/stamp.ts';
import {
  AFTER_PROMOTION,
  DETACHED_FREEZE,
  type FreezeAlarm,
  STANDBY_HEADER,
} from '../../../shared/contract/clients/standby.ts';
import { lastCommonName } from '../../../shared/contract/cluster/trust.ts';
import { remoteAddressOf } from '../../net/address.ts';
import { presentedChainOf } from '../../net/current-tls.ts';
import type { ClientApiBackend } from '../backend/backend.ts';
import { throwEtcdError } from '../transport/grpc/errors.ts';
import type { RequestHeaders } from '../transport/http2/header-decoder.ts';
import { isUnixSocket } from '../transport/local-socket.ts';
import type { AuthTokenClaims, AuthTokens } from './tokens.ts';

interface Connection {
  readonly backend: Pick<ClientApiBackend, 'machine' | 'isFreezing'>;
  readonly tokens: AuthTokens;
  readonly commonName: () => string;
  readonly authorOf: (user: string | null) => EncodedAuthor;
  readonly isAnonymous?: boolean;
  /** The request has `STANDBY_HEADER`, which any client can send. */
  readonly isStandby?: boolean;
}

/** Longer names of certificates and users are cut, so that samples and stamps stay small. */
export const MAX_CALLER_NAME_LENGTH = 64;

/** For the requests of one connection. */
export function createCallerResolver(
  socket: Socket,
  node: Pick<Connection, 'backend' | 'tokens'>,
): (headers: RequestHeaders) => ApiCaller {
  const name = commonNameOf(socket);
  // A socket that has closed no longer reports its address.
  const address = isUnixSocket(socket) ? '' : remoteAddressOf(socket);
  const certificate = name.slice(0, MAX_CALLER_NAME_LENGTH) || null;
  let last: { user: string | null; author: EncodedAuthor } | undefined;
  const authorOf = (user: string | null) => {
    if (last === undefined || last.user !== user)
      last = {
        user,
        author: encodeAuthor({ address, certificate, user: user?.slice(0, MAX_CALLER_NAME_LENGTH) ?? null }),
      };
    return last.author;
  };
  const connection = { ...node, commonName: () => name, authorOf, isAnonymous: isAnonymous(socket) };
  const usual = new ApiCaller(connection, null, true);
  return (headers) => {
    const token = headers.get('token') ?? headers.get('authorization');
    const isPatient = !hasRequireLeaderHeader(headers) && !headers.has(FAIL_FAST_HEADER) && !headers.has(PROBE_HEADER);
    const own = headers.has(STANDBY_HEADER) ? { ...connection, isStandby: true } : connection;
    if (certificate === CONSOLE_USER && !token) {
      const authorOf = () => encodeAuthor({ address, certificate, user: null, ...namedIn(headers) });
      return new ApiCaller({ ...own, authorOf }, null, isPatient);
    }
    if (!token && isPatient && own === connection) return usual;
    // Some clients send the header twice. As in etcd, the first counts.
    return new ApiCaller(own, token ? token.replace(/^Bearer |,.*/g, '') : null, isPatient);
  };
}

/** The details that a console attaches to a change in the request headers. */
function namedIn(headers: RequestHeaders) {
  const read = (header: string, length: number) => unescape(headers.get(header) ?? '').slice(0, length) || undefined;
  return {
    operator: read(OPERATOR_HEADER, MAX_OPERATOR_NAME_LENGTH),
    why: read(CHANGE_REASON_HEADER, MAX_CHANGE_REASON_LENGTH),
  };
}

/** A client may ask for an error when there is no leader (clientv3.WithRequireLeader). */
export function hasRequireLeaderHeader(headers: RequestHeaders): boolean {
  return headers.get('hasleader') === 'true';
}

/** Empty: the client has no certificate, or it has no common name. */
export function commonNameOf(socket: Socket): string {
  if (isUnixSocket(socket)) return CONSOLE_USER;
  return socket instanceof TLSSocket ? (lastCommonName(presentedChainOf(socket)[0]?.subject) ?? '') : '';
}

/** An anonymous connection has no certificate, which the setting `clientCertificates` allows. */
export function isAnonymous(socket: Socket): boolean {
  return socket instanceof TLSSocket && presentedChainOf(socket).length === 0;
}

export class ApiCaller {
  /** See Requester. */
  readonly isPatient: boolean;
  readonly #connection: Connection;
  readonly #token: string | null;
  /** The verified token's claims. They are cached so that the token does not expire while a stream is open. */
  #login: AuthTokenClaims | null = null;

  constructor(connection: Connection, token: string | null, isPatient: boolean) {
    this.isPatient = isPatient;
    this.#connection = connection;
    this.#token = token;
  }

  get hasToken(): boolean {
    return this.#token !== null;
  }

  get isAnonymous(): boolean {
    return this.#connection.isAnonymous === true;
  }

  get isConsole(): boolean {
    return this.#connection.commonName() === CONSOLE_USER;
  }

  get claimsToBeStandby(): boolean {
    return this.#connection.isStandby === true;
  }

  /**
   * The cluster is a standby or frozen, and then answers only consoles. A standby has a console's certificate, unless it
   * was given this cluster's endpoints and root's login. Then it is answered only while it copies the last writes.
   */
  get isTurnedAway(): boolean {
    const { machine, isFreezing = false } = this.#connection.backend;
    if (!(machine.admin.isClosed || isFreezing) || this.isConsole) return false;
    return isFreezing || machine.admin.freeze !== 'frozen' || !this.#mayActAsStandby;
  }

  get #mayActAsStandby(): boolean {
    return this.claimsToBeStandby && this.denial(rootOnly) === null;
  }

  /** A standby ends only the freeze of an attempt that it has given up. After a promotion, that takes a console. */
  mayChangeFreeze({ standby, attempt }: FreezeAlarm, { thaws }: { readonly thaws: boolean }): boolean {
    const needsConsole = attempt === AFTER_PROMOTION && (thaws || standby === DETACHED_FREEZE.standby);
    return needsConsole ? this.claimsToBeStandby && this.isConsole : this.#mayActAsStandby;
  }

  /** The token comes from a node that had applied more of the log than this one has. */
  get isAhead(): boolean {
    return this.#token !== null && this.#connection.tokens.isAhead(this.#token);
  }

  /**
   * The user in whose name changes are proposed; empty: nobody. Undefined only in a cluster that has never had users,
   * because authentication may be enabled before a change is decided. Throws GrpcError for an invalid token.
   */
  user(): string | undefined {
    if (!this.#connection.backend.machine.admin.isUsed) return undefined;
    return this.#name() ?? throwEtcdError(authErrors.invalidToken);
  }

  /** For the stamp of a change. */
  author(): EncodedAuthor {
    return this.#connection.authorOf(this.loggedInUser());
  }

  /** null: authentication is off, or the caller is no user. */
  loggedInUser(): string | null {
    return this.#connection.backend.machine.admin.auth.isEnabled ? this.#name() || null : null;
  }

  /** Decides by this node's applied state; null: permitted. */
  denial(need: PermissionCheck): EtcdError | null {
    const { admin } = this.#connection.backend.machine;
    if (!admin.auth.isEnabled) return this.isAnonymous ? authErrors.invalidToken : null;
    const name = this.#name();
    return name === null ? authErrors.invalidToken : admin.denial(name, need);
  }

  /** Throws the denial as a GrpcError. */
  require(need: PermissionCheck): void {
    const denial = this.denial(need);
    if (denial !== null) throwEtcdError(denial);
  }

  /** null: the token is invalid. */
  #name(): string | null {
    const { backend, tokens, commonName } = this.#connection;
    const { auth } = backend.machine.admin;
    if (this.#token !== null && auth.isEnabled) {
      this.#login ??= tokens.read(this.#token);
      return this.#login !== null && tokens.isStillValid(this.#login) ? this.#login.user : null;
    }
    if (this.isAnonymous) return auth.isEnabled ? '' : null;
    // If the certificate names no known user, return an empty name: the resulting error, "user name is empty", makes client
    // libraries log in.
    const name = commonName();
    return name === CONSOLE_USER || auth.users.get(name) !== undefined ? name : '';
  }
}
