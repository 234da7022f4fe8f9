/** A computer of an operator, with Synod installed from its packed package. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export interface Started {
  readonly child: ChildProcess;
  /** All that it has written so far. */
  readonly stdout: () => string;
  readonly stderr: () => string;
}

export interface Computer {
  /** Paths as the test sees them. */
  readonly home: string;
  readonly cacheDir: string;
  readonly separator: string;
  /** The path as Synod sees it. */
  readonly pathOf: (path: string) => string;
  start(words: readonly string[]): Started;
  close(): void;
}

/** Installs it as npm does on the system that `options` name. Returns the launcher. */
export function installPackage(packageFile: string, folder: string, options: readonly string[]): string {
  writeFileSync(join(folder, 'package.json'), '{}');
  execFileSync('npm', ['install', '--silent', ...options, packageFile], { cwd: folder, stdio: 'ignore' });
  return join(folder, 'node_modules/synod/electron/cli/launch.js');
}

/** A Node for Linux that claims to run on a Mac with Apple's processor. */
export function mac(packageFile: string): Computer {
  const home = mkdtempSync(join(tmpdir(), 'a mac '));
  const launcher = installPackage(packageFile, home, ['--os=darwin', '--cpu=arm64']);
  const claim = join(home, 'claim.cjs');
  writeFileSync(
    claim,
    "Object.defineProperties(process, { platform: { value: 'darwin' }, arch: { value: 'arm64' } });",
  );
  const { PATH, NODE_EXTRA_CA_CERTS, npm_config_registry } = process.env;
  const env = { PATH, NODE_EXTRA_CA_CERTS, npm_config_registry, HOME: home, NODE_OPTIONS: `--require "${claim}"` };
  return {
    home,
    cacheDir: join(home, 'Library/Caches/Synod'),
    separator: '/',
    pathOf: (path) => path,
    start(words) {
      const child = spawn(process.execPath, [launcher, ...words], { env, stdio: ['ignore', 'pipe', 'pipe'] });
      let [stdout, stderr] = ['', ''];
      child.stdout.on('data', (text) => (stdout += text));
      child.stderr.on('data', (text) => (stderr += text));
      return { child, stdout: () => stdout, stderr: () => stderr };
    },
    close: () => rmSync(home, { recursive: true, force: true, maxRetries: 5 }),
  };
}
