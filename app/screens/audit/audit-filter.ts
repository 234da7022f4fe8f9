/** Turns the filter of the Audit screen into a query. */
import type { AuditEntry, AuditQuery } from '../../../electron/contract/state/audit.ts';
import { parseTypedPeriodEnd, parseTypedTime } from '../../words/format.ts';

export interface AuditFilterValues {
  readonly search: string;
  /** Name of a cluster. null: all entries, also those without a cluster. */
  readonly cluster: string | null;
  readonly result: AuditEntry['result'] | null;
  /** These three are as typed. Empty: any. */
  readonly who: string;
  readonly from: string;
  readonly to: string;
}

export type AuditFilterQuery = Omit<AuditQuery, 'limit'>;

/** `problem`: the query ignores a time that cannot be read, or its period is empty. */
export function parseAuditFilter(
  { who, from, to, ...others }: AuditFilterValues,
  nowUnixMs: number,
): { query: AuditFilterQuery; problem: string | undefined } {
  const problems: string[] = [];
  const parse = (label: string, text: string, time: ReturnType<typeof parseTypedTime>) => {
    if (text.trim() === '') return undefined;
    if (typeof time !== 'object') return time;
    problems.push(`“${label}” is ignored: ${time.message}.`);
    return undefined;
  };
  const fromUnixMs = parse('From time', from, parseTypedTime(from, nowUnixMs));
  const toUnixMs = parse('To time', to, parseTypedPeriodEnd(from, to, nowUnixMs));
  if ((fromUnixMs ?? 0) > (toUnixMs ?? Number.POSITIVE_INFINITY)) problems.push('The period ends before it begins.');
  return { query: { ...others, who: who.trim() || undefined, fromUnixMs, toUnixMs }, problem: problems[0] };
}
