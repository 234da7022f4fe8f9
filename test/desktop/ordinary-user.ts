/**
 * Programs that refuse root, such as Electron with its sandbox, are started as an ordinary user: whoever runs the tests, or
 * `nobody` where that is root. What that user must read may lie in folders that are root's own, so it is linked elsewhere.
 */
import { execFileSync } from 'node:child_process';
import { chmodSync, chownSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { dist, root, warmStart } from '../fixtures/built.ts';
import { lightDist, writeSmallRuntime } from '../fixtures/light.ts';

const isRoot = process.getuid?.() === 0;
/** Debian's `nobody`, whose group is `nogroup`. */
const NOBODY = 65534;

/** A folder that only the ordinary user and root can look into. */
export function ownFolder(name: string): string {
  const folder = mkdtempSync(join(tmpdir(), name));
  if (isRoot) chownSync(folder, NOBODY, NOBODY);
  return folder;
}

/** The command line that runs `program` as the ordinary user. */
export function asOrdinaryUser(program: string): readonly [string, ...string[]] {
  if (!isRoot) return [program];
  return ['setpriv', `--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups', program];
}

/** A script that does the same, for callers that take one program only. */
export function startScript(folder: string, program: string): string {
  const path = join(folder, `start-${basename(program)}`);
  const words = asOrdinaryUser(program).map((word) => `'${word}'`);
  writeFileSync(path, `#!/bin/sh\nexec ${words.join(' ')} "$@"\n`);
  chmodSync(path, 0o755);
  return path;
}

/** `path` below `folder`, by hard links where the file system allows them; `name`: its place there. */
export function linkedInto(folder: string, path: string, name = basename(path)): string {
  const to = join(folder, name);
  mkdirSync(dirname(to), { recursive: true });
  try {
    execFileSync('cp', ['-al', path, to], { stdio: 'ignore' });
  } catch {
    execFileSync('rm', ['-rf', to]);
    execFileSync('cp', ['-a', path, to]);
  }
  return to;
}

/** Puts the build into `folder`, where the ordinary user can run it. `light`: that of light.ts. */
export function linkBuild(folder: string, build: 'light' | 'shipped'): void {
  const runtime = `node_modules/node-linux-${process.arch}`;
  for (const part of ['package.json', runtime]) linkedInto(folder, join(root, part), part);
  linkedInto(folder, build === 'light' ? lightDist : dist, 'dist');
  if (build === 'shipped') return;
  // The launcher keeps compiled code there, too.
  const code = join(folder, 'node_modules/.cache');
  const script = join(folder, 'dist/runtime/bin/node');
  // It is a hard link.
  rmSync(script);
  writeSmallRuntime(script, { node: join(folder, runtime, 'bin/node'), preload: linkedInto(folder, warmStart), code });
  if (isRoot) chownSync(code, NOBODY, NOBODY);
}
