/** A forecast chart for each disk that is filling up. */
import { lazy, Suspense } from 'react';
import type { HostHealth } from '../../../../electron/contract/host-health.ts';
import { useSecond } from '../../../state/clock.ts';
import { Card } from '../../../ui/card.tsx';
import { forecastInWords } from './forecast.ts';

const ForecastChart = lazy(() => import('./forecast-chart.tsx'));

export function FillingDisks({ details }: { details: HostHealth | null }) {
  const now = useSecond();
  return details?.disks.map(({ mountPoint, forecast }) => {
    if (forecast.kind !== 'fills') return null;
    const words = forecastInWords(forecast, now);
    return (
      <Card key={mountPoint} title={`${mountPoint} is full ${words.text}`} testId="filling-disk">
        <p className="mb-1 text-xs text-dim">{words.basis}</p>
        <Suspense fallback={<p className="text-dim">Loading…</p>}>
          <ForecastChart hostId={details.hostId} mountPoint={mountPoint} filling={forecast} />
        </Suspense>
      </Card>
    );
  });
}
