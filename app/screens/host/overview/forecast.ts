/** Describes when a disk will be full. */
import type { Forecast } from '../../../../electron/contract/host-health.ts';
import { formatSpan } from '../../../words/format.ts';

export interface ForecastWords {
  readonly text: string;
  /** What the forecast is based on. */
  readonly basis: string;
}

export function forecastInWords(forecast: Forecast, nowUnixMs: number): ForecastWords {
  if (forecast.kind === 'none') return { text: forecast.why, basis: 'No forecast.' };
  const { fullAtUnixMs, earliestUnixMs, latestUnixMs, observedMs } = forecast;
  const [about, earliest, latest] = [fullAtUnixMs, earliestUnixMs, latestUnixMs].map((at) => roughly(at - nowUnixMs));
  const between = earliest === latest ? '' : ` (${earliest} to ${latest})`;
  return {
    text: `in about ${about}${between}`,
    basis: `If it keeps growing as in the last ${formatSpan(observedMs)}.`,
  };
}

/** "5 h", "3 days": rounded, because the forecast is not exact. */
function roughly(ms: number): string {
  const hours = Math.max(1, Math.round(ms / 3_600_000));
  return hours < 48 ? `${hours} h` : `${Math.round(hours / 24)} days`;
}
