/** What happened in a period: title, figures, cause, effect and what to do, then the charts and the timeline. */
import type { ReactNode } from 'react';
import type {
  IncidentExplanation,
  IncidentReport,
  IncidentSignalChange,
} from '../../../electron/contract/incidents/causes.ts';
import type { MembershipPeriod } from '../../../electron/contract/monitoring/history.ts';
import type { Incident } from '../../../electron/contract/incidents/incidents.ts';
import type { Failure } from '../../../electron/contract/model/model.ts';
import {
  capitalized,
  incidentDurationOf,
  describeSignalChange,
  incidentReportIn,
  NO_SIGNAL_CHANGE_MESSAGE,
  postMortemMarkdown,
  summarizeSignalChange,
} from '../../../electron/shared/post-mortem.ts';
import { Sparkline } from '../../charts/sparkline.tsx';
import { useCluster } from '../../live/fleet.ts';
import { incidentsInHeadline } from '../../live/incidents/incidents.ts';
import { useDerivedFromNow } from '../../state/clock.ts';
import { useEngineConnected } from '../../state/connection.ts';
import { BusyIndicator } from '../../ui/busy.tsx';
import { Card } from '../../ui/card.tsx';
import { cn } from '../../ui/class-names.ts';
import { CopyButton } from '../../ui/copy-button.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';
import { HeadlineMetric, HeadlineMetricRow } from '../../ui/key-figure.tsx';
import { formatClock, formatDay, formatTimestamp, formatTimeZone } from '../../words/format.ts';
import { selectTime } from './address.ts';
import { ExplainedAnswers, OpenIncidentAnswers } from './answers.tsx';
import { IncidentEvidence } from './evidence.tsx';
import { WhatChangedCard } from './what-changed.tsx';

/** `timeZone`: the zone of the times in the explanation's sentences. `children`: the charts. */
export function PostMortemView(props: {
  explanation: IncidentExplanation | null;
  failure: Failure | null;
  cluster: string;
  members: readonly MembershipPeriod[];
  timeZone: string;
  incident?: Incident | undefined;
  isOfBundle?: boolean;
  children: ReactNode;
}) {
  const { explanation, failure, incident, members, isOfBundle = false } = props;
  const cluster = useCluster(isOfBundle ? '' : ((incident ?? explanation)?.clusterId ?? ''));
  const isInHeader = useEngineConnected() && cluster && incident && incidentsInHeadline(cluster, [incident]).length > 0;
  const duration = useDerivedFromNow(
    (now) =>
      incident !== undefined && incidentDurationOf(incident, isOfBundle ? (explanation?.toUnixMs ?? now) : now).length,
  );
  const tail = incident && incidentDurationOf(incident, incident.seenAtUnixMs).tail;
  const { title, figures = [], timeline = [], changes, whatChanged } = explanation ? incidentReportIn(explanation) : {};
  const changed = whatChanged && <WhatChangedCard {...whatChanged} />;
  const hasMarkedChange = whatChanged?.changes.some(({ leadMs }) => leadMs !== undefined);
  return (
    <>
      <FailureNote failure={failure} />
      {!explanation && !isInHeader && !failure && (
        <BusyIndicator className="surface h-64 justify-center">Reading the nodes' flight records…</BusyIndicator>
      )}
      <div className={cn('grid gap-2.5', !explanation && !isInHeader && 'hidden')} data-testid="cause">
        {(explanation || isInHeader) && (
          <div className="flex items-center justify-between gap-3">
            <h2 className="text-xl font-semibold [overflow-wrap:anywhere]" data-testid="incident-title">
              {isInHeader ? cluster.health.headline : title}
            </h2>
            {explanation && (
              <CopyButton
                label="Copy as Markdown"
                text={`${postMortemMarkdown(explanation, props).join('\n')}\n`}
                showsLabel
              />
            )}
          </div>
        )}
        {(incident !== undefined || figures.length > 0) && (
          <HeadlineMetricRow label="Effect" isCurrent hasNotesBelow>
            {figures.map(({ label, value, note }) => (
              <HeadlineMetric key={label} term={label} note={note}>
                {value}
              </HeadlineMetric>
            ))}
            {incident && (
              <HeadlineMetric
                term="Duration"
                note={`from ${formatClock(incident.beganAtUnixMs)}\u00a0${formatTimeZone(incident.beganAtUnixMs)}${tail ? `; ${tail}` : ''}`}
              >
                {duration}
              </HeadlineMetric>
            )}
          </HeadlineMetricRow>
        )}
        {isInHeader ? (
          <OpenIncidentAnswers
            explanation={explanation}
            members={members}
            cluster={cluster}
            heldCause={incident.cause?.text}
          />
        ) : (
          explanation && <ExplainedAnswers explanation={explanation} members={members} cluster={cluster} />
        )}
        {explanation && <IncidentEvidence explanation={explanation} members={members} cluster={cluster} />}
      </div>
      {hasMarkedChange && changed}
      {props.children}
      {!hasMarkedChange && changed}
      <div className="grid auto-cols-fr grid-flow-col items-start gap-2.5 empty:hidden">
        <Timeline lines={timeline} />
        {changes && <SignalsCard changes={changes} />}
      </div>
    </>
  );
}

const dots = { cause: 'bg-fault', effect: 'bg-bad', event: 'bg-edge', recovery: 'bg-ok' };

/** A click on a line selects its time in the charts. */
function Timeline({ lines }: { lines: IncidentReport['timeline'] }) {
  if (lines[0] === undefined) return null;
  const days = new Set(lines.map(({ atUnixMs }) => `${formatDay(atUnixMs)} (${formatTimeZone(atUnixMs)})`));
  return (
    <Card title="Timeline" aside={[...days].join(' to ')} testId="timeline">
      <ol className="-mx-1.5">
        {lines.map(({ atUnixMs, kind, text, isChange }) => (
          <li key={`${atUnixMs} ${text}`}>
            <button
              type="button"
              className="flex w-full gap-2 rounded px-1.5 py-px text-left hover:bg-raise"
              onClick={() => selectTime(atUnixMs)}
            >
              <span className="text-dim tabular-nums">{formatClock(atUnixMs)}</span>
              <span className={cn('mt-1.5 size-2 shrink-0 rounded-full', isChange ? 'bg-accent' : dots[kind])} />
              <span className={cn('[overflow-wrap:anywhere]', kind === 'event' && !isChange && 'text-dim')}>
                {text}
              </span>
            </button>
          </li>
        ))}
      </ol>
    </Card>
  );
}

/** The signals that moved most, each with the chart that the explanation carries. */
function SignalsCard({ changes }: { changes: readonly IncidentSignalChange[] }) {
  return (
    <Card
      title="Metrics that moved"
      help="The signals that moved most. They are evidence, not causes. Dashed lines show the other nodes. Point at a chart for its baseline."
      testId="changes"
    >
      {changes.length === 0 && <p className="text-dim">{NO_SIGNAL_CHANGE_MESSAGE}</p>}
      <ol>
        {changes.map((change) => (
          <li
            key={change.signal}
            title={`${capitalized(describeSignalChange(change))}\n${formatTimestamp(change.chart.fromUnixMs)} to ${formatTimestamp(change.chart.toUnixMs)}`}
            className="grid grid-cols-[1fr_6rem] items-center gap-x-3 [overflow-wrap:anywhere]"
          >
            <p className="text-dim">
              <b className="font-medium text-text">{change.label}</b> {change.node}{' '}
              <span className="whitespace-nowrap text-text">{summarizeSignalChange(change)}</span>
              {change.client && `, mostly ${change.client}`}
            </p>
            <Sparkline
              label={`${change.label} ${describeSignalChange(change)}`}
              className="h-4"
              values={change.chart.values}
              comparison={change.chart.others}
            />
          </li>
        ))}
      </ol>
    </Card>
  );
}
