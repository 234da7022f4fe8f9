/** The incidents of a cluster or a bundle: when, how long, effect on clients, and cause. */
import { skipToken, useQuery } from '@tanstack/react-query';
import { formatDuration, roughly } from '../../../cluster-node/shared/contract/common/wording.ts';
import type { Bundle } from '../../../electron/contract/bundle.ts';
import { durationQualifier, hasCause, type Incident, periodAround } from '../../../electron/contract/incidents.ts';
import type { Period } from '../../../electron/contract/period.ts';
import { reportIn } from '../../../electron/contract/post-mortem.ts';
import { distanceMs, explanationIn } from '../../live/bundle.ts';
import { addressOf } from '../../live/incidents/incidents.ts';
import { calls } from '../../state/calls.ts';
import { engineNow, useAtNow } from '../../state/clock.ts';
import { failureOf } from '../../state/failure.ts';
import { cn } from '../../ui/class-names.ts';
import { HealthIcon } from '../../ui/condition.tsx';
import { TableHead } from '../../ui/table-head.tsx';
import { useIsNear } from '../../ui/use-is-near.ts';
import { formatClock, formatDay } from '../../words/format.ts';
import { addressOfPeriod } from './address.ts';

const columns = [
  ['when', 'w-44 pl-3.5'],
  ['how long', 'w-32'],
  'incident',
  ['effect on clients', 'w-[22%]'],
  ['cause', 'w-[22%]'],
] as const;

/** Each row reads the nodes' records, so its answer is kept. That of an open incident is renewed sooner. */
const KEPT_MS = { ended: 10 * 60_000, open: 30_000 };

/** Periods whose ends differ by less than this are those of one incident. */
const SAME_MS = 10_000;

interface TableProps {
  readonly incidents: readonly Incident[];
  readonly bundle: Bundle | null;
}

export function IncidentTable(props: TableProps) {
  return (
    <section aria-label="Incidents" className="surface overflow-hidden" data-testid="incident-list">
      {props.incidents.length === 0 ? (
        <p className="px-3.5 py-3 text-dim">No incident is known. One opens when a problem has lasted a few seconds.</p>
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
  const { level, title } = incident;
  const { ref, isNear } = useIsNear<HTMLTableRowElement>();
  const { effect, cause, felt } = useSummary(props, isNear);
  // An incident opens a moment after its first sign. The nodes' records know the exact times.
  const isExact =
    felt && distanceMs(felt, { fromUnixMs: incident.beganAtUnixMs, toUnixMs: incident.endedAtUnixMs ?? 0 }) < SAME_MS;
  const [beganAtUnixMs, endedAtUnixMs] = isExact
    ? [felt.fromUnixMs, felt.toUnixMs]
    : [incident.beganAtUnixMs, incident.endedAtUnixMs];
  const href = useAtNow((now) =>
    bundle === null ? addressOf(incident, now) : addressOfPeriod(periodAround(incident, bundle.toUnixMs, incidents)),
  );
  const length = useAtNow((now) =>
    formatDuration(Math.max(1000, roughly((endedAtUnixMs ?? bundle?.madeAtUnixMs ?? now) - beganAtUnixMs))),
  );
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
        {formatDay(beganAtUnixMs)} {formatClock(beganAtUnixMs)}
      </td>
      <td className={cn(isOpen && 'font-semibold')}>
        {isOpen ? `open for ${length}` : `${durationQualifier(incident)}${length}`}
      </td>
      <th scope="row" className="font-medium [overflow-wrap:anywhere]">
        <a href={href} className="text-accent after:absolute after:inset-0">
          {title}
        </a>
      </th>
      <td>{effect}</td>
      <td className="[overflow-wrap:anywhere]">{cause}</td>
    </tr>
  );
}

interface Summary {
  readonly effect: string;
  readonly cause: string;
  /** When clients felt it. */
  readonly felt?: Period | null;
}

function ownExplanation(bundle: Bundle, incident: Incident) {
  const around = periodAround(incident, bundle.toUnixMs, bundle.incidents);
  const period = { ...around, fromUnixMs: Math.max(bundle.fromUnixMs, around.fromUnixMs) };
  const nearest = explanationIn(bundle, period);
  return nearest && distanceMs(nearest, period) < SAME_MS ? nearest : null;
}

/** Hosts that are in trouble get one such question at a time. */
let lastQuestion: Promise<unknown> = Promise.resolve();

function useSummary({ incident, incidents, bundle }: TableProps & { incident: Incident }, isInSight: boolean): Summary {
  const { incidentId, clusterId, endedAtUnixMs } = incident;
  const isRecorded = clusterId !== null && hasCause(incident);
  const keptMs = KEPT_MS[endedAtUnixMs === null ? 'open' : 'ended'];
  const { data, error } = useQuery({
    queryKey: ['incident', incidentId, endedAtUnixMs],
    queryFn:
      isRecorded && bundle === null && isInSight
        ? ({ signal }) => {
            const answer = lastQuestion.then(() => {
              signal.throwIfAborted();
              return calls.causes.explain.call({ clusterId, ...periodAround(incident, engineNow(), incidents) });
            });
            lastQuestion = answer.catch(() => {});
            return answer;
          }
        : skipToken,
    gcTime: keptMs,
    staleTime: ({ state }) => (state.data?.verdict === 'unknown' ? 0 : keptMs),
    refetchInterval: endedAtUnixMs === null && keptMs,
  });
  if (!isRecorded) return { effect: '–', cause: incident.text };
  const explanation = bundle ? ownExplanation(bundle, incident) : data;
  if (explanation === null) return { effect: '–', cause: 'Not explained in this bundle' };
  if (explanation) return { ...reportIn(explanation), felt: explanation.effect };
  return error ? { effect: 'Not known', cause: failureOf(error).message } : { effect: 'Reading…', cause: 'Reading…' };
}
