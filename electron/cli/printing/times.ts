import { formatUtcTime } from '../../../cluster-node/shared/contract/common/wording.ts';
import { formatZonedTime } from '../../shared/times.ts';
import { isShortForm } from './output.ts';

/** The short form has one format for all times. `full`: the text that scripts read, by default ISO 8601. */
export function formatInstant(unixMs: number, full = new Date(unixMs).toISOString()): string {
  return isShortForm() ? formatZonedTime(unixMs) : full;
}

/** Like `formatInstant`, where the full form has no milliseconds. */
export const formatSecond = (unixMs: number): string => formatInstant(unixMs, formatUtcTime(unixMs));
