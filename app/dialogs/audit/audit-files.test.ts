import { expect, it } from 'vitest';
import { type AuditEntry, auditEntrySchema } from '../../../electron/contract/state/audit.ts';
import { auditCsv, auditJson } from './audit-files.ts';

const entry: AuditEntry = auditEntrySchema.parse({
  operationId: 'o-ab12cd34',
  kind: 'clusterRestart',
  title: 'Restart orders, "gently"',
  cluster: 'orders',
  who: 'ops@laptop',
  why: '=HYPERLINK("x")',
  plan: null,
  startedAtUnixMs: 0,
  endedAtUnixMs: null,
  result: 'unknown',
  outcome: null,
  commands: [
    { host: 'db1', command: 'a', exitCode: 0, startedAtUnixMs: 0, tookMs: 1 },
    { host: 'db2', command: 'b', exitCode: 0, startedAtUnixMs: 0, tookMs: 1 },
  ],
});

it("the audit log's CSV export quotes cells where needed, and escapes spreadsheet formulas", () => {
  expect(auditCsv([entry]).split('\r\n')).toEqual([
    '\ufeffstartedAt,endedAt,who,what,kind,cluster,host,result,outcome,why,operationId,commands',
    `1970-01-01T00:00:00.000Z,,ops@laptop,"Restart orders, ""gently""",clusterRestart,orders,,unknown,,"'=HYPERLINK(""x"")",o-ab12cd34,"db1: a\ndb2: b"`,
    '',
  ]);
});

it.each(['x;=1+1', 'x; +1', 'x;"=1"', 'x\t@a', 'x\n-1', '\t=1'])(
  'the audit CSV of the text %j has no cell that starts a formula, with any separator',
  (why) => {
    const cells = auditCsv([{ ...entry, why }]).split(/[,;\t\r\n]/);
    expect(cells.filter((cell) => /^[ "]*[=+\-@]/.test(cell))).toEqual([]);
  },
);

it("the audit log's JSON export has ISO dates, and null for an unknown end time", () => {
  expect(JSON.parse(auditJson([entry]))).toMatchObject([{ startedAt: '1970-01-01T00:00:00.000Z', endedAt: null }]);
});
