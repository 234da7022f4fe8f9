/** Backup destinations as the nodes of releases left them: an encrypted backup with its note, and a segment with its receipt. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { checkBackupChain } from '../../../cluster-node/services/backups/check-chain.ts';
import { FolderBackupStorage } from '../../../cluster-node/services/backups/folder-store.ts';
import { encryptionKeyIdOf } from '../../../cluster-node/services/backups/receipts.ts';

function destinationOf(release: string, generationId: string, recipient: string) {
  const url = new URL(`../../fixtures/released/stored/${release}-destination.json`, import.meta.url);
  /** The content of each file, in base64. */
  const files = JSON.parse(readFileSync(url, 'utf8')) as Record<string, string>;
  return { files, generationId, keyId: encryptionKeyIdOf([recipient]) };
}

const of050 = destinationOf('5a75b3c8', 'c-pidob5v1', 'age1j53hh73g8km6tejsmsjut2l8ym527xn4xlpu7yv89ruy9l3lfgnqxmtans');
const of060 = destinationOf(
  '2159fd43c',
  'c-ovv0rmsi',
  'age1hc8ncafczarwtz44l3g7ngqtx3tsvq8t8tyx8ey7k9ttplxpq32q24urad',
);

function check({ files, ...order }: typeof of050) {
  const folder = mkdtempSync(join(tmpdir(), 'sy-released-destination-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content, 'base64');
  }
  return checkBackupChain(new FolderBackupStorage(folder), { ...order, known: null });
}

test('a backup and an archived log segment written by release 0.5.0 pass verification as a history without gaps', async () => {
  const end = { slot: 71, revision: 1_000_000_048, untilUnixMs: Date.parse('2027-01-02T12:14:14.110Z') };
  expect(await check(of050)).toMatchObject({ kind: 'intact', chain: { end, lastWriter: 1 } });
});

test('a backup and an archived log segment written by release 0.6.0 pass verification as a history without gaps, with matching checksums', async () => {
  const end = { slot: 74, revision: 1_000_000_044, checksum: 2_366_919_275_258_032 };
  expect(await check(of060)).toMatchObject({ kind: 'intact', chain: { end }, isJoined: true });
});

test.for([of050, of060])('a damaged archived log segment of $generationId fails its checksum', async (stored) => {
  const segment = Object.keys(stored.files).find((name) => name.endsWith('.piece.age')) ?? '';
  const damaged = Buffer.from(stored.files[segment] ?? '', 'base64').fill(0, 100, 104);
  const files = { ...stored.files, [segment]: damaged.toString('base64') };
  expect(await check({ ...stored, files })).toMatchObject({ kind: 'broken' });
});
