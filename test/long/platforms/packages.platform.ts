/**
 * What a dmg and an installer for Windows would contain. electron-builder lays both applications out by the real
 * configuration, around a stand-in for Electron. Icons, signatures and the installers themselves are not made.
 */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { listPackage } from '@electron/asar';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { sha256OfFile } from '../../../electron/engine/hosts/ssh/upload.ts';
import { hostRuntimes } from '../../../electron/engine/state/computer/host-runtime.ts';
import { root } from '../../fixtures/built.ts';
import { expectLicences } from '../../fixtures/packaging/licences.ts';
import { NODE_FOR_WINDOWS, underWine } from './wine.ts';

/** The mark before the fuses, their format, their number, and the fuses. */
const ELECTRON = 'dL7pKGdnNz796PbbjQWNKmHXBZaB9tsX\x01\x0810110001';
const ELECTRON_LICENCES = ['LICENSE.electron.txt', 'LICENSES.chromium.html'];
/** Needs the launcher, the engine, and a second process of the application's Node. */
const SIMULATE = ['drill', 'simulate', 'chain', '--seed', '1'];

const folder = mkdtempSync(join(tmpdir(), 'synod packages '));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function write(name: string, text: string): string {
  const path = join(folder, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text, { mode: 0o755 });
  return path;
}

/** Only Synod's own hook takes this computer for the `claimed` one. */
function build(claimed: Pick<NodeJS.Process, 'platform' | 'arch' | 'execPath'>, options: readonly string[]): void {
  const hook = `
    const claim = (facts) => Object.entries(facts).map(([name, value]) => Object.defineProperty(process, name, { value }));
    export default async function (context) {
      const { platform, arch, execPath } = process;
      claim(${JSON.stringify(claimed)});
      await (await import(${JSON.stringify(join(root, 'electron/build/after-pack.ts'))})).default(context);
      claim({ platform, arch, execPath });
    }`;
  // electron-builder takes hooks only from within the project.
  const hookFile = join(root, 'node_modules/.synod-after-pack.mjs');
  writeFileSync(hookFile, hook);
  onTestFinished(() => rmSync(hookFile));
  for (const name of ['LICENSE', 'LICENSES.chromium.html']) write(`${claimed.platform}/${name}`, name);
  const standIns = [`-c.afterPack=${hookFile}`, `-c.electronDist=${join(folder, claimed.platform)}`];
  execFileSync(process.execPath, ['electron/build/package.ts', ...options, `--${claimed.arch}`, ...standIns], {
    cwd: root,
    env: { ...process.env, HOME: folder, PATH: `${join(folder, 'bin')}:${process.env['PATH']}` },
    stdio: 'inherit',
  });
}

async function expectWindowAndRuntimes(resources: string): Promise<void> {
  const files = listPackage(join(resources, 'app.asar'), { isPack: false });
  expect(files).toEqual(expect.arrayContaining(['/dist/desktop/main.js', '/dist/app/index.html']));
  expectLicences(join(resources, 'synod'));
  for (const { name, sha256 } of Object.values(hostRuntimes))
    expect(await sha256OfFile(join(resources, 'synod/hosts', name, 'bin/node'))).toBe(sha256);
}

it('the macOS package has the desktop app, its URL scheme, the host runtimes and a working CLI', async () => {
  for (const [path, text] of Object.entries({
    'Info.plist': '<plist version="1.0"><dict></dict></plist>',
    'MacOS/Electron': '',
    'Frameworks/Electron Framework.framework/Electron Framework': ELECTRON,
    'Frameworks/Electron Helper.app/Contents/MacOS/Electron Helper': '',
  }))
    write(`darwin/Electron.app/Contents/${path}`, text);
  const codesign = write('bin/codesign', '#!/bin/sh\necho "$@" > "$0.asked"');
  const options = ['--mac', 'dir', `-c.mac.icon=${write('icon.icns', 'icns')}`, `-c.directories.output=${folder}/out`];
  build({ platform: 'darwin', arch: 'arm64', execPath: process.execPath }, options);

  const contents = join(folder, 'out/mac-arm64/Synod.app/Contents');
  await expectWindowAndRuntimes(join(contents, 'Resources'));
  expect(readdirSync(join(contents, 'Resources'))).toEqual(expect.arrayContaining(ELECTRON_LICENCES));
  expect(existsSync(join(contents, 'MacOS/Synod'))).toBe(true);
  expect(readFileSync(join(contents, 'Info.plist'), 'utf8')).toMatch(/URLSchemes<\/key>\s*<array>\s*<string>synod</);
  expect(readFileSync(`${codesign}.asked`, 'utf8')).toMatch(/^--sign - .*Synod\.app$/m);
  const env = { HOME: folder, PATH: '/usr/bin:/bin' };
  expect(String(execFileSync(join(contents, 'Resources/synod/bin/synod'), SIMULATE, { env }))).toContain('1. Passed');
});

it('the Windows package has the desktop app, the host runtimes and a synod.cmd that runs', async () => {
  write('win32/electron.exe', ELECTRON);
  // These two would edit the program.
  const unedited = ['-c.disableAsarIntegrity=true', '-c.win.signAndEditExecutable=false'];
  let application = '';
  const computer = underWine((programs, pathOf) => {
    const options = ['--win', 'dir', ...unedited, `-c.directories.output=${programs}`];
    build({ platform: 'win32', arch: 'x64', execPath: NODE_FOR_WINDOWS }, options);
    application = join(programs, 'win-unpacked');
    return ['cmd', '/c', 'call', pathOf(join(application, 'resources/synod/bin/synod.cmd'))];
  });
  onTestFinished(() => computer.close());

  await expectWindowAndRuntimes(join(application, 'resources'));
  expect(readdirSync(application)).toEqual(expect.arrayContaining(ELECTRON_LICENCES));
  expect(existsSync(join(application, 'Synod.exe'))).toBe(true);
  const { child, stdout, stderr } = computer.start(SIMULATE);
  await once(child, 'close');
  expect(stdout(), stderr()).toContain('1. Passed');
});
