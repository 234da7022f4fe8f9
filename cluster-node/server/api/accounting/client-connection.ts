/** Charges what a connection holds to its client. The client changes when a request names another user. */
import type { Socket } from 'node:net';
import { type Client, isConsoleClient } from '../../../shared/contract/clients/client-calls.ts';
import { remoteAddressOf } from '../../net/address.ts';
import { commonNameOf, isAnonymous, MAX_CALLER_NAME_LENGTH } from '../identity/caller.ts';
import type { ConnectionResources } from '../transport/grpc/call-stages.ts';
import { type BudgetAccount, BudgetWithReserve, ByteAccount, ByteBudget } from './byte-budget.ts';
import type { ClientResourceAccount, ClientResourceAccounts } from './client-accounts.ts';
import { TimeSliceQueue } from './time-slices.ts';

/** Share of a byte budget that long-lived streams may use; the rest is left to calls. */
export const STREAM_BUDGET_SHARE = 0.5;
/** A client's library opens this stream by itself, so it counts as a probe. */
export const HEALTH_WATCH_PATH = '/grpc.health.v1.Health/Watch';

/** A connection with at most this many calls counts as unused: a leaked one has usually carried a login and one request. */
const MAX_CALLS_OF_UNUSED = 2;
/** The budget of a connection without a certificate, for requests without a valid token. */
const MAX_BYTES_BEFORE_LOGIN = 1 << 20;
/** The same for streams. A library may resume a thousand watches with an old token at once, each in its own stream. */
const MAX_STREAM_BYTES_BEFORE_LOGIN = 12 << 20;
/** Such a connection has room for one login and its first streams, whatever other connections hold. */
const RESERVED_BYTES = { calls: 24 * 1024, streams: 16 * 1024, healthWatches: 8 * 1024 };

/** The budgets for the requests of one client on one connection. */
interface Binding {
  readonly account: ClientResourceAccount;
  /** For memory that a stream holds until it is closed. */
  readonly budget: BudgetAccount;
  /** The part of `budget` for memory that the client may hold indefinitely. */
  readonly lasting: BudgetAccount;
  /** Replaces `budget` for streams without a certificate or token. */
  readonly beforeLogin: Record<'streams' | 'healthWatches', BudgetAccount> | null;
  /** Schedules the messages of the client's streaming calls. */
  readonly timeSlices: TimeSliceQueue;
}

export class ClientConnection implements ConnectionResources {
  /** Belongs to the client that sent the latest request. */
  current: Binding;
  renewsLeases = false;
  /** The connection has been reused, or has carried a watch or another long call. */
  isInUse = false;
  /** False if its client has used up its share of the connections. */
  readonly isWithinShare: boolean;
  readonly #accounts: ClientResourceAccounts;
  readonly #maxBytes: number;
  readonly #isAnonymous: boolean;
  readonly #origin: Omit<Client, 'user'>;
  readonly #bindings = new Map<string | null, Binding>();
  readonly #connectionShare: BudgetAccount;
  #user: string | null = null;
  #calls = 0;

  constructor(socket: Socket, accounts: ClientResourceAccounts, maxBytes: number) {
    this.#accounts = accounts;
    this.#maxBytes = maxBytes;
    this.#isAnonymous = isAnonymous(socket);
    this.#origin = {
      address: remoteAddressOf(socket),
      certificate: commonNameOf(socket).slice(0, MAX_CALLER_NAME_LENGTH) || null,
    };
    this.current = this.#bind(null);
    const { share, client } = this.current.account;
    this.#connectionShare = share.connections;
    const isCharged = !isConsoleClient(client) && share.connections.take(1);
    this.isWithinShare = isCharged || isConsoleClient(client);
    this.#count(1);
    socket.once('close', () => {
      if (isCharged) share.connections.give(1);
      this.#count(-1);
      for (const { account } of this.#bindings.values()) accounts.release(account);
    });
  }

  openRoom(): ByteAccount {
    return new ByteAccount(this.current.budget);
  }

  openStreamRoom(path: string): ByteAccount {
    const { budget, beforeLogin } = this.current;
    if (beforeLogin === null) return new ByteAccount(budget);
    return new ByteAccount(path === HEALTH_WATCH_PATH ? beforeLogin.healthWatches : beforeLogin.streams);
  }

  openLastingRoom(): ByteAccount {
    return new ByteAccount(this.current.lasting);
  }

  get timeSlices(): TimeSliceQueue {
    return this.current.timeSlices;
  }

  get areConnectionsScarce(): boolean {
    return this.#connectionShare.isScarce;
  }

  /** Call it after `identify`, until the connection `isInUse`. */
  noteCall({ isTimed }: { readonly isTimed: boolean }): void {
    if (isTimed && ++this.#calls <= MAX_CALLS_OF_UNUSED) return;
    this.isInUse = true;
    this.current.account.connectionsInUse += 1;
  }

  /** Call it at the start of each request. */
  identify(user: string | null): ClientResourceAccount {
    if (user !== this.#user) {
      this.#user = user;
      this.#count(-1);
      this.current = this.#bindings.get(user) ?? this.#bind(user);
      this.#count(1);
    }
    return this.current.account;
  }

  #count(change: 1 | -1): void {
    const { account } = this.current;
    account.connections += change;
    if (this.isInUse) account.connectionsInUse += change;
  }

  #bind(user: string | null): Binding {
    const account = this.#accounts.acquire({ ...this.#origin, user: user?.slice(0, MAX_CALLER_NAME_LENGTH) ?? null });
    const { bytes, anonymousBytes } = account.share;
    const sharedBudget = (use: keyof typeof RESERVED_BYTES) =>
      new BudgetWithReserve(RESERVED_BYTES[use], anonymousBytes[use]);
    const beforeLogin =
      this.#isAnonymous && user === null
        ? {
            streams: new ByteBudget(MAX_STREAM_BYTES_BEFORE_LOGIN, sharedBudget('streams'), bytes),
            healthWatches: new ByteBudget(MAX_BYTES_BEFORE_LOGIN, sharedBudget('healthWatches'), bytes),
          }
        : null;
    const budget = beforeLogin
      ? new ByteBudget(MAX_BYTES_BEFORE_LOGIN, sharedBudget('calls'), bytes)
      : new ByteBudget(this.#maxBytes, bytes);
    const { lastingBytes, timeSlices } = account.share;
    const lasting = new ByteBudget(this.#maxBytes * STREAM_BUDGET_SHARE, beforeLogin?.streams ?? budget, lastingBytes);
    const binding = { account, budget, lasting, beforeLogin, timeSlices: new TimeSliceQueue(timeSlices) };
    this.#bindings.set(user, binding);
    return binding;
  }
}
