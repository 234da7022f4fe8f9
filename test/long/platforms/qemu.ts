/**
 * A lab in which one host is arm64: its `uname` says so, and the kernel runs arm64 programs under qemu. That rule holds
 * only in the lab's own user namespace, which needs Linux 6.7. Debian 12's packages are unpacked and not installed,
 * because they would set the rule for the whole machine.
 */
import { execFileSync } from 'node:child_process';
import { globSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const PACKAGES = ['qemu-user-static', 'libc6-arm64-cross', 'libgcc-s1-arm64-cross', 'libstdc++6-arm64-cross'];
const FILES = ['--wildcards', './usr/*aarch64-*'];

/** elf(5): `e_machine` is 183, and `e_version` is 1. */
const IS_ARM64 = String.raw`M:18:\xb7\x00\x01\x00\x00\x00:`;

/** qemu makes up a process's own /proc/PID/stat, whose start time Synod compares. That of its first thread is true. */
const TRUE_START_TIME = `
  const fs = require('node:fs'), read = fs.readFileSync, own = '/proc/' + process.pid;
  fs.readFileSync = (path, ...rest) => read(path === own + '/stat' ? own + '/task/' + process.pid + '/stat' : path, ...rest);`;

/** Returns the program that runs the lab's server in place of Node. */
export function nodeWithArm64Host(folder: string, host: string): string {
  for (const name of ['bin', 'rules']) mkdirSync(join(folder, name), { recursive: true });
  const run = (program: string, ...words: string[]) => execFileSync(program, words, { cwd: folder, stdio: 'pipe' });
  run('apt-get', 'download', ...PACKAGES);
  for (const file of globSync('*.deb', { cwd: folder }))
    run('sh', '-c', 'dpkg-deb --fsys-tarfile "$0" | tar -x "$@"', file, ...FILES);

  const script = (name: string, ...lines: string[]) => {
    writeFileSync(join(folder, name), ['#!/bin/sh -e', ...lines, ''].join('\n'), { mode: 0o755 });
    return join(folder, name);
  };
  script(
    'bin/uname',
    `[ "$SYNOD_LAB_HOST" = ${host} ] || exec /bin/uname "$@"`,
    '/bin/uname "$@" | sed s/x86_64/aarch64/',
  );
  writeFileSync(join(folder, 'start-time.cjs'), TRUE_START_TIME);
  const emulate = script(
    'emulate',
    `export NODE_OPTIONS='--require ${folder}/start-time.cjs'`,
    // The default processor has pointer authentication, which is slow to emulate.
    `exec ${folder}/usr/bin/qemu-aarch64-static -cpu neoverse-n1 -L ${folder}/usr/aarch64-linux-gnu "$@"`,
  );
  return script(
    'node',
    `exec unshare --user --map-root-user --mount sh -ec '`,
    `  mount -t binfmt_misc rules ${folder}/rules`,
    `  printf %s ":arm64:${IS_ARM64}:${emulate}:" > ${folder}/rules/register`,
    `  PATH=${folder}/bin:$PATH exec "$0" "$@"' '${process.execPath}' "$@"`,
  );
}
