/** Describes when a disk will be full. */

import { formatDuration, roundDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import type { DiskForecast } from '../../../../electron/contract/monitoring/host-health.ts';

export interface DiskForecastText {
  readonly text: string;
  /** What the forecast is based on. */
  readonly basis: string;
}

export function diskForecastText(forecast: DiskForecast, nowUnixMs: number): DiskForecastText {
  if (forecast.kind === 'none') return { text: forecast.why, basis: 'No forecast.' };
  const { fullAtUnixMs, earliestUnixMs, latestUnixMs, observedMs } = forecast;
  const [about, earliest, latest] = [fullAtUnixMs, earliestUnixMs, latestUnixMs].map((at) =>
    formatDuration(roundDuration(Math.max(3_600_000, at - nowUnixMs))),
  );
  const between = earliest === latest ? '' : ` (${earliest} to ${latest})`;
  return {
    text: `in about ${about}${between}`,
    basis: `Assumes that usage keeps growing as it did in the last ${formatDuration(observedMs)}.`,
  };
}
