import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { LargeWriteMarker } from './large-writes.ts';

const logger = { warn: () => undefined };

test('a large write is remembered by a start that no longer executes it', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'synod-large-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const seen: boolean[] = [];
  for (const hasExecutedLarge of [false, false, true, false]) {
    const run = new LargeWriteMarker(dir, logger);
    run.poll({ hasExecutedLarge });
    seen.push(run.wereMade);
    await run.close();
  }
  expect(seen).toEqual([false, false, true, true]);
});
