/** Which stored test results are still valid for a working tree. */
import { execFileSync } from 'node:child_process';
import { appendFileSync, chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { TreeResults } from '../../run/results/tree-results.ts';

const PASS = { name: 'a', outcome: 'passed', detail: '' } as const;
const FAILURE = { name: 'a', outcome: 'failed', detail: 'why' } as const;
let tree: string;
const git = (...words: string[]) => execFileSync('git', words, { cwd: tree });
const open = (env = {}) => new TreeResults(tree, env);

function write(file: string, content: string): void {
  mkdirSync(dirname(join(tree, file)), { recursive: true });
  writeFileSync(join(tree, file), content);
}

beforeEach(() => {
  tree = mkdtempSync(join(tmpdir(), 'tree-'));
  git('init', '--quiet');
  write('.gitignore', '.cache\nnode_modules\nbuilt');
  write('tracked', 'one');
  git('add', '.');
  write('untracked', 'one');
});

it.for<[string, () => void]>([
  ['a tracked file changes', () => write('tracked', 'two')],
  ['an untracked file changes', () => write('untracked', 'two')],
  ['a file is added', () => write('new', '')],
  ['a file is deleted', () => rmSync(join(tree, 'tracked'))],
  ['a file becomes executable', () => chmodSync(join(tree, 'tracked'), 0o755)],
])('a cached test pass no longer counts after %s', ([, change]) => {
  open().add(PASS);
  change();
  expect(open().pending(['a'])).toEqual(['a']);
});

it('a cached test pass still counts after git add, and after an ignored file changes', () => {
  write('tracked', 'two');
  open().add(PASS);
  git('add', '.');
  write('built', '');
  expect(open().pending(['a', 'b'])).toEqual(['b']);
});

it('a cached test pass does not count under other test settings', () => {
  open().add(PASS);
  expect(open({ SYNOD_CRASH_SECONDS: '600' }).pending(['a'])).toEqual(['a']);
});

it('a test pass is not cached if the working tree has changed during the run', () => {
  const results = open();
  write('tracked', 'two');
  results.add(PASS);
  expect(results.isIncomplete).toBe(true);
  expect(open().pending(['a'])).toEqual(['a']);
  write('tracked', 'one');
  expect(open().pending(['a'])).toEqual(['a']);
});

it('a test failure is stored even if the working tree has changed during the run', () => {
  const results = open();
  write('left by the test', '');
  results.add(FAILURE);
  rmSync(join(tree, 'left by the test'));
  expect(open().summarize(['a']).failures).toMatchObject([FAILURE]);
});

it('a test failure also counts for a concurrent run that began before it', () => {
  const results = open();
  open().add(FAILURE);
  results.add(PASS);
  expect(results.summarize(['a']).failures).toMatchObject([FAILURE]);
});

it('no test result is stored outside a git repository', () => {
  rmSync(join(tree, '.git'), { recursive: true });
  open().add(PASS);
  expect(open().pending(['a'])).toEqual(['a']);
});

it('a half-written line in the cache of test results does not lose other results', () => {
  open().add(PASS);
  appendFileSync(open().path, '\n{"name":"b","outc');
  open().add({ ...PASS, name: 'c' });
  expect(open().pending(['a', 'b', 'c'])).toEqual(['b']);
});

it('clearing the cached test passes keeps the recorded failures', () => {
  open().add(FAILURE, PASS);
  open().forgetPasses(['a']);
  expect(open().pending(['a'])).toEqual(['a']);
  expect(open().summarize(['a']).failures).toMatchObject([{ detail: 'why' }]);
});

it('a cached test pass still counts after node_modules is removed', () => {
  open().add(PASS);
  rmSync(join(tree, 'node_modules'), { recursive: true, force: true });
  expect(open().pending(['a'])).toEqual([]);
});

describe('with cached test results, after a change', () => {
  const [NODE, ENGINE, CONSOLE, MANUAL, CORE] = [
    'test/system/node/a.test.ts',
    'test/system/engine/a.test.ts',
    'test/system/console/a.test.ts',
    'test/release/clients/a.test.ts',
    'test/system/node/core/a.test.ts',
  ];
  const CI = ['checks', 'app/a.test.ts', CORE];
  const OTHERS = [NODE, ENGINE, CONSOLE, MANUAL, 'seeds', 'seeds fleet', 'model', 'comparison'];
  const FILES = {
    [NODE]: "import { a } from '../../fixtures/a.ts';\n// See docs/operating/team.md.\nput('app/');",
    [ENGINE]: "import { dist } from '../../fixtures/built.ts';\ntestProgram('killed-engine');",
    [CONSOLE]: '',
    [MANUAL]: "read(join(root, 'docs/operating/team.md'), `../../../docs/start/${name}.md`);",
    [CORE]: '',
    'test/fixtures/a.ts': "import type { B } from '../../electron/engine/a.ts';\nawait import('./b.ts');",
    'test/fixtures/b.ts': "import '../../electron/engine/certificates.ts';",
    'test/simulation/main.ts': "import './fleet/a.ts';\nimport '../../cluster-node/paxos/a.ts';",
    'test/simulation/fleet/a.ts': "import '../../../electron/engine/a.ts';",
    'electron/engine/a.ts': '',
  };

  beforeEach(() => {
    for (const [file, content] of Object.entries(FILES)) write(file, content);
  });

  const change = (file: string) => write(file, `${FILES[file] ?? ''}\nchanged`);

  it.for<[string, string[]]>([
    [NODE, [NODE]],
    ['test/fixtures/b.ts', [NODE]],
    ['test/fixtures/engine/killed-engine.ts', [ENGINE]],
    ['test/system/console/pictures/a.png', [CONSOLE]],
    ['CHANGELOG.md', []],
    ['docs/operating/team.md', [MANUAL]],
    ['docs/start/upgrading.md', [MANUAL]],
    ['docs/runbooks/console-lost.md', [CONSOLE]],
    ['app/a.tsx', [CONSOLE]],
    ['electron/engine/a.test.ts', []],
    ['electron/engine/a.ts', [ENGINE, CONSOLE, 'seeds fleet', 'comparison']],
    ['electron/engine/certificates.ts', [NODE, ENGINE, CONSOLE, 'comparison']],
    ['cluster-node/server/a.ts', [NODE, ENGINE, CONSOLE, MANUAL, 'comparison']],
    ['cluster-node/paxos/a.ts', OTHERS],
    ['test/run/acquire-core.ts', OTHERS],
    ['package-lock.json', OTHERS],
    ['unknown/file', OTHERS],
  ])('of %s, CI and %j run again', ([file, affected]) => {
    open().add(...[...CI, ...OTHERS].map((name) => ({ ...PASS, name })));
    change(file);
    expect(open().pending([...CI, ...OTHERS])).toEqual([...CI, ...affected]);
  });

  it('of any page, a test that computes the whole name of a page runs again', () => {
    write(MANUAL, 'read(`docs/${page}.md`);');
    open().add({ ...PASS, name: MANUAL }, { ...PASS, name: NODE });
    change('docs/concepts/changes.md');
    expect(open().pending([MANUAL, NODE])).toEqual([MANUAL]);
  });

  it('that deletes a module, the tests that import it run again', () => {
    open().add({ ...PASS, name: NODE }, { ...PASS, name: ENGINE });
    rmSync(join(tree, 'test/fixtures/b.ts'));
    expect(open().pending([NODE, ENGINE])).toEqual([NODE]);
  });

  it.for([NODE, CORE])('a failure of %s counts until a file changes that can affect it', (name) => {
    open().add({ ...FAILURE, name });
    change('app/a.tsx');
    open().add({ ...PASS, name });
    expect(open().summarize([name]).failures).toMatchObject([{ hasPassedSince: true }]);
    change('cluster-node/server/a.ts');
    expect(open().summarize([name])).toMatchObject({ failures: [], passed: [] });
  });
});
