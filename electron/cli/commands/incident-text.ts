/** An explanation as text: a summary that fits one screen, or all of it. */
import { lastErrorLines } from '../../../cluster-node/shared/contract/common/last-error.ts';
import type { IncidentExplanation, CauseFinding, IncidentReport } from '../../contract/incidents/causes.ts';
import type { Incident } from '../../contract/incidents/incidents.ts';
import {
  changeLines,
  compareChanges,
  signalChangeLines,
  whatChangedLines,
  clientExperienceLines,
  incidentFindingsByRole,
  incidentReportIn,
} from '../../shared/post-mortem.ts';
import { formatZonedTime } from '../../shared/times.ts';
import { remedyHintsFor } from '../printing/hints.ts';
import { indented, type OutputLines, joinParagraphs } from '../printing/lines.ts';

const SCREEN = { rows: 23, columns: 80 };
const MORE = 'For all evidence, other findings and the causes that were ruled out: --details';
const MORE_STEPS = 'There are more steps than fit here. To list all of them: --details';
const MORE_CHANGES = 'There are more changes than fit here. To list all of them: --details';
const MORE_UNKNOWN = 'Some facts are not known. To list them with all evidence and findings: --details';

/**
 * Always shows the title, a node that is still down, the main cause, the errors, the next step, the main change and the names of
 * all other findings. Adds the rest while it fits on the screen. `incidents`: the cluster's incidents.
 */
export function incidentSummary(
  explanation: IncidentExplanation,
  incidents: readonly Pick<Incident, 'beganAtUnixMs' | 'endedAtUnixMs'>[] = [],
): string[] {
  const { length: count } = incidents.filter(
    ({ beganAtUnixMs, endedAtUnixMs }) =>
      beganAtUnixMs <= explanation.toUnixMs && (endedAtUnixMs ?? Infinity) >= explanation.fromUnixMs,
  );
  const { notKnown, remedies } = explanation;
  const report = incidentReportIn(explanation);
  const { figures, timeline } = report;
  const { reasons, others, stillDown, todo } = incidentFindingsByRole(explanation);
  const [causes, steps] = [reasons.map(headOf), todo.map(todoLines)];
  const [changes, signals, clients] = [changeLines(report), signalChangeLines(report), clientExperienceLines(report)];
  const { changes: found = [], unread = [] } = report.whatChanged ?? {};
  const marked = found
    .filter(({ leadMs }) => leadMs !== undefined)
    .sort(compareChanges)
    .flatMap((one) => changes[found.indexOf(one)] ?? []);
  const during = changes.filter((line, at) => found[at]?.isProminent && !marked.includes(line));
  const down = stillDown.map((one) => [headOf(one), ...(todo.includes(one) ? [] : todoLines(one))]);
  const shown = {
    'Still down': down[0] ?? [],
    Effect: [] as string[],
    Clients: [] as string[],
    Causes: causes.slice(0, 1),
    Errors: lastErrorLines(explanation),
    'What to do': steps[0] ?? [],
    'What changed': marked.slice(0, 1),
    'Metrics that moved': marked.length > 0 ? [] : signals.slice(0, 1),
    'Also in this period': [] as string[],
    Timeline: [] as string[],
    'Not known': explanation.verdict === 'unknown' ? [...notKnown.slice(0, 1), ...remedyHintsFor({ remedies })] : [],
  };
  const notable = explanation.verdict === 'quiet' ? [] : [...reasons, ...others];
  const isOmitted = (one: CauseFinding) => !one.isOrdinary && !Object.values(shown).flat().includes(headOf(one));
  const lines = () => [
    // Without a cause, only the sentence says what was seen.
    ...new Set([headlineOf(explanation), ...(reasons.length === 0 ? [explanation.sentence] : [])]),
    ...Object.entries(shown).flatMap(([title, own]) => (own.length === 0 ? [] : [title, ...indented(own)])),
    ...omittedLines(notable.filter(isOmitted)),
    ...(steps.flat().every((line) => shown['What to do'].includes(line)) ? [] : [MORE_STEPS]),
    ...(found.length > 0 && changes.some((line) => !shown['What changed'].includes(line)) ? [MORE_CHANGES] : []),
    ...(count > 1 ? [`This period has ${count} incidents. To see all of them: synod incident list`] : []),
    notKnown.every((text) => shown['Not known'].includes(text)) &&
    unread.every((text) => shown['What changed'].includes(text))
      ? MORE
      : MORE_UNKNOWN,
  ];
  const add = (title: keyof typeof shown, more: readonly string[]) => {
    const before = shown[title];
    shown[title] = [...new Set([...before, ...more])];
    const rows = lines().reduce((sum, { length }) => sum + Math.ceil(length / SCREEN.columns), 0);
    if (rows > SCREEN.rows) shown[title] = before;
  };
  for (const one of down) add('Still down', one);
  // Add each distinct cause first, because it is more informative than the same cause on another host.
  for (const same of byTitle(reasons).values()) add('Causes', same.slice(0, 1).map(headOf));
  // The problem does not end until the main cause is fixed on every host.
  for (const one of todo) if (one.cause === reasons[0]?.cause) add('What to do', todoLines(one));
  for (const change of [...during.slice(-1), ...marked.slice(0, 3)]) add('What changed', [change]);
  add('Effect', figures.slice(0, 2).map(figureLine));
  for (const cause of causes) add('Causes', [cause]);
  // Add the timeline, because a mass deletion appears nowhere else.
  add('Timeline', timeline.filter(({ kind }) => kind !== 'event').map(timelineLine));
  add('Clients', clients.slice(0, 1));
  for (const change of changes.slice(0, 3)) add('What changed', [change]);
  for (const signal of signals.slice(0, 3)) add('Metrics that moved', [signal]);
  add('Not known', notKnown.slice(0, 1));
  for (const other of others.filter(isOmitted).slice(0, 2)) add('Also in this period', [headOf(other)]);
  for (const step of steps) add('What to do', step);
  for (const figure of figures) add('Effect', [figureLine(figure)]);
  for (const client of clients) add('Clients', [client]);
  for (const text of notKnown) add('Not known', [text]);
  for (const line of whatChangedLines(report)) add('What changed', [line]);
  shown['What changed'] = whatChangedLines(report).filter((line) => shown['What changed'].includes(line));
  return lines();
}

const byTitle = (findings: readonly CauseFinding[]) => Map.groupBy(findings, ({ title }) => title);

function omittedLines(findings: readonly CauseFinding[]): string[] {
  const names = [...byTitle(findings)].map(([title, { length }]) => (length > 1 ? `${title} (${length})` : title));
  return names.length === 0 ? [] : [`More findings: ${names.join(', ')}`];
}

function headlineOf(explanation: IncidentExplanation): string {
  const { title, timeline } = incidentReportIn(explanation);
  return timeline.length === 0 || explanation.verdict === 'quiet' ? explanation.sentence : title;
}

export const headOf = ({ title, text }: CauseFinding) => `${title}: ${text}`;
const figureLine = ({ label, value, note }: IncidentReport['figures'][number]) =>
  `${label}: ${value}${note && ` (${note})`}`;
const timelineLine = ({ atUnixMs, text }: IncidentReport['timeline'][number]) =>
  `${formatZonedTime(atUnixMs)}  ${text}`;

/** The lines of each section, by its title. */
export function incidentSections(explanation: IncidentExplanation) {
  const { ruledOut, notKnown, remedies } = explanation;
  const report = incidentReportIn(explanation);
  const { reasons, consequences, others, todo } = incidentFindingsByRole(explanation);
  return {
    Effect: report.figures.map(figureLine),
    Clients: clientExperienceLines(report),
    Timeline: report.timeline.map(timelineLine),
    Causes: reasons.flatMap(causeLines),
    Errors: lastErrorLines(explanation),
    'What the fault did': consequences.flatMap(causeLines),
    'What to do': todo.flatMap(todoLines),
    'What changed': whatChangedLines(report),
    'Metrics that moved': signalChangeLines(report),
    'Also in this period': others.flatMap((one) => [...causeLines(one), ...indented(todoLines(one))]),
    'Not known': [...notKnown, ...remedyHintsFor({ remedies })],
    'Ruled out': ruledOut.map(({ title, text }) => `${title}: ${text}`),
  };
}

export function incidentDetails(explanation: IncidentExplanation): OutputLines {
  const sections = incidentSections(explanation);
  // Without a cause, what is not known comes first.
  const ordered = sections.Causes.length === 0 ? Object.assign({ 'Not known': [] }, sections) : sections;
  return joinParagraphs([
    headlineOf(explanation),
    ...Object.entries(ordered).flatMap(([title, lines]) => textSection(title, lines)),
  ]);
}

export function causeLines(finding: CauseFinding): string[] {
  return [headOf(finding), ...indented(finding.evidence.map((one) => one.text))];
}

export function todoLines({ nextStep, remedies }: CauseFinding): string[] {
  return nextStep === undefined ? [] : [nextStep, ...remedyHintsFor({ remedies })];
}

export function textSection(title: string, lines: readonly string[]): OutputLines[] {
  return lines.length === 0 ? [] : [[title, indented(lines)]];
}
