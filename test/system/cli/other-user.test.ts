/** Root in another user's state directory, as with sudo or from cron. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  chownSync,
  lchownSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { root } from '../../fixtures/cli/synod.ts';
import { Company } from '../../fixtures/company-ca.ts';

const USER = 65_534;
const script = join(root, 'dist/cli/synod.js');
const mayBecomeUser =
  process.geteuid?.() === 0 && spawnSync(process.execPath, [script, '-V'], { uid: USER }).status === 0;

if (!mayBecomeUser) it('skipped: needs root, and a checkout that other users can read', ({ skip }) => skip());

describe.runIf(mayBecomeUser)("the CLI, run by root on another user's state directory", { timeout: 60_000 }, () => {
  let folder = '';
  let home = '';
  let state = '';
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'sy-user-'));
    chmodSync(folder, 0o755);
    [home, state] = [join(folder, 'home'), join(folder, 'home/state')];
    for (const path of [home, state]) {
      mkdirSync(path);
      chownSync(path, USER, USER);
    }
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  function synod(words: string[], { uid = 0, env = {} } = {}) {
    const all = { PATH: process.env['PATH'], HOME: uid === 0 ? folder : home, ...env };
    const { status, stdout, stderr } = spawnSync(process.execPath, [script, ...words], { uid, gid: uid, env: all });
    return { code: status, said: `${stdout.toString()}${stderr.toString()}` };
  }

  const notOfUser = () =>
    readdirSync(home, { recursive: true, encoding: 'utf8' }).filter((name) => lstatSync(join(home, name)).uid !== USER);

  function plantLink(path: string, target: string): void {
    symlinkSync(target, path);
    lchownSync(path, USER, USER);
  }

  it('imports a CA key that only root can read, and the user can then use it', () => {
    const company = new Company(join(folder, 'ca')).make('root').make('own', { by: 'root' });
    chmodSync(join(folder, 'ca'), 0o700);
    const files = ['own.pem', 'own.key', 'root.pem'].map((file) => company.path(file));
    expect(synod(['--state', state, 'ca', 'import', 'own', ...files, '--why', 'renewal'])).toMatchObject({ code: 0 });
    expect(notOfUser()).toEqual([]);
    expect(synod(['--state', state, 'ca', 'remove', 'own', '--yes'], { uid: USER })).toMatchObject({ code: 0 });
    expect(synod(['--state', state, 'audit'], { uid: USER }).said).toMatch(
      /root@.*Import the intermediate CA own.*renewal/,
    );
  });

  it("connects to the user's running console as that user, and the audit log names who ran sudo", async () => {
    const env = { PATH: process.env['PATH'], HOME: home };
    const serving = spawn(process.execPath, [script, '--state', state, 'serve'], { uid: USER, gid: USER, env });
    const exited = once(serving, 'exit');
    try {
      await Promise.race([once(serving.stdout, 'data'), exited]);
      const request = ['--state', state, 'ca', 'request', 'corp', '--out', join(home, 'corp.csr'), '--why', 'renewal'];
      const { code, said } = synod(request, { env: { SUDO_USER: 'bob', SUDO_UID: '1234' } });
      expect([code, said.includes('warning'), notOfUser()], said).toEqual([0, false, []]);
      expect(synod(['--state', state, 'audit'], { uid: USER }).said).toMatch(/bob@.*signing request.*renewal/);
    } finally {
      serving.kill();
      await exited;
    }
  });

  it("keeps only the user's own paths and harmless variables from root's environment", () => {
    const owner = JSON.stringify(join(root, 'electron/cli/starting/state-owner.ts'));
    const program = `(await import(${owner})).becomeOwnerOfStateDir(process.argv[1]); console.log(JSON.stringify(process.env))`;
    const env = { LANG: 'C', TOKEN: 'secret', TMPDIR: folder, SSH_AUTH_SOCK: folder, HOME: home };
    const { stdout } = spawnSync(process.execPath, ['--input-type=module', '-e', program, state], { env });
    expect(Object.keys(JSON.parse(String(stdout)) as object).sort()).toEqual(['HOME', 'LANG', 'LOGNAME', 'USER']);
  });

  it("writes an export to root's standard output", () => {
    const line = ['-c', '"$@" | cat', 'sh', process.execPath, script, '--state', state, 'history', 'export'];
    expect(String(spawnSync('sh', [...line, '--out', '/dev/stdout']).stdout)).toContain('# EOF');
  });

  it('creates the default state directory for the user under sudo -E', () => {
    expect(synod(['lab', 'status'], { env: { HOME: home, SUDO_UID: String(USER) } })).toMatchObject({ code: 0 });
    expect(readdirSync(join(home, '.local/state/synod'))).toContain('fleet.db');
    expect(notOfUser()).toEqual([]);
  });

  it('does not write to a root-owned file through a symlink in the directory', () => {
    writeFileSync(join(folder, 'private'), 'unchanged', { mode: 0o600 });
    plantLink(join(state, 'engine.json'), join(folder, 'private'));
    const { code, said } = synod(['--state', state, 'ca', 'list']);
    expect([code, readFileSync(join(folder, 'private'), 'utf8')]).toEqual([1, 'unchanged']);
    expect(said).toMatch(/permission is denied.*This command ran as user/s);
  });

  it.for(['link', 'link/below', '../link-of-root'])(
    "does not follow the user's symlink to a root-owned directory: %s",
    (path) => {
      const target = join(folder, 'of-root');
      mkdirSync(join(target, 'below'), { recursive: true });
      plantLink(join(home, 'link'), target);
      symlinkSync('home/link', join(folder, 'link-of-root'));
      expect(synod(['--state', join(home, path), 'ca', 'list']).code).toBe(1);
      expect(readdirSync(target, { recursive: true })).toEqual(['below']);
    },
  );

  it('refuses a root-owned database of hosts and clusters, and advises a chown that works', () => {
    writeFileSync(join(state, 'fleet.db'), '', { mode: 0o600 });
    const { code, said } = synod(['--state', state, 'ca', 'list']);
    expect([code, readdirSync(state)]).toEqual([1, ['fleet.db']]);
    const [program = '', ...words] = /`(chown.*?)`/.exec(said)?.[1]?.split(' ') ?? [];
    spawnSync(program, words);
    expect(synod(['--state', state, 'ca', 'list'])).toMatchObject({ code: 0 });
  });
});
