/** An explanation as the console and the command line present it, and as Markdown for a ticket. */
import { formatBytes, formatDuration, formatPercent } from '../../cluster-node/shared/contract/common/wording.ts';
import { lastErrorLines } from '../../cluster-node/shared/contract/common/last-error.ts';
import type {
  IncidentSignalChange,
  IncidentClientImpact,
  IncidentExplanation,
  CauseFinding,
  IncidentReport,
  ListedChange,
} from '../contract/incidents/causes.ts';
import { durationQualifier, type Symptom, type Incident } from '../contract/incidents/incidents.ts';
import { type AdvisedMember, mergeAdvice } from './incident-advice.ts';
import { formatTime, formatZonedTime } from './times.ts';

/** Names, such as "node-1", "ops@desk" and "shop at 10.0.0.7", keep their case. */
export const capitalized = (text: string) =>
  text.replace(/^[a-z](?=[a-z]*[ :])(?![a-z]* at [\da-f]*[.:])/, (letter) => letter.toUpperCase());

const REPORT_OF_EMPTY_PERIOD: IncidentReport = {
  title: 'No cause is known',
  effect: 'Not known',
  cause: 'Not known',
  figures: [],
  timeline: [],
  series: [],
};

export const incidentReportIn = ({ report }: IncidentExplanation): IncidentReport => report ?? REPORT_OF_EMPTY_PERIOD;

/** A finding that ends this close to the end of the period may still be present. */
const UNRESOLVED_MS = 2000;

/**
 * The findings by their role in the incident. `todo` has one finding for each different next step. It includes nodes
 * that still have the same problem, even if theirs began too late to explain the effect. If nothing else happened, it
 * includes a client whose leak has done no harm yet, and a deletion that can be undone. `stillDown` has those of the `others` whose node must be started.
 */
export function incidentFindingsByRole({
  causes,
  effect,
  toUnixMs,
  verdict,
}: IncidentExplanation): Record<'reasons' | 'consequences' | 'others' | 'stillDown' | 'todo', CauseFinding[]> {
  const reasons = causes.filter(({ explains }) => explains);
  const others = causes.filter(({ explains, isConsequence }) => !explains && !isConsequence);
  const unresolved = others.filter(
    (one) =>
      verdict !== 'quiet' &&
      !one.isOrdinary &&
      one.toUnixMs >= toUnixMs - UNRESOLVED_MS &&
      (one.nodeIds.length > 0
        ? reasons.some(({ cause }) => cause === one.cause)
        : effect === null && reasons.length === 0 && one.remedies?.some(({ client }) => client)),
  );
  const undoable = others.filter(({ remedies }) => reasons.length === 0 && remedies?.[0]?.kind === 'undoDeletion');
  return {
    reasons,
    consequences: causes.filter(({ isConsequence }) => isConsequence),
    others,
    stillDown: others.filter(({ remedies }) => remedies?.some(({ kind }) => kind === 'startNode')),
    todo: [
      ...new Map(
        [...reasons, ...unresolved, ...undoable.slice(0, 1)].flatMap((one) =>
          one.nextStep ? [[one.nextStep, one]] : [],
        ),
      ).values(),
    ],
  };
}

/**
 * The main cause's next steps. Failing those, all others: a leak that has done no harm yet is not a cause, but it has a
 * next step, and so has a node that is still down.
 */
export function mainAdviceIn(explanation: IncidentExplanation): CauseFinding[] {
  const { reasons, stillDown, todo } = incidentFindingsByRole(explanation);
  const main = todo.filter(({ cause }) => cause === reasons[0]?.cause);
  return main.length > 0 ? main : [...new Set([...todo, ...stillDown])];
}

const lengthOf = (ms: number) => formatDuration(Math.max(1, Math.round(ms / 1000)) * 1000);

type TimedIncident = Symptom & Pick<Incident, 'servedAgainAtUnixMs'>;

/** How long an incident has lasted. An outage counts until clients were served again, and its `tail` is named apart. */
export function incidentDurationOf(incident: TimedIncident, nowUnixMs: number): { length: string; tail?: string } {
  const { beganAtUnixMs, servedAgainAtUnixMs: servedUnixMs, endedAtUnixMs } = incident;
  const last = lengthOf((endedAtUnixMs ?? nowUnixMs) - (servedUnixMs ?? beganAtUnixMs));
  const ended = `${durationQualifier(incident)}${last}`;
  if (servedUnixMs === undefined) return { length: endedAtUnixMs === null ? `open for ${last}` : ended };
  return {
    length: `${durationQualifier({ ...incident, isEndKnown: true })}${lengthOf(servedUnixMs - beganAtUnixMs)}`,
    tail: endedAtUnixMs === null ? 'still impaired' : `then impaired for ${ended}`,
  };
}

export function describeIncidentDuration(incident: TimedIncident, nowUnixMs: number): string {
  const { length, tail } = incidentDurationOf(incident, nowUnixMs);
  return tail ? `${length} (${tail})` : length;
}

const amount = (value: number) => value.toLocaleString('en-US', { maximumFractionDigits: value < 10 ? 1 : 0 });
const unitFormats: Readonly<Record<IncidentSignalChange['unit'], (value: number) => string>> = {
  ms: formatDuration,
  ratio: formatPercent,
  count: amount,
  waiting: amount,
  perSecond: (value) => `${amount(value)}/s`,
  bytes: formatBytes,
  bytesPerSecond: (value) => `${formatBytes(value)}/s`,
};

/** "↑ 12/s". */
export function summarizeSignalChange({ unit, before, during }: IncidentSignalChange): string {
  return `${during > before ? '↑' : '↓'} ${unitFormats[unit](during)}`;
}

/** "from 0/s to 12/s (other nodes: 0.1/s)". */
export function describeSignalChange({ unit, before, during, others, client }: IncidentSignalChange): string {
  const say = unitFormats[unit];
  const notes = [others !== null && `other nodes: ${say(others)}`, client && `mostly ${client}`].filter(Boolean);
  return `from ${say(before)} to ${say(during)}${notes.length > 0 ? ` (${notes.join('; ')})` : ''}`;
}

/** Samples date the beginning of a problem no better than this. */
const ONSET_DOUBT_MS = 2000;
export const NO_CHANGE_MESSAGE = "No change to the hosts or the cluster's configuration was found.";

/** A command says less than its result does, so it is ranked as if it were this much older. */
const COMMAND_HANDICAP_MS = 10_000;
const rankedTimeOf = ({ kind, atUnixMs }: ListedChange) => atUnixMs - (kind === 'sudo' ? COMMAND_HANDICAP_MS : 0);

/** The marked changes first. In each group, the newest first and logins last. */
export const compareChanges = (a: ListedChange, b: ListedChange) =>
  Number(a.leadMs === undefined) - Number(b.leadMs === undefined) ||
  Number(a.kind === 'login') - Number(b.kind === 'login') ||
  rankedTimeOf(b) - rankedTimeOf(a);

/** "db1: the host booted". */
export const describeChange = ({ hosts, text }: ListedChange) =>
  hosts.length > 0 ? `${hosts.join(', ')}: ${text}` : text;

/** "12 s before the problem; 3 times since 14:02:11", or empty. It tells the order of events, and blames nothing. */
export function changeRemarksOf(
  { leadMs, withinMs = 0, repeats }: ListedChange,
  time: (unixMs: number) => string,
): string {
  const isAtOnset = leadMs !== undefined && leadMs < withinMs + ONSET_DOUBT_MS;
  return [
    leadMs !== undefined && (isAtOnset ? 'about when the problem began' : `${lengthOf(leadMs)} before the problem`),
    withinMs > 0 && `up to ${lengthOf(withinMs)} later than shown`,
    repeats && `${repeats.count} times since ${time(repeats.firstUnixMs)}`,
  ]
    .filter(Boolean)
    .join('; ');
}

/** One line for each change. */
export function changeLines({ whatChanged }: IncidentReport, timeZone?: string): string[] {
  if (whatChanged?.changes.length === 0) return [NO_CHANGE_MESSAGE];
  const time = (unixMs: number) => formatZonedTime(unixMs, timeZone);
  return (whatChanged?.changes ?? []).map((change) => {
    const remarks = changeRemarksOf(change, time);
    return `${time(change.atUnixMs)}  ${describeChange(change)}${remarks && ` (${remarks})`}`;
  });
}

/** The changes, and then the sources that could not be read. */
export function whatChangedLines(report: IncidentReport, timeZone?: string): string[] {
  return [...changeLines(report, timeZone), ...(report.whatChanged?.unread ?? [])];
}

const BARS = '▁▂▃▄▅▆▇█';
const BAR_COUNT = 12;
export const NO_SIGNAL_CHANGE_MESSAGE = 'No recorded signal moved far from its baseline.';

/** One line for each change, which starts with its chart. A dot is a gap in the record. */
export function signalChangeLines({ changes }: IncidentReport): string[] {
  if (changes?.length === 0) return [NO_SIGNAL_CHANGE_MESSAGE];
  return (changes ?? []).map((change) => {
    const { values } = change.chart;
    const step = values.length / BAR_COUNT;
    const high = Math.max(...values.map((value) => value ?? 0)) || 1;
    const bars = Array.from({ length: BAR_COUNT }, (_, at) => {
      const known = values.slice(Math.floor(at * step), Math.ceil((at + 1) * step)).filter((value) => value !== null);
      const extreme = change.during > change.before ? Math.max(...known) : Math.min(...known);
      return BARS[Math.round((extreme / high) * (BARS.length - 1))] ?? '·';
    });
    return `${bars.join('')} ${change.label} on ${change.node}: ${describeSignalChange(change)}`;
  });
}

export const clientExperienceColumns: Readonly<Record<string, (row: IncidentClientImpact) => number | null>> = {
  Failed: (row) => row.failed,
  Rejected: (row) => row.rejected,
  Abandoned: (row) => row.abandoned,
  'Failed comparisons': (row) => row.failedComparisons,
  'Attempts at a held lock': (row) => row.busyLocks,
  'Seconds waiting for locks': (row) => row.lockWaitSeconds,
};

/** Nodes record only their busiest clients, and no request that did not reach them. */
export function clientExperienceLines({ clients = [] }: IncidentReport): string[] {
  return clients.map((row) => {
    const counts = Object.entries(clientExperienceColumns).flatMap(([title, read]) =>
      read(row) ? `${title.toLowerCase()} at least ${amount(read(row) ?? 0)}` : [],
    );
    return `${row.client}: ${counts.join(', ')}`;
  });
}

/** Mentions, addresses, domain names, references to issues and commits, and emoji codes. */
const AUTOLINKED = /@|www\.|:\/\/|[\p{L}\d]\.\p{L}{2}|[#!]\d|GH-\d|[\da-f]{40}|:[a-z_+-][\w+-]*:/iu;

/**
 * Names of clients, keys and programs must not become links, mentions or markup in a ticket. Trackers look for those
 * after they have removed backslashes, and only a code span stops them.
 */
function escaped(text: string): string {
  return text.replaceAll(/[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}]+/gu, ' ').replaceAll(/\S+/g, (word) => {
    if (!AUTOLINKED.test(word)) return word.replaceAll(/[\\`*_[\]<>|~&#$]/g, '\\$&');
    const longestRun = Math.max(0, ...(word.match(/`+/g) ?? []).map(({ length }) => length));
    const [fence, padding] = ['`'.repeat(longestRun + 1), longestRun > 0 ? ' ' : ''];
    return `${fence}${padding}${word}${padding}${fence}`;
  });
}

/** `timeZone` must match the time zone of the explanation's sentences. */
export function postMortemMarkdown(
  explanation: IncidentExplanation,
  about: { cluster: string; timeZone: string; incident?: Symptom | undefined; members?: readonly AdvisedMember[] },
): string[] {
  const { cluster, timeZone, incident, members = [] } = about;
  const { title, figures, timeline } = incidentReportIn(explanation);
  const { reasons, consequences, others, todo } = incidentFindingsByRole(explanation);
  const time = (unixMs: number) => `${formatTime(unixMs, timeZone)} (${timeZone})`;
  const item = (text = '') => `- ${escaped(text)}`;
  const proven = (one: CauseFinding) => [
    item(`${one.title}: ${one.text}`),
    ...one.evidence.map(({ text }) => `  ${item(text)}`),
  ];
  const sections = {
    Effect: figures.map(({ label, value, note }) => item(`${label}: ${value}${note && ` (${note})`}`)),
    Clients: clientExperienceLines(incidentReportIn(explanation)).map((text) => item(text)),
    Timeline: timeline.map(({ atUnixMs, text }) => item(`${formatZonedTime(atUnixMs, timeZone)} ${text}`)),
    Cause: reasons.flatMap(proven),
    Errors: lastErrorLines(explanation).map((text) => item(text)),
    'What the fault did': consequences.flatMap(proven),
    'What to do': mergeAdvice(todo, members).map((text) => item(text)),
    'What changed': whatChangedLines(incidentReportIn(explanation), timeZone).map((text) => item(text)),
    'Metrics that moved': signalChangeLines(incidentReportIn(explanation)).map((text) => item(text)),
    'Also in this period': others.map(({ text }) => item(text)),
    'Not known': explanation.notKnown.map((text) => item(text)),
  };
  const when = incident
    ? `started ${time(incident.beganAtUnixMs)}, duration: ${describeIncidentDuration(incident, explanation.toUnixMs)}`
    : `${time(explanation.fromUnixMs)} to ${time(explanation.toUnixMs)}`;
  return [
    `# ${escaped(title)}`,
    '',
    escaped(`Cluster ${cluster}, ${when}.`),
    ...(timeline.length === 0 || reasons.length === 0 ? ['', escaped(explanation.sentence)] : []),
    ...Object.entries(sections).flatMap(([name, lines]) =>
      lines.length === 0 ? [] : ['', `## ${name}`, '', ...lines],
    ),
  ];
}
