import { expect, it } from 'vitest';
import type { AuditEntry } from '../../contract/state/audit.ts';
import { migrateAuditEntry } from './audit.ts';

const addressOf = (entry: Partial<AuditEntry>) =>
  migrateAuditEntry({ kind: 'hostAdd', outcome: 'ops@db1.example.org, port 22', ...entry } as AuditEntry).address;

it('finds the address of an added host in the outcome, unless the entry has it', () => {
  expect(addressOf({})).toBe('db1.example.org');
  expect(addressOf({ address: 'db2' })).toBe('db2');
  expect([addressOf({ outcome: null }), addressOf({ kind: 'keyPut' })]).toEqual([undefined, undefined]);
});
