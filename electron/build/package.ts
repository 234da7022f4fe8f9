/**
 * `npm run package`: electron-builder with all its options. It would download Electron and its own tools. This gives it
 * those that the computer has, so that it needs no network.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { findProgram } from '../engine/state/computer/programs.ts';

const root = join(import.meta.dirname, '../..');
const given = process.argv.slice(2);

/** Passes on the Electron folder that the user has set for Electron's npm package, if any. */
function electronOptions(): string[] {
  const folder = process.env['ELECTRON_OVERRIDE_DIST_PATH'];
  if (!folder || given.some((word) => word.includes('.electronDist'))) return [];
  const version = join(folder, 'version');
  const known = existsSync(version) ? [`-c.electronVersion=${readFileSync(version, 'utf8').trim()}`] : [];
  return [`-c.electronDist=${folder}`, ...known];
}

const sevenZip = findProgram(['7zz', '7za']);
const env = {
  CUSTOM_FPM_PATH: join(import.meta.dirname, 'linux-package.ts'),
  ...(sevenZip === null ? {} : { ELECTRON_BUILDER_7ZIP_PATH: sevenZip }),
  NO_UPDATE_NOTIFIER: '1',
  ...process.env,
  // So that linux-package.ts starts with this Node.
  PATH: `${dirname(process.execPath)}${delimiter}${process.env['PATH'] ?? ''}`,
};
const words = [
  join(root, 'node_modules/electron-builder/cli.js'),
  '--publish',
  'never',
  ...electronOptions(),
  ...given,
];
process.exitCode = spawnSync(process.execPath, words, { cwd: root, env, stdio: 'inherit' }).status ?? 1;
