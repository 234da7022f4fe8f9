/** Lines of a host's `audit.jsonl` from 0.6.0. A console skips a line that it cannot parse or verify, in silence. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { createSignatureVerifier } from '../../../electron/engine/changes/sharing/record/signature.ts';
import { clusterAuditEntrySchema } from '../../../electron/engine/state/audit/pure/shared-entry.ts';

const stored = (name: string) =>
  readFileSync(new URL(`../../fixtures/released/stored/2159fd43c-${name}`, import.meta.url), 'utf8');
const verify = createSignatureVerifier([stored('ca.pem')]);
const lines = stored('audit.jsonl')
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line) as Record<string, unknown>);

test.for(lines)('a $kind audit entry of 0.6.0 (format $version) parses fully and has a valid signature', (line) => {
  const { signature: _, ...entry } = line;
  expect(clusterAuditEntrySchema.parse(line)).toMatchObject(entry);
  expect([verify(line).kind, verify({ ...line, who: 'another' }).kind]).toEqual(['valid', 'mismatch']);
});
