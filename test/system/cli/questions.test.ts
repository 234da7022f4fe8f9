/**
 * Every prompt of the command line, at a real terminal: with a right, wrong, empty or missing answer, and with Ctrl-C.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import ssh2, { type AuthContext } from 'ssh2';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { connectToEngine } from '../../../electron/serve/engine-socket.ts';
import { lightCommand } from '../../fixtures/light.ts';
import { Synod } from '../../fixtures/released/synod.ts';
import { type AskingHost, startAskingHost } from './asking-host.ts';
import { type AtTerminal, CTRL_C, CTRL_D, CTRL_Z, type Ended, noTerminals, synodAtTerminal } from './at-terminal.ts';
import { root, startSynod } from '../../fixtures/cli/synod.ts';

const SECRET = 'right-Horse-7';
const WRONG = 'wrong-Horse-8';

it.for(noTerminals === '' ? [] : [noTerminals])('skipped: %s', (_reason, { skip }) => skip());

describe.runIf(noTerminals === '')('the CLI at a terminal', { timeout: 60_000 }, () => {
  let folder: string;
  let host: AskingHost | null;
  let home: string;
  let quick: Synod;
  beforeAll(() => {
    home = mkdtempSync(join(tmpdir(), 'sy-ask-'));
    quick = new Synod(lightCommand, home);
  });
  afterAll(() => {
    quick.close();
    rmSync(home, { recursive: true });
  });
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'sy-ask-'));
    host = null;
  });
  afterEach(() => {
    host?.close();
    rmSync(folder, { recursive: true });
  });

  const environment = () => ({
    HOME: folder,
    SYNOD_STATE: join(folder, 'state'),
    SSH_AUTH_SOCK: '',
    DBUS_SESSION_BUS_ADDRESS: '',
  });
  const synod = (...args: string[]) => synodAtTerminal(args, environment());
  /** What a command without a terminal says with --json. */
  async function asked(...args: string[]): Promise<Record<string, unknown>> {
    const { stdout } = await quick.callQuickly(['--state', join(folder, 'state'), '--json', ...args]);
    return JSON.parse(stdout) as Record<string, unknown>;
  }
  const hostNames = async () => ((await asked('host', 'list'))['hosts'] as { name: string }[]).map(({ name }) => name);

  async function start(accepts: (context: AuthContext) => void): Promise<AskingHost> {
    host = await startAskingHost(join(folder, 'host'), accepts);
    return host;
  }
  const letIn = (context: AuthContext) => context.accept();
  const byPassword = (context: AuthContext) =>
    context.method === 'password' && context.password === SECRET ? context.accept() : context.reject(['password']);
  const add = (...more: string[]) =>
    synod('host', 'add', 'db1', '--address', '127.0.0.1', '--port', String(host?.port), '--user', 'ops', ...more);

  async function expectExit(terminal: AtTerminal, code: number): Promise<Ended> {
    const ended = await terminal.ended;
    expect(ended.code, ended.shown).toBe(code);
    expect(ended.settingsAfter).toBe(ended.settingsBefore);
    expect(ended.shown).not.toContain(SECRET);
    expect(ended.shown).not.toContain(WRONG);
    return ended;
  }

  describe('the prompt to confirm a host key', () => {
    beforeEach(async () => void (await start(letIn)));

    it('adds the host and trusts its key after a yes', async () => {
      const adding = add();
      await adding.answer('[yes/no] ', 'yes\r');
      const { shown } = await expectExit(adding, 0);
      expect(shown).toContain(host?.fingerprint);
      expect(shown).toContain('key of db1 is not known yet');
      expect(shown).toContain('db1: reachable');
      expect(await asked('host', 'trust', 'db1')).toMatchObject({ ok: true });
    });

    it('is repeated until the answer is yes or no', async () => {
      const adding = add();
      await adding.answer('[yes/no] ', '\r');
      await adding.answer('Type yes or no: ', 'perhaps\r');
      await adding.answer('Type yes or no: ', 'YEX\x7fS\r');
      await expectExit(adding, 0);
    });

    it.each([
      ['no', 'no\r', 1],
      ['Ctrl-D', CTRL_D, 1],
      ['Ctrl-C', CTRL_C, 130],
      ['Ctrl-C after a Ctrl-Z, which does nothing', `${CTRL_Z}${CTRL_C}`, 130],
    ])('does not add the host after %s', async (_name, typed, code) => {
      const adding = add();
      await adding.answer('[yes/no] ', typed);
      await expectExit(adding, code);
      expect(await hostNames()).toEqual([]);
    });

    it('also exits with code 130 at Ctrl-C when the CLI was started through its launcher', async () => {
      const launcher = [process.execPath, join(root, 'electron/cli/launch.js')];
      const words = ['host', 'add', 'db1', '--address', '127.0.0.1', '--port', String(host?.port), '--user', 'ops'];
      const adding = synodAtTerminal(words, environment(), launcher);
      await adding.answer('[yes/no] ', CTRL_C);
      await expectExit(adding, 130);
    });

    it('is not shown after an earlier Ctrl-C, and the host is not added', async () => {
      // It takes the connection and says nothing.
      const silent = createServer().listen(0, '127.0.0.1');
      const called = once(silent, 'connection');
      await once(silent, 'listening');
      const { port } = silent.address() as AddressInfo;
      const adding = synod('host', 'add', 'db1', '--address', '127.0.0.1', '--port', String(port), '--user', 'ops');
      const [connection] = (await called) as [Socket];
      await adding.answer('', CTRL_C);
      await expectExit(adding, 130);
      connection.destroy();
      silent.close();
      expect(await hostNames()).toEqual([]);
    });

    it('is replaced by an error if there is no terminal', async () => {
      const words = ['host', 'add', 'db1', '--address', '127.0.0.1', '--port', String(host?.port), '--user', 'ops'];
      expect(await asked(...words)).toMatchObject({ ok: false, error: { kind: 'hostKeyUnknown' } });
    });

    it('is not reached if the SSH key file is missing, and the hint repeats "host add"', async () => {
      const words = ['host', 'add', 'db1', '--address', '127.0.0.1', '--port', String(host?.port), '--user', 'ops'];
      const nextStep = expect.stringMatching(/\nTo use another key file: synod .*host add db1 .* ops --key FILE$/);
      expect(await asked(...words, '--key', join(folder, 'none'))).toMatchObject({ error: { nextStep } });
    });
  });

  describe('the password prompt', () => {
    beforeEach(async () => void (await start(byPassword)));
    const login = () => add('--fingerprint', host?.fingerprint ?? '');
    const question = 'Password of ops@127.0.0.1';

    it('is repeated after a wrong password', async () => {
      const adding = login();
      await adding.answer(question, `${WRONG}\r`);
      await adding.answer('The answer was not accepted.', '');
      await adding.answer(question, `${SECRET}\r`);
      expect((await expectExit(adding, 0)).shown).toContain('db1: reachable');
    });

    it.each([
      ['an empty one', '\r', 1],
      ['Ctrl-D', CTRL_D, 1],
      ['Ctrl-C', CTRL_C, 130],
    ])('is not repeated after %s, and the host is not added', async (_name, typed, code) => {
      const adding = login();
      await adding.answer(question, typed);
      const { shown } = await expectExit(adding, code);
      expect(shown.split(question)).toHaveLength(2);
      expect(await hostNames()).toEqual([]);
    });

    it('also appears in an open web console, and the first answer closes both prompts', async () => {
      const serving = startSynod(['serve', '--json'], environment());
      await serving.firstObject;
      const adding = login();
      await adding.answer(question, `${WRONG}\r`);
      await adding.answer('The answer was not accepted.', '');
      const console = await connectToEngine(join(folder, 'state'));
      if (console === null) throw new Error('no engine runs');
      for await (const [open] of await console.client.prompts.watch()) {
        if (open === undefined) continue;
        await console.client.prompts.answer({ promptId: open.promptId, answers: [SECRET], keep: false });
        break;
      }
      expect((await expectExit(adding, 0)).shown).toContain('db1: reachable');
      console.close();
      serving.process.kill('SIGINT');
      await serving.exited;
    });

    it('is used, without echo, when --password-stdin is given at a terminal', async () => {
      const adding = add('--fingerprint', host?.fingerprint ?? '', '--password-stdin');
      await adding.answer('Password for db1: ', `${SECRET}\r`);
      expect((await expectExit(adding, 0)).shown).toContain('db1: reachable');
    });

    it('advises checking the user name and password after a refused one', async () => {
      const adding = add('--fingerprint', host?.fingerprint ?? '', '--password-stdin');
      await adding.answer('Password for db1: ', `${WRONG}\r`);
      await adding.answer('The answer was not accepted.', '');
      await adding.answer(question, CTRL_D);
      expect((await expectExit(adding, 1)).shown).toContain('Check the user name and the password');
    });

    it.each([
      ['y', 'y\r', true],
      ['nothing', '\r', false],
      ['Ctrl-D', CTRL_D, false],
    ])('saves the password in the keyring only after a yes (answer: %s)', async (_name, typed, isKept) => {
      // A keyring as libsecret's tool shows it, in a file.
      const bin = join(folder, 'bin');
      mkdirSync(bin);
      const tool = `#!/bin/sh\n[ "$1" != store ] || cat > '${folder}/kept'\n`;
      writeFileSync(join(bin, 'secret-tool'), tool, { mode: 0o755 });
      const words = ['host', 'add', 'db1', '--address', '127.0.0.1', '--port', String(host?.port), '--user', 'ops'];
      const adding = synodAtTerminal([...words, '--fingerprint', host?.fingerprint ?? ''], {
        ...environment(),
        DBUS_SESSION_BUS_ADDRESS: 'unix:path=/none',
        PATH: `${bin}:${process.env['PATH']}`,
      });
      await adding.answer(question, `${SECRET}\r`);
      await adding.answer("Save it in this computer's keyring? [y/N] ", typed);
      await expectExit(adding, 0);
      expect(existsSync(join(folder, 'kept')) && readFileSync(join(folder, 'kept'), 'utf8')).toBe(isKept && SECRET);
    });
  });

  it("a host's keyboard-interactive questions are shown, and only non-secret answers are echoed", async () => {
    await start((context) => {
      if (context.method !== 'keyboard-interactive') return context.reject(['keyboard-interactive']);
      const questions = [
        { prompt: 'Word: ', echo: false },
        { prompt: 'Code: ', echo: true },
      ];
      context.prompt(questions, 'Two factors', 'Look at your token', (answers) =>
        answers.join() === `${SECRET},123456` ? context.accept() : context.reject(),
      );
    });
    const adding = add('--fingerprint', host?.fingerprint ?? '');
    await adding.answer('db1: Word: ', `${SECRET}\r`);
    await adding.answer('db1: Code: ', '123456\r');
    const { shown } = await expectExit(adding, 0);
    expect(shown).toContain('Look at your token');
    expect(shown).toContain('123456');
  });

  describe("the prompt for an SSH key's passphrase", () => {
    const keyPath = () => join(folder, 'key');
    beforeEach(async () => {
      execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', SECRET, '-f', keyPath()]);
      const known = ssh2.utils.parseKey(readFileSync(`${keyPath()}.pub`));
      if (known instanceof Error) throw known;
      await start((context) =>
        context.method === 'publickey' && context.key.data.equals(known.getPublicSSH())
          ? context.accept()
          : context.reject(['publickey']),
      );
    });

    it('is repeated after a wrong passphrase', async () => {
      const adding = add('--key', keyPath(), '--fingerprint', host?.fingerprint ?? '');
      await adding.answer(`Passphrase of ${keyPath()}: `, `${WRONG}\r`);
      await adding.answer(`Passphrase of ${keyPath()}: `, `${SECRET}\r`);
      await expectExit(adding, 0);
    });

    it.each([
      ['an empty one', '\r', 1],
      ['Ctrl-D', CTRL_D, 1],
      ['Ctrl-C', CTRL_C, 130],
    ])('fails the login after %s', async (_name, typed, code) => {
      const adding = add('--key', keyPath(), '--fingerprint', host?.fingerprint ?? '');
      await adding.answer('Passphrase of ', typed);
      await expectExit(adding, code);
      expect(await hostNames()).toEqual([]);
    });
  });

  describe('the prompt to fix a problem found by the host readiness check', () => {
    const check = () => synod('host', 'check', 'db1', '--fix', 'clock service');
    const isDone = () => existsSync(join(folder, 'host', 'enabled'));
    beforeEach(async () => {
      await start(letIn);
      const words = ['--address', '127.0.0.1', '--port', String(host?.port), '--user', 'ops'];
      await asked('host', 'add', 'db1', ...words, '--fingerprint', host?.fingerprint ?? '');
    });

    it('runs the fix after a yes and the right sudo password on the second try', async () => {
      const checking = check();
      await checking.answer('Run these commands? [yes/no] ', 'yes\r');
      await checking.answer('[ops on db1] Password for sudo: ', `${WRONG}\r`);
      await checking.answer('[ops on db1] Password for sudo: ', 'right-for-sudo\r');
      const { shown, settingsBefore, settingsAfter } = await checking.ended;
      expect(settingsAfter).toBe(settingsBefore);
      expect(shown).toContain('systemd-timesyncd, synchronised');
      expect(shown).not.toContain('right-for-sudo');
      expect(isDone()).toBe(true);
    });

    it.each([
      ['no', 'no\r', 2],
      ['Ctrl-D', CTRL_D, 2],
      ['Ctrl-C', CTRL_C, 130],
    ])('runs nothing after %s', async (_name, typed, code) => {
      const checking = check();
      await checking.answer('Run these commands? [yes/no] ', typed);
      await expectExit(checking, code);
      expect(isDone()).toBe(false);
    });

    it.each([
      ['an empty one', '\r', 1],
      ['Ctrl-D', CTRL_D, 1],
      ['Ctrl-C', CTRL_C, 130],
    ])('runs nothing after %s at the sudo password prompt', async (_name, typed, code) => {
      const checking = check();
      await checking.answer('Run these commands? [yes/no] ', 'y\r');
      await checking.answer('for sudo: ', typed);
      await expectExit(checking, code);
      expect(isDone()).toBe(false);
    });
  });

  describe('the passphrase of exported CA keys', { timeout: 60_000 }, () => {
    let place: string;
    const state = () => ['--json', '--state', join(place, 'state')];
    const at = (...args: string[]) => synodAtTerminal([...state(), 'cluster', ...args], environment());
    const exporting = (file: string) => at('export-keys', 'orders', '--out', file);

    beforeAll(async () => {
      place = mkdtempSync(join(tmpdir(), 'sy-keys-'));
      await startSynod([...state(), 'lab', 'up', '--hosts', '1']).exited;
      const creating = startSynod([...state(), 'cluster', 'create', 'orders', '--hosts', 'host-1']);
      expect(await creating.exited, creating.said()).toBe(0);
    }, 60_000);
    afterAll(async () => {
      await startSynod([...state(), 'lab', 'down', '--confirm', 'lab']).exited;
      rmSync(place, { recursive: true });
    }, 60_000);

    it('is asked for twice at the export, and opens the file at the import', async () => {
      const file = join(place, 'orders.keys');
      const sealing = exporting(file);
      await sealing.answer('Passphrase for the file: ', `${SECRET}\r`);
      await sealing.answer('Repeat the passphrase: ', `${SECRET}\r`);
      await expectExit(sealing, 0);
      expect(existsSync(file)).toBe(true);
      const listed = await startSynod([...state(), 'cluster', 'list']).firstObject;
      expect(listed).toMatchObject({ clusters: [{ keys: { authorityKey: 'copied' } }] });
      const opening = at('import-keys', file);
      await opening.answer('Passphrase: ', `${SECRET}\r`);
      expect((await expectExit(opening, 0)).shown).toContain('"name":"orders"');
      for (const [typed, code] of [
        [`${WRONG}\r`, 1],
        ['\r', 1],
        [CTRL_D, 2],
        [CTRL_C, 130],
      ] as const) {
        const failing = at('import-keys', file);
        await failing.answer('Passphrase: ', typed);
        await expectExit(failing, code);
      }
    });

    it('opens keys that an earlier release encrypted with a byte order mark in the passphrase', async () => {
      const file = join(place, 'marked.keys');
      const sealing = exporting(file);
      for (const question of ['Passphrase for the file: ', 'Repeat the passphrase: '])
        await sealing.answer(question, `\ufeff${SECRET}\r`);
      await expectExit(sealing, 0);
      const words = [join(root, 'dist/cli/synod.js'), ...state(), 'cluster', 'import-keys', file, '--passphrase-stdin'];
      const exitCodeWith = (input: string) => spawnSync(process.execPath, words, { input }).status;
      expect([exitCodeWith(`\ufeff${SECRET}\r\n`), exitCodeWith(`${SECRET}\n`)]).toEqual([0, 1]);
    });

    it.each([
      ['another one the second time', [`${SECRET}\r`, `${WRONG}\r`], 2],
      ['an empty one', ['\r'], 2],
      ['Ctrl-D', [CTRL_D], 2],
      ['Ctrl-C', [CTRL_C], 130],
      ['Ctrl-C the second time', [`${SECRET}\r`, CTRL_C], 130],
    ])('writes no file if the answer is %s', async (_name, typed, code) => {
      const out = join(place, 'none.keys');
      const sealing = exporting(out);
      await sealing.answer('Passphrase for the file: ', typed[0] ?? '');
      if (typed[1] !== undefined) await sealing.answer('Repeat the passphrase: ', typed[1]);
      await expectExit(sealing, code);
      expect(existsSync(out)).toBe(false);
    });
  });
});
