/** A node's alerts. An alert opens when a problem persists, and ends when no node has seen the problem for a while. */
import { isOutage } from '../../shared/contract/common/conditions.ts';
import { withLastErrors } from '../../shared/contract/common/last-error.ts';
import type { AlertSilence } from '../../shared/contract/services/alert-settings.ts';
import { CAUSE_DATING_MS } from '../../shared/judgement/causes/ranking.ts';
import { healthConditionNames } from '../../shared/judgement/judge.ts';
import { networkPathConditions } from '../../shared/judgement/link-conditions.ts';
import {
  MAX_OBSERVATION_SPAN_MS,
  MAX_PAUSE_UNITS,
  type ProblemRecurrence,
  RecurrenceTracker,
  problemReportDelayMs,
} from '../../shared/judgement/recurrence.ts';
import {
  type Alert,
  compareAlertsByUrgency,
  alertConditionOf,
  errorNewsOf,
  isAlertSilenced,
  mergeAlerts,
  pendingNotification,
  deliveryStateFor,
} from './alert.ts';
import type { AllNodesOutage } from './blackout.ts';
import type { AlertFindings, LocatedHealthProblem } from './findings.ts';
import { HeldCauses } from './held-causes.ts';
import { MAX_VITALS_TEXT_LENGTH } from './report.ts';

const POLLS = 10;

/** `nowMs` is monotonic, and excludes time in which the node was stalled. */
export interface ClockTimes {
  readonly nowMs: number;
  readonly unixMs: number;
}

export interface AlertTableInput extends ClockTimes {
  readonly findings: AlertFindings;
  readonly blackout: AllNodesOutage | null;
  readonly self: number;
  readonly afterMs: number;
  readonly receivers: readonly string[];
  /** The silences that are active now. */
  readonly silences: readonly AlertSilence[];
}

/** An alert that recurs within this time is a relapse. Each relapse triples the quiet time that ends a warning. */
const RELAPSE_MS = 3_600_000;
const MAX_QUIET_MS = 900_000;
/** An ended alert is kept for this long, to update a node that was unreachable. */
const KEPT_MS = 7 * 86_400_000;
const MAX_ALERTS = 128;
const MAX_DELIVERED_NEWS = 32;
/** These causes give several nodes and their clients problems. The first alert stands for all of them. */
const ONE_ALERT_CAUSES: ReadonlySet<string | undefined> = new Set(['linkCut', 'linkSlow']);

export class AlertTable {
  readonly #alerts = new Map<string, Alert>();
  /** When each alert was last seen by any node, as far as this node knows. */
  readonly #sighted = new Map<string, ClockTimes>();
  /** Problems without an open alert. `lead`: the polls that found the problem, minus those that did not. */
  readonly #suspected = new Map<
    string,
    { readonly trouble: LocatedHealthProblem; readonly since: ClockTimes; lead: number }
  >();
  readonly #recurrences = new RecurrenceTracker<LocatedHealthProblem>();
  /** The causes for which an alert about short episodes has been sent since it last was closed. */
  readonly #namedCauses = new Map<string, Set<string | undefined>>();
  readonly #outage = new PrevailingOutage();
  readonly #causes = new HeldCauses();
  #seen: ReadonlySet<string> = new Set();

  /** `kept`: the alerts of an earlier run. Open alerts count as seen until the first poll. */
  constructor(kept: readonly Alert[]) {
    for (const alert of kept) this.#alerts.set(alert.key, alert);
  }

  get alerts(): Alert[] {
    return [...this.#alerts.values()].sort(compareAlertsByUrgency);
  }

  /** Whether this node saw the problem itself at its last poll. */
  sees({ key }: Alert): boolean {
    return this.#seen.has(key);
  }

  merge(theirs: readonly Alert[], now: ClockTimes): void {
    for (const other of theirs) {
      const own = this.#alerts.get(other.key);
      const alert = own === undefined ? other : mergeAlerts(own, other);
      if (alert.round !== own?.round || alert.sightings > own.sightings) this.#sighted.set(alert.key, now);
      this.#alerts.set(alert.key, alert);
    }
  }

  take(input: AlertTableInput): void {
    const held = this.#causes.take(input.findings.found, { ...input, keyOf: suspectOf });
    const found = new Map(this.#outage.take(held).map((trouble) => [this.#keyOf(trouble), trouble]));
    const present = new Set(input.findings.found.map(suspectOf));
    for (const [key, suspicion] of this.#suspected)
      if (!present.has(key) && !input.findings.isWithheld(suspicion.trouble) && --suspicion.lead < 0)
        this.#suspected.delete(key);
    // Reduced fault tolerance comes last, because it is reported together with the missing node.
    const inOrder = [...found].toSorted(
      ([, a], [, b]) => Number(a.kind === 'noMargin') - Number(b.kind === 'noMargin'),
    );
    for (const [key, trouble] of inOrder) this.#see(key, trouble, input);
    const unreported = input.findings.found.filter((trouble) => !isSustained(this.#alerts.get(this.#keyOf(trouble))));
    for (const recurrence of this.#recurrences.take(
      unreported,
      input.nowMs,
      input.afterMs,
      input.findings.isWithheld,
    )) {
      const key = this.#keyOf(recurrence.trouble);
      if (this.#seeRecurring(key, recurrence, input)) found.set(key, recurrence.trouble);
    }
    this.#seen = new Set(found.keys());
    for (const alert of this.#alerts.values()) {
      if (alert.endedAtUnixMs !== null) continue;
      // Receivers are added only while the problem is seen. An alert stays open for a while after that, and a silence that
      // expires in that time must not cause a notification.
      const audience =
        found.has(alert.key) && !isAlertSilenced(alert, input.silences) ? input.receivers : alert.audience;
      const endedAtUnixMs = found.has(alert.key) ? null : this.#endOf(alert, input);
      this.#alerts.set(alert.key, {
        ...alert,
        ...withErrorsOfReturned(alert, input.findings),
        audience: [...audience],
        endedAtUnixMs,
      });
    }
    if (input.blackout) this.#addMissed(input.blackout, input);
    this.#prune(input);
  }

  /** Adds an outage that is over, unless it was short or an alert covers it. */
  #addMissed({ trouble, fromUnixMs, toUnixMs }: AllNodesOutage, input: AlertTableInput): void {
    const covers = (alert: Alert) =>
      isOutage(alertConditionOf(alert)) && (alert.endedAtUnixMs ?? Infinity) >= fromUnixMs;
    if (toUnixMs - fromUnixMs < input.afterMs || this.alerts.some(covers)) return;
    const alert = this.#open(trouble, fromUnixMs, input);
    const audience = isAlertSilenced(alert, input.silences) ? alert.audience : [...input.receivers];
    this.#alerts.set(alert.key, { ...alert, audience, endedAtUnixMs: toUnixMs });
  }

  /**
   * Ends the outage alerts that this node opened while it was cut off. A peer has seen clients being served since
   * `ledSinceUnixMs`.
   */
  retractOutage(self: number, ledSinceUnixMs: number, now: ClockTimes): void {
    this.#recurrences.retractOutages(now.nowMs - (now.unixMs - ledSinceUnixMs));
    for (const alert of this.#alerts.values()) {
      const isOfQuorum = alert.condition === 'noQuorum' || alert.condition === 'noLeader';
      const isOwn = alert.openedBy === self && alert.missedSinceUnixMs === null;
      if (isOfQuorum && isOwn && alert.endedAtUnixMs === null && ledSinceUnixMs < alert.sinceUnixMs)
        this.#alerts.set(alert.key, { ...alert, wasCutOff: true, endedAtUnixMs: now.unixMs });
    }
  }

  /** `sent`: the alert as it was when it was sent. */
  markDelivered(sent: Alert, receiver: string, { of, unixMs }: { of: 'beginning' | 'end'; unixMs: number }): void {
    const alert = this.#alerts.get(sent.key);
    if (alert === undefined) return;
    const before = deliveryStateFor(alert, receiver);
    const atUnixMs = Math.max(unixMs, (before?.atUnixMs ?? 0) + 1);
    const named = [
      before?.round === sent.round ? before.news : [],
      sent.news,
      sent.advice?.cause,
      errorNewsOf(sent),
    ].flatMap((one) => one ?? []);
    const delivered = { round: sent.round, of, atUnixMs, news: [...new Set(named)].slice(-MAX_DELIVERED_NEWS) };
    this.#alerts.set(alert.key, { ...alert, told: { ...alert.told, [receiver]: delivered } });
  }

  /** An outage keeps its one alert when it changes its kind. */
  #keyOf(trouble: LocatedHealthProblem): string {
    const isOpenOutage = (alert: Alert) => alert.endedAtUnixMs === null && isOutage(alertConditionOf(alert));
    const open = isOutage(trouble) ? this.alerts.find(isOpenOutage) : undefined;
    return open?.key ?? ownKeyOf(trouble);
  }

  #see(key: string, trouble: LocatedHealthProblem, input: AlertTableInput): void {
    const known = this.#alerts.get(key);
    if (known && isSustained(known)) {
      // An outage that ends with an election is still recorded as a lost quorum. After a healthy spell, which an alert
      // that has relapsed outlasts, the trouble is a new one.
      const wasWorse =
        input.nowMs - (this.#sighted.get(key)?.nowMs ?? input.nowMs) < input.afterMs &&
        (!isOutage(trouble) || trouble.condition === 'noLeader') &&
        healthConditionNames.indexOf(known.finding ?? known.condition) <
          healthConditionNames.indexOf(trouble.condition);
      // A node that has just returned sees only the end of an outage, so it keeps the alert's text.
      const isNewcomer = isOutage(trouble) && !this.#outage.isSettled;
      // While a fault of the network fades, its last bad link points at a healthy node too.
      const isBlurred =
        trouble.condition in networkPathConditions &&
        trouble.condition === known.finding &&
        known.nodeIds.length > 0 &&
        trouble.nodeIds.length > known.nodeIds.length &&
        known.nodeIds.every((nodeId) => trouble.nodeIds.includes(nodeId));
      // A crashing node is also silent after each crash, so the alert keeps the text about crashes.
      const keepsWords =
        trouble.condition !== 'nodeCrashing' &&
        (wasWorse || isNewcomer || isBlurred || known.finding === 'nodeCrashing');
      // Receivers identify an alert by the kind of its condition, so the condition is kept.
      const kept = key === ownKeyOf(trouble) ? {} : { condition: known.condition };
      const errors = withLastErrors(known.lastErrors, trouble.lastErrors);
      this.#sight({ ...known, ...(!keepsWords && { ...wordsOf(trouble), ...kept }), ...errors }, input);
      this.#suspected.delete(suspectOf(trouble));
      this.#recurrences.forget(trouble);
      return;
    }
    const lastedMs = isOutage(trouble) ? Math.min(trouble.hasLastedMs ?? 0, input.afterMs / 2) : 0;
    const beganMsAgo = isOutage(trouble) ? lastedMs : (trouble.beganMsAgo ?? trouble.hasLastedMs ?? 0);
    const earliestUnixMs = isOutage(trouble) ? 0 : Math.min(known?.endedAtUnixMs ?? 0, input.unixMs);
    const since = { nowMs: input.nowMs - lastedMs, unixMs: Math.max(input.unixMs - beganMsAgo, earliestUnixMs) };
    const suspicion = this.#suspected.get(suspectOf(trouble)) ?? { trouble, since, lead: 0 };
    // Cap the count, so that a long problem does not stay suspected long after it has ended.
    suspicion.lead = Math.min(suspicion.lead + 1, 4);
    this.#suspected.set(suspectOf(trouble), suspicion);
    if (
      !this.#isRipe(trouble, input.nowMs - suspicion.since.nowMs, input.afterMs) ||
      this.#isCovered(trouble, suspicion.since.unixMs, input)
    )
      return;
    this.#suspected.delete(suspectOf(trouble));
    // A sustained episode gets its own alert, even while an alert about short episodes is open.
    this.#open(trouble, suspicion.since.unixMs, input);
  }

  /** Returns whether an alert covers the recurring problem. */
  #seeRecurring(
    key: string,
    { trouble, beganMsAgo, seenMsAgo }: ProblemRecurrence<LocatedHealthProblem>,
    input: AlertTableInput,
  ): boolean {
    const known = this.#alerts.get(key);
    const isOpen = known?.endedAtUnixMs === null;
    // An ongoing episode may still become sustained, and then gets its own alert.
    const hasJustEnded = seenMsAgo > 0 && seenMsAgo <= MAX_OBSERVATION_SPAN_MS;
    if (isOpen ? known.recurredAtUnixMs === undefined || key !== ownKeyOf(trouble) : !hasJustEnded) return false;
    const named = (isOpen && this.#namedCauses.get(key)) || new Set();
    this.#namedCauses.set(key, named.add(isOpen ? known.advice?.cause : trouble.causeName));
    // Another cause is sent once, as a new occurrence. Until then, and afterwards, its episodes keep the alert open.
    const isOther = isOpen && known.advice !== undefined && known.advice.cause !== trouble.causeName;
    const isNew = trouble.causeName !== undefined && !named.has(trouble.causeName);
    const isOutdated = input.unixMs - (known?.recurredAtUnixMs ?? 0) > MAX_PAUSE_UNITS * input.afterMs;
    if (isOther && !(hasJustEnded && (isNew || isOutdated))) {
      this.#sight(known, input);
      return true;
    }
    const alert = isOpen && !isOther ? known : this.#open(trouble, input.unixMs - beganMsAgo, input);
    const errors = withLastErrors(alert.lastErrors, trouble.lastErrors);
    this.#sight({ ...alert, ...wordsOf(trouble), ...errors, recurredAtUnixMs: input.unixMs - seenMsAgo }, input);
    return true;
  }

  #sight(alert: Alert, now: ClockTimes): void {
    this.#alerts.set(alert.key, { ...alert, sightings: alert.sightings + 1 });
    this.#sighted.set(alert.key, timesOf(now));
  }

  #open(trouble: LocatedHealthProblem, sinceUnixMs: number, input: AlertTableInput): Alert {
    const key = ownKeyOf(trouble);
    const known = this.#alerts.get(key);
    const unheard = known?.audience.filter((receiver) => pendingNotification(known, receiver) === 'missed') ?? [];
    const isRelapse = known !== undefined && sinceUnixMs - (known.endedAtUnixMs ?? 0) < RELAPSE_MS;
    const alert = {
      key,
      ...wordsOf(trouble),
      round: (known?.round ?? 0) + 1,
      sightings: 0,
      openedBy: input.self,
      sinceUnixMs,
      endedAtUnixMs: null,
      relapses: isRelapse ? known.relapses + 1 : 0,
      missedSinceUnixMs: known && unheard.length > 0 ? (known.missedSinceUnixMs ?? known.sinceUnixMs) : null,
      wasCutOff: false,
      audience: unheard,
      told: known?.told ?? {},
    };
    this.#sighted.set(key, timesOf(input));
    this.#alerts.set(key, alert);
    return alert;
  }

  /** Whether an open alert is about the same cut or slow link: it began at the same time, or names the same nodes. */
  #isCovered(trouble: LocatedHealthProblem, sinceUnixMs: number, { silences }: AlertTableInput): boolean {
    const isSame = (alert: Alert) =>
      Math.abs(alert.sinceUnixMs - sinceUnixMs) < CAUSE_DATING_MS ||
      (trouble.nodeIds.length > 0 && trouble.nodeIds.every((nodeId) => alert.nodeIds.includes(nodeId)));
    const covers = (alert: Alert) =>
      alert.endedAtUnixMs === null &&
      alert.advice?.cause === trouble.causeName &&
      isSame(alert) &&
      !isAlertSilenced(alert, silences);
    return !isOutage(trouble) && ONE_ALERT_CAUSES.has(trouble.causeName) && this.alerts.some(covers);
  }

  #isRipe({ kind, condition, nodeIds }: LocatedHealthProblem, lastedMs: number, afterMs: number): boolean {
    const isAboutMissing = (alert: Alert) =>
      alert.endedAtUnixMs === null &&
      (alertConditionOf(alert).kind === 'nodeDown' || ['diskFull', 'alarmStopsVotes'].includes(alert.condition)) &&
      alert.nodeIds.length === 1 &&
      alert.nodeIds.some((nodeId) => nodeIds.includes(nodeId));
    if (kind === 'noMargin') return lastedMs >= afterMs / 2 && this.alerts.some(isAboutMissing);
    return lastedMs >= problemReportDelayMs({ condition }, afterMs);
  }

  /** null: the alert stays open. */
  #endOf(alert: Alert, { findings, afterMs, ...now }: AlertTableInput): number | null {
    const sighted = this.#sighted.get(alert.key);
    // A warning does not end while its problem has escalated to a worse level.
    const isWorse = this.#seen.has(alert.key.replace(/warn$/, 'bad'));
    if (sighted === undefined || isWorse || findings.isUnknown({ ...alert, kind: alertConditionOf(alert).kind })) {
      this.#sighted.set(alert.key, timesOf(now));
      return null;
    }
    // Relapses do not prolong an outage's alert, because an open alert would hide the next outage.
    const relapses = isOutage(alertConditionOf(alert)) || alert.recurredAtUnixMs !== undefined ? 0 : alert.relapses;
    const quietMs = Math.max(afterMs, Math.min(afterMs * 3 ** relapses, MAX_QUIET_MS));
    return now.nowMs - sighted.nowMs >= quietMs
      ? Math.max(alert.recurredAtUnixMs ?? sighted.unixMs, alert.sinceUnixMs)
      : null;
  }

  #prune({ unixMs, receivers }: AlertTableInput): void {
    for (const [at, alert] of this.alerts.entries()) {
      if (at >= MAX_ALERTS || unixMs - (alert.endedAtUnixMs ?? unixMs) > KEPT_MS) {
        this.#alerts.delete(alert.key);
        this.#sighted.delete(alert.key);
        this.#namedCauses.delete(alert.key);
      } else if (Object.keys(alert.told).some((receiver) => !receivers.includes(receiver))) {
        const delivered = Object.entries(alert.told).filter(([receiver]) => receivers.includes(receiver));
        this.#alerts.set(alert.key, { ...alert, told: Object.fromEntries(delivered) });
      }
    }
  }
}

/** A node that could not say why it exited says so when it returns, which is before its alert ends. */
function withErrorsOfReturned(alert: Alert, { returned }: AlertFindings) {
  const condition = alertConditionOf(alert);
  const isAbout = (nodeId: string) =>
    isOutage(condition) || (['nodeDown', 'noMargin'].includes(condition.kind) && alert.nodeIds.includes(nodeId));
  const own = returned.filter(({ nodeId, backAtUnixMs }) => backAtUnixMs >= alert.sinceUnixMs && isAbout(nodeId));
  return withLastErrors(
    alert.lastErrors,
    own.map(({ error }) => error),
  );
}

/** The alert is open, and is not about short episodes. */
function isSustained(alert: Alert | undefined): boolean {
  return alert?.endedAtUnixMs === null && alert.recurredAtUnixMs === undefined;
}

function ownKeyOf({ key, level }: LocatedHealthProblem): string {
  return `${key}/${level}`;
}

/** All kinds of outage share one waiting period. */
function suspectOf(trouble: LocatedHealthProblem): string {
  return isOutage(trouble) ? 'outage' : ownKeyOf(trouble);
}

function timesOf({ nowMs, unixMs }: ClockTimes): ClockTimes {
  return { nowMs, unixMs };
}

function wordsOf(trouble: LocatedHealthProblem) {
  const { condition, title, past, text, where, nodeIds, cause, advice, news = [] } = trouble;
  const short = { text: text.slice(0, MAX_VITALS_TEXT_LENGTH), where: where.slice(0, MAX_VITALS_TEXT_LENGTH) };
  return {
    condition,
    finding: condition,
    cause,
    advice,
    news: [...news, ...errorNewsOf(trouble)],
    title,
    pastTitle: past.title,
    ...short,
    ...withLastErrors(trouble.lastErrors),
    nodeIds: [...nodeIds],
  };
}

/** An outage's condition and nodes may change between polls. Its alert names those that prevail. */
class PrevailingOutage {
  /** Newest first. undefined: that poll found no outage. */
  #seen: readonly (LocatedHealthProblem | undefined)[] = [];

  /** This node has seen the outage for long enough to know which condition prevails. */
  get isSettled(): boolean {
    return this.#seen.filter(Boolean).length > POLLS / 2;
  }

  /** Returns a poll's problems, with its outage replaced by the prevailing outage. */
  take(found: readonly LocatedHealthProblem[]): LocatedHealthProblem[] {
    const outage = found.find(isOutage);
    this.#seen = [outage, ...this.#seen].slice(0, POLLS);
    const outages = this.#seen.filter((one) => one !== undefined);
    const [prevailing] = mostFrequent(mostFrequent(outages, 'condition'), 'where');
    return found.map((trouble) => (trouble === outage ? (prevailing ?? trouble) : trouble));
  }
}

function mostFrequent(
  troubles: readonly LocatedHealthProblem[],
  field: keyof LocatedHealthProblem,
): LocatedHealthProblem[] {
  return [...Map.groupBy(troubles, (one) => one[field]).values()].sort((a, b) => b.length - a.length)[0] ?? [];
}
