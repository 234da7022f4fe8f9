/**
 * A new runtime may drop a V8 flag. Node.js refuses to start with an unknown flag, but one that is set at run time is
 * only reported on stderr, and the tuning is lost.
 */
import { execFileSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeJsRuntimeResources } from '../../../electron/cli/starting/resources.ts';
import { dist, root } from '../../fixtures/built.ts';

/** npm installs the hosts' runtime only on Linux. */
const runtime = nodeJsRuntimeResources(dist).runtimes[process.arch] ?? process.execPath;
const listedBy = (option: string) =>
  new Set(execFileSync(runtime, [option], { encoding: 'utf8' }).match(/(?<=^ {2})--[\w-]+/gm));
const [v8Flags, nodeOptions] = [listedBy('--v8-options'), listedBy('--help')];
const isV8Flag = (flag: string) => v8Flags.has(flag) || v8Flags.has(flag.replace(/^--no-/, '--'));

const LAUNCHER = 'electron/cli/launch.js';
/** The options of npm and of Synod itself in the files that set flags. */
const OTHER_OPTIONS =
  /^--(location|no-global|include|ignore-scripts|no-audit|no-fund|loglevel|run|prepare-only|version|state|port|listen|role|browser)$/;

const sources = globSync('{cluster-node,electron}/**/*.{ts,js,cjs,sh}', { cwd: root })
  .filter((path) => !path.endsWith('.test.ts'))
  .map((path) => {
    const code = readFileSync(join(root, path), 'utf8').replace(/^\s*(\/\/|\/?\*).*/gm, '');
    const setsFlags = path === LAUNCHER || /setFlagsFromString|execArgv|NODE_OPTIONS|js-flags/.test(code);
    return { path, setsFlags, flags: [...(code.match(/(?<=['"`= ])--[a-z][\w-]*/g) ?? [])] };
  });

test('the Node.js runtime knows every V8 flag that Synod sets', () => {
  const flags = sources.flatMap(({ setsFlags, flags: own }) => (setsFlags ? own : []));
  expect(flags).toEqual(expect.arrayContaining(['--max-semi-space-size', '--heap-growing-percent']));
  expect(flags.filter((flag) => !isV8Flag(flag) && !nodeOptions.has(flag) && !OTHER_OPTIONS.test(flag))).toEqual([]);
});

test('V8 flags are set only in the source files whose flags are checked against the Node.js runtime', () => {
  // A single word, such as --log, is more likely an option of another program.
  const unseen = sources.flatMap(({ path, setsFlags, flags }) =>
    setsFlags ? [] : flags.filter((flag) => /\w-\w/.test(flag) && isV8Flag(flag)).map((flag) => `${path} ${flag}`),
  );
  expect(unseen).toEqual([]);
});
