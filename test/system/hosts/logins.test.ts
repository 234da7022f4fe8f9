/** Unusual logins: sudo-rs instead of sudo, tcsh and fish as shells, and accounts that cannot run commands. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { sh } from '../../../electron/engine/hosts/ssh/basics/shell-command.ts';
import { elevatedExecutor, findLoginRights, trySudoPassword } from '../../../electron/engine/hosts/ssh/elevation.ts';
import { SshPool } from '../../../electron/engine/hosts/ssh/pool.ts';
import { PASSWORD } from '../../lab/host-options.ts';
import { type Lab, startLab } from '../../lab/lab.ts';
import { labObstacle } from '../../lab/obstacle.ts';
import { installPackages } from '../../lab/packages.ts';

const obstacle = labObstacle();

describe.skipIf(obstacle !== null)(`unusual SSH accounts (skipped: ${obstacle})`, { timeout: 300_000 }, () => {
  let lab: Lab;
  let pool: SshPool;
  beforeAll(async () => {
    lab = await startLab({ hosts: 2 });
    pool = new SshPool({ knownHostsPaths: [lab.knownHostsPath] });
  }, 15 * 60_000);
  afterAll(async () => {
    pool.close();
    await lab.down();
  });

  const as = async (user: string, number = 1, key = user) => {
    const { address, sshPort: port, keyPath } = lab.host(number);
    return await pool.connection({ address, port, user, auth: [{ kind: 'key', path: keyPath }] }, { key });
  };

  it("with sudo-rs, each user's rights are detected, and commands run as root", async ({ skip }) => {
    const missing = await installPackages(lab.host(1), ['sudo-rs'], 'trixie');
    if (missing !== null) return skip(`skipped: ${missing}`);
    await lab.host(1).root('ln -sf /usr/lib/cargo/bin/sudo /usr/bin/sudo');
    expect(await lab.host(1).root('sudo --version 2>&1')).toMatch(/^sudo-rs /);
    expect(await findLoginRights(await as('plain'))).toMatchObject({
      kind: 'none',
      said: expect.stringContaining('plain'),
    });
    const [ops, deploy] = [await as('ops'), await as('deploy')];
    expect(await findLoginRights(ops)).toEqual({ kind: 'sudo', needsTerminal: false });
    expect(await findLoginRights(deploy)).toEqual({ kind: 'password', needsTerminal: false });
    const login = { kind: 'sudo', needsTerminal: false } as const;
    expect(await trySudoPassword(deploy, { ...login, password: 'not it' })).toBe('wrong');
    expect(await trySudoPassword(deploy, { ...login, password: PASSWORD })).toBe('taken');
    expect(await trySudoPassword(await as('plain'), { ...login, password: PASSWORD })).toHaveProperty('refusal');
    for (const password of [null, PASSWORD]) {
      const root = elevatedExecutor(password === null ? ops : deploy, { ...login, password });
      const { stdout } = await root.exec(sh`id -u; cat`, { stdin: 'what comes after' });
      expect(stdout).toBe('0\nwhat comes after');
    }
  });

  it.for(['tcsh', 'fish'])('the login shell %s gets special characters unchanged', async (shell, { skip }) => {
    const missing = await installPackages(lab.host(2), [shell]);
    if (missing !== null) return skip(`skipped: ${missing}`);
    await lab.host(2).root(`usermod --shell "$(command -v ${shell})" plain; echo 'echo Welcome!' > /home/plain/.cshrc`);
    const odd = `it's "5" \\ $HOME !! \n *`;
    const { stdout } = await (await as('plain', 2, shell)).exec(sh`printf %s ${odd}`);
    expect(stdout).toBe(odd);
  });

  it.each([
    ['an expired password', 'chage --lastday 0 deploy', 'Password change required'],
    ['no shell', 'chage --lastday -1 deploy; usermod --shell /usr/sbin/nologin deploy', 'not available'],
  ])('an account with %s is reported as failed authentication', async (what, change, said) => {
    await lab.host(2).root(change);
    const connection = await as('deploy', 2, what);
    await expect(connection.exec(sh`true`)).rejects.toMatchObject({
      kind: 'authFailed',
      problem: expect.stringContaining(said) as string,
    });
  });
});
