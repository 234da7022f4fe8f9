/** Names the periods in which incidents may be missing from the list. */
import { useQuery } from '@tanstack/react-query';
import { calls } from '../../state/calls.ts';
import { HealthIcon } from '../../ui/condition.tsx';
import { formatMoment } from '../../words/format.ts';

const REFRESH_MS = 2000;

export function UnsearchedPeriods({ clusterId }: { clusterId: string }) {
  // Starts the search at once. Its results arrive through the stream of incidents.
  useQuery(calls.incidents.list.queryOptions());
  const { data = [] } = useQuery(calls.incidents.unsearched.queryOptions({ refetchInterval: REFRESH_MS }));
  const periods = data.filter((period) => period.clusterId === clusterId);
  if (periods.length === 0) return null;
  return (
    <section aria-label="Periods not fully searched" className="surface px-3.5 py-3" data-testid="unsearched-periods">
      <h2 className="flex items-center gap-2 font-semibold">
        <HealthIcon level="unknown" />
        Incidents may be missing from these periods
      </h2>
      <ul className="mt-1.5 space-y-1">
        {periods.map(({ fromUnixMs, toUnixMs, text }) => (
          <li key={`${fromUnixMs} ${text}`} className="[overflow-wrap:anywhere]">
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
