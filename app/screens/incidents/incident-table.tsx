/** The incidents of a cluster or a bundle: when, how long, effect on clients, and cause. */
import { skipToken, useQuery } from '@tanstack/react-query';
import { lastErrorLines } from '../../../cluster-node/shared/contract/common/last-error.ts';
import type { IncidentBundle } from '../../../electron/contract/incidents/bundle.ts';
import {
  isExplainableIncident,
  type Incident,
  periodAroundIncident,
} from '../../../electron/contract/incidents/incidents.ts';
import { describeIncidentDuration, incidentReportIn, capitalized } from '../../../electron/shared/post-mortem.ts';
import { periodDistanceMs, nearestExplanation } from '../../live/bundle.ts';
import { incidentUrl } from '../../live/incidents/incidents.ts';
import { engineCalls } from '../../state/calls.ts';
import { useDerivedFromNow } from '../../state/clock.ts';
import { failureOf } from '../../state/failure.ts';
import { cn } from '../../ui/class-names.ts';
import { HealthIcon } from '../../ui/condition.tsx';
import { TableHead } from '../../ui/table-head.tsx';
import { useIsNearViewport } from '../../ui/use-is-near.ts';
import { formatClock, formatDay, formatTimeZone } from '../../words/format.ts';
import { incidentPeriodUrl } from './address.ts';

const columns = [
  ['when', 'w-56 pl-3.5'],
  ['duration', 'w-32'],
  'incident',
  ['effect on clients', 'w-[22%]'],
  ['cause', 'w-[22%]'],
] as const;

/** The post-mortem of an open incident changes, and so does one whose missing record arrives. */
const REFRESH_MS = 30_000;

/** Periods whose ends differ by less than this belong to the same incident. */
const SAME_MS = 10_000;

interface TableProps {
  readonly incidents: readonly Incident[];
  readonly bundle: IncidentBundle | null;
}

export function IncidentTable(props: TableProps) {
  return (
    <section aria-label="Incidents" className="surface overflow-hidden" data-testid="incident-list">
      {props.incidents.length === 0 ? (
        <p className="px-3.5 py-3 text-dim">No known incidents.</p>
      ) : (
        <table className="w-full table-fixed border-collapse text-left">
          <TableHead columns={columns} />
          <tbody>
            {props.incidents.map((incident) => (
              <Row key={incident.incidentId} incident={incident} {...props} />
            ))}
          </tbody>
        </table>
      )}
    </section>
  );
}

function Row(props: TableProps & { incident: Incident }) {
  const { incident, incidents, bundle } = props;
  const { incidentId, beganAtUnixMs, endedAtUnixMs, level, title } = incident;
  const { ref, isNear } = useIsNearViewport<HTMLTableRowElement>();
  const { effect, cause, causeName } = useSummary(props, isNear);
  const href = useDerivedFromNow((now) =>
    bundle === null
      ? incidentUrl(incident, now)
      : incidentPeriodUrl(periodAroundIncident(incident, bundle.toUnixMs, incidents), incidentId),
  );
  const length = useDerivedFromNow((now) => describeIncidentDuration(incident, bundle?.madeAtUnixMs ?? now));
  const isOpen = endedAtUnixMs === null;
  return (
    <tr
      ref={ref}
      className={cn(
        'name relative border-t border-line align-top *:py-2 *:pr-3 hover:bg-raise',
        isOpen && (level === 'bad' ? 'bg-badwash' : 'bg-warnwash'),
      )}
    >
      <td className="flex items-center gap-2 pl-3.5 whitespace-nowrap tabular-nums">
        <HealthIcon level={level} />
        {formatDay(beganAtUnixMs)} {formatClock(beganAtUnixMs)} {formatTimeZone(beganAtUnixMs)}
      </td>
      <td className={cn(isOpen && 'font-semibold')}>{length}</td>
      <th scope="row" className="font-medium [overflow-wrap:anywhere]">
        <a href={href} className="text-accent after:absolute after:inset-0">
          {title}
        </a>
      </th>
      <td>{effect}</td>
      <td className="[overflow-wrap:anywhere]">
        {incident.cause && incident.cause.name !== causeName ? capitalized(incident.cause.text) : cause}
      </td>
    </tr>
  );
}

interface Summary {
  readonly effect: string;
  /** More specific than the incident's own words for the cause `causeName`. */
  readonly cause: string;
  readonly causeName?: string | undefined;
}

function ownExplanation(bundle: IncidentBundle, incident: Incident) {
  const around = periodAroundIncident(incident, bundle.toUnixMs, bundle.incidents);
  const period = { ...around, fromUnixMs: Math.max(bundle.fromUnixMs, around.fromUnixMs) };
  const nearest = nearestExplanation(bundle, period);
  return nearest && periodDistanceMs(nearest, period) < SAME_MS ? nearest : null;
}

function useSummary({ incident, bundle }: TableProps & { incident: Incident }, isInSight: boolean): Summary {
  const { incidentId, clusterId, endedAtUnixMs } = incident;
  const isRecorded = clusterId !== null && isExplainableIncident(incident);
  const { data, error } = useQuery({
    queryKey: ['incident', incidentId, endedAtUnixMs],
    queryFn:
      isRecorded && bundle === null && isInSight
        ? async () => (await engineCalls.causes.postMortem.call({ incidentId }))?.explanation ?? null
        : skipToken,
    refetchInterval: ({ state }) => (endedAtUnixMs === null || state.data?.verdict === 'unknown') && REFRESH_MS,
  });
  const seen = [incident.text, ...lastErrorLines(incident)].join(' ');
  if (!isRecorded) return { effect: '–', cause: seen };
  const explanation = bundle ? ownExplanation(bundle, incident) : data;
  if (explanation === null) return { effect: '–', cause: bundle ? 'Not explained in this bundle' : seen };
  if (explanation)
    return { ...incidentReportIn(explanation), causeName: explanation.causes.find(({ explains }) => explains)?.cause };
  return error ? { effect: 'Not known', cause: failureOf(error).message } : { effect: 'Reading…', cause: 'Reading…' };
}
