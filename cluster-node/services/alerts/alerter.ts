/**
 * The alerts of one node, without clock or network. Each node judges the cluster from the reports that it hears, and
 * passes on its own report and its alerts. Nodes send in the order of their member slots: a node sends only what
 * earlier nodes have failed to deliver. None of this needs a leader or a quorum.
 */
import * as z from 'zod';
import { isClosedIn } from '../../shared/contract/clients/standby.ts';
import { tryParseJson } from '../../shared/contract/common/parse-json.ts';
import { type NodeExitDetails, nodeExitDetailsSchema } from '../../shared/contract/common/error-kinds.ts';
import type { AlertSettings } from '../../shared/contract/services/alert-settings.ts';
import { type AlertStatus, DEFAULT_ALERT_AFTER_MS } from '../../shared/contract/services/alerts.ts';
import { type Alert, alertSchema, alertConditionOf, isAlertSilenced } from './alert.ts';
import { findAllNodesOutage } from './blackout.ts';
import { AlertTable, type ClockTimes } from './alert-table.ts';
import { AlertDispatcher, type SendAlerts, type AlertSendFailure } from './dispatcher.ts';
import { EXIT_NOTICE_FRESH_MS, parseExitNotice } from './exit-notice.ts';
import { alertFindingsOf, type ClusterVitals } from './findings.ts';
import { type NamedMember, type NodeVitals, type VitalsReport, vitalsReportSchema } from './report.ts';

export interface AlerterOptions extends Pick<ClusterVitals, 'cluster' | 'self'> {
  readonly send: SendAlerts;
  /** What `kept` returned in an earlier run. */
  readonly kept: string | null;
}

export interface AlerterInput {
  readonly monotonicMs: number;
  readonly unixMs: number;
  readonly vitals: NodeVitals;
  readonly members: readonly NamedMember[];
}

/** Drops an alert that cannot be parsed because its condition is unknown. */
const alertsSchema = z.array(alertSchema.nullable().catch(null)).transform((all) => all.filter((one) => one !== null));
/** A node does not wait for its exit notice to arrive, so the members that got it pass it on. */
const exitsSchema = z.array(z.tuple([z.number(), nodeExitDetailsSchema]).readonly()).catch([]);
const gossipSchema = z.object({ report: vitalsReportSchema.extend({ exits: exitsSchema }), alerts: alertsSchema });
type SharedReport = z.infer<typeof gossipSchema>['report'];

export type VitalsChannel = 'peerLink' | 'clientPort';

const FRESH_MS = 5000;
const FETCHED_FRESH_MS = 3000;
/** A longer gap between two polls counts as a stall of the node. */
const MAX_STEP_MS = 2000;
/** Small enough to fit into a peer frame after it is escaped a second time. */
const GOSSIP_BYTES = 30_000;

export class Alerter {
  /** This node has a leader, and clients can write. */
  isServed = false;
  /** The members whose reports this node does not get over its peer links. */
  unheard: readonly number[] = [];
  readonly #options: AlerterOptions;
  readonly #board: AlertTable;
  readonly #heard = new Map<
    number,
    { readonly report: SharedReport; readonly atMs: number; readonly way: VitalsChannel }
  >();
  /** The exit notices of the members that have not reported since. */
  readonly #exits = new Map<number, { readonly exit: NodeExitDetails; readonly atMs: number }>();
  #settings: AlertSettings = { receivers: [], silences: [] };
  #revision = 0;
  /** When each node was last in maintenance. Its alerts stay silenced until the reports from that time have expired. */
  readonly #inMaintenanceAtMs = new Map<string, number>();
  #couriers: readonly AlertDispatcher[] = [];
  #now: ClockTimes = { nowMs: 0, unixMs: 0 };
  #checkedAtMs: number | null = null;
  #aloneAtMs = -Infinity;
  #led: { sinceMs: number; atMs: number } | null = null;

  constructor(options: AlerterOptions) {
    this.#options = options;
    this.#board = new AlertTable(tryParseJson(alertsSchema, options.kept ?? '[]') ?? []);
  }

  configure(settings: AlertSettings, revision: number): void {
    this.#settings = settings;
    this.#revision = revision;
    this.#couriers = settings.receivers.map(
      (receiver) =>
        this.#couriers.find((one) => JSON.stringify(one.receiver) === JSON.stringify(receiver)) ??
        new AlertDispatcher(receiver, this.#board, this.#options.send),
    );
  }

  /** Takes what `poll` has returned on another member, or that member's exit notice. */
  hear(from: number, gossip: string, way: VitalsChannel = 'peerLink'): void {
    const { report, alerts } = tryParseJson(gossipSchema, gossip) ?? {};
    const exit = report ? null : parseExitNotice(gossip);
    if (exit) this.#exits.set(from, { exit, atMs: this.#now.nowMs });
    if (report === undefined || alerts === undefined || this.#checkedAtMs === null) return;
    this.#exits.delete(from);
    this.#heard.set(from, { report, atMs: this.#now.nowMs, way });
    if (report.ledForMs > 0)
      this.#board.retractOutage(this.#options.self, this.#now.unixMs - report.ledForMs, this.#now);
    this.#board.merge(alerts, this.#now);
  }

  /** Call this about once a second. Returns the text for the other members. null: this node is no member. */
  poll({ monotonicMs, unixMs, vitals, members }: AlerterInput): string | null {
    const { cluster, self } = this.#options;
    const { receivers, afterMs = DEFAULT_ALERT_AFTER_MS } = this.#settings;
    const passedMs = monotonicMs - (this.#checkedAtMs ?? monotonicMs);
    const nowMs = this.#now.nowMs + Math.min(passedMs, MAX_STEP_MS);
    this.#checkedAtMs = monotonicMs;
    // A node that was stalled cannot confirm that clients were served meanwhile.
    if (passedMs > MAX_STEP_MS) this.#led = null;
    this.#now = { nowMs, unixMs };
    if (vitals.inMaintenance !== undefined) this.#inMaintenanceAtMs.set(vitals.inMaintenance, nowMs);
    if (!members.some(({ memberSlot }) => memberSlot === self)) return null;
    const peers = [...this.#heard]
      .filter(([slot, { atMs, way }]) =>
        way === 'clientPort'
          ? nowMs - atMs <= FETCHED_FRESH_MS
          : nowMs - atMs <= FRESH_MS && vitals.hears.includes(slot),
      )
      .map(([slot, { report }]) => [slot, report] as const);
    const reports = new Map<number, NodeVitals>([[self, vitals], ...peers]);
    // A node that has been silent for long, and whose port is not closed, may be running again behind a cut.
    const exits = [...this.#exits]
      .filter(([slot, { atMs }]) => nowMs - atMs <= EXIT_NOTICE_FRESH_MS || vitals.closed.includes(slot))
      .map(([slot, { exit }]) => [slot, exit] as const);
    const findings = alertFindingsOf({
      cluster,
      self,
      members,
      reports,
      exits: new Map([...peers.flatMap(([, report]) => report.exits), ...exits]),
      hasStoodStill: passedMs > 2 * MAX_STEP_MS,
      atUnixMs: unixMs,
    });
    this.isServed = findings.isServed && vitals.believedLeader !== 0;
    const others = members.map(({ memberSlot }) => memberSlot).filter((slot) => slot !== self);
    this.unheard = others.filter((slot) => !vitals.hears.includes(slot));
    const isClosed = isClosedIn([vitals.serving]);
    const priority = { ...this.#now, afterMs, silences: this.#silences(), isServed: this.isServed, isClosed };
    // After `FRESH_MS`, this node has received the other nodes' reports and alerts.
    const blackout = this.isServed && nowMs >= FRESH_MS ? findAllNodesOutage({ cluster, members, reports }) : null;
    this.#board.take({ ...priority, findings, blackout, self, receivers: receivers.map(({ name }) => name) });
    if (vitals.hears.length === 0) this.#aloneAtMs = nowMs;
    const hasRejoined = vitals.hears.length > 0 && nowMs - this.#aloneAtMs <= MAX_STEP_MS;
    // A node that has just started or rejoined, or has missed a change of the settings, may know less than the others.
    const isBehind =
      hasRejoined || nowMs < Math.min(afterMs, FRESH_MS) || peers.some(([, { revision }]) => revision > this.#revision);
    // A node that is cut off sends last, because it may also be cut off from the receivers.
    const isLast = findings.isServed && !this.isServed && peers.some(([slot]) => !vitals.hears.includes(slot));
    const isCutOff = (slot: number) =>
      this.isServed && reports.get(slot)?.believedLeader === 0 && this.unheard.includes(slot);
    const before = peers.filter(
      ([slot, { revision }]) => ((slot < self && !isCutOff(slot)) || isLast) && revision === this.#revision,
    );
    // Nodes that are heard only through others get the alerts too, and are part of the sending order.
    const beyond = new Set(
      peers.flatMap(([, { hears }]) =>
        hears.filter((slot) => slot < self && !reports.has(slot) && !vitals.hears.includes(slot)),
      ),
    );
    for (const courier of isBehind ? [] : this.#couriers) {
      const { name, kind } = courier.receiver;
      const isOut = ({ failing, believedLeader }: VitalsReport) =>
        failing.includes(name) || (kind === 'heartbeat' && believedLeader === 0);
      courier.tick({
        ...priority,
        isAlone: others.length > 0 && peers.length === 0,
        rank: before.length + beyond.size,
        isPeerSending: peers.some(([, { sending }]) => sending.includes(name)),
        isFirst: before.every(([, report]) => isOut(report)),
      });
    }
    const failing = this.status.failures.map(({ receiver }) => receiver);
    const sending = this.#couriers.filter((one) => one.isSendingNews).map(({ receiver }) => receiver.name);
    const ledForMs = this.#ledForMs(this.isServed, afterMs);
    return gossipOf({ ...vitals, revision: this.#revision, ledForMs, failing, sending, exits }, this.#board.alerts);
  }

  get status(): AlertStatus {
    const silences = this.#silences();
    return {
      firing: this.#board.alerts
        .filter(({ endedAtUnixMs }) => endedAtUnixMs === null)
        .map((alert) => {
          const { key, title, sinceUnixMs } = alert;
          return {
            key,
            title,
            sinceUnixMs,
            level: alertConditionOf(alert).level,
            isSilenced: isAlertSilenced(alert, silences),
            ...(alert.recurredAtUnixMs !== undefined && { isRecurring: true }),
          };
        }),
      failures: this.#couriers.flatMap(({ receiver, failure }) =>
        failure ? { receiver: receiver.name, ...failure } : [],
      ),
    };
  }

  /** What must survive a restart. `version` changes only when that is worth a write. */
  get kept(): { readonly version: string; readonly text: () => string } {
    const { alerts } = this.#board;
    const facts = alerts.map(({ key, round, endedAtUnixMs, audience, told }) => [
      key,
      round,
      endedAtUnixMs,
      audience,
      told,
    ]);
    return { version: JSON.stringify(facts), text: () => JSON.stringify(alerts) };
  }

  noteTest(receiver: string, failure: AlertSendFailure | null): void {
    this.#couriers.find((one) => one.receiver.name === receiver)?.noteOutcome(failure, this.#now.unixMs);
  }

  #silences() {
    const set = this.#settings.silences.filter(({ untilUnixMs }) => untilUnixMs > this.#now.unixMs);
    const maintained = [...this.#inMaintenanceAtMs].filter(([, atMs]) => this.#now.nowMs - atMs <= FRESH_MS);
    return [...set, ...maintained.map(([nodeId]) => ({ nodeId, untilUnixMs: Infinity }))];
  }

  /** How long clients have been served. An election does not count as an interruption. */
  #ledForMs(isServed: boolean, afterMs: number): number {
    const { nowMs } = this.#now;
    if (!isServed) return 0;
    const sinceMs = this.#led !== null && nowMs - this.#led.atMs <= afterMs / 3 ? this.#led.sinceMs : nowMs;
    this.#led = { sinceMs, atMs: nowMs };
    return nowMs - sinceMs;
  }
}

/** Leaves out the least urgent alerts if they do not fit. null: not even the report fits. */
function gossipOf(report: SharedReport, alerts: readonly Alert[]): string | null {
  const text = JSON.stringify({ report, alerts });
  if (Buffer.byteLength(text) <= GOSSIP_BYTES) return text;
  return alerts.length === 0 ? null : gossipOf(report, alerts.slice(0, Math.floor(alerts.length * 0.8)));
}
