/** Turns the filter of the Audit screen into a query. */
import { type AuditEntry, auditEntrySchema, type AuditQuery } from '../../../electron/contract/state/audit.ts';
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

/** The times are not called "from" and "to" in the address, where those are the period of the charts. */
export function auditFilterIn(settings: URLSearchParams): AuditFilterValues {
  const text = (name: string) => settings.get(name) ?? '';
  const result = auditEntrySchema.shape.result.safeParse(settings.get('result')).data ?? null;
  return {
    search: text('search'),
    cluster: settings.get('cluster'),
    result,
    who: text('who'),
    from: text('since'),
    to: text('until'),
  };
}

export function settingsOfAuditFilter({ from: since, to: until, ...others }: AuditFilterValues) {
  return Object.fromEntries(Object.entries({ ...others, since, until }).map(([name, value]) => [name, value || null]));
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
