/** Sorts the test files by what they need. A file's folder and text decide, so a new test needs no entry anywhere. */
import { globSync, readFileSync } from 'node:fs';
import { join, sep } from 'node:path';

const root = join(import.meta.dirname, '..');

/** Tests in test/ that run within one process. */
const WITHIN_ONE_PROCESS =
  /^test\/(costs\/|docs\/|scenarios\/|simulation\/fleet\/(?!stories\/|host\/)|etcd\/model|released\/(recordings|notes)|bench\/clients\/results|bench\/node\/(figures|http2-frames))/;
const SIMULATED_SAMPLES = /^test\/simulation\/(?!fleet\/|controls\.)|\/fleet\/fleet\.test\.ts$/;
const STARTS_PROCESSES = /from 'node:child_process'/;
const REPLACES_MODULES_OR_GLOBALS =
  /vi\.(mock|stubGlobal|useFakeTimers)\(|import \* as \w+ from '\..*vi\.spyOn|virtual-time\.ts'/s;

/**
 * Vitest's projects. `npm run test:system` runs `system`, and `npm test` all others. `unit` and `unit-app` files share
 * their workers and loaded modules. Each other file gets a fresh worker.
 */
type Project = 'unit' | 'unit-app' | 'unit-isolated' | 'simulation' | 'main-job' | 'system';

function projectOf(file: string): Project {
  if (file.startsWith('test/main-job/')) return 'main-job';
  if (SIMULATED_SAMPLES.test(file)) return 'simulation';
  if (file.startsWith('test/') && !WITHIN_ONE_PROCESS.test(file)) return 'system';
  const text = readFileSync(join(root, file), 'utf8');
  if (STARTS_PROCESSES.test(text)) return 'system';
  if (REPLACES_MODULES_OR_GLOBALS.test(text)) return 'unit-isolated';
  return file.startsWith('app/') ? 'unit-app' : 'unit';
}

/** These compute only. All others may need Linux: its shell, /proc, unix sockets, or nodes. */
const PORTABLE =
  '{app,electron/contract,electron/engine/{monitoring/status,drills/checker,*/*/pure},cluster-node/{paxos,machine,basics}}';
const testsIn = (folders: string) =>
  globSync(`${folders}/**/*.test.{ts,tsx}`, { cwd: root }).map((file) => file.replaceAll(sep, '/'));
const all = testsIn('{app,electron,cluster-node,test}');
const runnable = new Set(process.platform === 'linux' ? all : testsIn(PORTABLE));

export const testFiles = Object.groupBy(runnable, projectOf);
/** The system tests by their folder in test/. Those beside the source are the groups `cluster-node` and `electron`. */
export const systemGroups = Map.groupBy(testFiles.system?.toSorted() ?? [], (file) =>
  file.replace(/^test\//, '').replace(/\/.*/, ''),
);
export const filesThatNeedLinux = all.filter((file) => !runnable.has(file));
