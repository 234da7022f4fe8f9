/** Which stored test results are still valid for a working tree. */
import { execFileSync } from 'node:child_process';
import { appendFileSync, chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { TreeResults } from '../../run/results/tree-results.ts';

const PASS = { name: 'a', outcome: 'passed', detail: '' } as const;
const FAILURE = { name: 'a', outcome: 'failed', detail: 'why' } as const;
let tree: string;
const git = (...words: string[]) => execFileSync('git', words, { cwd: tree });
const write = (file: string, content: string) => writeFileSync(join(tree, file), content);
const open = (env = {}) => new TreeResults(tree, env);

beforeEach(() => {
  tree = mkdtempSync(join(tmpdir(), 'tree-'));
  git('init', '--quiet');
  write('.gitignore', 'node_modules\nbuilt');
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
])('a stored test pass no longer counts after %s', ([, change]) => {
  open().add(PASS);
  change();
  expect(open().pending(['a'])).toEqual(['a']);
});

it('a stored test pass still counts after git add, and after an ignored file changes', () => {
  write('tracked', 'two');
  open().add(PASS);
  git('add', '.');
  write('built', '');
  expect(open().pending(['a', 'b'])).toEqual(['b']);
});

it('a stored test pass does not count under other test settings', () => {
  open().add(PASS);
  expect(open({ SYNOD_CRASH_SECONDS: '600' }).pending(['a'])).toEqual(['a']);
});

it('a test pass is not stored if the tree has changed during the run', () => {
  const results = open();
  write('tracked', 'two');
  results.add(PASS);
  expect(results.isIncomplete).toBe(true);
  expect(open().pending(['a'])).toEqual(['a']);
  write('tracked', 'one');
  expect(open().pending(['a'])).toEqual(['a']);
});

it('a test failure is stored even if the tree has changed during the run', () => {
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

it('a torn line in the results file does not lose other results', () => {
  open().add(PASS);
  appendFileSync(open().path, '\n{"name":"b","outc');
  open().add({ ...PASS, name: 'c' });
  expect(open().pending(['a', 'b', 'c'])).toEqual(['b']);
});

it('forgetting the stored test passes keeps the failures', () => {
  open().add(FAILURE, PASS);
  open().forgetPasses(['a']);
  expect(open().pending(['a'])).toEqual(['a']);
  expect(open().summarize(['a']).failures).toMatchObject([{ detail: 'why' }]);
});
