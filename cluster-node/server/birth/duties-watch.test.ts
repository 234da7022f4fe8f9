import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';
import { temporaryDisk } from '../../../test/fixtures/temporary-disk.ts';
import { dutiesText } from '../../shared/contract/services/duties.ts';
import { DutiesWatch } from './duties-watch.ts';

test.each([
  ['valid', dutiesText({ duties: { revision: 7 }, secrets: {} }), 7],
  ['damaged', '{', 0],
  ['missing', null, 0],
])('a starting node can wait for the revision of a %s file', async (_, text, revision) => {
  vi.useFakeTimers({ toFake: ['setTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const path = join(temporaryDisk(), 'duties.json');
  if (text !== null) writeFileSync(path, text);
  const watch = new DutiesWatch(path, pino({ enabled: false }));
  const started = watch.start();
  await watch.loaded;
  expect(watch.revision).toBe(revision);
  await started;
});
