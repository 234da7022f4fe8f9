import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { downloadElectron, DOWNLOAD_STALL_TIMEOUT_MS } from './electron-download.ts';
import * as signals from '../starting/signals.ts';

const HANGING_INSTALLER = `const fs = require('node:fs');
fs.writeFileSync(fs.mkdtempSync(require('node:os').tmpdir() + '/part-') + '/electron.zip', Buffer.alloc(2e6));
fs.writeFileSync(__dirname + '/started', '');
setInterval(() => {}, 1000);`;

function setUp() {
  const folder = mkdtempSync(join(tmpdir(), 'synod-download-'));
  onTestFinished(() => {
    vi.useRealTimers();
    vi.restoreAllMocks();
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true, force: true });
  });
  for (const name of ['HOME', 'XDG_CACHE_HOME']) vi.stubEnv(name, folder);
  const written = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  return { folder, written };
}

it('the Electron download is retried at the next start if the user interrupted it', async () => {
  const { folder, written } = setUp();
  vi.spyOn(signals, 'wasSignalled').mockReturnValue(true);
  writeFileSync(join(folder, 'install.js'), "process.kill(process.pid, 'SIGINT');");
  await downloadElectron(folder, () => {});
  await downloadElectron(folder, () => {});
  expect(written.mock.calls.join().match(/Downloading|tomorrow/g)).toEqual(['Downloading', 'Downloading']);
});

it('a hung download of Electron shows progress, offers the web browser instead within 10 s, and is not retried at once', async () => {
  const { folder, written } = setUp();
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'performance'] });
  writeFileSync(join(folder, 'install.js'), HANGING_INSTALLER);
  let offers = 0;
  const downloading = downloadElectron(folder, () => offers++);
  while (!existsSync(join(folder, 'started'))) await new Promise(setImmediate);
  vi.advanceTimersByTime(10_000);
  expect(offers).toBe(1);
  vi.advanceTimersByTime(DOWNLOAD_STALL_TIMEOUT_MS);
  await downloading;
  expect(written.mock.calls.join()).toMatch(/2 MB received[^]*will try again tomorrow/);
  written.mockClear();
  await downloadElectron(folder, () => offers++);
  expect(written).not.toHaveBeenCalled();
});
