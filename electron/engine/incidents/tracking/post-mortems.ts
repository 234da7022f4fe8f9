/**
 * Stores the post-mortem of each incident whose effect has ended, so that it outlasts the flight records and their nodes.
 * It is written again when the incident changes or a missing record arrives, but never from less evidence than it has.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import * as z from 'zod';
import { isOutage } from '../../../../cluster-node/shared/contract/common/conditions.ts';
import { isCauseName } from '../../../../cluster-node/shared/judgement/causes/catalog.ts';
import {
  type IncidentExplanation,
  type IncidentFacts,
  type PostMortem,
  postMortemSchema,
} from '../../../contract/incidents/causes.ts';
import { downsample } from '../../../contract/monitoring/downsample.ts';
import {
  type ClusterPeriod,
  isExplainableIncident,
  INCIDENT_MARGIN_MS,
  type Incident,
  periodAroundIncident,
  effectEndOf,
} from '../../../contract/incidents/incidents.ts';
import { splitSeriesKey } from '../../../contract/monitoring/metrics.ts';
import type { Period } from '../../../contract/basics/period.ts';
import { periodContains, periodEndingAt, periodsOverlap, widenPeriod } from '../../../shared/periods.ts';
import { metricFramesOf } from '../../monitoring/recordings/frames.ts';
import { metricRowLayoutOf } from '../../monitoring/telemetry/rings/row-layout.ts';
import { analyzePeriod, explainIncident } from '../causes/explain.ts';
import { belongsToIncident } from '../causes/ownership.ts';
import { withOwnIncident } from '../causes/sightings.ts';
import { PLACEHOLDER_TIME_ZONE, withLocalTimes } from '../causes/words.ts';
import type { IncidentDeps } from './period-activity.ts';
import { recordedTimesOf } from './pure/recorded-times.ts';
import { periodOfIncident, withStoredFindings } from './pure/stored-findings.ts';
import { migratePostMortem } from '../../migrations/post-mortem.ts';
import { withKeyNames } from './key-names.ts';

const POST_MORTEM = 'postMortem';
/** The evidence on which each post-mortem is based. These small documents are read at startup. */
const BASIS = 'postMortemBasis';
const MAX_POINTS = 300;
/** A longer period gets fewer frames than one per second. */
const MAX_FINE_MS = 3_600_000;

const basisSchema = z.object({
  incidentId: z.number(),
  fromUnixMs: z.number(),
  toUnixMs: z.number(),
  readAtUnixMs: z.number(),
  /** The number of samples of each node, by node id. */
  samples: z.record(z.string(), z.number()),
  unreadHostIds: z.array(z.string()),
});
type Basis = z.infer<typeof basisSchema>;
const storedSchema = postMortemSchema.transform(migratePostMortem);
const withoutHistorySchema = postMortemSchema.pick({ explanation: true }).transform(migratePostMortem);

/** The retry interval for a host that answers, but does not return its flight record. */
const RETRY_MS = 300_000;
/** Two readings of one record differ at their edges. */
const SAME_SAMPLES_RATIO = 0.8;
/**
 * A command that has found incidents delays its exit by up to this long to store their post-mortems. The next engine
 * stores the rest.
 */
const CLOSING_MS = 1500;

export interface PostMortemDeps extends Pick<IncidentDeps, 'store' | 'clock' | 'log' | 'background'> {
  readonly incidents: Pick<IncidentDeps['incidents'], 'list' | 'change'>;
  readonly gather: (period: ClusterPeriod) => Promise<IncidentFacts>;
  readonly isReachable: (hostId: string) => boolean;
  /** Incidents of other clusters are left for a later engine to store. Default: all are monitored. */
  readonly isMonitored?: (clusterId: string | undefined) => boolean;
}

export class PostMortems {
  readonly #deps: PostMortemDeps;
  readonly #bases: Map<number, Basis>;
  readonly #closedAtStart: ReadonlySet<number>;
  readonly #retryAtUnixMs = new Map<number, number>();
  /** One reading at a time, which bounds the memory and the load on the hosts. */
  #queue: Promise<unknown> = Promise.resolve();
  #saving: Promise<void> | null = null;
  #isClosed = false;

  constructor(deps: PostMortemDeps) {
    this.#deps = deps;
    this.#bases = new Map(deps.store.listDocuments(BASIS, basisSchema, Infinity).map((one) => [one.incidentId, one]));
    this.#closedAtStart = new Set(this.#closedIds());
    deps.background.every(5000, 'store post-mortems', () => this.saveDue());
    deps.background.onStop(() => this.#finish());
  }

  /** null: there is no such incident, or the flight records cannot explain it. */
  async get(incidentId: number, timeZone?: string): Promise<PostMortem | null> {
    const incident = this.#deps.incidents.list().find((one) => one.incidentId === incidentId);
    if (incident === undefined) return null;
    const found =
      (this.#isOutdated(incident) ? await this.#renew(incident) : null) ??
      this.#deps.store.getDocument(POST_MORTEM, String(incidentId), storedSchema);
    return found && { ...found, explanation: withLocalTimes(withOwnIncident(found.explanation, incident), timeZone) };
  }

  /** Explains any period. Uses the stored post-mortem for each incident that `facts` no longer explain as well as it does. */
  explainPeriod(facts: IncidentFacts, timeZone?: string): IncidentExplanation {
    const analysis = analyzePeriod(facts, timeZone);
    const fresh = analysis.explanation;
    if (fresh.report === undefined) return withKeyNames(fresh, facts);
    const incidents = this.#deps.incidents
      .list()
      .filter((one) => periodsOverlap(periodOfIncident(one), facts) && this.#clusterOf(one) === facts.clusterId);
    const unexplained = fresh.verdict === 'unknown' ? fresh.effect : null;
    const stored = incidents.flatMap((incident) => {
      const basis = this.#bases.get(incident.incidentId);
      if (basis === undefined || effectEndOf(incident) === null) return [];
      if (!lacksRecords(facts, basis) && !(unexplained && periodsOverlap(unexplained, basis))) return [];
      const found = this.#deps.store.getDocument(POST_MORTEM, String(incident.incidentId), withoutHistorySchema);
      return found?.explanation.clusterId === facts.clusterId
        ? { incident, explanation: withLocalTimes(found.explanation, timeZone, { shownIn: facts }) }
        : [];
    });
    const sources = stored.map(({ explanation }) => explanation);
    return withKeyNames(withStoredFindings(analysis, stored, incidents), facts, sources);
  }

  /** Stores what is missing or outdated, newest first. Never rejects. */
  saveDue(): Promise<void> {
    this.#saving ??= this.#saveEach()
      .catch((err: unknown) => this.#warn(err))
      .finally(() => (this.#saving = null));
    return this.#saving;
  }

  async #finish(): Promise<void> {
    if (this.#closedIds().some((id) => !this.#closedAtStart.has(id)))
      await Promise.race([
        this.#deps.background.track('store post-mortems', this.saveDue()),
        sleep(CLOSING_MS, null, { ref: false }),
      ]);
    this.#isClosed = true;
  }

  #closedIds(): number[] {
    return this.#deps.incidents.list().flatMap((one) => (effectEndOf(one) === null ? [] : one.incidentId));
  }

  async #saveEach(): Promise<void> {
    const { incidents, store, clock } = this.#deps;
    const known = new Set(incidents.list().map(({ incidentId }) => incidentId));
    for (const id of [...this.#bases.keys()].filter((one) => !known.has(one))) {
      for (const kind of [POST_MORTEM, BASIS]) store.removeDocument(kind, String(id));
      this.#bases.delete(id);
    }
    for (const incident of incidents.list()) {
      const { incidentId } = incident;
      const endedAtUnixMs = effectEndOf(incident);
      if (this.#isClosed) return;
      if (endedAtUnixMs === null || clock() < (this.#retryAtUnixMs.get(incidentId) ?? 0) || !this.#isDue(incident))
        continue;
      if (this.#deps.isMonitored?.(this.#clusterOf(incident)) === false) continue;
      // A crash loop changes its incident every few seconds.
      if (this.#bases.has(incidentId) && clock() < endedAtUnixMs + INCIDENT_MARGIN_MS) continue;
      await this.#renew(incident).catch((err: unknown) => this.#warn(err));
      if (this.#isDue(incident)) this.#retryAtUnixMs.set(incidentId, clock() + RETRY_MS);
    }
  }

  #clusterOf({ clusterId, hostId }: Incident): string | undefined {
    return clusterId ?? this.#deps.store.listMembersOnHost(hostId ?? '')[0]?.clusterId;
  }

  /** The advice on an open incident depends on which nodes are still down. */
  #isOutdated(incident: Incident): boolean {
    return incident.endedAtUnixMs === null || this.#isDue(incident);
  }

  #isDue(incident: Incident): boolean {
    const basis = this.#bases.get(incident.incidentId);
    if (basis?.fromUnixMs !== incident.beganAtUnixMs || basis.toUnixMs !== effectEndOf(incident)) return true;
    const endUnixMs = incident.endedAtUnixMs ?? basis.toUnixMs;
    if (basis.readAtUnixMs < endUnixMs) return true;
    const completeAtUnixMs = endUnixMs + INCIDENT_MARGIN_MS;
    const lacksRecovery = basis.readAtUnixMs < completeAtUnixMs && this.#deps.clock() >= completeAtUnixMs;
    return lacksRecovery || basis.unreadHostIds.some(this.#deps.isReachable);
  }

  /** null: there is nothing better than what is stored. */
  #renew(incident: Incident): Promise<PostMortem | null> {
    const result = this.#queue.then(() =>
      !this.#isClosed && this.#isOutdated(incident) ? this.#read(incident) : null,
    );
    this.#queue = result.catch(() => undefined);
    return result;
  }

  async #read(seen: Incident): Promise<PostMortem | null> {
    const { store, incidents, gather, clock } = this.#deps;
    const clusterId = this.#clusterOf(seen);
    if (!isExplainableIncident(seen) || clusterId === undefined || store.getCluster(clusterId) === null) return null;
    const readAtUnixMs = clock();
    const facts = await gather({ clusterId, ...periodAroundIncident(seen, readAtUnixMs, incidents.list()) });
    const incident = this.#withRecordedTimes(seen, facts);
    const { incidentId, beganAtUnixMs: fromUnixMs } = incident;
    const toUnixMs = effectEndOf(incident);
    const explanation = withKeyNames(explainOneIncident(facts, incident), facts);
    const postMortem = { explanation, history: evidenceSeries(facts, explanation) };
    if (this.#isClosed) return postMortem;
    if (toUnixMs === null) return this.#withCauseShared(incident, facts, postMortem);
    const basis: Basis = {
      incidentId,
      fromUnixMs,
      toUnixMs,
      readAtUnixMs,
      samples: countSamples(facts, { fromUnixMs, toUnixMs }),
      unreadHostIds: [
        ...facts.nodes.flatMap(({ problem, isRemoved, hostId }) => (problem === null || isRemoved ? [] : hostId)),
        ...(facts.changes?.lateHostIds ?? []),
      ],
    };
    const before = this.#bases.get(incidentId);
    const isWorse = before !== undefined && losesEvidence(before, basis);
    const kept = isWorse ? { ...basis, samples: before.samples } : basis;
    try {
      if (!isWorse) store.putDocument(POST_MORTEM, String(incidentId), postMortem);
      store.putDocument(BASIS, String(incidentId), kept);
      this.#bases.set(incidentId, kept);
    } catch (err) {
      this.#warn(err);
    }
    return isWorse ? null : this.#withCauseShared(incident, facts, postMortem);
  }

  /** The post-mortem has weighed the incident's cause against the records, so its verdict becomes the incident's. */
  #withCauseShared(incident: Incident, facts: IncidentFacts, postMortem: PostMortem): PostMortem {
    const { incidentId, cause } = incident;
    const found = recordedCauseOf(incident, facts, postMortem.explanation);
    if (found === null) return postMortem;
    const seenAt = found.name === cause?.name ? cause.nodes : null;
    // The status may know of nodes whose records are missing. For the others, the records decide.
    const isCleared = (name: string) =>
      found.nodes.length > 0 && facts.nodes.some((node) => node.name === name && node.problem === null);
    const nodes = [...new Set([...(seenAt ?? []).filter((name) => !isCleared(name)), ...found.nodes])];
    const isSame = seenAt?.length === nodes.length && nodes.every((name) => seenAt.includes(name));
    if (isSame && !cause?.isFromRecords) return postMortem;
    this.#correct((log) => log.correctCause(incidentId, { name: found.name, nodes }));
    return postMortem;
  }

  /** The console notices an outage seconds late, so the incident takes its times from the records. */
  #withRecordedTimes(incident: Incident, facts: IncidentFacts): Incident {
    const period = recordedTimesOf(incident, facts);
    if (period === null) return incident;
    this.#correct((log) => log.correctOutage(incident.incidentId, period));
    return this.#deps.incidents.list().find(({ incidentId }) => incidentId === incident.incidentId) ?? incident;
  }

  #correct(work: Parameters<PostMortemDeps['incidents']['change']>[0]): void {
    try {
      if (!this.#isClosed) this.#deps.incidents.change(work);
    } catch (err) {
      this.#warn(err);
    }
  }

  #warn(err: unknown): void {
    if (!this.#isClosed) this.#deps.log.warn({ err }, 'a post-mortem could not be stored');
  }
}

/** The explanation's first reason that belongs to the incident. */
export function recordedCauseOf(
  incident: Incident,
  { nodes }: Pick<IncidentFacts, 'nodes'>,
  { causes }: Pick<IncidentExplanation, 'causes'>,
) {
  const spells = spellsOfCrashes(incident);
  const reasons = causes.filter((one) => one.explains && (spells?.some((spell) => periodsOverlap(spell, one)) ?? true));
  for (const [name, same] of Map.groupBy(reasons, ({ cause }) => cause)) {
    // A finding lists the other occurrences of its cause as evidence.
    const occurrences = same.flatMap((one) => [one, ...one.evidence]);
    const hostIds = same.flatMap((one) => one.hostIds);
    if (!isCauseName(name) || !belongsToIncident({ name, hostIds, occurrences }, incident)) continue;
    const blamed = nodes.filter(({ nodeId }) => same.some(({ nodeIds }) => nodeIds.includes(nodeId)));
    return { name, nodes: blamed.map((node) => node.name) };
  }
  return null;
}

/** Other incidents of that time have post-mortems of their own. The sentences need `withLocalTimes`. */
export function explainOneIncident(facts: IncidentFacts, incident: Incident): IncidentExplanation {
  const { beganAtUnixMs: fromUnixMs, endedAtUnixMs, servedAgainAtUnixMs } = incident;
  const crashes = incident.crashes ?? spellsOfCrashes(incident);
  const isClosed = endedAtUnixMs !== null && endedAtUnixMs <= facts.toUnixMs;
  const closed = isClosed ? { fromUnixMs, toUnixMs: servedAgainAtUnixMs ?? endedAtUnixMs, crashes } : undefined;
  return explainIncident({ ...facts, incidents: [incident], subject: incident }, PLACEHOLDER_TIME_ZONE, closed);
}

/** For an incident with a series of crashes: when it had symptoms. Another incident may lie between those periods. */
function spellsOfCrashes(incident: Incident): Period[] | undefined {
  const { symptoms = [] } = incident;
  if (![incident, ...symptoms].some(({ crashes = [] }) => crashes.length > 1)) return undefined;
  // The incident's own times span all its symptoms, unless it is an outage.
  const all = isOutage(incident) || incident.crashes ? [incident, ...symptoms] : symptoms;
  return all.flatMap((one) => one.crashes ?? { fromUnixMs: one.beganAtUnixMs, toUnixMs: one.seenAtUnixMs });
}

function countSamples({ nodes }: IncidentFacts, incident: Period): Basis['samples'] {
  const near = widenPeriod(incident, INCIDENT_MARGIN_MS);
  return Object.fromEntries(
    nodes.map(({ nodeId, samples }) => [
      nodeId,
      samples.filter(({ atUnixMs }) => periodContains(near, periodEndingAt(atUnixMs, 0))).length,
    ]),
  );
}

/**
 * Whether a record behind a post-mortem is gone or coarser. If `facts` cover only part of the incident, fewer samples
 * are expected, so only a missing record counts.
 */
function lacksRecords(facts: IncidentFacts, basis: Basis): boolean {
  const samples = countSamples(facts, basis);
  return periodContains(facts, basis)
    ? losesEvidence(basis, { ...basis, samples })
    : Object.entries(basis.samples).some(([nodeId, count]) => count > 0 && !samples[nodeId]);
}

/** An incident whose times have changed a lot needs a new post-mortem, even one with less evidence. */
function losesEvidence(before: Basis, now: Basis): boolean {
  const isSame =
    periodContains(widenPeriod(before, INCIDENT_MARGIN_MS), now) &&
    periodContains(widenPeriod(now, INCIDENT_MARGIN_MS), before);
  return (
    isSame &&
    Object.entries(before.samples).some(([nodeId, count]) => (now.samples[nodeId] ?? 0) < count * SAME_SAMPLES_RATIO)
  );
}

/** The series that an explanation's charts need. They come from the flight records, because the history thins out. */
function evidenceSeries(facts: IncidentFacts, { report, causes }: IncidentExplanation): PostMortem['history'] {
  const { clusterId, nodes, fromUnixMs, toUnixMs } = facts;
  const linked = causes.flatMap(({ evidence }) =>
    evidence.flatMap(({ link }) => (link.kind === 'chart' ? link.keys : [])),
  );
  const wanted = new Set([
    'decidedUpTo',
    'leader',
    'ballot',
    ...[...(report?.series ?? []), ...linked].map((key) => splitSeriesKey(key).metric),
  ]);
  const cluster = { clusterId, voters: nodes.map(({ memberSlot }) => memberSlot) };
  const stepMs = 1000 * Math.max(1, Math.ceil((toUnixMs - fromUnixMs) / MAX_FINE_MS));
  const frames = [...metricFramesOf(cluster, nodes, { stepMs })].filter(
    ({ atUnixMs }) => atUnixMs >= fromUnixMs && atUnixMs <= toUnixMs,
  );
  const series = new Map<string, Float64Array>();
  for (const [at, { rows }] of frames.entries())
    for (const { subject, kind, values } of rows)
      for (const metric of wanted) {
        const value = values[metricRowLayoutOf(kind).indexOf(metric)] ?? Number.NaN;
        if (Number.isNaN(value)) continue;
        const key = `${subject}/${metric}`;
        const column = series.get(key) ?? new Float64Array(frames.length).fill(Number.NaN);
        column[at] = Math.round(value * 1000) / 1000;
        series.set(key, column);
      }
  return downsample({ atUnixMs: Float64Array.from(frames, ({ atUnixMs }) => atUnixMs), series }, MAX_POINTS);
}
