/** Finds the clients whose requests keep failing at this node, however well other clients do. Times are monotonic. */
import { type Client, isConsoleClient } from '../../../shared/contract/clients/client-calls.ts';
import {
  type ClientLockout,
  clientLockoutFailures,
  compareLockouts,
  isUnanswered,
  type ClientRefusalReason,
  type ClientServiceReport,
} from '../../../shared/contract/clients/serving.ts';
import {
  FailureStreak,
  MAX_CLIENT_BACKOFF_MS,
  MAX_TYPOS,
  PERSISTENT_FAILURES,
  PORT_SCAN_MS,
  REFUSAL_OVERLAP_MS,
} from '../../../shared/judgement/detectors/lasting-failures.ts';
import type { KeyedClient } from './counted-call.ts';
import type { ClientFailureKind } from './failure-series.ts';
import {
  type FailedAttempt as Call,
  type LastFailure,
  lastFailureOf,
  lockoutOf,
  MAX_REPORTED_CLIENTS,
  RefusedClients,
} from './refused-clients.ts';

const MAX_KNOWN = 4096;
const MAX_FAILING = 128;
/** An anonymous refusal is attributed to a regular client at the same address that went silent at most this long ago. */
const JUST_BEFORE_MS = 10_000;
const REGULAR_CALLS = 3;
/** Rejected writes are regular answers: it takes `count` of them, each within `writes` writes of the one before. */
const PERSISTENT_REJECTIONS = { count: 8, writes: 20 };

/** A command such as etcdctl makes at most this many calls on its connection. */
const CALLS_PER_COMMAND = 2;

/** A health check that fails its handshake every time has done so at least once within this time. */
const HEALTH_CHECK_MS = 30_000;

type Failure = Extract<ClientLockout['failure'], ClientFailureKind>;

interface Known {
  readonly client: Client;
  readonly firstServedAtMs: number;
  servedAtMs: number;
  wroteAtMs: number | null;
  calls: number;
  writesSinceRejection: number;
  /** The prefix of the last watch whose revision was compacted, until the client reads that prefix again. */
  lostWatchPrefix: string | null;
}

interface Failing {
  /** The client's identity as far as the refusal shows it. A name from a refused certificate is only a claim. */
  readonly client: Client;
  readonly streak: FailureStreak;
  /** The known clients that this may be. Empty: an unknown client. */
  readonly candidates: readonly Known[];
  failure: Failure;
  last: LastFailure;
  /** Only writes were refused, so successful reads do not end the lockout. */
  isOfWrites: boolean;
  /** Each failure was a denied command, and none came from an application's lasting connection. */
  isOfCommands: boolean;
}

/** A client that is otherwise served, or that gets no responses. */
interface Troubled extends Pick<Failing, 'client' | 'streak' | 'failure' | 'last' | 'isOfCommands'> {
  /** The client's number of successes at its first failure. Until that changes, it may be locked out instead. */
  readonly calls: number | undefined;
  readonly isPartial: boolean;
  /** A write has failed. A node without a leader still serves serializable reads, so only a write ends the streak. */
  readonly hasWrite: boolean;
  readonly rejection: ClientLockout['rejection'];
  /** The successes of all clients at its last failure, and how many of its failures followed a new success. */
  readonly allCalls: number;
  readonly failuresAmongSuccesses: number;
}

/** The errors that can concern only some of a client's requests. */
const OF_REQUESTS: ReadonlySet<ClientFailureKind> = new Set(['tooLarge', 'denied', 'rejected']);

/** These errors say nothing against the client's access, so they never count as a lockout. */
const NO_LOCKOUT: ReadonlySet<ClientFailureKind> = new Set(['turnedAway', 'limited', 'overloaded', 'internal', 'slow']);
/** Port scans and health checks fail in these ways too. */
const AMBIGUOUS: ReadonlySet<ClientFailureKind> = new Set(['noCertificate', 'protocol', 'slow', 'untrusted']);

/** What else the node reports. */
interface Circumstances {
  /** The cluster is a standby or frozen. */
  readonly isClosed?: boolean;
  /** The refusal that is reported for all clients together. */
  readonly refusal?: ClientRefusalReason | undefined;
}

const isDeniedCommand = ({ ordinal = Infinity }: Call, failure: Failing['failure']) =>
  failure === 'denied' && ordinal <= CALLS_PER_COMMAND;

const mayBeTypos = (...all: readonly Pick<Failing, 'streak' | 'isOfCommands'>[]) =>
  all.every(({ isOfCommands }) => isOfCommands) &&
  all.reduce((sum, { streak }) => sum + streak.failures, 0) <= MAX_TYPOS;

/** A client that was served before gets no response in time, while others do. */
const timesOutAlone = ({ failure, calls, failuresAmongSuccesses, streak }: Troubled, nowMs: number) =>
  failure === 'timedOut' && calls !== undefined && failuresAmongSuccesses > MAX_TYPOS && streak.keepsRecurring(nowMs);

function mostTelling(all: readonly ClientLockout[]): ClientLockout[] {
  return all.toSorted(compareLockouts).slice(0, MAX_REPORTED_CLIENTS);
}

export class ClientLockoutTracker {
  readonly #known = new Map<string, Known>();
  readonly #failing = new Map<string, Failing>();
  readonly #troubled = new Map<string, Troubled>();
  readonly #refused = new RefusedClients();
  /** Names and addresses of the known clients, so that an unknown client needs no search. */
  #marks = new Set<string | null>();
  #calls = 0;

  served({ who, isWrite, method, prefix }: Call, nowMs: number): void {
    this.#calls += 1;
    const known = this.#known.get(who.key) ?? this.#learn(who, nowMs);
    known.servedAtMs = nowMs;
    known.calls += 1;
    if (isWrite) known.wroteAtMs = nowMs;
    if (isWrite) known.writesSinceRejection += 1;
    else if (prefix === known.lostWatchPrefix && method?.isTimed) known.lostWatchPrefix = null;
    if (this.#failing.size > 0 && (isWrite || !this.#failing.get(who.key)?.isOfWrites)) this.#failing.delete(who.key);
    const troubled = this.#troubled.size > 0 ? this.#troubled.get(who.key) : undefined;
    if (isUnanswered(troubled?.failure) && (isWrite || !troubled?.hasWrite)) this.#troubled.delete(who.key);
  }

  /** Call it for each rejected request. A watch may lose its revision, but its client must then read the keys again. */
  repeatsLostWatch({ who, method, prefix = null, rejection }: Call): boolean {
    const known = this.#known.get(who.key);
    if (known === undefined || prefix === null || rejection !== 'compacted' || method?.isTimed) return false;
    const isRepeated = known.lostWatchPrefix === prefix;
    known.lostWatchPrefix = prefix;
    return isRepeated;
  }

  failed(call: Call, kind: ClientFailureKind, nowMs: number): void {
    const { who, isWrite } = call;
    const failure = clientLockoutFailures.find((one): one is Failure => one === kind);
    if (failure === undefined) return;
    const minLastedMs = this.#patienceWith(call, failure, nowMs);
    if (minLastedMs !== null) this.#refused.add(call, { failure, minLastedMs }, nowMs);
    if (NO_LOCKOUT.has(failure)) return;
    if (isUnanswered(failure) || OF_REQUESTS.has(failure)) this.#trouble(call, failure, nowMs);
    if (isUnanswered(failure) || failure === 'rejected') return;
    const failing = this.#failing.get(who.key) ?? this.#begin(call, failure, nowMs);
    if (failing === null) return;
    failing.failure = failure;
    failing.last = lastFailureOf(call);
    failing.isOfWrites &&= isWrite;
    failing.isOfCommands &&= isDeniedCommand(call, failure);
    failing.streak.add(nowMs);
  }

  /** Call it often: it also forgets the clients that have given up. */
  report(
    nowMs: number,
    { isClosed = false, refusal }: Circumstances = {},
  ): Pick<ClientServiceReport, 'lockedOut' | 'failing' | 'refused'> {
    const lockouts = this.#lockouts(nowMs);
    const ownFault = refusal === 'overloaded' || refusal === 'internal' ? refusal : undefined;
    const refused = this.#refused
      .read(nowMs, isClosed ? [] : ['turnedAway', ownFault])
      .flatMap(([key, one]) => (isClosed || lockouts.get(key)?.failure !== one.failure ? one : []));
    const failing: ClientLockout[] = [];
    for (const [key, one] of this.#troubled) {
      const { client, streak, failure, last, rejection, isPartial, hasWrite } = one;
      const areEnough =
        failure === 'rejected' && hasWrite ? streak.failures >= PERSISTENT_REJECTIONS.count : !mayBeTypos(one);
      if (streak.isStale(nowMs)) this.#troubled.delete(key);
      else if (isUnanswered(failure) ? streak.goesOn(nowMs) : isPartial && areEnough && streak.keepsRecurring(nowMs))
        failing.push({ ...lockoutOf(client, failure, last), ...(rejection && { rejection }) });
      if (timesOutAlone(one, nowMs)) refused.push(lockoutOf(client, failure, last));
    }
    // A closed cluster serves nobody, so it says nothing that a client was served before.
    return {
      ...(!isClosed && lockouts.size > 0 && { lockedOut: mostTelling([...lockouts.values()]) }),
      ...(!isClosed && failing.length > 0 && { failing: mostTelling(failing) }),
      ...(refused.length > 0 && { refused: mostTelling(refused) }),
    };
  }

  /** The clients that were served before and are now refused, by the `clientKey` that their refusals show. */
  #lockouts(nowMs: number): Map<string, ClientLockout> {
    const found = new Map<string, ClientLockout>();
    for (const [key, one] of this.#failing) {
      const { client, streak, candidates, failure, last, isOfWrites } = one;
      if (nowMs - streak.failedAtMs > MAX_CLIENT_BACKOFF_MS) this.#failing.delete(key);
      const isSilent = ({ servedAtMs, wroteAtMs }: Known) =>
        (isOfWrites ? (wroteAtMs ?? servedAtMs) : servedAtMs) <= streak.beganAtMs + REFUSAL_OVERLAP_MS;
      const victim = failure === 'revoked' ? { client } : candidates.find(isSilent);
      if (victim !== undefined && streak.goesOn(nowMs) && !mayBeTypos(one))
        found.set(key, lockoutOf({ ...victim.client, address: client.address }, failure, last));
    }
    return found;
  }

  /** How long such refusals must last to count by themselves. null: they count only against a client's successes. */
  #patienceWith(call: Call, failure: Failing['failure'], nowMs: number): (() => number) | null {
    const { who, refusal, isNameLacking, isAlert } = call;
    const { address } = who.client;
    if (isConsoleClient(who.client) || call.isHealthCheck) return null;
    const isOfClient =
      Boolean(refusal ?? isNameLacking) ||
      (NO_LOCKOUT.has(failure) && failure !== 'slow') ||
      (isAlert && this.#marks.has(address)) ||
      this.#hasCredentials(who, failure);
    if (isOfClient) return () => PERSISTENT_FAILURES.ms;
    if (!AMBIGUOUS.has(failure)) return null;
    // A load balancer's health check fails from the start. A client that has broken had worked for a while.
    const hadWorked = ({ client, firstServedAtMs, servedAtMs }: Known) =>
      client.address === address &&
      nowMs - firstServedAtMs > HEALTH_CHECK_MS &&
      nowMs - servedAtMs < MAX_CLIENT_BACKOFF_MS;
    return () => (this.#marks.has(address) && this.#known.values().some(hadWorked) ? PORT_SCAN_MS : Infinity);
  }

  /** Such a client is no stranger, even if it has worked only at another node, or before this one started. */
  #hasCredentials({ key, client: { certificate } }: KeyedClient, failure: Failing['failure']): boolean {
    // Only a user that exists is denied. A known one is judged against its successes.
    if (failure === 'denied') return !this.#known.has(key);
    if (certificate === null) return false;
    // A certificate that works here gets this error whenever a token expires.
    if (failure === 'unauthenticated') return !this.#marks.has(certificate);
    return failure === 'expired' || (failure === 'untrusted' && this.#marks.has(certificate));
  }

  /** True if no refused client's name was ever served, or if the node has never had a regular client. */
  get refusesOnlyStrangers(): boolean {
    const isStranger = ({ client, candidates }: Failing) =>
      candidates.length === 0 && (client.certificate !== null || this.#calls < REGULAR_CALLS);
    return this.#calls > 0 && this.#failing.size > 0 && [...this.#failing.values()].every(isStranger);
  }

  get deniesOnlyTypos(): boolean {
    const denied = [...this.#failing.values()].filter(({ failure }) => failure === 'denied');
    return denied.length > 0 && mayBeTypos(...denied);
  }

  #trouble(call: Call, failure: Failing['failure'], nowMs: number): void {
    const { key, client } = call.who;
    const [last, known] = [this.#troubled.get(key), this.#known.get(key)];
    if (last === undefined && this.#troubled.size >= MAX_FAILING) return;
    if (known === undefined && !isUnanswered(failure)) return;
    const calls = known?.calls;
    let goesOn = last && !last.streak.isStale(nowMs) && isUnanswered(last.failure) === isUnanswered(failure);
    if (known && failure === 'rejected') {
      if (goesOn && last?.failure !== failure) return;
      goesOn &&= !call.isWrite || known.writesSinceRejection <= PERSISTENT_REJECTIONS.writes;
      known.writesSinceRejection = 0;
    } else goesOn &&= last?.failure !== 'rejected';
    const troubled = (goesOn && last) || {
      client,
      calls,
      hasWrite: false,
      isOfCommands: true,
      allCalls: this.#calls,
      failuresAmongSuccesses: 0,
      streak: new FailureStreak(nowMs),
    };
    const hasWrite = call.isWrite || troubled.hasWrite;
    const isOfCommands = troubled.isOfCommands && isDeniedCommand(call, failure);
    troubled.streak.add(nowMs);
    const rejection = failure === 'rejected' ? (call.rejection ?? 'invalid') : undefined;
    this.#troubled.set(key, {
      ...troubled,
      failure,
      last: lastFailureOf(call),
      allCalls: this.#calls,
      failuresAmongSuccesses: troubled.failuresAmongSuccesses + Number(this.#calls > troubled.allCalls),
      rejection,
      hasWrite,
      isOfCommands,
      isPartial: calls !== troubled.calls,
    });
  }

  #learn({ key, client }: KeyedClient, nowMs: number): Known {
    if (this.#known.size >= MAX_KNOWN) {
      const oldest = [...this.#known].sort(([, a], [, b]) => a.servedAtMs - b.servedAtMs);
      for (const [forgotten] of oldest.slice(0, MAX_KNOWN / 4)) this.#known.delete(forgotten);
      this.#marks = new Set([...this.#known.values()].flatMap((one) => [one.client.certificate, one.client.address]));
    }
    const known = {
      client,
      firstServedAtMs: nowMs,
      servedAtMs: 0,
      wroteAtMs: null,
      calls: 0,
      writesSinceRejection: 0,
      lostWatchPrefix: null,
    };
    this.#known.set(key, known);
    this.#marks.add(client.certificate).add(client.address);
    return known;
  }

  /** null: the table is full. Unknown clients may use only half of it. */
  #begin(call: Call, failure: Failing['failure'], nowMs: number): Failing | null {
    const { key, client } = call.who;
    if (this.#failing.size >= MAX_FAILING) return null;
    const same = this.#known.get(key);
    const candidates = same ? [same] : this.#candidatesFor(client, nowMs);
    if (candidates.length === 0 && this.#failing.size >= MAX_FAILING / 2) return null;
    const failing = {
      client,
      failure,
      last: lastFailureOf(call),
      isOfWrites: true,
      isOfCommands: true,
      candidates,
      streak: new FailureStreak(nowMs),
    };
    this.#failing.set(key, failing);
    return failing;
  }

  #candidatesFor({ address, certificate, user }: Client, nowMs: number): Known[] {
    if (!this.#marks.has(certificate ?? address)) return [];
    const all = [...this.#known.values()];
    const isHere = ({ client }: Known) => client.address === address;
    if (certificate === null && user === null)
      return all.filter((one) => isHere(one) && one.calls >= REGULAR_CALLS && nowMs - one.servedAtMs <= JUST_BEFORE_MS);
    // Users have no name while authentication is off, and after a failed login.
    const named = all
      .filter(({ client }) => client.certificate === certificate && (client.user ?? user) === (user ?? client.user))
      .sort((a, b) => b.servedAtMs - a.servedAtMs);
    const [last] = named.some(isHere) ? named.filter(isHere) : named;
    if (last === undefined) return [];
    return named.filter((one) => one === last || (isHere(one) && last.servedAtMs - one.servedAtMs <= JUST_BEFORE_MS));
  }
}
