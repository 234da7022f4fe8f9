/**
 * The commands of the README, of the tutorial and of the concepts, copied from them, in an empty home as an ordinary user:
 * each ends with the exit code that is documented.
 */
import { execFile, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { HostView } from '../../../electron/contract/model/model.ts';
import { asOrdinaryUser, linkBuild, linkedInto, ownFolder } from '../../fixtures/desktop/ordinary-user.ts';
import { isBuilt, root } from '../../fixtures/cli/synod.ts';

const LAUNCHER = ['electron/build/sources.js', 'electron/cli/launch.js', 'electron/cli/starting/launcher-line.js'];
/** Hosts that the pages name: db1 to db4. */
const HOSTS = 4;

/** As the pages tell them, or the command's own help; the others end with 0. */
const EXIT_CODES: Readonly<Record<string, readonly number[]>> = {
  // 1: something fails, which may be this machine's disk.
  'host check': [0, 1],
  // 2: changes are pending.
  'cluster plan orders --hosts': [2],
  'cluster add-node': [2],
  'cluster adopt': [2],
};

function commandsOf(page: string): string[] {
  const blocks = [...readFileSync(join(root, page), 'utf8').matchAll(/```sh\n(.*?)```/gs)];
  const lines = blocks.flatMap(([, block]) => (block as string).split('\n'));
  return lines.filter((line) => line.startsWith('synod ')).map((line) => line.replace(/ +#.*/, ''));
}

describe.runIf(isBuilt)("the manual's commands", () => {
  const readme = commandsOf('README.md');
  // The tutorial creates and destroys its cluster with the README's commands. Its other commands run while that cluster serves.
  const tutorial = commandsOf('docs/start/tutorial.md').filter((command) => !readme.includes(command));
  let home: string;
  const environment = () => ({ PATH: `${home}/bin:${process.env['PATH']}`, HOME: home, TMPDIR: home, LANG: 'C.UTF-8' });

  function run(line: string, env: NodeJS.ProcessEnv = {}) {
    const [program, ...words] = [...asOrdinaryUser('sh'), '-c', line] as [string, ...string[]];
    return new Promise<{ code: number; stdout: string; said: string }>((resolve) => {
      execFile(
        program,
        words,
        { cwd: home, env: { ...environment(), ...env }, maxBuffer: 1e8 },
        (error, stdout, stderr) =>
          resolve({ code: error === null ? 0 : Number(error.code), stdout, said: `${line}\n${stdout}${stderr}` }),
      );
    });
  }
  async function succeeds(line: string, env: NodeJS.ProcessEnv = {}): Promise<string> {
    const { code, stdout, said } = await run(line, env);
    expect(code, said).toBe(0);
    return stdout;
  }

  /** The drill's limit follows the cluster's election timeout. A long one leaves room for a busy machine. */
  async function passDrill(line: string): Promise<void> {
    await succeeds('synod cluster configure orders --heartbeat 200 --election-timeout 4000');
    await succeeds('synod cluster apply orders --yes');
    expect(await succeeds(line)).toMatch(/\bPassed\b/);
  }

  beforeAll(async () => {
    home = ownFolder('sy-readme-');
    linkBuild(join(home, 'installed'), 'light');
    for (const part of LAUNCHER) linkedInto(join(home, 'installed'), join(root, part), part);
    mkdirSync(join(home, 'bin'));
    symlinkSync(join(home, 'installed/electron/cli/launch.js'), join(home, 'bin/synod'));
    writeFileSync(join(home, 'orders.passphrase'), 'a long one, for a test\n');
    await succeeds(`synod lab up --hosts ${HOSTS}`, { SYNOD_STATE: join(home, 'lab') });
  }, 120_000);
  afterAll(async () => {
    await succeeds('synod lab down --yes', { SYNOD_STATE: join(home, 'lab') });
    rmSync(home, { recursive: true });
  }, 120_000);

  async function follow(commands: readonly string[]): Promise<void> {
    const list = await succeeds('synod --json host list', { SYNOD_STATE: join(home, 'lab') });
    const { hosts } = JSON.parse(list) as { hosts: HostView[] };
    let planned = '';
    for (const command of commands) {
      const lines = command.startsWith('synod host add db1')
        ? hosts.map((host, at) => withHost(command, { host, name: `db${at + 1}`, lab: join(home, 'lab/lab') }))
        : [atHand(command, planned)];
      for (const line of lines) {
        expect(line).not.toMatch(/…|192\.0\.2/);
        if (line.startsWith('synod drill run')) {
          await passDrill(line);
          continue;
        }
        const { code, stdout, said } = await run(line);
        const known = Object.entries(EXIT_CODES).find(([words]) => line.startsWith(`synod ${words}`));
        expect(known?.[1] ?? [0], `${code}: ${said}`).toContain(code);
        planned = /--plan (\w+)/.exec(stdout)?.[1] ?? planned;
      }
    }
  }

  it('in the README and tutorial exit as documented, each with its own backend', async () => {
    await follow(
      readme.flatMap((command) => (command.startsWith('synod cluster status') ? [command, ...tutorial] : [command])),
    );
  }, 600_000);

  it('in the concept pages exit as documented while a console is open', async () => {
    const [program, ...words] = asOrdinaryUser('synod');
    const serving = spawn(program, [...words, 'serve'], {
      cwd: home,
      env: environment(),
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    const exited = once(serving, 'exit');
    onTestFinished(async () => {
      serving.kill();
      await exited;
    });
    await Promise.race([once(serving.stdout, 'data'), exited]);
    expect(serving.exitCode).toBeNull();
    await follow(
      ['concepts/changes', 'operating/console', 'concepts/cluster'].flatMap((page) => commandsOf(`docs/${page}.md`)),
    );
  }, 600_000);
});

/** The hosts of the lab give no root, so that a cluster in the system's folders becomes one in the login's; and nobody is at a terminal. */
function atHand(command: string, hash: string): string {
  return command
    .replace('4f1c…', hash)
    .replace('--place system --data-dir /srv/data', '')
    .replace('orders.keys', 'orders.keys --passphrase-stdin < orders.passphrase');
}

function withHost(command: string, { host, name, lab }: { host: HostView; name: string; lab: string }): string {
  const publicKey = readFileSync(join(lab, `keys/${host.name}.pub`), 'utf8').split(' ')[1] as string;
  const digest = createHash('sha256').update(Buffer.from(publicKey, 'base64')).digest('base64').replace(/=+$/, '');
  return command
    .replace('db1', name)
    .replace('192.0.2.11', `${host.address} --port ${host.port}`)
    .replace('--user ops', `--user ${host.user}`)
    .replace('~/.ssh/id_ed25519', join(lab, 'keys/client'))
    .replace('SHA256:…', `SHA256:${digest}`);
}

if (!isBuilt) it('skipped: needs a build (npm run build)', ({ skip }) => skip());
