import { seedAfter } from '../../../../electron/contract/drills.ts';
import { Button } from '../../../ui/button.tsx';
import { FailureNote } from '../../../ui/failure-note.tsx';
import { changeSeries, type Series } from '../../../actions/drills/series.ts';

/** How far a repetition over seeds has come. */
export function SeriesLine({ clusterId, series }: { clusterId: string; series: Series }) {
  const { firstSeed, runs, passed, state } = series;
  if (runs === 1) return null;
  return (
    <div className="mb-3 grid gap-2 border-b border-line pb-3" data-testid="drill-series">
      <div className="flex min-h-7 items-center gap-3">
        <output className="font-semibold">
          {passed} of {runs} runs passed
        </output>
        <p className="mr-auto text-dim">
          {state === 'ended'
            ? `The first had seed ${firstSeed}.`
            : `Now seed ${seedAfter(firstSeed, passed)}. ${state === 'last' ? 'No further run starts.' : 'Further runs start while this window is open.'}`}
        </p>
        {state === 'running' && (
          <Button size="sm" onClick={() => changeSeries(clusterId, { state: 'last' })}>
            End after this run
          </Button>
        )}
      </div>
      <FailureNote failure={series.refused} />
    </div>
  );
}
