/** Lists the drills that ran on this cluster. */
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { calls, perOccasion } from '../../../state/calls.ts';
import { Card } from '../../../ui/card.tsx';
import { cn } from '../../../ui/class-names.ts';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { ScrollRegion } from '../../../ui/scroll-region.tsx';
import { formatDateTime } from '../../../words/format.ts';
import { DrillTrends } from './drill-trends.tsx';
import { verdictTones } from './parts.tsx';

/** A change of `occasion` lists them again. */
export function DrillReports({
  clusterId,
  occasion,
  onOpen,
}: {
  clusterId: string;
  occasion: string;
  onOpen: (operationId: string) => void;
}) {
  const { data: value, error } = useQuery(
    perOccasion(
      occasion,
      calls.drills.reports.queryOptions({ input: { clusterId }, placeholderData: keepPreviousData }),
    ),
  );
  return (
    <>
      <DrillTrends runs={value ?? []} onOpen={onOpen} />
      <Card title="Reports" aside="newest first">
        <FailureNote failure={error} />
        {value?.length === 0 && <p className="text-dim">No drill has run on this cluster.</p>}
        <ScrollRegion label="Reports of drills" className="max-h-96 overflow-y-auto">
          <ul className="grid grid-cols-[repeat(auto-fill,minmax(20rem,1fr))] gap-1.5" data-testid="drill-reports">
            {value?.map(({ operationId, drill, seed, verdict, summary, startedAtUnixMs }) => (
              <li key={operationId}>
                <button
                  type="button"
                  className="flex size-full flex-wrap content-start items-baseline gap-x-3 rounded-lg border border-line px-3 py-2 text-left hover:bg-raise"
                  onClick={() => onOpen(operationId)}
                >
                  <b className={cn('mr-auto font-semibold', verdictTones[verdict])}>{drill}</b>
                  <span className="text-xs text-faint">
                    seed {seed} · {formatDateTime(startedAtUnixMs)}
                  </span>
                  <span className="w-full text-xs text-dim">{summary}</span>
                </button>
              </li>
            ))}
          </ul>
        </ScrollRegion>
      </Card>
    </>
  );
}
