/** Which results count for a tree. */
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
])('a pass no longer counts after %s', ([, change]) => {
  open().add(PASS);
  change();
  expect(open().pending(['a'])).toEqual(['a']);
});

it('a pass counts after the files are added to git, and after an ignored file changes', () => {
  write('tracked', 'two');
  open().add(PASS);
  git('add', '.');
  write('built', '');
  expect(open().pending(['a', 'b'])).toEqual(['b']);
});

it('a pass does not count under other settings of the tests', () => {
  open().add(PASS);
  expect(open({ SYNOD_CRASH_SECONDS: '600' }).pending(['a'])).toEqual(['a']);
});

it('a pass is not stored if the tree has changed during the run', () => {
  const results = open();
  write('tracked', 'two');
  results.add(PASS);
  expect(results.isIncomplete).toBe(true);
  expect(open().pending(['a'])).toEqual(['a']);
  write('tracked', 'one');
  expect(open().pending(['a'])).toEqual(['a']);
});

it('a failure is stored even if the tree has changed during the run', () => {
  const results = open();
  write('left by the test', '');
  results.add(FAILURE);
  rmSync(join(tree, 'left by the test'));
  expect(open().summarize(['a']).failures).toMatchObject([FAILURE]);
});

it('a failure counts for another run that has already begun', () => {
  const results = open();
  open().add(FAILURE);
  results.add(PASS);
  expect(results.summarize(['a']).failures).toMatchObject([FAILURE]);
});

it('nothing is stored without a repository', () => {
  rmSync(join(tree, '.git'), { recursive: true });
  open().add(PASS);
  expect(open().pending(['a'])).toEqual(['a']);
});

it('half a line, as after a power cut, loses no other result', () => {
  open().add(PASS);
  appendFileSync(open().path, '\n{"name":"b","outc');
  open().add({ ...PASS, name: 'c' });
  expect(open().pending(['a', 'b', 'c'])).toEqual(['b']);
});

it('forgetting the passes keeps the failures', () => {
  open().add(FAILURE, PASS);
  open().forgetPasses(['a']);
  expect(open().pending(['a'])).toEqual(['a']);
  expect(open().summarize(['a']).failures).toMatchObject([{ detail: 'why' }]);
});
