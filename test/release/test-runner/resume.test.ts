/** `npm run test:system` and `npm run test:release` on sample tests, with the results of a small repository. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { beforeEach, describe, expect, it } from 'vitest';
import { root } from '../../fixtures/built.ts';
import { until } from '../../fixtures/until.ts';
import { TreeResults } from '../../run/results/tree-results.ts';
import { ALLOW_SKIPS } from '../../run/skips.ts';

const PASSES = 'test/run/samples/passes.sample.ts';
const TROUBLED = 'test/run/samples/troubled.sample.ts';
let tree: string;
let firstCommit: string;
const git = (...words: string[]) => execFileSync('git', words, { cwd: tree, encoding: 'utf8' });

beforeEach(() => {
  tree = mkdtempSync(join(tmpdir(), 'tree-'));
  git('init', '--quiet');
  firstCommit = commit('.gitignore', '.cache');
});

function commit(file: string, content: string): string {
  writeFileSync(join(tree, file), content);
  git('add', '.');
  git('-c', 'user.name=Test', '-c', 'user.email=test@example.org', 'commit', '--quiet', '--message=change');
  return git('rev-parse', '--short=9', 'HEAD').trim();
}

function start(words: string, env: NodeJS.ProcessEnv = {}) {
  const run = spawn(process.execPath, ['test/run/samples/resumable.ts', tree, ...words.split(' ')], {
    cwd: root,
    env: { ...process.env, [ALLOW_SKIPS]: undefined, ...env },
    detached: true,
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  const ended = Promise.all([text(run.stdout), once(run, 'exit')]);
  return { pid: Number(run.pid), ended: ended.then(([printed]) => ({ printed, exitCode: run.exitCode })) };
}

const run = (words: string, env?: NodeJS.ProcessEnv) => start(words, env).ended;

describe('a rerun of the system tests', () => {
  it.for([
    ['SIGKILL', 'its process group'],
    ['SIGINT', 'its process group'],
    ['SIGTERM', 'its own process'],
  ] as const)('resumes after %s to %s, without counting that as a failure', async ([signal, target]) => {
    const { pid, ended } = start('system', { TROUBLE: 'hangs' });
    await until('the first pass', () => new TreeResults(tree).pending([PASSES]).length === 0);
    process.kill(target === 'its own process' ? pid : -pid, signal);
    await ended;
    const { printed, exitCode } = await run('system');
    expect(printed).toContain('1 of 2 files have passed already');
    expect(printed).toContain('\n1 passed, 0 failed, 0 skipped\nFiles on this tree: 2 passed, 0 failed, 0 not run\n');
    expect(exitCode).toBe(0);
  });

  it.for([
    ['fails', "meets its trouble: expected 'fails' not to be 'fails'"],
    ['throws', 'unhandled error: database is not open'],
    ['dies', 'unhandled error: '],
  ])('still reports a file that %s in the first run, although it now passes', async ([trouble, detail]) => {
    expect((await run('system', { TROUBLE: trouble })).exitCode).toBe(1);
    const { printed, exitCode } = await run('system');
    expect(printed).toMatch(new RegExp(`FAIL ${TROUBLED}: ${detail}.*passed when it was run again`));
    expect(printed).toContain('Files on this tree: 1 passed, 1 failed, 0 not run');
    expect(exitCode).toBe(1);
  });

  it.for([
    ['fails', 'meets its trouble'],
    ['throws', 'unhandled error: database is not open'],
  ])('still reports a file that %s in a first run that was then interrupted', async ([trouble, detail]) => {
    const { pid, ended } = start('system', { TROUBLE: trouble, NEVER_ENDS: '1' });
    await until('the failure', () => new TreeResults(tree).summarize([TROUBLED]).failures.length > 0);
    process.kill(-pid, 'SIGINT');
    await ended;
    const { printed, exitCode } = await run('system');
    expect(printed).toMatch(new RegExp(`FAIL ${TROUBLED}: ${detail}.*passed when it was run again`));
    expect(exitCode).toBe(1);
  });

  it.for([
    ['a crash of vitest', 'kills vitest', 'sample.ts: vitest failed before this file had ended'],
    ['a failed clean-up', 'litters', 'FAIL clean-up: the tests may have left processes or files behind'],
  ])('still reports %s in the first run, although all tests now pass', async ([, trouble, line]) => {
    expect((await run('system', { TROUBLE: trouble })).exitCode).toBe(1);
    const { printed, exitCode } = await run('system');
    expect(printed).toContain(`${line} (passed when it was run again)`);
    expect(exitCode).toBe(1);
  });

  it('does not count a skipped test file as passed, even if skips were allowed', async () => {
    expect((await run('system', { TROUBLE: 'skips', [ALLOW_SKIPS]: '1' })).exitCode).toBe(0);
    const { printed, exitCode } = await run('system', { TROUBLE: 'skips' });
    expect(printed).toContain(`not run ${TROUBLED}: skipped: a program is missing`);
    expect(exitCode).toBe(1);
  });
});

describe('the test run before a release', () => {
  const lastLines = async (words: string, trouble?: string) => {
    const { printed, exitCode } = await run(words, { TROUBLE: trouble });
    return [...printed.trimEnd().split('\n').slice(-4), exitCode];
  };
  const notNeeded = 'model   not needed  nothing has changed';

  it('passes only when every stage has run', async () => {
    const incomplete = expect.stringMatching(/^Verdict: INCOMPLETE/);
    expect(await lastLines('release script', 'obstacle')).toEqual([
      'tests   not run     0 passed, 0 failed, 2 not run',
      'script  not run     spin is not installed',
      notNeeded,
      incomplete,
      1,
    ]);
    expect(await lastLines('release', 'skips')).toEqual([
      `tests   not run     1 passed, 0 failed, 1 not run (on ${firstCommit})`,
      `script  passed      one script (on ${firstCommit})`,
      notNeeded,
      incomplete,
      1,
    ]);
    // The script has passed, so it does not run again.
    expect(await lastLines('release', 'exits')).toEqual([
      `tests   passed      2 passed, 0 failed, 0 not run (on ${firstCommit})`,
      `script  passed      one script (on ${firstCommit})`,
      notNeeded,
      'Verdict: PASSED. This tree can be released.',
      0,
    ]);
  });

  it("repeats only the stages that a later commit can affect, and names each stage's commit", async () => {
    await run('release');
    const later = commit('README.md', 'new');
    // The script would fail if it ran again.
    expect(await lastLines('release', 'exits')).toEqual([
      `tests   passed      2 passed, 0 failed, 0 not run (on ${later})`,
      `script  passed      one script (on ${firstCommit})`,
      notNeeded,
      'Verdict: PASSED. This tree can be released.',
      0,
    ]);
    writeFileSync(join(tree, 'unknown'), '');
    expect(await lastLines('release script', 'exits')).toContain(
      `script  FAILED      node -e process.exit(1) (on ${later}+changes)`,
    );
  });

  it('fails if its clean-up fails, and so does its rerun', async () => {
    const failed = ['Verdict: FAILED. This tree cannot be released.', 1];
    expect((await lastLines('release', 'litters')).slice(-2)).toEqual(failed);
    expect((await lastLines('release')).slice(-2)).toEqual(failed);
  });

  it.for([
    ['system', 'fails', 'tests   FAILED      1 passed, 1 failed, 0 not run'],
    ['release script', 'exits', 'script  FAILED      node -e process.exit(1)'],
  ] as const)('fails for an earlier failure of "%s"', async ([words, trouble, line]) => {
    await run(words, { TROUBLE: trouble });
    const lines = await lastLines('release');
    expect(lines).toContain(`${line} (on ${firstCommit})`);
    expect(lines.slice(-2)).toEqual(['Verdict: FAILED. This tree cannot be released.', 1]);
  });
});
