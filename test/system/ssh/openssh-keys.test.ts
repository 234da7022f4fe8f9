/** Logins that only the system's ssh supports, and its prompts: certificates, passphrases, passwords and questions. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import ssh2, { type AuthContext } from 'ssh2';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { OperatorPrompt } from '../../../electron/contract/model/login.ts';
import { loginSecrets } from '../../../electron/engine/hosts/registry/login-secrets.ts';
import { PromptQueue } from '../../../electron/engine/hosts/registry/prompts.ts';
import { memorySecretStore } from '../../../electron/engine/hosts/registry/secrets.ts';
import { sh } from '../../../electron/engine/hosts/ssh/basics/shell-command.ts';
import type { SshError } from '../../../electron/engine/hosts/ssh/basics/ssh-error.ts';
import type {
  AuthChoice,
  LoginSecrets,
  SshTarget,
  SshTransport,
} from '../../../electron/engine/hosts/ssh/basics/target.ts';
import { generateSshKeyPair } from '../../../electron/engine/hosts/ssh/keys/key-pair.ts';
import { Askpass } from '../../../electron/engine/hosts/ssh/openssh/askpass.ts';
import { SshPool } from '../../../electron/engine/hosts/ssh/pool.ts';
import { type ConfiguredHome, configuredHome, knownLines } from './configured-place.ts';
import {
  eventually,
  hasSsh,
  hasSshd,
  makeFolder,
  nobody,
  type SshServer,
  startOpenSsh,
} from '../../fixtures/ssh/places.ts';

/** All processes are searched for these, so no other test may use them: its ssh-keygen has them as arguments. */
const RIGHT = `open sesame ${process.pid}.`;
const WRONG = `swordfish ${process.pid}.`;

const canRun = hasSshd && hasSsh;
it.for(canRun ? [] : ['skipped: no sshd or no ssh here'])('%s', (_reason, { skip }) => skip());

describe.runIf(canRun)("logging in with the system's ssh", { timeout: 60_000 }, () => {
  let place: SshServer;
  let folder: string;
  let home: ConfiguredHome;
  let pool: SshPool;
  const key = (name: string) => join(folder, name);
  const keygen = (...args: string[]): void => void execFileSync('ssh-keygen', ['-q', ...args]);

  beforeAll(async () => {
    folder = await makeFolder();
    keygen('-t', 'ed25519', '-N', '', '-f', key('ca'));
    place = await startOpenSsh('', '127.0.2.22', (at) =>
      appendFileSync(join(at, 'sshd_config'), `TrustedUserCAKeys ${key('ca')}.pub\n`),
    );
    keygen('-t', 'ed25519', '-N', '', '-f', key('certified'));
    keygen('-s', key('ca'), '-I', 'ops of the test', '-n', place.target.user, '-V', '+1h', `${key('certified')}.pub`);
    execFileSync('cp', [join(place.folder, 'client'), key('locked')]);
    keygen('-p', '-P', '', '-N', RIGHT, '-f', key('locked'));
  });
  afterAll(async () => {
    await place.stop();
    await rm(folder, { recursive: true });
  });
  beforeEach(() => {
    home = configuredHome(folder);
    writeFileSync(home.knownHostsPath, knownLines(place));
    pool = new SshPool({ knownHostsPaths: [key('own')], connectTimeoutMs: 20_000 });
  });
  afterEach(() => pool.close());

  interface Wish {
    transport?: SshTransport;
    auth?: AuthChoice;
    secrets?: LoginSecrets;
  }
  const target = async ({ transport = 'openssh', auth = { kind: 'default' }, secrets = nobody }: Wish) =>
    await home.target('db1', { secrets, wish: { transport, auth } });
  const failure = async (of: SshTarget): Promise<SshError> =>
    await pool.connection(of).then(
      () => Promise.reject(new Error('it connected')),
      (error: SshError) => error,
    );
  const host = (more: string, port = place.target.port): string =>
    `Host db1\n HostName 127.0.2.22\n Port ${port}\n User ${place.target.user}\n IdentityAgent none\n ${more}\n`;

  it.each(['beside its key', 'by name'])(
    "uses an SSH certificate (%s), for which the built-in SSH client recommends the system's ssh",
    async (where) => {
      const certificate = where === 'by name' ? key('moved-cert.pub') : `${key('certified')}-cert.pub`;
      if (where === 'by name') execFileSync('mv', [`${key('certified')}-cert.pub`, certificate]);
      home.write(
        host(`IdentityFile ${key('certified')}${where === 'by name' ? `\n CertificateFile ${certificate}` : ''}`),
      );
      expect(await failure(await target({ transport: 'builtin' }))).toMatchObject({
        kind: 'authFailed',
        nextStep: expect.stringContaining(`ssh: only that client can use the certificate ${certificate}`) as string,
        remedies: [{ kind: 'useOpenSsh' }],
      });
      const connection = await pool.connection(await target({}));
      expect((await connection.exec(sh`echo certified`)).stdout).toBe('certified\n');
      expect(place.log()).toContain('ID ops of the test (serial 0) CA ED25519');
    },
  );

  it("is what the built-in SSH client's error recommends for a hardware key", async () => {
    // The public half as ssh-keygen writes it; there is no hardware here to log in with.
    writeFileSync(`${key('token')}.pub`, 'sk-ssh-ed25519@openssh.com AAAAGnNrLXNzaC1lZDI1NTE5QG9wZW5zc2guY29t ops\n');
    writeFileSync(key('token'), 'a handle that only OpenSSH reads');
    home.write(host('IdentityFile none'));
    const { nextStep } = await failure(
      await target({ transport: 'builtin', auth: { kind: 'key', path: key('token') } }),
    );
    expect(nextStep).toContain(`only that client can use the hardware key ${key('token')}`);
  });

  it('asks for a passphrase, again if it was wrong, and never shows it', async () => {
    home.write(host(`IdentityFile ${key('locked')}`));
    const person = answering((prompt) => (prompt.wasWrong ? RIGHT : WRONG));
    const connection = await pool.connection(await target({ secrets: person.secrets }));
    const { stdout } = await connection.exec(
      sh`tr '\\0' ' ' < /proc/$PPID/cmdline; cat /proc/*/cmdline /proc/*/environ`,
      {
        maxOutputBytes: 64 << 20,
        expectedExitCodes: [0, 1],
      },
    );
    expect([RIGHT, WRONG].filter((secret) => stdout.includes(secret))).toEqual([]);
    expect(person.seen.map(({ kind, about, wasWrong }) => ({ kind, about, wasWrong }))).toEqual([
      { kind: 'passphrase', about: key('locked'), wasWrong: false },
      { kind: 'passphrase', about: key('locked'), wasWrong: true },
    ]);
    await person.leave();
  });

  it('fails with passphraseNeeded if nobody can be asked for the passphrase', async () => {
    home.write(host(`IdentityFile ${key('locked')}`));
    expect(await failure(await target({}))).toMatchObject({
      kind: 'passphraseNeeded',
      problem: expect.stringContaining(key('locked')) as string,
    });
  });

  it('shows that a hardware key is waiting for a touch, until it is touched', async () => {
    // ssh's own part is played: it starts the program so, and ends it once the key was touched (readpass.c, notify_start).
    const person = answering(() => '');
    const waits: boolean[] = [];
    const askpass = new Askpass({
      folder,
      target: await target({ secrets: person.secrets }),
      nodePath: process.execPath,
      waitingForSecret: (waiting) => waits.push(waiting),
    });
    await askpass.start();
    const program = spawn(join(folder, 'askpass'), ['Confirm user presence for key ED25519-SK SHA256:abc'], {
      env: { ...process.env, SSH_ASKPASS_PROMPT: 'none' },
      stdio: 'ignore',
    });
    await eventually('it is shown', () => person.seen.length === 1);
    expect([person.seen[0]?.title, person.seen[0]?.fields, waits]).toEqual([
      'Confirm user presence for key ED25519-SK SHA256:abc',
      [],
      [true],
    ]);
    program.kill();
    await eventually('the wait is over', () => waits.length === 2);
    askpass.close();
    await person.leave();
  });

  it("answers password and keyboard-interactive prompts with the user's input", async () => {
    const server = await startAsking((context) => {
      if (context.method === 'password') return context.password === 'right' ? context.accept() : context.reject();
      if (context.method !== 'keyboard-interactive') return context.reject(['password', 'keyboard-interactive']);
      context.prompt([{ prompt: 'Code: ', echo: true }], (answers) =>
        answers.join() === '123456' ? context.accept() : context.reject(['password', 'keyboard-interactive']),
      );
    });
    writeFileSync(home.knownHostsPath, `[127.0.2.22]:${server.port} ${server.publicKey}\n`);
    home.write(host('IdentityFile none', server.port));
    const person = answering((prompt) => (prompt.kind === 'questions' ? '123456' : 'right'));
    await pool.connection(await target({ secrets: person.secrets }));
    pool.close();
    await pool.connection(await target({ secrets: person.secrets, auth: { kind: 'password' } }));
    const about = `${place.target.user}@127.0.2.22:${server.port}`;
    expect(person.seen.map((prompt) => [prompt.kind, prompt.about, prompt.fields[0]?.text])).toEqual([
      ['questions', about, 'Code: '],
      ['password', about, 'Password'],
    ]);
    await person.leave();
    server.close();
  });
});

/** A person at the console, and the secrets of a login that come from there. */
function answering(answer: (prompt: OperatorPrompt) => string) {
  const prompts = new PromptQueue();
  const watching = new AbortController();
  const seen: OperatorPrompt[] = [];
  const done = (async () => {
    for await (const open of prompts.watch(watching.signal))
      for (const prompt of open) {
        seen.push(prompt);
        prompts.answer(prompt.promptId, { answers: [answer(prompt)], keep: false });
      }
  })();
  const sources = { secrets: memorySecretStore(), prompts, answered: new Map<string, string>() };
  const leave = async (): Promise<void> => {
    watching.abort();
    await done;
  };
  return { secrets: loginSecrets({ hostId: 'h', name: 'db1' }, sources), seen, leave };
}

/** A server that lets nobody in who does not satisfy `authenticate`. */
async function startAsking(authenticate: (context: AuthContext) => void) {
  const hostKey = generateSshKeyPair();
  const clients = new Set<ssh2.Connection>();
  const server = new ssh2.Server({ hostKeys: [hostKey.private] }, (client) => {
    clients.add(client);
    client.on('error', () => {});
    client.on('authentication', authenticate);
  });
  server.listen(0, '127.0.2.22');
  await once(server, 'listening');
  const close = (): void => {
    for (const client of clients) client.end();
    server.close();
  };
  return { port: (server.address() as AddressInfo).port, publicKey: hostKey.public, close };
}
