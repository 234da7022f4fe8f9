/** A copy of this system with its own processes and network, in which packages can be installed. Needs root. */
import { type ChildProcess, execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

const NAMESPACES = ['--mount', '--net', '--pid'];
const ENVIRONMENT = { PATH: '/usr/sbin:/usr/bin:/sbin:/bin', LANG: 'C.UTF-8' };
const AS_USER = ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups', 'env', 'HOME=/tmp/home', 'DISPLAY=:1'];

export const canThrowAway = (): boolean => spawnSync('unshare', [...NAMESPACES, '--fork', 'true']).status === 0;

export class ThrowAwayRoot {
  readonly #folder: string;
  readonly #holder: ChildProcess;

  private constructor(folder: string, holder: ChildProcess) {
    this.#folder = folder;
    this.#holder = holder;
  }

  static async open(packages: string): Promise<ThrowAwayRoot> {
    const folder = mkdtempSync(join(tmpdir(), 'synod-root-'));
    const script = join(import.meta.dirname, 'throw-away-root.sh');
    const holder = spawn('unshare', [...NAMESPACES, '--kill-child', 'sh', script, folder, packages], {
      env: ENVIRONMENT,
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    await Promise.race([once(holder.stdout, 'data'), once(holder, 'exit')]);
    if (holder.exitCode !== null) throw new Error('the throw-away root could not be made');
    const root = new ThrowAwayRoot(folder, holder);
    await root.run('install -d -o 65534 -m 700 /tmp/home');
    return root;
  }

  /** Returns what the script prints, and rejects if it fails. */
  async run(script: string, before: readonly string[] = []): Promise<string> {
    const { pid } = this.#holder;
    const first = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim();
    const words = ['--target', first, ...NAMESPACES, ...before, 'bash', '-euc', script];
    return (await promisify(execFile)('nsenter', words, { env: ENVIRONMENT })).stdout.trim();
  }

  asUser(script: string): Promise<string> {
    return this.run(script, AS_USER);
  }

  async close(): Promise<void> {
    this.#holder.stdin?.end();
    if (this.#holder.exitCode === null) await once(this.#holder, 'exit');
    rmdirSync(this.#folder);
  }
}
