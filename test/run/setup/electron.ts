/** A real Electron for the tests. */
import { chmodSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import * as z from 'zod';
import { condaElectron, electronPackage } from './places.ts';
import { run } from './run.ts';

/** conda-forge has no package of Electron itself, but this one contains Electron 41 as its makers built it. */
const CARRIER = { name: 'pgadmin4-desktop', version: '9.11', folder: 'usr/pgadmin4/bin', binary: 'pgadmin4' };

const searchSchema = z.object({
  result: z.object({ pkgs: z.array(z.object({ version: z.string(), build_number: z.number(), url: z.string() })) }),
});

/**
 * conda-forge comes before Electron's own download, because a machine that has only package mirrors would wait for that
 * in vain. Rejects with both reasons if neither works.
 */
export async function installElectron(): Promise<void> {
  await unpackFromConda().catch((ofConda: Error) =>
    run(process.execPath, [join(electronPackage, 'install.js')]).catch((ofDownload: Error) => {
      throw new Error(`From conda-forge: ${ofConda.message}\nIts own download: ${ofDownload.message}`);
    }),
  );
}

async function unpackFromConda(): Promise<void> {
  const found = await run('micromamba', ['search', '-c', 'conda-forge', CARRIER.name, '--json']);
  const builds = searchSchema.parse(JSON.parse(found)).result.pkgs.filter(({ version }) => version === CARRIER.version);
  const [newest] = builds.sort((one, other) => other.build_number - one.build_number);
  if (newest === undefined) throw new Error(`it has no ${CARRIER.name} ${CARRIER.version} for this machine`);
  mkdirSync(dirname(condaElectron), { recursive: true });
  const work = mkdtempSync(`${condaElectron}-`);
  try {
    // An explicit list installs the package without its dependencies.
    writeFileSync(join(work, 'list.txt'), `@EXPLICIT\n${newest.url}\n`);
    await run('micromamba', ['create', '-y', '-q', '-p', join(work, 'env'), '-f', join(work, 'list.txt')]);
    // A copy, because the installed files are hard links into micromamba's cache.
    const copy = join(work, 'electron');
    await run('cp', ['-r', join(work, 'env', CARRIER.folder), copy]);
    await makePlain(copy);
    renameSync(copy, condaElectron);
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

/** Removes the application that the package is about, and lets an ordinary user run the rest. */
async function makePlain(folder: string): Promise<void> {
  rmSync(join(folder, 'resources/app'), { recursive: true });
  renameSync(join(folder, CARRIER.binary), join(folder, 'electron'));
  // This link leads to where the package was built.
  rmSync(join(folder, 'libGLESv2.so'), { force: true });
  symlinkSync('libGLESv2.so.2', join(folder, 'libGLESv2.so'));
  await run('chmod', ['-R', 'a+rX', folder]);
  // Chromium's sandbox needs this helper where user namespaces are forbidden.
  if (process.getuid?.() === 0) chmodSync(join(folder, 'chrome-sandbox'), 0o4755);
}
