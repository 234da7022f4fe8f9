/** Sorts the test files by what they need. A file's folder and text decide, so a new test needs no entry anywhere. */
import { globSync, readFileSync } from 'node:fs';
import { join, sep } from 'node:path';

const root = join(import.meta.dirname, '..');

/** Tests in test/ that run within one process. */
const WITHIN_ONE_PROCESS =
  /^test\/(costs\/|docs\/|scenarios\/|simulation\/fleet\/(?!stories\/|host\/)|simulation\/previews\/|etcd\/model|released\/(recordings|notes)|bench\/clients\/results|bench\/node\/(figures|http2-frames))/;
const STARTS_PROCESSES = /from 'node:child_process'/;
const REPLACES_MODULES_OR_GLOBALS =
  /vi\.(mock|stubGlobal|useFakeTimers)\(|import \* as \w+ from '\..*vi\.spyOn|virtual-time\.ts'/s;

/** `unit` and `unit-app` files share their workers and loaded modules. Each file of the other groups gets a fresh worker. */
type Group = 'unit' | 'unit-app' | 'unit-isolated' | 'processes';

function groupOf(file: string): Group {
  if (file.startsWith('test/') && !WITHIN_ONE_PROCESS.test(file)) return 'processes';
  const text = readFileSync(join(root, file), 'utf8');
  if (STARTS_PROCESSES.test(text)) return 'processes';
  if (REPLACES_MODULES_OR_GLOBALS.test(text)) return 'unit-isolated';
  return file.startsWith('app/') ? 'unit-app' : 'unit';
}

/** These compute only. All others may need Linux: its shell, /proc, unix sockets, or nodes. */
const PORTABLE = '{app,electron/contract,electron/engine/{status,checker,*/pure},cluster-node/{paxos,machine,basics}}';
const testsIn = (folders: string) =>
  globSync(`${folders}/**/*.test.{ts,tsx}`, { cwd: root }).map((file) => file.replaceAll(sep, '/'));
const all = testsIn('{app,electron,cluster-node,test}');
const runnable = new Set(process.platform === 'linux' ? all : testsIn(PORTABLE));

export const testFiles = Object.groupBy(runnable, groupOf);
export const filesThatNeedLinux = all.filter((file) => !runnable.has(file));
