/** Synod installed as a person does it: by npm, from a file, into a home that is empty but for npm's own cache. */
import { execFile, execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { asOrdinaryUser, ownFolder } from '../../fixtures/desktop/ordinary-user.ts';
import { root } from '../../fixtures/cli/synod.ts';

const run = promisify(execFile);

export interface Installation {
  readonly home: string;
  readonly env: NodeJS.ProcessEnv;
  /** Runs npm in the new home, at a low priority because other tests run meanwhile; returns what it printed on stdout. */
  npm(args: readonly string[], cwd?: string): Promise<string>;
  /** Runs a line in a shell as an ordinary user, in a folder of his, with no network but loopback where that can be had. */
  shell(line: string): Promise<{ code: number; stdout: string; stderr: string }>;
  remove(): void;
}

/** Empty: a process can be cut off from the network. */
export const noNamespaces = (() => {
  try {
    execFileSync('unshare', ['-n', 'ip', 'link', 'set', 'lo', 'up'], { stdio: 'ignore' });
    return '';
  } catch {
    return 'needs root and iproute2 to cut a command off from the network';
  }
})();

const ONLY_LOOPBACK = ['unshare', '-n', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh'];

/** npm has no setting for it. At its level 9, packing a git clone with the runtime takes half a minute. */
const QUICK_GZIP = `const zlib = require('node:zlib'), { Gzip } = zlib;
  Object.defineProperty(zlib, 'Gzip', { value: function (options) { return new Gzip({ ...options, level: 0 }); } });`;

export function emptyHome(): Installation {
  const home = ownFolder('synod-home-');
  const prefix = join(home, 'npm');
  mkdirSync(prefix);
  chmodSync(prefix, 0o755);
  const cache = execFileSync('npm', ['config', 'get', 'cache'], { cwd: root, encoding: 'utf8' }).trim();
  // What `npm test` hands on belongs to the checkout.
  const inherited = Object.entries(process.env).filter(
    ([name]) => !/^(npm_|SYNOD_|XDG_|NODE_(COMPILE|OPTIONS|ENV|PATH))/i.test(name),
  );
  const env = { ...Object.fromEntries(inherited), HOME: home, PATH: `${prefix}/bin:${process.env['PATH']}` };
  writeFileSync(join(home, 'quick-gzip.cjs'), QUICK_GZIP);
  const forNpm = {
    ...env,
    NODE_OPTIONS: `--require "${join(home, 'quick-gzip.cjs')}"`,
    npm_config_cache: cache,
    npm_config_prefix: prefix,
    npm_config_prefer_offline: 'true',
    npm_config_audit: 'false',
  };
  return {
    home,
    env,
    npm: async (args, cwd = home) =>
      (await run('nice', ['-n', '10', 'npm', ...args], { cwd, env: forNpm, maxBuffer: 1e8 })).stdout.trim(),
    shell: async (line) => {
      const words = [...(noNamespaces === '' ? ONLY_LOOPBACK : []), ...asOrdinaryUser('sh'), '-c', line];
      try {
        return { code: 0, ...(await run(words[0] as string, words.slice(1), { cwd: home, env, maxBuffer: 1e8 })) };
      } catch (error) {
        const { code, stdout, stderr } = error as { code: unknown; stdout: string; stderr: string };
        if (typeof code !== 'number') throw error;
        return { code, stdout, stderr };
      }
    },
    remove: () => rmSync(home, { recursive: true, force: true }),
  };
}
