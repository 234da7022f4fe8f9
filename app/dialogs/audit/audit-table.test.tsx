import { renderToStaticMarkup } from 'react-dom/server';
import { expect, it, vi } from 'vitest';
import type { AuditEntry } from '../../../electron/contract/state/audit.ts';
import { AuditDetails } from './audit-details.tsx';
import { AuditTable } from './audit-table.tsx';

vi.mock('../../live/operations.ts', () => ({ useOperations: () => [] }));

const lines = 'did not start\nthe port is in use';
const entry = {
  operationId: 'o-00000001',
  startedAtUnixMs: 0,
  tookMs: 1,
  result: 'failed',
  outcome: lines,
  steps: [{ host: 'db1', step: 'Start', state: 'failed', detail: lines, tookMs: 1 }],
  commands: [],
} as unknown as AuditEntry;

it("an audit log entry that quotes a node's log keeps the line breaks, in its table row and in its details", () => {
  const kept = /whitespace-pre-line[^>]*>did not start\n/;
  expect(renderToStaticMarkup(<AuditTable entries={[entry]} />)).toMatch(kept);
  expect(renderToStaticMarkup(<AuditDetails entry={entry} />)).toMatch(kept);
});

it("the details of an audit log entry align the name of an operation's step with the first line of the step's text", () => {
  expect(renderToStaticMarkup(<AuditDetails entry={entry} />)).toMatch(/inline-flex[^>]*align-top/);
});
