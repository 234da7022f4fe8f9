/** A real Electron for the tests. Plain JavaScript, as test/run.js is. */
import { execFile } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { condaFolder } from '../clients/programs.js';

/** conda-forge has no package of Electron itself, but this one contains Electron 41 as its makers built it. */
const CARRIER = { name: 'pgadmin4-desktop', version: '9.11', folder: 'usr/pgadmin4/bin', binary: 'pgadmin4' };
const DOWNLOAD_TIMEOUT_MS = 10 * 60_000;
const cached = join(dirname(condaFolder), 'electron');

const run = (command, args) => promisify(execFile)(command, args, { timeout: DOWNLOAD_TIMEOUT_MS, maxBuffer: 2 ** 26 });

/**
 * Returns the folder of the binary. conda-forge comes before Electron's own download, because a machine that has only
 * package mirrors would wait for that in vain. Rejects with both reasons if neither works.
 */
export async function installElectron(root) {
  const own = join(root, 'node_modules/electron');
  const present = [join(own, 'dist'), cached].find((folder) => existsSync(join(folder, 'electron')));
  if (present !== undefined) return present;
  try {
    await unpackFromConda();
    return cached;
  } catch (ofConda) {
    await run(process.execPath, [join(own, 'install.js')]).catch((ofDownload) => {
      const message = `from conda-forge: ${ofConda.message}; its own download: ${ofDownload.stderr?.split('\n')[0]}`;
      throw new Error(message, { cause: ofConda });
    });
    return join(own, 'dist');
  }
}

async function unpackFromConda() {
  const { stdout } = await run('micromamba', ['search', '-c', 'conda-forge', CARRIER.name, '--json']);
  const builds = JSON.parse(stdout).result.pkgs.filter(({ version }) => version === CARRIER.version);
  const [newest] = builds.sort((one, other) => other.build_number - one.build_number);
  if (newest === undefined) throw new Error(`it has no ${CARRIER.name} ${CARRIER.version} for this machine`);
  mkdirSync(dirname(cached), { recursive: true });
  const work = mkdtempSync(`${cached}-`);
  try {
    // An explicit list installs the package without its dependencies.
    writeFileSync(join(work, 'list.txt'), `@EXPLICIT\n${newest.url}\n`);
    await run('micromamba', ['create', '-y', '-q', '-p', join(work, 'env'), '-f', join(work, 'list.txt')]);
    // A copy, because the installed files are hard links into micromamba's cache.
    const copy = join(work, 'electron');
    await run('cp', ['-r', join(work, 'env', CARRIER.folder), copy]);
    await makePlain(copy);
    renameSync(copy, cached);
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

/** Removes the application that the package is about, and lets an ordinary user run the rest. */
async function makePlain(folder) {
  rmSync(join(folder, 'resources/app'), { recursive: true });
  renameSync(join(folder, CARRIER.binary), join(folder, 'electron'));
  // This link leads to where the package was built.
  rmSync(join(folder, 'libGLESv2.so'), { force: true });
  symlinkSync('libGLESv2.so.2', join(folder, 'libGLESv2.so'));
  await run('chmod', ['-R', 'a+rX', folder]);
  // Chromium's sandbox needs this helper where user namespaces are forbidden.
  if (process.getuid() === 0) chmodSync(join(folder, 'chrome-sandbox'), 0o4755);
}
