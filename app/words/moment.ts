/** Parses a time that an operator typed. */
import { timeZone } from '../state/preferences.ts';
import { formatDate } from './format.ts';

const unitMs = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 } as const;

/**
 * "03:12" or "3:12:40" (the last time the clock showed that), "2026-12-17 03:12", or "-10m" (10 minutes ago), in the
 * selected time zone. null: not a time.
 */
export function parseMoment(text: string, nowUnixMs: number): number | null {
  const ago = /^-\s*(\d+)\s*([smhd])/.exec(text.trim());
  if (ago) return nowUnixMs - Number(ago[1]) * unitMs[ago[2] as keyof typeof unitMs];
  const given = /^(?:(\d{4}-\d\d-\d\d)[T ]+)?(\d{1,2}):(\d\d)(?::(\d\d))?$/.exec(text.trim());
  if (!given) return null;
  const [, day, hour = '', minute = '', second = '00'] = given;
  const zone = timeZone.store.get() === 'utc' ? 'Z' : '';
  const at = Date.parse(`${day ?? formatDate(nowUnixMs)}T${hour.padStart(2, '0')}:${minute}:${second}${zone}`);
  if (Number.isNaN(at)) return null;
  return day === undefined && at > nowUnixMs ? at - unitMs.d : at;
}
