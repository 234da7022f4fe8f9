/**
 * Brings one receiver up to date. There is no queue: each attempt sends all pending notifications, in one
 * message. So memory does not grow while the receiver is down.
 */
import type { AlertReceiver, AlertSilence } from '../../shared/contract/services/alert-settings.ts';
import {
  type AlertStatus,
  type DeliveryFailureCause,
  ALERT_SEND_TIMEOUT_MS,
} from '../../shared/contract/services/alerts.ts';
import { type Alert, isAlertSilenced, pendingNotification, deliveryStateFor } from './alert.ts';
import type { AlertTable, ClockTimes } from './alert-table.ts';

export interface AlertNotice {
  readonly alert: Alert;
  /** `missed`: the alert ended before it was ever delivered to the receiver. */
  readonly of: 'beginning' | 'end' | 'missed';
  /** The receiver already has this alert, but not its news. */
  readonly isUpdate?: true;
}

export interface AlertSendFailure {
  /** `partial`: some recipients of a mail have got it. Another attempt would send it to them again. */
  readonly kind: 'undelivered' | 'partial';
  readonly cause: DeliveryFailureCause;
  readonly reason: string;
  /** The recipients that the server has temporarily rejected, as in greylisting. */
  readonly deferred?: string[];
}

export function alertSendFailure(cause: DeliveryFailureCause, reason: string): AlertSendFailure {
  return { kind: 'undelivered', cause, reason };
}

/** Called once connected, with the time that connecting took. false: disconnect, send nothing, and fail. */
export type AlertSendGuard = (connectMs: number) => boolean;

/** Resolves with the failure, or null. Never rejects, and may take minutes. A heartbeat has no notices. */
export type SendAlerts = (
  receiver: AlertReceiver,
  notices: readonly AlertNotice[],
  maySend?: AlertSendGuard,
) => Promise<AlertSendFailure | null>;

export interface AlertSenderPriority extends ClockTimes {
  /** How many nodes precede this node in the sending order. */
  readonly rank: number;
  /** Every preceding node that this node hears is failing to reach the receiver. */
  readonly isFirst: boolean;
  /** Another node is waiting for this receiver's answer. */
  readonly isPeerSending: boolean;
  readonly isServed: boolean;
  /** The cluster is a standby, or frozen by one. Its heartbeats would hide the loss of the cluster that serves. */
  readonly isClosed: boolean;
  /** There are other members, but this node has no report from any of them. */
  readonly isAlone: boolean;
  readonly afterMs: number;
  readonly silences: readonly AlertSilence[];
}

/** Each node waits long enough for the preceding node to make one attempt. */
const PRIORITY_MS = ALERT_SEND_TIMEOUT_MS + 4000;
/** Time for the others to hear that a node has begun an attempt. */
const ANNOUNCE_MS = 2500;
/** A node whose delivery failed ranks after all others, or its long attempts would block them for ever. */
const FAILED_RANKS = 9;
/** The interval between heartbeats, and between repeated notifications to Alertmanager. */
export const ALERT_REPEAT_MS = 60_000;
const FIRST_RETRY_MS = 5000;
/** Retries back off to this interval, because a receiver may have accepted a message without confirming it. */
const MAX_RETRY_MS = 300_000;
const MAX_DEFERRED = 16;
/** If connecting takes longer than this, the host's network may have been down and just recovered. */
const PROMPT_CONNECTION_MS = 500;
/** The time allowed for the peer links to recover too, and for the peers' reports to arrive. */
const REJOIN_MS = 5000;

interface Deferred {
  readonly receiver: AlertReceiver;
  readonly notices: readonly AlertNotice[];
}

export class AlertDispatcher {
  readonly receiver: AlertReceiver;
  failure: Omit<AlertStatus['failures'][number], 'receiver'> | null = null;
  readonly #board: AlertTable;
  readonly #send: SendAlerts;
  /** Since when each notice has been pending. */
  #owedSinceMs = new Map<string, number>();
  /** The notices of the last attempt. */
  #tried: ReadonlySet<string> = new Set();
  #retry = { atMs: 0, afterMs: 0 };
  /** Mails that some recipients still lack, oldest first. Only this node knows of them. */
  #deferred: Deferred[] = [];
  #repeatAtMs = 0;
  #sendingSinceMs: number | null = null;
  /** When a peer's attempt, or a slow attempt of this node, was last in progress. */
  #busyAtMs = -Infinity;
  #keepsFailure = false;
  #hasFailedToConnect = false;
  /** null: the pending notices have not been held back. */
  #heldUntilMs: number | null = null;
  #now: ClockTimes = { nowMs: 0, unixMs: 0 };

  constructor(receiver: AlertReceiver, board: AlertTable, send: SendAlerts) {
    this.receiver = receiver;
    this.#board = board;
    this.#send = send;
  }

  get isSendingNews(): boolean {
    return this.#sendingSinceMs !== null && this.#tried.size > 0;
  }

  tick(priority: AlertSenderPriority): void {
    this.#now = priority;
    const isSlow = priority.nowMs - (this.#sendingSinceMs ?? Infinity) > PRIORITY_MS;
    if (priority.isPeerSending || isSlow) this.#busyAtMs = priority.nowMs;
    if (this.#sendingSinceMs !== null) return;
    const { kind } = this.receiver;
    const due = kind === 'heartbeat' ? [] : this.#due(priority);
    const repeated = kind === 'alertmanager' ? this.#repeated(priority) : [];
    const repeats =
      repeated.length > 0 || (kind === 'heartbeat' && priority.isServed && !priority.isClosed && priority.isFirst);
    if (this.#owedSinceMs.size === 0) this.#heldUntilMs = null;
    if (priority.nowMs < (this.#heldUntilMs ?? 0)) return;
    if (this.#owedSinceMs.size === 0 && !repeats) {
      this.#retry = { atMs: 0, afterMs: 0 };
      this.#hasFailedToConnect = false;
      if (!this.#keepsFailure) this.failure = null;
    }
    if (due.length === 0 && this.#deferred.length > 0 && priority.nowMs >= this.#repeatAtMs) void this.#sendDeferred();
    if (due.length === 0 && !(repeats && priority.nowMs >= this.#repeatAtMs)) return;
    if (due.length > 0 && this.#yields(priority)) return;
    const isNews = due.some((notice) => !this.#tried.has(nameOf(notice)));
    if (isNews || priority.nowMs >= this.#retry.atMs) void this.#attempt(due, repeated, priority);
  }

  /** Records the outcome of a message without retries, such as a test. A failure shows until a delivery succeeds. */
  noteOutcome(failure: AlertSendFailure | null, unixMs: number): void {
    this.#keepsFailure = failure !== null;
    this.#show(failure, unixMs);
    if (failure === null) this.#retry = { atMs: 0, afterMs: 0 };
  }

  #show(failure: AlertSendFailure | null, unixMs: number): void {
    const sinceUnixMs = this.failure?.sinceUnixMs ?? unixMs;
    this.failure = failure && { sinceUnixMs, reason: failure.reason, cause: failure.cause };
  }

  /**
   * Whether to wait for other nodes, so that only one sends at a time. The delays restart after a long attempt, because
   * all of them would have expired during it.
   */
  #yields({ nowMs, rank }: AlertSenderPriority): boolean {
    const place = rank + (this.#retry.afterMs > 0 ? FAILED_RANKS : 0);
    return nowMs - this.#busyAtMs <= place * ANNOUNCE_MS;
  }

  /** All pending notices, once this node's delay has passed for any of them. */
  #due({ nowMs, unixMs, rank, afterMs, silences }: AlertSenderPriority): AlertNotice[] {
    const { name, kind } = this.receiver;
    const notices = this.#board.alerts.flatMap((alert): AlertNotice[] => {
      const of = pendingNotification(alert, name);
      if (of === null || (of !== 'end' && isAlertSilenced(alert, silences))) return [];
      // Delay the end of a just-delivered alert: Alertmanager notifies nobody of an alert that ends during its group wait.
      const deliveredAtUnixMs = deliveryStateFor(alert, name)?.atUnixMs ?? 0;
      const isJustDelivered =
        deliveredAtUnixMs > (alert.endedAtUnixMs ?? 0) && Math.abs(unixMs - deliveredAtUnixMs) < ALERT_REPEAT_MS;
      const isUpdate = of === 'beginning' && deliveryStateFor(alert, name)?.round === alert.round;
      return kind === 'alertmanager' && of === 'end' && isJustDelivered
        ? []
        : [{ alert, of, ...(isUpdate && { isUpdate }) }];
    });
    const before = this.#owedSinceMs;
    this.#owedSinceMs = new Map(notices.map(nameOf).map((one) => [one, before.get(one) ?? nowMs]));
    const isRipe = (notice: AlertNotice) => {
      // Wait longer if this node has not seen the problem itself, because a cut-off node may still retract the alert. An
      // alert about recurring episodes needs no such wait, because those episodes are over.
      const isHearsay =
        notice.of === 'beginning' && notice.alert.recurredAtUnixMs === undefined && !this.#board.sees(notice.alert);
      // Alerts of one problem come at nearly the same time, and should share a message.
      const waitMs = afterMs / 5 + (rank + (isHearsay ? 0.5 : 0)) * PRIORITY_MS;
      return nowMs - (this.#owedSinceMs.get(nameOf(notice)) ?? nowMs) >= waitMs;
    };
    return notices.some(isRipe) ? notices : [];
  }

  /** Alertmanager forgets an alert that is not repeated. It deduplicates the same alert from several nodes. */
  #repeated({ isFirst }: AlertSenderPriority): AlertNotice[] {
    const isDelivered = (alert: Alert) => deliveryStateFor(alert, this.receiver.name)?.of === 'beginning';
    return this.#board.alerts
      .filter((alert) => isFirst && alert.endedAtUnixMs === null && isDelivered(alert))
      .map((alert) => ({ alert, of: 'beginning' }));
  }

  #deferredBy(failure: AlertSendFailure | null, notices: readonly AlertNotice[]): Deferred[] {
    const { receiver } = this;
    return failure?.deferred && receiver.kind === 'mail'
      ? [{ receiver: { ...receiver, to: failure.deferred }, notices }]
      : [];
  }

  async #sendDeferred(): Promise<void> {
    const [first, ...later] = this.#deferred as [Deferred, ...Deferred[]];
    this.#sendingSinceMs = this.#now.nowMs;
    const failure = await this.#send(first.receiver, first.notices);
    this.#sendingSinceMs = null;
    this.#deferred = [
      ...(failure?.kind === 'undelivered' ? [first] : this.#deferredBy(failure, first.notices)),
      ...later,
    ];
    if (failure !== null) this.#repeatAtMs = this.#now.nowMs + MAX_RETRY_MS;
    this.noteOutcome(failure, this.#now.unixMs);
  }

  /**
   * A node without peers that reaches the receiver again may have been cut off itself. It holds the notices back once,
   * so that its peers' reports can arrive.
   */
  async #sendOrHold(notices: readonly AlertNotice[], isAlone: boolean): Promise<AlertSendFailure | 'held' | null> {
    const wasUnreachable = this.#hasFailedToConnect;
    let isHeld = false;
    this.#hasFailedToConnect = true;
    const failure = await this.#send(this.receiver, notices, (connectMs) => {
      this.#hasFailedToConnect = false;
      isHeld = isAlone && this.#heldUntilMs === null && (wasUnreachable || connectMs > PROMPT_CONNECTION_MS);
      return !isHeld;
    });
    return isHeld ? 'held' : failure;
  }

  async #attempt(
    due: readonly AlertNotice[],
    repeated: readonly AlertNotice[],
    { isAlone }: AlertSenderPriority,
  ): Promise<void> {
    const { name, kind } = this.receiver;
    const others = repeated.filter(({ alert }) => !due.some((notice) => notice.alert.key === alert.key));
    this.#sendingSinceMs = this.#now.nowMs;
    this.#tried = new Set(due.map(nameOf));
    const failure = await this.#sendOrHold([...due, ...others], isAlone && due.length > 0);
    const { nowMs, unixMs } = this.#now;
    this.#sendingSinceMs = null;
    if (failure === 'held') {
      this.#heldUntilMs = this.#retry.atMs = nowMs + REJOIN_MS;
      return;
    }
    if (failure?.kind === 'undelivered') {
      const longestMs = due.length === 0 ? ALERT_REPEAT_MS : MAX_RETRY_MS;
      const afterMs = Math.min(Math.max(FIRST_RETRY_MS, 2 * this.#retry.afterMs), longestMs);
      this.#retry = { atMs: nowMs + afterMs, afterMs };
      this.#show(failure, unixMs);
      return;
    }
    this.noteOutcome(failure, unixMs);
    this.#deferred = [...this.#deferred, ...this.#deferredBy(failure, due)].slice(-MAX_DEFERRED);
    this.#repeatAtMs = nowMs + ALERT_REPEAT_MS;
    for (const { alert, of } of due) {
      const isOpenThere = of === 'beginning' || (of === 'missed' && kind === 'alertmanager');
      this.#board.markDelivered(alert, name, { of: isOpenThere ? 'beginning' : 'end', unixMs });
    }
  }
}

function nameOf({ alert, of }: AlertNotice): string {
  return `${alert.key} ${alert.round} ${of}`;
}
