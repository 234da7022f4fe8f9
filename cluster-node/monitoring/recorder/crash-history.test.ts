import { mkdirSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { CrashHistory } from './crash-history.ts';
import { recorderFolder } from './format.ts';

test.each([
  ['killed killed', 40, undefined],
  ['killed killed killed', 40, 3],
  ['killed killed killed', 1700, 3],
  ['killed killed killed', 1900, undefined],
  ['killed injected killed', 40, undefined],
  ['killed killed stopped killed', 40, undefined],
])('the exits "%s", %i s apart, are a crash loop of %s', async (exits, seconds, count) => {
  const dataDir = mkdtempSync(join(tmpdir(), 'crashes-'));
  mkdirSync(recorderFolder(dataDir));
  let now = 0;
  const clock = () => now;
  let history: CrashHistory | undefined;
  for (const text of exits.split(' ')) {
    now += seconds * 1000;
    history = new CrashHistory(dataDir, clock);
    await history.noteStart(
      { way: text === 'stopped' ? text : 'killed', text, agoMs: 200 },
      { wasInjected: text === 'injected' },
    );
  }
  now += Math.max(300, 2 * seconds) * 1000;
  expect(history?.repeated()?.count).toBe(count);
  now += 1;
  expect(history?.repeated()).toBeUndefined();
});
