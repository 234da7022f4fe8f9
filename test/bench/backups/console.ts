/** A console on the command line, with its own state folder and lab. */
import assert from 'node:assert/strict';
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { labRootFor } from '../../../electron/engine/hosts/lab/lab-place.ts';
import { readLabState } from '../../../electron/engine/hosts/lab/lab-state.ts';
import { root } from '../../fixtures/cli/synod.ts';
import { Synod } from '../../fixtures/released/synod.ts';

/** Each command is a process of its own, so no console runs between them. `close` removes its hosts and its state. */
export function consoleIn(folder: string) {
  mkdirSync(folder);
  const synod = new Synod(join(root, 'dist/cli/synod.js'), folder);
  const state = join(folder, 'state');
  const run = async (line: string, { stdin = '', exitCode = 0, isQuiet = false } = {}) => {
    const output = await synod.start(line.split(' '), stdin).ended;
    const lastSaid = output.stderr.split('\n').slice(-4).join('\n');
    process.stdout.write(`$ synod ${line}\n${isQuiet ? '' : output.stdout + lastSaid}`);
    assert.equal(output.exitCode, exitCode, output.stderr);
    return exitCode === 0 ? output.stdout : output.stderr;
  };
  const close = async () => {
    if ((await readLabState(labRootFor(state))) !== null) await run('lab down --yes');
    rmSync(state, { recursive: true, force: true });
  };
  return { state, run, close };
}
