/** What happened in a period: title, effect in figures, timeline, cause and what to do. */
import type { IncidentExplanation, IncidentReport, IncidentSignalChange } from '../../../electron/contract/causes.ts';
import type { Incident } from '../../../electron/contract/incidents.ts';
import type { Failure } from '../../../electron/contract/model.ts';
import {
  capitalized,
  clientExperienceColumns,
  describeIncidentDuration,
  describeSignalChange,
  incidentReportIn,
  NO_SIGNAL_CHANGE_MESSAGE,
  postMortemMarkdown,
  summarizeSignalChange,
} from '../../../electron/shared/post-mortem.ts';
import { Sparkline } from '../../charts/sparkline.tsx';
import { useDerivedFromNow } from '../../state/clock.ts';
import { BusyIndicator } from '../../ui/busy.tsx';
import { Card } from '../../ui/card.tsx';
import { cn } from '../../ui/class-names.ts';
import { CopyButton } from '../../ui/copy-button.tsx';
import { FailureNote } from '../../ui/failure-note.tsx';
import { HeadlineMetric, HeadlineMetricRow } from '../../ui/key-figure.tsx';
import { Table } from '../../ui/table.tsx';
import { formatClock, formatDay, formatTimestamp, formatTimeZone } from '../../words/format.ts';
import { selectTime } from './address.ts';
import { IncidentCauseCard } from './cause-card.tsx';

/** More figures fit in one row only with their notes below them. */
const MAX_WIDE_FIGURES = 5;

/** `timeZone`: the zone of the times in the explanation's sentences. */
export function PostMortemView(props: {
  explanation: IncidentExplanation | null;
  failure: Failure | null;
  cluster: string;
  timeZone: string;
  incident?: Incident | undefined;
  isOfBundle?: boolean;
}) {
  const { explanation, failure, incident, isOfBundle = false } = props;
  const duration = useDerivedFromNow(
    (now) =>
      incident !== undefined && describeIncidentDuration(incident, isOfBundle ? (explanation?.toUnixMs ?? now) : now),
  );
  if (failure !== null) return <FailureNote failure={failure} />;
  if (explanation === null)
    return <BusyIndicator className="surface h-80 justify-center">Reading the nodes' flight records…</BusyIndicator>;
  const { title, figures, timeline, changes, clients = [] } = incidentReportIn(explanation);
  return (
    <>
      <div className="flex items-center justify-between gap-3">
        <h2 className="text-xl font-semibold [overflow-wrap:anywhere]" data-testid="incident-title">
          {title}
        </h2>
        <CopyButton
          label="Copy as Markdown"
          text={`${postMortemMarkdown(explanation, props).join('\n')}\n`}
          showsLabel
        />
      </div>
      {(incident !== undefined || figures.length > 0) && (
        <HeadlineMetricRow
          label="Effect"
          isCurrent
          hasNotesBelow={figures.length + (incident ? 1 : 0) > MAX_WIDE_FIGURES}
        >
          {incident && (
            <HeadlineMetric
              term="Duration"
              note={`from ${formatClock(incident.beganAtUnixMs)} ${formatTimeZone(incident.beganAtUnixMs)}`}
            >
              {duration}
            </HeadlineMetric>
          )}
          {figures.map(({ label, value, note }) => (
            <HeadlineMetric key={label} term={label} note={note}>
              {value}
            </HeadlineMetric>
          ))}
        </HeadlineMetricRow>
      )}
      <div className={cn('grid gap-2.5', (timeline.length > 0 || changes) && 'grid-cols-2')}>
        <div className="grid gap-2.5 empty:hidden">
          <Timeline lines={timeline} />
          {changes && <ChangesCard changes={changes} />}
        </div>
        <IncidentCauseCard explanation={explanation} isOfBundle={isOfBundle} />
      </div>
      {clients.length > 0 && (
        <Card title="Clients" aside="whole period" testId="client-experience">
          <Table
            rows={clients}
            columns={{ Client: ({ client }) => client, ...clientExperienceColumns }}
            classes={{ Client: 'name [overflow-wrap:anywhere]' }}
            figures={Object.keys(clientExperienceColumns)}
          />
        </Card>
      )}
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
        {lines.map(({ atUnixMs, kind, text }) => (
          <li key={`${atUnixMs} ${text}`}>
            <button
              type="button"
              className="flex w-full gap-2 rounded px-1.5 py-px text-left hover:bg-raise"
              onClick={() => selectTime(atUnixMs)}
            >
              <span className="text-dim tabular-nums">{formatClock(atUnixMs)}</span>
              <span className={cn('mt-1.5 size-2 shrink-0 rounded-full', dots[kind])} />
              <span className={cn('[overflow-wrap:anywhere]', kind === 'event' && 'text-dim')}>{text}</span>
            </button>
          </li>
        ))}
      </ol>
    </Card>
  );
}

/** The signals that moved most, each with the chart that the explanation carries. */
function ChangesCard({ changes }: { changes: readonly IncidentSignalChange[] }) {
  return (
    <Card
      title="What changed"
      help="The signals that moved most. They are evidence, not causes. Dashed lines show the other nodes. Point at a chart for its baseline."
      className="pt-1.5 pb-2"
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
