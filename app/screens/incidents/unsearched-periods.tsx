/** Names the periods in which incidents may be missing from the list. */
import { useQuery } from '@tanstack/react-query';
import { fleet } from '../../live/fleet.ts';
import { calls } from '../../state/calls.ts';
import { HealthIcon } from '../../ui/condition.tsx';
import { formatMoment } from '../../words/format.ts';

const REFRESH_MS = 2000;

export function UnsearchedPeriods({ clusterId }: { clusterId: string | undefined }) {
  // Starts the search at once. Its results arrive through the stream of incidents.
  useQuery(calls.incidents.list.queryOptions());
  const { data = [] } = useQuery(calls.incidents.unsearched.queryOptions({ refetchInterval: REFRESH_MS }));
  const periods = data.filter((period) => clusterId === undefined || period.clusterId === clusterId);
  if (periods.length === 0) return null;
  return (
    <section aria-label="Periods not fully searched" className="surface px-3.5 py-3" data-testid="unsearched-periods">
      <h2 className="flex items-center gap-2 font-semibold">
        <HealthIcon level="unknown" />
        Incidents may be missing from these periods
      </h2>
      <ul className="mt-1.5 space-y-1">
        {periods.map(({ fromUnixMs, toUnixMs, text, clusterId: id }) => (
          <li key={`${id} ${fromUnixMs} ${text}`} className="[overflow-wrap:anywhere]">
            {clusterId === undefined && (
              <b className="mr-3">{fleet.get()?.clusters.find((one) => one.clusterId === id)?.name}</b>
            )}
            <span className="mr-3 tabular-nums">
              {formatMoment(fromUnixMs)} to {formatMoment(toUnixMs)}
            </span>
            <span className="text-dim">{text}</span>
          </li>
        ))}
      </ul>
    </section>
  );
}
