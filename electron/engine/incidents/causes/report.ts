/** An explanation in the shape of a post-mortem: title, effect in figures, timeline, and the charts that prove it. */
import { callCountsIn } from '../../../../cluster-node/shared/contract/calls/recording.ts';
import { countFailedCalls } from '../../../../cluster-node/shared/contract/clients/client-calls.ts';
import type { IncidentReport } from '../../../contract/incidents/causes.ts';
import { splitSeriesKey } from '../../../contract/monitoring/metrics.ts';
import type { Period } from '../../../contract/basics/period.ts';
import { episodesOf, toPeriod } from '../../../shared/periods.ts';
import { capitalized } from '../../../shared/post-mortem.ts';
import { type ClientEffect, type NamedCause, nodeSeriesKeys } from './cause.ts';
import { type SignalShift, signalChangesOf } from './changes.ts';
import { describeDeletedKeyCount, describeDeletion, massDeletionsIn } from './deletions.ts';
import { clientExperiencesIn, describeUnnamedClients } from './experience.ts';
import { type IndexedIncidentFacts, SAMPLE_SKEW_MS, samplesIn } from './facts.ts';
import { incidentFiguresOf } from './figures.ts';
import { type IncidentOverview, incidentOverviewOf, type NotableProblems } from './overview.ts';
import { type IncidentTimelineInput, incidentTimelineOf } from './timeline.ts';
import { isPartlyUnrecorded } from './unknowns.ts';
import { changesOnTimeline, whatChangedIn } from './what-changed.ts';
import { nodeNamesOf } from './words.ts';

const TITLE_WORDS = 12;
const MAX_CHARTS = 3;
/** These metrics have lanes on every page, and no chart. */
const LANES = new Set(['believedLeader', 'clientService']);

interface Findings extends Omit<IncidentTimelineInput, 'period'> {
  /** The records are inconclusive. */
  readonly isOpen: boolean;
  readonly notable: NotableProblems;
  readonly shifts: readonly SignalShift[];
  readonly incident?: Period | undefined;
  /** The time of the one incident that is explained, even if it is open. */
  readonly ownPeriod: Period | undefined;
  /** Clients noticed something that is not part of the incident. */
  readonly hasForeignEffect: boolean;
}

export function incidentReportOf(facts: IndexedIncidentFacts, findings: Findings): IncidentReport {
  const { effect, reasons, isOpen, ownPeriod, hasForeignEffect } = findings;
  const same = reasons.filter(({ name }) => name === reasons[0]?.name);
  const [period = null] = effect
    ? [effect.impact ?? effect]
    : episodesOf([...same, ...findings.exits], Number.POSITIVE_INFINITY);
  const causes = briefsOf(same, isOpen);
  const isUnrecorded = facts.samples.length === 0;
  const deletions = massDeletionsIn(facts);
  const otherwise = isOpen ? 'What happened is not fully known' : 'Nothing unusual was recorded';
  const clients = clientExperiencesIn(facts, facts.asked);
  const whatChanged = whatChangedIn(facts, {
    period: period ? fromOnset(period, ownPeriod) : (findings.incident ?? facts.focus),
    reasons,
    clients: clients.map(({ client }) => client),
  });
  const changed = period === null ? [] : changesOnTimeline(whatChanged);
  const course =
    period === null ? [] : incidentTimelineOf(facts, { ...findings, period }, deletions.length + changed.length);
  const deleted = deletions.map(
    (one) => ({ kind: 'cause', atUnixMs: one.atUnixMs, text: describeDeletion(one) }) as const,
  );
  const [largest] = deletions;
  const overview =
    period && !findings.incident
      ? incidentOverviewOf(
          facts,
          { ...toPeriod(period), isFelt: effect !== null && !effect.mayBeStranger },
          findings.notable,
        )
      : null;
  const titles =
    largest && !effect && !ownPeriod
      ? [`${describeDeletedKeyCount(largest)} were deleted`]
      : titlesOf(effect, causes, hasForeignEffect || isPartlyUnrecorded(facts, period ?? facts));
  return {
    title: fittingTitle(titles, overview) ?? otherwise,
    effect:
      effect?.text ??
      (isOpen || isUnrecorded ? 'Not known' : `None recorded${hasForeignEffect ? ' for this problem' : ''}`),
    cause: capitalized(causes[0] ?? (isOpen ? 'not known' : 'none found')),
    ...(period === null || isUnrecorded
      ? { figures: [] }
      : incidentFiguresOf(facts, { ...findings, period, overview })),
    timeline: [...changed, ...course, ...deleted].sort((a, b) => a.atUnixMs - b.atUnixMs),
    series: proofOf(facts, findings),
    ...(whatChanged && { whatChanged }),
    changes: signalChangesOf(facts, findings.shifts),
    clients,
    ...(effect && clients.length === 0 && { clientsNote: describeUnnamedClients(facts, effect) }),
  };
}

/** A trouble can begin well before its main effect or cause. The records date those more exactly than an incident does. */
const fromOnset = (period: Period, incident: Period | undefined): Period =>
  incident && period.fromUnixMs - incident.fromUnixMs > SAMPLE_SKEW_MS
    ? { fromUnixMs: incident.fromUnixMs, toUnixMs: period.toUnixMs }
    : period;

/** Short descriptions of the main cause, longest first. Empty: none is known. */
function briefsOf(same: readonly NamedCause[], isOpen: boolean): string[] {
  const [main] = same;
  if (main === undefined || isOpen) return [];
  const nodes = [...new Set(same.flatMap((one) => one.nodes))];
  const counted = nodes.length > 1 ? `${nodes.length} nodes` : nodeNamesOf(nodes) || 'the nodes';
  const places = nodes.length === 2 ? [nodeNamesOf(nodes), counted] : [counted];
  return [...(main.briefs ?? []), ...places.map(main.cause.brief)];
}

/** The most informative first. */
function titlesOf(effect: ClientEffect | null, causes: readonly string[], mayHaveEffect: boolean): string[] {
  return effect
    ? [
        ...(causes.length > 0 ? causes : ['cause not known']).map((cause) => `${effect.text}: ${cause}`),
        ...causes,
        effect.text,
      ]
    : causes.flatMap((cause) => (mayHaveEffect ? [cause] : [`${cause}; nodes saw no slow or failed write`, cause]));
}

/** The first of `titles` that leaves room to mention the other problems. */
export function fittingTitle(titles: readonly string[], overview: IncidentOverview | null): string | undefined {
  const endings = overview?.ongoing
    ? [overview.ongoing, 'another problem continues']
    : overview
      ? [`${overview.count - 1} other problem${overview.count > 2 ? 's' : ''}`]
      : [];
  const complete = titles.flatMap((one) => endings.map((ending) => `${one}; ${ending}`));
  const title = [...complete, ...titles].find((one) => one.split(' ').length <= TITLE_WORDS) ?? titles.at(-1);
  return title && capitalized(title);
}

/** The series of one chart of the cause, then those of the effect. */
function proofOf({ nodes }: IndexedIncidentFacts, { effect, reasons, consequences }: Findings): string[] {
  const keysOf = (links: readonly ClientEffect['link'][]) =>
    links.flatMap((link) => (link.kind === 'chart' ? [link.keys] : []));
  const metricOf = ([key = '']: readonly string[]) => splitSeriesKey(key).metric;
  const causes = [...consequences, ...reasons.filter(({ fault }) => fault === undefined)].filter(
    ({ name }) => name !== 'catchUp',
  );
  const ofCause = keysOf(causes.flatMap(({ evidence }) => evidence.map(({ link }) => link)));
  const hasFailures =
    effect !== null && samplesIn({ nodes }, effect).some((one) => countFailedCalls(callCountsIn(one) ?? {}));
  const usual = (['writesPerSecond', hasFailures ? 'failedCallsPerSecond' : 'commitP99Ms', 'decidedUpTo'] as const).map(
    (metric) => nodeSeriesKeys(nodes, metric),
  );
  const charts = [...ofCause.slice(0, 1), ...keysOf(effect ? [effect.link] : []), ...usual].filter(
    (keys) => !LANES.has(metricOf(keys)),
  );
  return [...new Map(charts.map((keys) => [metricOf(keys), keys])).values()].slice(0, MAX_CHARTS).flat();
}
