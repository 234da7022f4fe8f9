/** Audit entries as CSV and JSON files, with times in UTC. */
import type { AuditEntry } from '../../../electron/contract/state/audit.ts';
import { describeAuthor } from '../../../electron/contract/model/authors.ts';
import { formatCsv } from '../../words/csv.ts';

const iso = (unixMs: number | null) => (unixMs === null ? '' : new Date(unixMs).toISOString());

const columns: readonly (readonly [string, (entry: AuditEntry) => string])[] = [
  ['startedAt', (entry) => iso(entry.startedAtUnixMs)],
  ['endedAt', (entry) => iso(entry.endedAtUnixMs)],
  ['who', describeAuthor],
  ['what', (entry) => entry.title],
  ['kind', (entry) => entry.kind],
  ['cluster', (entry) => entry.cluster ?? ''],
  ['host', (entry) => entry.host ?? ''],
  ['result', (entry) => entry.result],
  ['outcome', (entry) => entry.outcome ?? ''],
  ['why', (entry) => entry.why ?? ''],
  ['operationId', (entry) => entry.operationId],
  ['commands', (entry) => entry.commands.map(({ host, command }) => `${host}: ${command}`).join('\n')],
];

/** CSV after RFC 4180, one line per entry. Without the byte order mark, Excel does not read it as UTF-8. */
export function auditCsv(entries: readonly AuditEntry[]): string {
  const lines = [columns.map(([name]) => name), ...entries.map((entry) => columns.map(([, of]) => of(entry)))];
  return `\ufeff${formatCsv(lines.map((line) => line.map(withoutFormulas)))}`;
}

/**
 * An apostrophe keeps spreadsheets from running text as a formula. One that separates cells by semicolons or tabs
 * ignores our quotes, so it may also begin a cell after such a character or a line break.
 */
function withoutFormulas(text: string): string {
  return text.replace(/(?<=^|[;\t\r\n])(?=[ "]*[=+\-@])/g, "'");
}

export function auditJson(entries: readonly AuditEntry[]): string {
  const dated = entries.map(({ startedAtUnixMs, endedAtUnixMs, ...entry }) => ({
    startedAt: iso(startedAtUnixMs),
    endedAt: endedAtUnixMs === null ? null : iso(endedAtUnixMs),
    ...entry,
  }));
  return `${JSON.stringify(dated, null, 2)}\n`;
}
