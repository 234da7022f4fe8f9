import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { LogComparisonFiles } from './log-notes.ts';

test("a node's files on whose log has diverged, and at which slot, survive a restart, and are deleted once the divergence is over", async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'synod-log-notes-'));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  const open = () => new LogComparisonFiles(dataDir, { warn: () => undefined });
  const readAfterSaving = async (oddAt: number | null, differing: ReadonlyMap<number, number>) => {
    const files = open();
    files.saveOddAt(oddAt);
    files.saveDiffering(differing);
    await files.close();
    return [await open().readOddAt(), await open().readDiffering()];
  };
  const differing = new Map([
    [2, 17],
    [13, 1900],
  ]);
  expect(await readAfterSaving(17, differing)).toEqual([17, differing]);
  expect(await readAfterSaving(null, new Map())).toEqual([null, new Map()]);
  expect(readdirSync(dataDir)).toEqual([]);
});
