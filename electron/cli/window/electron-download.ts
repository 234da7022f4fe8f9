/** Downloads Electron's binary with the installer of its package. */
import { spawn } from 'node:child_process';
import { existsSync, globSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { cacheDir } from '../../engine/state/computer/folders.ts';
import { makePrivateFolder } from '../../engine/state/computer/private-files.ts';
import { printNote } from '../printing/result.ts';
import { WINDOW_LATE_AFTER_MS } from './electron-line.ts';
import { showProgress } from '../running/progress.ts';
import { wasSignalled } from '../starting/signals.ts';

/** A download that receives nothing for this long has failed. */
export const DOWNLOAD_STALL_TIMEOUT_MS = 30_000;
const RETRY_AFTER_MS = 24 * 60 * 60 * 1000;

/**
 * Does nothing for a day after a failed download. The failure is recorded in the cache, because each demo has a new
 * state directory.
 */
export async function downloadElectron(packageDir: string, offerBrowser: () => void): Promise<void> {
  const [installer, marker] = [join(packageDir, 'install.js'), join(cacheDir(), 'electron-download-failed')];
  const failedAtMs = existsSync(marker) ? Number(readFileSync(marker, 'utf8')) : 0;
  if (!existsSync(installer) || Date.now() - failedAtMs < RETRY_AFTER_MS) return;
  printNote('Downloading Electron (once, about 110 MB) …');
  const late = setTimeout(offerBrowser, WINDOW_LATE_AFTER_MS);
  if (await install(installer).finally(() => clearTimeout(late))) return;
  // Ctrl-C also ends the installer, which does not mean that the download would have failed.
  if (wasSignalled()) return;
  printNote('Electron could not be downloaded, so the console opens in a browser window.');
  try {
    makePrivateFolder(cacheDir());
    writeFileSync(marker, String(Date.now()));
    printNote(`Synod will try again tomorrow, or when you delete ${marker}.`);
  } catch {
    printNote('Synod will try again the next time it starts.');
  }
}

/** The installer reports no progress, so this measures the file in its temporary directory. */
async function install(installer: string): Promise<boolean> {
  const temporary = mkdtempSync(join(tmpdir(), 'synod-electron-'));
  const env = { ...process.env, TMPDIR: temporary, TEMP: temporary, TMP: temporary };
  const child = spawn(process.execPath, [installer], { stdio: 'ignore', env });
  let [bytes, progressedAtMs] = [0, performance.now()];
  const watching = setInterval(() => {
    const sizes = globSync('*/*', { cwd: temporary }).map(
      (file) => statSync(join(temporary, file), { throwIfNoEntry: false })?.size ?? 0,
    );
    // The complete file is moved away, and then unpacked.
    const isUnpacking = bytes > 0 && sizes.length === 0;
    if (isUnpacking || Math.max(...sizes) > bytes) progressedAtMs = performance.now();
    bytes = Math.max(bytes, ...sizes);
    if (performance.now() - progressedAtMs >= DOWNLOAD_STALL_TIMEOUT_MS) child.kill();
  }, 1000);
  const stopTelling = showProgress(() => [`  ${Math.floor(bytes / 1e6)} MB received`]);
  const cleanUp = () => {
    child.kill();
    clearInterval(watching);
    stopTelling();
    rmSync(temporary, { recursive: true, force: true, maxRetries: 3 });
    process.off('exit', cleanUp);
  };
  process.on('exit', cleanUp);
  return (await new Promise((resolve) => void child.on('exit', resolve).on('error', resolve)).finally(cleanUp)) === 0;
}
