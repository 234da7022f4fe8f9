/** What 0.8.0 stores to bring a cluster back. Readers drop a definition or an index that they cannot parse, in silence. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { readBackup } from '../../../electron/engine/backups/backup-file.ts';
import { keptInputsIn } from '../../../electron/engine/changes/generations/data-folders/kept-inputs.ts';

const stored = (name: string) => join(import.meta.dirname, '../../fixtures/released/stored', `4997cc13a-${name}`);

test("a scheduled backup of release 0.8.0 still provides its cluster's settings, CA, revoked certificates and backup destination", async () => {
  expect(await readBackup(stored('scheduled.backup'))).toMatchObject({
    clusterName: 'east',
    revision: 4,
    definition: {
      place: 'home',
      ports: { peerPort: 23_079, clientPort: 23_078 },
      heartbeatMs: 50,
      electionTimeoutMs: 300,
      settings: {
        autoCompaction: { mode: 'periodic', retentionMs: 3_600_000 },
        quotaBytes: 64 << 20,
        backupEveryMs: 21_600_000,
        recordChanges: true,
      },
      authorities: [expect.stringContaining('BEGIN CERTIFICATE')],
      revoked: [{ serial: '7968C00565597DEB98C476A2E6E7794B', issuer: null }],
      duties: { backups: { store: { kind: 'folder' } } },
    },
  });
});

test('the copies of node disks that an interrupted disaster recovery of release 0.8.0 kept can still be recovered from', () => {
  const parent = mkdtempSync(join(tmpdir(), 'sy-released-inputs-'));
  onTestFinished(() => rmSync(parent, { recursive: true }));
  const index = readFileSync(stored('recovery-sources.jsonl'), 'utf8');
  mkdirSync(join(parent, '1799522972659'));
  writeFileSync(join(parent, '1799522972659/sources.json'), index);
  writeFileSync(join(parent, '1799522972659/entries-0'), '');
  const written = JSON.parse(index) as { memberSlot: number; node: string; survey: object }[];
  expect(keptInputsIn(parent)).toMatchObject(written.map(({ node, ...disk }) => ({ ...disk, source: { node } })));
});
