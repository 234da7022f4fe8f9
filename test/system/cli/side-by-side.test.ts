/** Commands that share the first one's engine, started through the launcher as by a shell or a job runner. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { HostView } from '../../../electron/contract/model/model.ts';
import { until } from '../../fixtures/until.ts';
import { startAskingHost } from './asking-host.ts';
import { noTerminals, synodAtTerminal } from './at-terminal.ts';
import { commandsIn, root } from '../../fixtures/cli/synod.ts';

const DRILL = 'name: long\nabout: Holds a fault.\nsteps:\n  - pause: leader\n    for: 5 min\n  - wait: 4 min\n';
const lacking = noTerminals || (existsSync('/usr/bin/ssh-agent') ? '' : 'needs ssh-agent');

it.for(lacking === '' ? [] : [lacking])('skipped: %s', (_reason, { skip }) => skip());

describe.runIf(lacking === '')('the background process shared by concurrent CLI commands', { timeout: 120_000 }, () => {
  let folder: string;
  let commands: ReturnType<typeof commandsIn>;
  const state = (name: string) => join(folder, 'state', name);
  const environment = () => ({ HOME: folder, SYNOD_STATE: state(''), SSH_AUTH_SOCK: '', DBUS_SESSION_BUS_ADDRESS: '' });
  const enginePid = () => (JSON.parse(readFileSync(state('engine.json'), 'utf8')) as { pid: number }).pid;
  const running = new Set<() => Promise<unknown>>();

  async function succeeds(...words: string[]): Promise<Record<string, unknown>> {
    const { code, said, result } = await commands.run(...words);
    expect(code, said).toBe(0);
    return result;
  }

  /** In its own process group, without a terminal. It has ended when its pipes are closed, too. */
  function job(words: readonly string[], more: NodeJS.ProcessEnv = {}) {
    const child = spawn(process.execPath, [join(root, 'electron/cli/launch.js'), '--json', ...words], {
      env: { ...process.env, ...environment(), ...more },
      detached: true,
    });
    const written = { stdout: '', stderr: '' };
    for (const name of ['stdout', 'stderr'] as const) child[name].on('data', (chunk) => (written[name] += chunk));
    const ended = once(child, 'close').then(() => {
      running.delete(kill);
      return child.exitCode ?? child.signalCode;
    });
    const signal = (name: NodeJS.Signals) => {
      process.kill(-Number(child.pid), name);
      return ended;
    };
    const kill = () => signal('SIGKILL');
    running.add(kill);
    const says = (text: string) => until(text, () => (written.stdout + written.stderr).includes(text));
    return { written, ended, signal, says };
  }

  async function watcher() {
    const watching = job(['status', '--watch']);
    await watching.says('"ok":true');
    return watching;
  }

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'sy-side-'));
    commands = commandsIn(folder);
    await succeeds('lab', 'up', '--hosts', '1');
    await succeeds('cluster', 'create', 'c', '--hosts', 'host-1');
    writeFileSync(join(folder, 'long.yaml'), DRILL);
  }, 120_000);
  afterEach(async () => {
    await Promise.allSettled([...running].map(async (kill) => kill()));
    await until(
      'no engine is left',
      () => !existsSync(`/proc/${enginePid()}/fd/0`) || !existsSync(state('engine.sock')),
    );
  }, 60_000);
  afterAll(async () => {
    await commands.run('lab', 'down', '--confirm', 'lab');
    commands.close();
    rmSync(folder, { recursive: true });
  }, 60_000);

  it("keeps running when the first command is killed, and lifts a running drill's faults at SIGTERM", async () => {
    const first = await watcher();
    const pid = enginePid();
    const drill = job(['drill', 'run', join(folder, 'long.yaml'), '--yes']);
    await until('the fault', () => /pause.*succeeded/.test(drill.written.stderr));
    expect(await first.signal('SIGKILL')).toBe('SIGKILL');
    expect((await commands.run('cluster', 'restart', 'c')).result).toMatchObject({ error: { kind: 'busy' } });
    expect(await drill.signal('SIGTERM'), drill.written.stderr).toBe(143);
    expect(JSON.parse(drill.written.stdout)).toMatchObject({ report: { verdict: 'aborted' } });
    expect(enginePid()).toBe(pid);
    await until('the engine has exited', () => !existsSync(`/proc/${pid}/fd/0`));
    const { faults } = await succeeds('fault', 'list');
    expect(faults).not.toContainEqual(expect.objectContaining({ state: 'active' }));
  });

  it('serves a web console that starts later, which takes over if the background process is killed', async () => {
    const first = await watcher();
    const pid = enginePid();
    const serving = job(['serve']);
    await serving.says('"url"');
    expect(await first.signal('SIGINT')).toBe(0);
    await succeeds('cluster', 'backup', 'c', '--to', join(folder, 'night'));
    expect(enginePid()).toBe(pid);
    process.kill(pid, 'SIGKILL');
    await until("the console's own engine", () => enginePid() !== pid);
    expect(await serving.signal('SIGINT')).toBe(0);
  });

  it("logs in with each command's own SSH agent and terminal", async () => {
    const { hosts } = (await succeeds('host', 'list')) as { hosts: HostView[] };
    const key = hosts[0]?.auth.kind === 'key' ? hosts[0].auth.path : '';
    const plain = readFileSync(key);
    onTestFinished(() => writeFileSync(key, plain));
    const SSH_AUTH_SOCK = join(folder, 'agent');
    const agent = spawn('ssh-agent', ['-D', '-a', SSH_AUTH_SOCK], { stdio: 'ignore' });
    const host = await startAskingHost(join(folder, 'host'), (login) =>
      login.method === 'publickey' ? login.accept() : login.reject(['publickey']),
    );
    onTestFinished(() => {
      agent.kill();
      host.close();
    });
    await until('the agent has the key', () =>
      execFileSync('ssh-add', ['-q', key], { env: { ...process.env, SSH_AUTH_SOCK }, stdio: 'pipe' }),
    );
    execFileSync('ssh-keygen', ['-q', '-p', '-a', '1', '-P', '', '-N', 'open sesame', '-f', key]);
    const cron = await watcher();
    expect(cron.written.stderr).toContain('passphrase');

    const place = ['--address', '127.0.0.1', '--port', String(host.port), '--user', 'ops'];
    const adding = job(['host', 'add', 'db1', ...place, '--fingerprint', host.fingerprint], { SSH_AUTH_SOCK });
    expect(await adding.ended, adding.written.stderr).toBe(0);
    const person = synodAtTerminal(['status'], environment());
    await person.answer('Passphrase of', 'open sesame\r');
    expect((await person.ended).shown).toContain('The only node is working');
  });
});
