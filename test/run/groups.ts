/**
 * A test file's location decides when it runs:
 *
 *   beside the source, test/quick/   npm test
 *   test/system/GROUP/core/          npm run test:system, and CI
 *   test/system/GROUP/               npm run test:system
 *   test/release/GROUP/              npm run test:release
 */
import { globSync, readFileSync } from 'node:fs';
import { join, sep } from 'node:path';
import { isCoreTest } from './results/inputs.ts';

const root = join(import.meta.dirname, '../..');

/** Such a file gets a fresh worker. This does not change which command runs it. */
const REPLACES_MODULES_OR_GLOBALS =
  /vi\.(mock|stubGlobal|useFakeTimers)\(|import \* as \w+ from '\..*vi\.spyOn|virtual-time\.ts'/s;

/**
 * Vitest's projects. `system` has test/system and test/release, and `npm test` runs all others. `unit` and
 * `unit-app` files share their workers and loaded modules. Each other file gets a fresh worker.
 */
type Project = 'unit' | 'unit-app' | 'unit-isolated' | 'simulation' | 'main-job' | 'system';

function projectOf(file: string): Project {
  if (/^test\/(system|release)\//.test(file)) return 'system';
  if (file.startsWith('test/quick/main-job/')) return 'main-job';
  if (file.startsWith('test/') && !file.startsWith('test/quick/'))
    throw new Error(`No command would run ${file}. Move it to test/quick, test/system or test/release.`);
  if (REPLACES_MODULES_OR_GLOBALS.test(readFileSync(join(root, file), 'utf8'))) return 'unit-isolated';
  if (file.startsWith('test/quick/simulation/')) return 'simulation';
  return file.startsWith('app/') ? 'unit-app' : 'unit';
}

/** These compute only. All others may need Linux: its shell, /proc, unix sockets, or nodes. */
const PORTABLE =
  '{app,electron/{contract,shared},electron/engine/{monitoring/status,drills/checker,incidents/causes,*/*/pure},cluster-node/{paxos,kv,shared/basics}}';
const testsIn = (folders: string) =>
  globSync(`${folders}/**/*.test.{ts,tsx}`, { cwd: root }).map((file) => file.replaceAll(sep, '/'));
const all = testsIn('{app,electron,cluster-node,test}');
const runnable = new Set(process.platform === 'linux' ? all : testsIn(PORTABLE));

export const testFiles = Object.groupBy(runnable, projectOf);

/** The folder below test/quick, test/system or test/release. For a test beside the source, it is the top-level folder. */
export const groupOf = (file: string): string => file.replace(/^test\/\w+\//, '').replace(/\/.*/, '');

const filesIn = (folder: string) => (testFiles.system ?? []).filter((file) => file.startsWith(folder)).sort();
export const systemFiles = filesIn('test/system/');
const releaseFiles = filesIn('test/release/');
/** A group has the files of both folders. */
export const systemGroups = Map.groupBy([...systemFiles, ...releaseFiles], groupOf);
systemGroups.set('core', systemFiles.filter(isCoreTest));

export const filesThatNeedLinux = all.filter((file) => !runnable.has(file));
