/** Whether clients were served over time. Hatched: unknown. */
import { memo } from 'react';
import { clientStates } from '../../../cluster-node/contract/client-service.ts';
import { seriesKey } from '../../../electron/contract/series.ts';
import { figureAt, heldValues, type Row, rowAt } from '../../live/rows.ts';
import { useStore } from '../../state/store.ts';
import { cn } from '../../ui/class-names.ts';
import { panelColumns, pointedAt, useShownRecording } from '../chart-context.ts';
import { placeOf } from '../time-axis.ts';

const looks = {
  served: { text: 'served', colour: 'bg-ok/40' },
  impaired: { text: 'partly served', colour: 'bg-warn' },
  stopped: { text: 'not served', colour: 'bg-bad' },
} as const;

function lookOf(figure: number | null) {
  const state = clientStates[figure ?? -1];
  return state === undefined ? null : looks[state];
}

export const ClientsLane = memo(function ClientsLane({ clusterId }: { clusterId: string }) {
  const recording = useShownRecording();
  const series = seriesKey(clusterId, 'clientService');
  return (
    <figure aria-label="Clients served" className={cn(panelColumns, 'relative items-center pb-2')}>
      <figcaption className="flex items-baseline justify-between gap-2 px-3.5 text-xs">
        <h3 className="font-semibold text-dim">Clients</h3>
        <Pointed rows={recording.rows} series={series} />
      </figcaption>
      <div aria-hidden className="hatched relative h-2.5 overflow-hidden rounded-sm bg-raise">
        {heldValues(recording.rows, (row) => figureAt(row, series))
          .filter(({ value }) => value !== null)
          .map(({ value, ...period }) => (
            <span
              key={period.fromUnixMs}
              className="absolute inset-y-0 min-w-px bg-raise"
              style={placeOf(period, recording)}
            >
              <span className={cn('block h-full', lookOf(value)?.colour)} />
            </span>
          ))}
      </div>
      <span />
    </figure>
  );
});

function Pointed({ rows, series }: { rows: readonly Row[]; series: string }) {
  const at = useStore(pointedAt);
  return <span className="truncate font-medium">{lookOf(figureAt(rowAt(rows, at), series))?.text ?? 'unknown'}</span>;
}
