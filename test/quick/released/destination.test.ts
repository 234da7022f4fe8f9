/** A backup destination as a node of 0.5.0 left it: an encrypted backup with its note, and a segment with its receipt. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { checkBackupChain } from '../../../cluster-node/services/backups/check-chain.ts';
import { FolderBackupStorage } from '../../../cluster-node/services/backups/folder-store.ts';
import { encryptionKeyIdOf } from '../../../cluster-node/services/backups/receipts.ts';

const SEGMENT = 'c-pidob5v1.log/20270102T121414.110Z.g1.s72-71.r1000000048.piece.age';
const keyId = encryptionKeyIdOf(['age1j53hh73g8km6tejsmsjut2l8ym527xn4xlpu7yv89ruy9l3lfgnqxmtans']);
/** The content of each file, in base64. */
const stored = JSON.parse(
  readFileSync(new URL('../../fixtures/released/stored/5a75b3c8-destination.json', import.meta.url), 'utf8'),
) as Record<string, string>;

function check(files: Record<string, string>) {
  const folder = mkdtempSync(join(tmpdir(), 'sy-released-destination-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content, 'base64');
  }
  return checkBackupChain(new FolderBackupStorage(folder), { generationId: 'c-pidob5v1', keyId, known: null });
}

test('its chain is intact up to the end of the segment', async () => {
  const end = { slot: 71, revision: 1_000_000_048, untilUnixMs: Date.parse('2027-01-02T12:14:14.110Z') };
  expect(await check(stored)).toMatchObject({ kind: 'intact', chain: { end, lastWriter: 1 } });
});

test('the checksum in its receipt reveals a damaged segment', async () => {
  const damaged = Buffer.from(stored[SEGMENT] ?? '', 'base64').fill(0, 100, 104);
  expect(await check({ ...stored, [SEGMENT]: damaged.toString('base64') })).toMatchObject({ kind: 'broken' });
});
