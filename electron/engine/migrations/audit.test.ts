import { expect, it } from 'vitest';
import type { AuditEntry } from '../../contract/state/audit.ts';
import { migrateAuditEntry } from './audit.ts';

const addressOf = (entry: Partial<AuditEntry>) =>
  migrateAuditEntry({ kind: 'hostAdd', outcome: 'ops@db1.example.org, port 22', ...entry } as AuditEntry).address;

it("migrating an old audit entry for adding a host takes the host's address from the outcome text, unless the entry has one", () => {
  expect(addressOf({})).toBe('db1.example.org');
  expect(addressOf({ address: 'db2' })).toBe('db2');
  expect([addressOf({ outcome: null }), addressOf({ kind: 'keyPut' })]).toEqual([undefined, undefined]);
});
