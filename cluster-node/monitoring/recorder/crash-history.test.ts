import { mkdirSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { CrashHistory } from './crash-history.ts';
import { recordRequestedKill, appendToExitFile } from './exit-log.ts';
import { recorderFolder } from './format.ts';

test.each([
  ['killed killed', 40, undefined],
  ['killed killed killed', 40, 3],
  ['killed killed killed', 1700, 3],
  ['killed killed killed', 1900, undefined],
  ['requested requested requested', 40, undefined],
  ['announced announced announced', 40, undefined],
  ['killed requested killed announced killed', 40, 3],
  ['killed injected killed', 40, undefined],
  ['killed killed stopped killed', 40, undefined],
])('the exits "%s", %i s apart, give a crash loop count of %s', async (exits, seconds, count) => {
  const dataDir = mkdtempSync(join(tmpdir(), 'crashes-'));
  mkdirSync(recorderFolder(dataDir));
  let now = 0;
  const clock = () => now;
  let history: CrashHistory | undefined;
  for (const text of exits.split(' ')) {
    now += seconds * 1000;
    if (text === 'announced') recordRequestedKill(join(dataDir, 'exits'));
    if (text !== 'stopped')
      appendToExitFile(join(dataDir, 'exits'), { atUnixMs: now, status: text === 'requested' ? text : 'KILL' });
    history = new CrashHistory({ dataDir, firstStartPath: join(dataDir, 'born.json') }, clock);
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

test.each([
  [
    'KILL KILL SEGV',
    { count: 3, withinMs: 20_000, last: 'crashed with SIGSEGV while it was starting', lastError: 'SIGSEGV' },
  ],
  ['KILL KILL', undefined],
  ['0 KILL KILL', undefined],
  [
    'requested ABRT 1 KILL',
    { count: 3, withinMs: 20_000, last: 'was killed by SIGKILL while it was starting', lastError: 'SIGKILL' },
  ],
  [
    '0 TERM 0 0 requested',
    { count: 3, withinMs: 20_000, last: 'was stopped while it was starting', lastError: 'SIGTERM' },
  ],
  ['KILL 3 3 3 3', undefined],
  ['requested requested requested requested', undefined],
])('the exit statuses "%s" are a crash loop only from three crashes on', async (statuses, loop) => {
  const dataDir = mkdtempSync(join(tmpdir(), 'crashes-'));
  mkdirSync(recorderFolder(dataDir));
  for (const [at, status] of statuses.split(' ').entries())
    appendToExitFile(join(dataDir, 'exits'), { atUnixMs: at * 10_000, status });
  const afterStart = async (way: 'killed' | 'stopped') => {
    const history = new CrashHistory({ dataDir, firstStartPath: join(dataDir, 'born.json') }, () => 60_000);
    await history.noteStart({ way, text: way, agoMs: 200 }, { wasInjected: false });
    return history.repeated();
  };
  expect(await afterStart('killed')).toEqual(loop);
  expect(await afterStart('stopped')).toBeUndefined();
});

test.each([
  ['requested', 3],
  ['KILL', 4],
  ['0', undefined],
])('two crashes, the exit "%s" and a start that crashes give a crash loop count of %s', async (status, count) => {
  const dataDir = mkdtempSync(join(tmpdir(), 'crashes-'));
  mkdirSync(recorderFolder(dataDir));
  let history: CrashHistory | undefined;
  for (const statuses of [['KILL'], ['KILL'], [status, 'ABRT']]) {
    for (const one of statuses) appendToExitFile(join(dataDir, 'exits'), { atUnixMs: 60_000, status: one });
    history = new CrashHistory({ dataDir, firstStartPath: join(dataDir, 'born.json') }, () => 60_000);
    await history.noteStart({ way: 'killed', text: 'was killed', agoMs: 200 }, { wasInjected: false });
  }
  expect(history?.repeated()?.count).toBe(count);
});

test.each([
  ['0 TRAP TRAP', 'SIGTRAP'],
  ['0 3', 'exit status 3'],
  ['0', undefined],
  ['requested', undefined],
])('a node that returns after the exits "%s" reports the error %s', async (statuses, lastError) => {
  const dataDir = mkdtempSync(join(tmpdir(), 'crashes-'));
  for (const status of statuses.split(' ')) appendToExitFile(join(dataDir, 'exits'), { atUnixMs: 0, status });
  const history = new CrashHistory({ dataDir, firstStartPath: join(dataDir, 'born.json') }, () => 60_000);
  await history.noteStart({ way: 'stopped', text: '', agoMs: 200 }, { wasInjected: false });
  expect(history.lastExit()?.lastError).toBe(lastError);
});
