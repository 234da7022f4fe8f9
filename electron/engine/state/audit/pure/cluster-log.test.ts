import { expect, it } from 'vitest';
import {
  entryAfterGap,
  operationEndTime,
  MAX_AUDIT_LOG_BYTES,
  operationsIn,
  retainedAuditEntries,
  supersedesAuditEntry,
} from './cluster-log.ts';
import { OPERATION_LIVENESS_TIMEOUT_MS, type LocalAuditEntry } from './shared-entry.ts';

type Signature = NonNullable<LocalAuditEntry['sealed']>['signature'];
const line = 'x'.repeat(1023);

const kept = (signature: Signature, entry: object, receivedAtUnixMs: number | null = 0) =>
  ({ entry, sealed: { line, signature }, receivedAtUnixMs }) as LocalAuditEntry;
const many = (signature: Signature, fromUnixMs: number) =>
  Array.from({ length: 2000 }, (_, at) => kept(signature, { startedAtUnixMs: fromUnixMs + at }));

it('trimming the audit log on the hosts keeps the newest entries that fit, and the entry that stopped a current member however old it is', () => {
  const stop = (nodeId: string) =>
    kept('signed', { startedAtUnixMs: 0, operation: { nodes: [{ nodeId, isStopped: true, atUnixMs: 0 }] } });
  const [ofMember, newer] = [stop('member'), many('signed', 1)];
  const retained = retainedAuditEntries([ofMember, stop('removed'), ...newer], ['member']);
  expect(retained).toEqual([ofMember, ...newer.slice(-767)]);
  expect(retained.length * 1024).toBeLessThan(MAX_AUDIT_LOG_BYTES);
});

it('the audit log on the hosts reserves half of its space for signed entries', () => {
  const retained = retainedAuditEntries([...many('signed', 0), ...many('unsigned', 1e6)], []);
  expect(retained.filter(({ sealed }) => sealed?.signature === 'signed')).toHaveLength(384);
  expect(retained).toHaveLength(768);
});

it.each<[Signature, number, Signature, boolean]>([
  ['signed', 3, 'signed', true],
  ['signed', 1, 'signed', false],
  ['unsigned', 3, 'signed', false],
  ['unverified', 3, 'signed', false],
  ['signed', 1, 'unsigned', true],
  ['unsigned', 3, 'unsigned', true],
  ['unsigned', 2, 'unsigned', false],
])(
  "when audit logs merge, an entry's %s version %i replaces its known %s version 2: %s",
  (found, version, known, replaces) => {
    expect(supersedesAuditEntry(kept(found, { version }), kept(known, { version: 2 }))).toBe(replaces);
  },
);

it('when audit logs merge, an unsigned entry never replaces the entry that this console wrote itself', () => {
  expect(supersedesAuditEntry(kept('unsigned', { version: 3 }), kept('unsigned', { version: 2 }, null))).toBe(false);
});

it('the audit log does not report missing entries if the known ones were merely signed again under a new CA', () => {
  const [old, next] = ['o-old00001', 'o-next0001'].map((operationId, at) =>
    kept('unverified', { operationId, startedAtUnixMs: at }),
  );
  expect(entryAfterGap(['another line'], { known: [old!], found: [old!.entry, next!.entry] })).toBeUndefined();
  expect(entryAfterGap(['another line'], { known: [old!], found: [next!.entry] })).toBe('o-next0001');
});

it('an audit entry that claims an end in the future cannot make its operation count as running for longer', () => {
  const operation = { nodes: [], activeUntilUnixMs: 1e13 };
  const log = [null, 1e13].map((endedAtUnixMs) =>
    kept('unsigned', { startedAtUnixMs: 0, endedAtUnixMs, operation }, 50),
  );
  expect(operationsIn(log).map((one) => operationEndTime(one, 1e6))).toEqual([50 + OPERATION_LIVENESS_TIMEOUT_MS, 50]);
});
