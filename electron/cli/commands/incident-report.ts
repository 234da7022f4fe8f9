/** An incident for a terminal: its title, duration, cause and what to do, and then the timeline and the evidence. */
import { asSentence } from '../../../cluster-node/shared/contract/common/wording.ts';
import { lastErrorLines, withLastErrors } from '../../../cluster-node/shared/contract/common/last-error.ts';
import type { CauseFinding, IncidentExplanation } from '../../contract/incidents/causes.ts';
import { type Incident, effectEndOf } from '../../contract/incidents/incidents.ts';
import type { Remedy } from '../../contract/model/remedies.ts';
import { describeIncidentDuration, incidentFindingsByRole } from '../../shared/post-mortem.ts';
import { formatZonedTime } from '../../shared/times.ts';
import { remedyHintsFor } from '../printing/hints.ts';
import { indented, labelledLines, type OutputLines } from '../printing/lines.ts';
import type { Report } from '../printing/report.ts';
import { causeLines, headOf, incidentSections, textSection, todoLines } from './incident-text.ts';

/** A longer description of the cause moves to the evidence, so that the next step stays near the top. */
const MAX_CAUSE_LENGTH = 150;

interface IncidentFacts {
  readonly incident: Incident;
  /** null: there are no flight records of it. */
  readonly explanation: IncidentExplanation | null;
  /** What helps if the explanation advises nothing. */
  readonly remedies: readonly Remedy[];
  /** Further sections, by their titles. */
  readonly more: Readonly<Record<string, readonly string[]>>;
}

export function incidentReport({ incident, explanation, remedies, more }: IncidentFacts, nowUnixMs: number): Report {
  const { reasons = [], todo = [], stillDown = [] } = explanation ? incidentFindingsByRole(explanation) : {};
  const [cause] = reasons;
  const [step, ...otherSteps] = new Set([...todo, ...stillDown]);
  const isCauseShown = cause !== undefined && headOf(cause).length <= MAX_CAUSE_LENGTH;
  const evidence = reasons.flatMap((one) =>
    one === cause && isCauseShown ? one.evidence.map(({ text }) => text) : causeLines(one),
  );
  const all = explanation && incidentSections(explanation);
  const sections = {
    Timeline: all?.Timeline,
    'What changed': all?.['What changed'],
    Evidence: cause === undefined ? [] : [incident.text, ...evidence],
    'Also to do': otherSteps.flatMap(todoLines),
    Effect: all?.Effect,
    Clients: all?.Clients,
    'What the fault did': all?.['What the fault did'],
    'Metrics that moved': all?.['Metrics that moved'],
    'Also in this period': explanation ? incidentFindingsByRole(explanation).others.map(headOf) : [],
    'Not known': all?.['Not known'],
    ...more,
  };
  return {
    outcome: [
      `Incident ${incident.incidentId}: ${incident.title}`,
      describeDuration(incident, nowUnixMs),
      cause === undefined
        ? `${explanation ? 'The cause is not known. ' : ''}${incident.text}`
        : `Cause: ${asSentence(isCauseShown ? headOf(cause) : cause.title)}`,
      ...lastErrorLines(withLastErrors(explanation?.lastErrors, incident.lastErrors)),
    ],
    next: whatToDo(step, { incident, remedies }),
    details: Object.entries(sections).flatMap(([title, lines = []]) =>
      textSection(title, lines).map((one) => ['', one]),
    ),
  };
}

function describeDuration(incident: Incident, nowUnixMs: number): string {
  const began = `It began at ${formatZonedTime(incident.beganAtUnixMs)}`;
  const duration = describeIncidentDuration(incident, nowUnixMs);
  return incident.endedAtUnixMs === null
    ? `${began} and ${effectEndOf(incident) === null ? 'has been' : 'lasted'} ${duration}.`
    : `${began}, lasted ${duration}, and is over.`;
}

function whatToDo(
  step: CauseFinding | undefined,
  { incident, remedies }: Pick<IncidentFacts, 'incident' | 'remedies'>,
): OutputLines {
  if (step?.nextStep !== undefined)
    return [labelledLines('What to do: ', step.nextStep), indented(remedyHintsFor(step))];
  return incident.endedAtUnixMs === null ? remedyHintsFor({ remedies }) : 'There is nothing to do now.';
}
