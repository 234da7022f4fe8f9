/** A jump host that blocks addresses after failed logins, as OpenSSH 9.8 and later do by default (PerSourcePenalties). */
import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { sh } from '../../../electron/engine/hosts/ssh/basics/shell-command.ts';
import type { SshError } from '../../../electron/engine/hosts/ssh/basics/ssh-error.ts';
import type { SshTransport } from '../../../electron/engine/hosts/ssh/basics/target.ts';
import { SshPool } from '../../../electron/engine/hosts/ssh/pool.ts';
import { startSynod } from '../../fixtures/cli/synod.ts';
import { hasRecentSshd, makeFolder, type SshServer, startRecentOpenSsh } from '../../fixtures/ssh/places.ts';
import { type ConfiguredHome, configuredHome, hostLines, knownLines } from './configured-place.ts';

it.for(hasRecentSshd ? [] : ['skipped: OpenSSH 10 is not installed'])('%s', (_reason, { skip }) => skip());

describe.runIf(hasRecentSshd)('a jump host with PerSourcePenalties', () => {
  const NAMES = Array.from({ length: 12 }, (_, at) => `db${at + 1}`);
  let gate: SshServer;
  let folder: string;
  let home: ConfiguredHome;
  let pool: SshPool;

  beforeEach(async () => {
    [folder, gate] = await Promise.all([makeFolder(), startRecentOpenSsh()]);
    home = configuredHome(folder);
    writeFileSync(home.knownHostsPath, knownLines(gate));
    pool = new SshPool({ knownHostsPaths: [join(folder, 'own')], connectTimeoutMs: 60_000 });
  });
  afterEach(async () => {
    pool.close();
    await gate.stop();
    await rm(folder, { recursive: true });
  });

  /** The hosts are never reached, because the jump host does not let their user in. */
  const hostsBehind = (proxy: string): string =>
    NAMES.map(
      (name, at) => `Host ${name}\n HostName 127.0.0.1\n Port ${gate.target.port}\n User user${at}\n ${proxy}\n`,
    ).join('') + hostLines('gate', gate);
  const count = (text: string): number => gate.log().split(text).length - 1;
  const refusedLogins = (): number => count('Invalid user wrong');
  const ssh = (login: string) =>
    spawnSync('ssh', ['-F', join(folder, 'ssh_config'), '-o', 'BatchMode=yes', login, 'true'], { encoding: 'utf8' });
  const failureOf = async (alias: string, transport: SshTransport = 'builtin'): Promise<SshError> =>
    await pool.connection(await home.target(alias, { wish: { transport } })).then(
      () => Promise.reject(new Error('it connected')),
      (error: SshError) => error,
    );

  it('blocks plain ssh after several refused logins (control)', () => {
    home.write(hostLines('gate', gate));
    for (let tries = 0; tries < 6; tries++) ssh('wrong@gate');
    expect(ssh('gate').status).toBe(255);
  });

  it('sees only one failed login during an import of the hosts behind it, whose error names it and gives one next step', async () => {
    home.write(hostsBehind('ProxyJump wrong@gate'));
    mkdirSync(join(folder, '.ssh'));
    writeFileSync(join(folder, '.ssh/config'), `Include ${join(folder, 'ssh_config')}\n`, { mode: 0o600 });
    const env = { HOME: folder, SYNOD_STATE: join(folder, 'state'), SSH_AUTH_SOCK: '' };
    const command = startSynod(['host', 'import', ...NAMES], env);
    let output = '';
    command.process.stdout?.on('data', (chunk: Buffer) => (output += chunk));
    expect(await command.exited).toBe(1);
    expect(output.match(/jump host gate \(wrong@/g)).toHaveLength(NAMES.length);
    expect(output.match(/^db.*: Correct the login of the jump host/gm)).toEqual([
      'db1 and 11 more: Correct the login of the jump host',
    ]);
    expect(output).not.toContain('--user');
    expect(refusedLogins()).toBe(1);
    expect(ssh('gate').status).toBe(0);
  });

  it.each(['builtin', 'openssh'] as const)('sees one failed login per retry, not per host: %s', async (way) => {
    home.write(hostsBehind('ProxyJump wrong@gate'));
    const errors = await Promise.all(NAMES.slice(0, 8).map((name) => failureOf(name, way)));
    for (const name of NAMES.slice(8)) errors.push(await failureOf(name, way));
    for (const error of errors)
      expect(error).toMatchObject({ kind: 'authFailed', problem: expect.stringMatching(/^jump host gate /) as string });
    expect(refusedLogins()).toBe(1);
    for (const name of NAMES) await failureOf(name, way);
    expect(refusedLogins()).toBe(2);
  });

  it('sees only one failed login in total for all hosts that are reached through it by a ProxyCommand', async () => {
    home.write(hostsBehind(`ProxyCommand ssh -F ${join(folder, 'ssh_config')} -W %h:%p wrong@gate`));
    for (const name of NAMES)
      expect(await failureOf(name)).toMatchObject({
        kind: 'authFailed',
        problem: expect.stringMatching(/^the jump host of its ProxyCommand refused the login: wrong@/) as string,
      });
    expect(refusedLogins()).toBe(1);
  });

  it('sees only one handshake in total for all hosts behind it while its host key is unknown', async () => {
    home.write(hostsBehind('ProxyJump gate'));
    writeFileSync(home.knownHostsPath, '');
    for (const name of NAMES) expect(await failureOf(name)).toMatchObject({ kind: 'hostKeyUnknown' });
    expect(count('SSH2_MSG_KEXINIT received')).toBe(1);
  });

  it("carries all hosts of the system's ssh over one login, with large transfers in both directions", async () => {
    home.write(hostLines('gate', gate) + hostLines('db', gate, 'ProxyJump gate'));
    const target = await home.target('db', { wish: { transport: 'openssh' } });
    const connections = await Promise.all(['a', 'b', 'c'].map((key) => pool.connection(target, { key })));
    expect(count('\nAccepted publickey')).toBe(connections.length + 1);
    const stdin = 'x'.repeat(6 << 20);
    const { stdout } = await connections[0]!.exec(sh`cat`, { stdin, maxOutputBytes: 7 << 20 });
    expect(stdout.length).toBe(stdin.length);
    pool.remove('a');
    expect((await connections[1]!.exec(sh`echo still`)).stdout).toBe('still\n');
  });
});
