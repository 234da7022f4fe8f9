/** The texts of alerts, and their request bodies. Each text says what, where, since when and what to do. */
import { createHash } from 'node:crypto';
import { escapeUnprintable } from '../../shared/basics/printable.ts';
import { isOutage } from '../../shared/contract/common/conditions.ts';
import { formatDuration, formatUtcText, roundDuration } from '../../shared/contract/common/wording.ts';
import { lastErrorLines } from '../../shared/contract/common/last-error.ts';
import { alertNameOf } from '../../shared/judgement/documented-kinds.ts';
import { adviceOnFinding, type HealthConditionName, healthConditions } from '../../shared/judgement/judge.ts';
import { alertConditionOf } from './alert.ts';
import type { AlertNotice } from './dispatcher.ts';

export interface AlertSender {
  readonly clusterId: string;
  readonly cluster: string;
  readonly node: string;
  readonly consoleUrl: string | undefined;
}

/** One alert in a message. */
export interface AlertItem {
  readonly isFiring: boolean;
  /** The alert ended before it was ever delivered to the receiver. */
  readonly isMissed: boolean;
  /** The labels are the same on every node, and throughout the alert's lifetime. */
  readonly labels: Readonly<Record<string, string>>;
  readonly summary: string;
  readonly lines: readonly string[];
  readonly sinceUnixMs: number;
  readonly endedAtUnixMs: number | null;
  /** Distinguishes an update from the earlier messages about this alert. */
  readonly news?: readonly string[] | undefined;
}

const ZERO_WIDTH_SPACE = '\u200b';
const DESKTOP = 'synod://console';
/** Alertmanager ends an alert that was not repeated for this long. */
const VALID_MS = 900_000;
/** Alertmanager's value for an unset time. */
const NO_TIME = '0001-01-01T00:00:00Z';

/** Without a known cause, the advice is about the symptom. */
function adviceOf({ advice, cause, finding, condition }: AlertNotice['alert']) {
  const textFor = (name: HealthConditionName) => adviceOnFinding({ condition: name }, []).text;
  const own = finding ?? condition;
  return {
    todo: advice?.text || (cause && textFor(cause)) || textFor(own),
    runbook: advice
      ? (healthConditions[own].runbook ?? advice.runbook)
      : adviceOnFinding({ condition: own }, []).runbook,
  };
}

/** Any text of an alert may quote a client or a host, so each is escaped to stay on its line. */
export function alertItemOf({ alert, of, isUpdate }: AlertNotice, { cluster, clusterId }: AlertSender): AlertItem {
  const { key, text, where, sinceUnixMs, endedAtUnixMs, missedSinceUnixMs, wasCutOff } = alert;
  const { kind, level } = alertConditionOf(alert);
  const { todo, runbook } = adviceOf(alert);
  const pastTitle = wasCutOff ? `${cluster} had a node that was cut off` : alert.pastTitle;
  const missed =
    missedSinceUnixMs === null ? '' : `The problem has been intermittent since ${formatUtcText(missedSinceUnixMs)}.`;
  const lines =
    endedAtUnixMs === null
      ? [
          isUpdate ? 'Update: a cause, an error or another affected client is now known.' : '',
          text,
          ...lastErrorLines(alert),
          where && `Where: ${where}`,
          `Since: ${formatUtcText(sinceUnixMs)} or earlier`,
          missed,
          todo ? `What to do: ${todo}${runbook ? ` See: synod runbook ${runbook}` : ''}` : '',
        ]
      : [
          wasCutOff ? 'This was not an outage: one node was cut off, and the others kept their quorum.' : '',
          of === 'missed' ? `This could not be reported in time. The report was: “${text}”` : '',
          ...lastErrorLines(alert),
          where && `Where: ${where}`,
          `Seen from ${formatUtcText(sinceUnixMs)} to ${formatUtcText(endedAtUnixMs)} (${formatDuration(roundDuration(endedAtUnixMs - sinceUnixMs))})`,
          missed,
        ];
  return {
    isFiring: endedAtUnixMs === null,
    isMissed: of === 'missed',
    labels: {
      alertname: alertNameOf(kind),
      severity: isOutage({ kind }) ? 'critical' : 'warning',
      cluster,
      cluster_id: clusterId,
      subject: escapeUnprintable(key.slice(kind.length + 1, -level.length - 1)),
    },
    summary: escapeUnprintable(endedAtUnixMs === null ? alert.title : pastTitle),
    lines: lines.filter((line) => line !== '').map(escapeUnprintable),
    sinceUnixMs,
    endedAtUnixMs,
    ...(isUpdate && { news: alert.news }),
  };
}

export function testAlertItem({ cluster, clusterId, node }: AlertSender, unixMs: number): AlertItem {
  return {
    isFiring: true,
    isMissed: false,
    labels: { alertname: 'SynodTest', severity: 'info', cluster, cluster_id: clusterId, subject: node },
    summary: `A test from ${node} of ${cluster}`,
    lines: ['This node can send alerts here. No action is needed.'],
    sinceUnixMs: unixMs,
    endedAtUnixMs: null,
  };
}

export function alertSubject(items: readonly AlertItem[]): string {
  const [first = ''] = items.map(headlineOf);
  return items.length > 1 ? `${first} (and ${items.length - 1} more)` : first;
}

export function alertText(items: readonly AlertItem[], sender: AlertSender, leftOut = 0): string {
  const paragraphs = items.map((item) => [headlineOf(item), ...item.lines].join('\n'));
  if (leftOut > 0) paragraphs.push(`And ${leftOut} more.`);
  return [...paragraphs, `Sent by ${sender.node}. Console: ${linkOf(sender)}`].join('\n\n');
}

/** Alerts contain names that clients choose. This escapes what chat tools treat as a mention, link or line break. */
export function escapeForChat(item: AlertItem): AlertItem {
  const inert = (text: string) =>
    text
      .replaceAll('<', '‹')
      .replaceAll(
        /@|&(?=#|\w+;)|`(?=``)|\](?=[(:])|(https?|ftp|mailto)(?=:)|www(?=\.)|[\p{L}\d](?=\.\p{L}{2})/giu,
        `$&${ZERO_WIDTH_SPACE}`,
      );
  return { ...item, summary: inert(item.summary), lines: item.lines.map(inert) };
}

/** Stable across nodes, over the alert's lifetime, and across kinds of outage, since nodes may see different kinds. */
export function alertFingerprint({ labels }: AlertItem): string {
  const identity = labels['severity'] === 'critical' ? { ...labels, alertname: 'SynodWritesStopped' } : labels;
  return createHash('sha256').update(JSON.stringify(identity)).digest('hex').slice(0, 16);
}

/** The same from every node and in every attempt, so that a mailbox can drop a copy whose confirmation was lost. */
export function mailMessageIdOf(items: readonly AlertItem[], receiver: string): string {
  const facts = items.map(({ labels, sinceUnixMs, endedAtUnixMs, news = [] }) => [
    labels,
    sinceUnixMs,
    endedAtUnixMs,
    ...news,
  ]);
  return createHash('sha256')
    .update(JSON.stringify([receiver, facts]))
    .digest('hex')
    .slice(0, 32);
}

/** For POST /api/v2/alerts. A missed alert is sent as firing: Alertmanager does not notify of a resolution alone. */
export function alertmanagerBody(items: readonly AlertItem[], sender: AlertSender, unixMs: number) {
  return items.map((item) => ({
    ...commonOf(item, sender),
    endsAt: new Date(item.isMissed ? unixMs + VALID_MS : (item.endedAtUnixMs ?? unixMs + VALID_MS)).toISOString(),
  }));
}

/** Version 4 of the body that Alertmanager sends to webhooks, and `text` for chat tools. */
export function webhookBody(items: readonly AlertItem[], sender: AlertSender, receiver: string) {
  const alerts = items.map((item) => ({
    status: item.isFiring ? 'firing' : 'resolved',
    ...commonOf(item, sender),
    endsAt: item.endedAtUnixMs === null ? NO_TIME : new Date(item.endedAtUnixMs).toISOString(),
    fingerprint: alertFingerprint(item),
  }));
  return {
    version: '4',
    groupKey: `{}:{cluster="${sender.cluster}"}`,
    truncatedAlerts: 0,
    status: items.some(({ isFiring }) => isFiring) ? 'firing' : 'resolved',
    receiver,
    groupLabels: { cluster: sender.cluster },
    commonLabels: sharedBy(alerts.map(({ labels }) => labels)),
    commonAnnotations: sharedBy(alerts.map(({ annotations }) => annotations)),
    externalURL: linkOf(sender),
    alerts,
    text: alertText(items.map(escapeForChat), sender),
  };
}

function commonOf({ labels, summary, lines, sinceUnixMs }: AlertItem, sender: AlertSender) {
  const annotations = { summary, description: lines.join('\n') };
  return { labels, annotations, startsAt: new Date(sinceUnixMs).toISOString(), generatorURL: linkOf(sender) };
}

function sharedBy([first = {}, ...others]: readonly Readonly<Record<string, string>>[]): Record<string, string> {
  return Object.fromEntries(
    Object.entries(first).filter(([name, value]) => others.every((one) => one[name] === value)),
  );
}

function headlineOf({ isFiring, summary }: AlertItem): string {
  return `[${isFiring ? 'FIRING' : 'RESOLVED'}] ${summary}`;
}

function linkOf({ consoleUrl = DESKTOP, clusterId }: AlertSender): string {
  return `${consoleUrl.replace(/\/+$/, '')}/#/cluster/${clusterId}/overview`;
}
