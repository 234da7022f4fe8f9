/** Finds the clients whose requests keep failing at this node, however well other clients do. Times are monotonic. */
import { type Client, clientName } from '../../../shared/contract/clients/client-calls.ts';
import {
  type ClientLockout,
  clientLockoutFailures,
  isUnanswered,
  type ClientServiceReport,
} from '../../../shared/contract/clients/serving.ts';
import {
  FailureStreak,
  MAX_CLIENT_BACKOFF_MS,
  MAX_TYPOS,
  REFUSAL_OVERLAP_MS,
} from '../../../shared/judgement/detectors/lasting-failures.ts';
import type { MeteredCall, KeyedClient } from './counted-call.ts';
import type { ClientFailureKind } from './failure-series.ts';

const MAX_KNOWN = 4096;
const MAX_FAILING = 128;
const MAX_REPORTED = 5;
/** An anonymous refusal is attributed to a regular client at the same address that went silent at most this long ago. */
const JUST_BEFORE_MS = 10_000;
const REGULAR_CALLS = 3;
/** Rejected writes are regular answers: it takes `count` of them, each within `writes` writes of the one before. */
const PERSISTENT_REJECTIONS = { count: 8, writes: 20 };

/** A command such as etcdctl makes at most this many calls on its connection. */
const CALLS_PER_COMMAND = 2;

interface Known {
  readonly client: Client;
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
  failure: ClientLockout['failure'];
  /** Only writes were refused, so successful reads do not end the lockout. */
  isOfWrites: boolean;
  /** Each failure was a denied command, and none came from an application's lasting connection. */
  isOfCommands: boolean;
}

/** A client that is otherwise served, or that gets no responses. */
interface Troubled extends Pick<Failing, 'client' | 'streak' | 'failure' | 'isOfCommands'> {
  /** The client's number of successes at its first failure. Until that changes, it may be locked out instead. */
  readonly calls: number | undefined;
  readonly isPartial: boolean;
  /** A write has failed. A node without a leader still serves serializable reads, so only a write ends the streak. */
  readonly hasWrite: boolean;
  readonly rejection: ClientLockout['rejection'];
}

/** The errors that can concern only some of a client's requests. */
const OF_REQUESTS: ReadonlySet<ClientFailureKind> = new Set(['tooLarge', 'denied', 'rejected']);

type Call = Pick<MeteredCall, 'who' | 'isWrite'> &
  Partial<Pick<MeteredCall, 'ordinal' | 'method' | 'prefix' | 'rejection'>>;

const isDeniedCommand = ({ ordinal = Infinity }: Call, failure: Failing['failure']) =>
  failure === 'denied' && ordinal <= CALLS_PER_COMMAND;

const mayBeTypos = (...all: readonly Pick<Failing, 'streak' | 'isOfCommands'>[]) =>
  all.every(({ isOfCommands }) => isOfCommands) &&
  all.reduce((sum, { streak }) => sum + streak.failures, 0) <= MAX_TYPOS;

export class ClientLockoutTracker {
  readonly #known = new Map<string, Known>();
  readonly #failing = new Map<string, Failing>();
  readonly #troubled = new Map<string, Troubled>();
  /** Names and addresses of the known clients, so that an unknown client needs no search. */
  #marks = new Set<string | null>();
  #calls = 0;

  served({ who, isWrite, method, prefix }: Call, nowMs: number): void {
    this.#calls += 1;
    const known = this.#known.get(who.key) ?? this.#learn(who);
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
    const failure = clientLockoutFailures.find((one) => one === kind);
    if (failure === undefined) return;
    if (isUnanswered(failure) || OF_REQUESTS.has(failure)) this.#trouble(call, failure, nowMs);
    if (isUnanswered(failure) || failure === 'rejected') return;
    const failing = this.#failing.get(who.key) ?? this.#begin(who, failure, nowMs);
    if (failing === null) return;
    failing.failure = failure;
    failing.isOfWrites &&= isWrite;
    failing.isOfCommands &&= isDeniedCommand(call, failure);
    failing.streak.add(nowMs);
  }

  /** Call it often: it also forgets the clients that have given up. */
  report(nowMs: number): Pick<ClientServiceReport, 'lockedOut' | 'failing'> {
    const lockedOut = this.read(nowMs);
    const failing: ClientLockout[] = [];
    for (const [key, one] of this.#troubled) {
      const { client, streak, failure, rejection, isPartial, hasWrite } = one;
      const areEnough =
        failure === 'rejected' && hasWrite ? streak.failures >= PERSISTENT_REJECTIONS.count : !mayBeTypos(one);
      if (streak.isStale(nowMs)) this.#troubled.delete(key);
      else if (isUnanswered(failure) ? streak.goesOn(nowMs) : isPartial && areEnough && streak.keepsRecurring(nowMs))
        failing.push({ client: clientName(client), failure, ...(rejection && { rejection }) });
    }
    failing.sort((a, b) => Number(isUnanswered(a.failure)) - Number(isUnanswered(b.failure)));
    return {
      ...(lockedOut.length > 0 && { lockedOut }),
      ...(failing.length > 0 && { failing: failing.slice(0, MAX_REPORTED) }),
    };
  }

  /** The clients that were served before and are now refused. */
  read(nowMs: number): ClientLockout[] {
    const found: ClientLockout[] = [];
    for (const [key, one] of this.#failing) {
      const { client, streak, candidates, failure, isOfWrites } = one;
      if (nowMs - streak.failedAtMs > MAX_CLIENT_BACKOFF_MS) this.#failing.delete(key);
      const isSilent = ({ servedAtMs, wroteAtMs }: Known) =>
        (isOfWrites ? (wroteAtMs ?? servedAtMs) : servedAtMs) <= streak.beganAtMs + REFUSAL_OVERLAP_MS;
      const victim = failure === 'revoked' ? { client } : candidates.find(isSilent);
      if (victim !== undefined && streak.goesOn(nowMs) && !mayBeTypos(one))
        found.push({ client: clientName({ ...victim.client, address: client.address }), failure });
    }
    return found
      .sort((a, b) => Number(a.failure === 'revoked') - Number(b.failure === 'revoked'))
      .slice(0, MAX_REPORTED);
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
      streak: new FailureStreak(nowMs),
    };
    const hasWrite = call.isWrite || troubled.hasWrite;
    const isOfCommands = troubled.isOfCommands && isDeniedCommand(call, failure);
    troubled.streak.add(nowMs);
    const rejection = failure === 'rejected' ? (call.rejection ?? 'invalid') : undefined;
    this.#troubled.set(key, {
      ...troubled,
      failure,
      rejection,
      hasWrite,
      isOfCommands,
      isPartial: calls !== troubled.calls,
    });
  }

  #learn({ key, client }: KeyedClient): Known {
    if (this.#known.size >= MAX_KNOWN) {
      const oldest = [...this.#known].sort(([, a], [, b]) => a.servedAtMs - b.servedAtMs);
      for (const [forgotten] of oldest.slice(0, MAX_KNOWN / 4)) this.#known.delete(forgotten);
      this.#marks = new Set([...this.#known.values()].flatMap((one) => [one.client.certificate, one.client.address]));
    }
    const known = { client, servedAtMs: 0, wroteAtMs: null, calls: 0, writesSinceRejection: 0, lostWatchPrefix: null };
    this.#known.set(key, known);
    this.#marks.add(client.certificate).add(client.address);
    return known;
  }

  /** null: the table is full. Unknown clients may use only half of it. */
  #begin({ key, client }: KeyedClient, failure: Failing['failure'], nowMs: number): Failing | null {
    if (this.#failing.size >= MAX_FAILING) return null;
    const same = this.#known.get(key);
    const candidates = same ? [same] : this.#candidatesFor(client, nowMs);
    if (candidates.length === 0 && this.#failing.size >= MAX_FAILING / 2) return null;
    const failing = {
      client,
      failure,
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
