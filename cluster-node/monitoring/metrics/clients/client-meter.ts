/** Counts what happens at the client port: for samples, the flight recorder, Prometheus, and the lists of who called. */
import { type ClientEventKind, clientEventKinds } from '../../../shared/contract/clients/client-events.ts';
import { CONSOLE_USER } from '../../../shared/contract/clients/console-user.ts';
import type { LatencyPercentiles } from '../../../shared/contract/calls/sample.ts';
import { type ClientLockout, isUnanswered } from '../../../shared/contract/clients/serving.ts';
import {
  type CallOutcome,
  type Client,
  type ClientsSample,
  type CountsByName,
  callOutcomes,
  type HandshakeCounts,
  type HandshakeRefusal,
  isConsoleClient,
  callOutcomeNames,
  RECENT_CALLS_WINDOW_MS,
  handshakeRefusalNames,
  clientKey,
} from '../../../shared/contract/clients/client-calls.ts';
import {
  type ClientConflict,
  MAX_LISTED_TRAFFIC_ROWS,
  mergeClientUsage,
  mergeTrafficPeriods,
  type ClientTraffic,
  topRowsOfEachRanking,
} from '../../../shared/contract/clients/traffic.ts';
import { CLIENT_RETRY_GAP_MS, MAX_CLIENT_BACKOFF_MS } from '../../../shared/judgement/detectors/lasting-failures.ts';
import { LatencyWindow } from '../latency.ts';
import { CallRhythms } from './call-rhythms.ts';
import type { CallMetricsSink, MeteredCall, ClientEventSubject } from './counted-call.ts';
import { LastCallTimes, ClientUsageCounter } from './counter.ts';
import { ClientFailureTracker, type ClientFailureRun, WriteFailureMonitor } from './failure-series.ts';
import { ClientLockoutTracker } from './lockouts.ts';
import type { GrpcMethodMeter } from './method-meter.ts';
import { MissingKeyTracker } from './missing-keys.ts';
import { PresentedCertificates } from './presented-certificates.ts';
import { type HandshakeDetails, MAX_REPORTED_CLIENTS } from './refused-clients.ts';
import { TrafficWindow } from './traffic-window.ts';
import { type ClientResourceUse, topResourceUsers } from '../../../shared/contract/clients/resource-use.ts';
import { ClientNeedsTracker } from './needs.ts';
import type { ClientNeeds } from '../../../shared/contract/clients/needs.ts';

/** Five one-second samples, minus a margin for ticks that come early. */
const WINDOW_MS = 4500;
const MAX_NAME = 64;
const MINUTE_MS = 60_000;
/** Rows of each ranking in a sample. */
const SAMPLED_ROWS = 3;
/** Every `clientKey` of a console has this in it. */
const CONSOLE_MARK = `,${JSON.stringify(CONSOLE_USER)},`;

type Totals = ClientsSample['total'];

export class ClientMeter implements CallMetricsSink {
  /** Keyed by path. The server fills this map. */
  readonly methods = new Map<string, GrpcMethodMeter>();
  readonly lockouts = new ClientLockoutTracker();
  readonly rhythms = new CallRhythms();
  readonly missingKeys = new MissingKeyTracker();
  readonly certificates = new PresentedCertificates();
  readonly writes = new WriteFailureMonitor();
  readonly needs: ClientNeedsTracker;
  connections = 0;
  /** Handshakes that a client has aborted with a TLS alert, since the start. */
  handshakeAlerts = 0;
  /** What clients hold now. The server sets it. */
  holdings: () => ClientResourceUse[] = () => [];
  /** The server sets this function. */
  unreachableClients: () => ClientLockout[] = () => [];
  /** The number of requests that fair sharing has queued. The server sets this function. */
  queuedRequests = () => 0;
  /** Callbacks that count the waits that are in progress when a second ends. */
  readonly everySecond = new Set<() => void>();
  /** Monotonic. */
  readonly nowMs: () => number;
  readonly #total = new ClientUsageCounter();
  readonly #refused: HandshakeCounts = {};
  readonly #standing = new LastCallTimes();
  readonly #series = new ClientFailureTracker();
  readonly #standings = new Map<string, LastCallTimes>();
  /** The last failure of each client that was not its own fault, by `clientKey`. */
  readonly #unserved = new Map<string, { readonly client: Client; readonly atMs: number }>();
  /** Consoles and the recorder take their samples at different times. */
  readonly #forSample = new LatencyWindow();
  readonly #forRecorder = new LatencyWindow();
  /** The totals at the beginning of each recent second, oldest first. */
  #seconds: Totals[] = [this.totals()];
  #events: CountsByName<ClientEventKind> = {};
  #secondBeganAtMs: number;
  #window: TrafficWindow;
  #listedAtMs = -Infinity;
  /** The closed traffic windows of the last minute, oldest first. */
  #closed: ClientTraffic[] = [];

  constructor(nowMs: () => number = () => performance.now()) {
    this.nowMs = nowMs;
    this.needs = new ClientNeedsTracker(nowMs(), () => this.holdings());
    this.#secondBeganAtMs = nowMs();
    this.#window = new TrafficWindow(nowMs(), this.#standings);
  }

  count(call: MeteredCall, outcome: CallOutcome | null, nowMs: number): void {
    const { method } = call;
    this.#total.add(outcome, call.receivedBytes, call.sentBytes);
    const client = this.#window.add(call, outcome, nowMs);
    // Console calls need no login, so they may succeed while every client is refused. They do not count as client calls.
    const isClient = !isConsoleClient(call.who.client);
    if (isClient && call.receivedBytes > 0) this.rhythms.add(call.who, nowMs);
    if (isClient && outcome === 'ok') this.missingKeys.take(call, nowMs);
    // A renewal that a limit merges with another one has no error.
    if (outcome === 'limited' && call.error !== undefined) this.lockouts.failed(call, outcome, nowMs);
    if (outcome === 'limited' || (outcome === null && !call.isDelivering)) return;
    if (call.isWrite) this.writes.take(outcome, nowMs, nowMs - call.startedAtMs);
    if (outcome === null || outcome === 'ok' || outcome === 'rejected') {
      if (method.serves) client.standing.served(nowMs);
      // A client that only keeps a lease alive needs its access too.
      if (isClient && outcome !== 'rejected' && (method.serves || method.name.startsWith('Lease/')))
        this.needs.served(call, nowMs);
      if (method.serves && isClient) {
        this.#standing.served(nowMs);
        this.#series.served();
        this.lockouts.served(call, nowMs);
        if (outcome === 'rejected' && (call.isWrite || this.lockouts.repeatsLostWatch(call)))
          this.lockouts.failed(call, outcome, nowMs);
      }
    } else if (callOutcomes[outcome].isFailure) {
      client.lastFailure = { method: method.name, outcome };
      client.standing.failed(outcome, nowMs);
      if (isClient) {
        this.#standing.failed(outcome, nowMs);
        this.#series.failed(outcome, nowMs, client.standing.servedAtMs !== null);
        this.lockouts.failed(call, outcome, nowMs);
        const { key, client: unserved } = call.who;
        const hasRoom = this.#unserved.size < MAX_REPORTED_CLIENTS || this.#unserved.has(key);
        if (hasRoom && (isUnanswered(outcome) || outcome === 'noSpace'))
          this.#unserved.set(key, { client: unserved, atMs: nowMs });
      }
    }
    if (!method.isTimed) return;
    const tookMs = nowMs - call.startedAtMs;
    method.durations.record(tookMs);
    this.#forSample.record(tookMs);
    this.#forRecorder.record(tookMs);
  }

  onEvent(kind: ClientEventKind, subject: ClientEventSubject, count = 1): void {
    if (count === 0 || isConsoleClient(subject.who.client)) return;
    this.#events[kind] = (this.#events[kind] ?? 0) + count;
    this.#window.addEvent(kind, subject, count);
  }

  onConflict(conflict: Omit<ClientConflict, 'count'>): void {
    this.#window.addConflict({ ...conflict, count: 1 });
  }

  onHandshakeRefused(address: string, reason: HandshakeRefusal, { name = '', ...seen }: HandshakeDetails = {}): void {
    const client = { address, certificate: null, user: null };
    const claimed = { ...client, certificate: name.slice(0, MAX_NAME) || null };
    const who = { key: clientKey(claimed), client: claimed };
    this.lockouts.failed({ who, isWrite: false, ...seen }, reason, this.nowMs());
    const { refusedHandshakes, standing } = this.#window.client({ key: clientKey(client), client });
    for (const counts of [this.#refused, refusedHandshakes]) counts[reason] = (counts[reason] ?? 0) + 1;
    // A revoked certificate is meant to be refused, so this does not count as a client failure.
    if (reason === 'revoked') return;
    for (const one of [this.#standing, standing]) one.failed(reason, this.nowMs());
    this.#series.failed(reason, this.nowMs(), false);
  }

  /** The clients' failures since any client was last served. */
  failureSeries(): ClientFailureRun[] {
    return this.#series.read(this.nowMs());
  }

  /** Some of the clients whose requests have just timed out, or found no leader or no space. */
  unservedClients(): Client[] {
    const nowMs = this.nowMs();
    for (const [key, { atMs }] of this.#unserved) if (nowMs - atMs > CLIENT_RETRY_GAP_MS) this.#unserved.delete(key);
    return Array.from(this.#unserved.values(), ({ client }) => client);
  }

  totals(): Totals {
    return { ...this.#total.read(), refusedHandshakes: { ...this.#refused } };
  }

  /** Percentiles since the previous call. */
  takeLatency(): LatencyPercentiles {
    return this.#forSample.take();
  }

  sample(watchers: number): ClientsSample {
    const nowMs = this.nowMs();
    const total = this.totals();
    const { calls, refusedHandshakes } = since(this.#seconds[0] ?? total, total);
    const clients = mergeClientUsage([...this.#closed.flatMap((one) => one.clients), ...this.#window.clients()]);
    const standingOf = (key: string) => (this.#standings.get(key) ?? new LastCallTimes()).read(nowMs);
    return {
      total,
      recent: { calls, refusedHandshakes },
      ...this.#standing.read(nowMs),
      connections: this.connections,
      watchers,
      top: topRowsOfEachRanking(clients, SAMPLED_ROWS).map((client) => ({
        ...client,
        ...standingOf(clientKey(client)),
      })),
    };
  }

  /** The traffic lists of about the last minute. */
  traffic(unixMs: number): ClientTraffic {
    const lists = mergeTrafficPeriods([...this.#closed, this.#window.read(this.nowMs())], MAX_LISTED_TRAFFIC_ROWS);
    return { ...lists, holdings: topResourceUsers(this.holdings(), MAX_LISTED_TRAFFIC_ROWS), atUnixMs: unixMs };
  }

  clientNeeds(): ClientNeeds {
    return { ...this.needs.read(this.nowMs()), certificates: this.certificates.inUse() };
  }

  /** Call this once a second. Returns the recorder's figures, and on every fifth call any non-empty traffic lists. */
  endSecond() {
    for (const countWaits of this.everySecond) countWaits();
    const nowMs = this.nowMs();
    const total = this.totals();
    const { calls, refusedHandshakes, ...bytes } = since(this.#seconds.at(-1) ?? total, total);
    this.#seconds = [...this.#seconds, total].slice(-RECENT_CALLS_WINDOW_MS / 1000);
    const { p50Ms, p99Ms } = this.#forRecorder.take();
    const figures = {
      ...named(callOutcomeNames, calls, 'Calls'),
      ...named(handshakeRefusalNames, refusedHandshakes, 'Handshakes'),
      ...named(clientEventKinds, this.#events, ''),
      ...bytes,
      callP50Ms: p50Ms,
      callP99Ms: p99Ms,
      connections: this.connections,
      ...this.#clientsSince(this.#secondBeganAtMs),
    };
    this.#events = {};
    this.#secondBeganAtMs = nowMs;
    return { figures, traffic: nowMs - this.#window.beganAtMs < WINDOW_MS ? null : this.#endWindow(nowMs) };
  }

  #clientsSince(fromMs: number) {
    let servedClients = 0;
    let failingClients = 0;
    for (const [key, { servedAtMs, failedAtMs }] of this.#standings) {
      if (key.includes(CONSOLE_MARK)) continue;
      if ((servedAtMs ?? fromMs) > fromMs) servedClients += 1;
      else if ((failedAtMs ?? fromMs) > fromMs) failingClients += 1;
    }
    return { servedClients, failingClients };
  }

  #endWindow(nowMs: number): ClientTraffic | null {
    const window = this.#window;
    const traffic = mergeTrafficPeriods([window.read(nowMs)], MAX_LISTED_TRAFFIC_ROWS);
    const fromMs = nowMs - MINUTE_MS + WINDOW_MS;
    this.#closed = [...this.#closed.filter(({ atUnixMs }) => atUnixMs > fromMs), traffic];
    for (const [key, { servedAtMs, failedAtMs }] of this.#standings)
      if (nowMs - Math.max(servedAtMs ?? -Infinity, failedAtMs ?? -Infinity) > MAX_CLIENT_BACKOFF_MS)
        this.#standings.delete(key);
    this.#window = new TrafficWindow(nowMs, this.#standings);
    const holdings = topResourceUsers(this.holdings(), MAX_LISTED_TRAFFIC_ROWS);
    // Clients that send nothing are recorded once a minute, unless they hold excessive resources.
    const isDue = holdings.some(({ excessive }) => excessive !== undefined || nowMs - this.#listedAtMs >= MINUTE_MS);
    if (window.isEmpty && !isDue) return null;
    this.#listedAtMs = nowMs;
    return { ...traffic, holdings };
  }
}

function since(before: Totals, now: Totals): Totals {
  return {
    calls: countsSince(before.calls, now.calls),
    refusedHandshakes: countsSince(before.refusedHandshakes, now.refusedHandshakes),
    receivedBytes: now.receivedBytes - before.receivedBytes,
    sentBytes: now.sentBytes - before.sentBytes,
  };
}

function countsSince(before: CountsByName<string>, now: CountsByName<string>): CountsByName<string> {
  const differences = Object.entries(now).map(([name, count = 0]) => [name, count - (before[name] ?? 0)] as const);
  return Object.fromEntries(differences.filter(([, count]) => count > 0));
}

function named<Name extends string, End extends string>(names: readonly Name[], counts: CountsByName<Name>, end: End) {
  const entries = names.map((name) => [`${name}${end}`, counts[name] ?? 0]);
  return Object.fromEntries(entries) as Record<`${Name}${End}`, number>;
}
