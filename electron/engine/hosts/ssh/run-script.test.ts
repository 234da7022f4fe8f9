import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { scriptFromStdin, sh } from './basics/shell-command.ts';
import { CommandRun } from './command-run.ts';
import type { CommandExecutor } from './elevation.ts';
import { runRemoteScript, type RemoteScript } from './run-script.ts';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'synod-script-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

const reading = (shell: RemoteScript['shell']): RemoteScript => ({ name: 'probe', effect: 'reads', shell });
const changing = (shell: string): RemoteScript => ({ name: 'steps', effect: 'changes', shell });

describe.for(['/bin/sh', '/bin/bash'].filter(existsSync))('a remote script run by %s', (program) => {
  /** This computer as a host. `session` gets the shell's command line, and returns what the host runs instead. */
  function host(session = (shell: string) => `exec ${shell}`): CommandExecutor {
    return {
      label: 'db1',
      exec: (command, options) => {
        const shell = command === scriptFromStdin ? sh`${program} --posix -s` : sh`${program} --posix -c ${command}`;
        const line = session(program === '/bin/sh' ? shell.replace(' --posix', '') : shell);
        const child = spawn('/bin/sh', ['-c', `echo synod-output-begins-here; ${line}`], { cwd: folder });
        child.stdin.on('error', () => undefined);
        const running = {
          stdin: child.stdin,
          stdout: child.stdout,
          stderr: child.stderr,
          get exit() {
            return { code: child.exitCode, signal: child.signalCode };
          },
          closed: once(child, 'close').then(() => undefined),
          confirm: async () => undefined,
          // Like sudo, which signals only the process that it has started.
          stop: () => void child.kill(),
          close: () => undefined,
        };
        const parts = { lost: () => null, measureCpu: async () => null };
        return new CommandRun({ host: 'db1', command }, { ...options }).on(running, parts);
      },
    };
  }

  it('runs to its end even if one of its commands consumes all of stdin', async () => {
    const script = `cat >/dev/null\n${'# more than a shell reads at once\n'.repeat(500)}printf last`;
    expect(await runRemoteScript(host(), reading(script))).toBe('last');
  });

  it.for(['echo a; exit 0; echo b', 'exec echo a', 'trap "echo a" EXIT', 'set -e; echo a # comment'])(
    'succeeds however it ends: %s',
    async (script) => expect(await runRemoteScript(host(), reading(script))).toBe('a\n'),
  );

  it("reports the script's own exit code when it fails", () =>
    expect(runRemoteScript(host(), changing('set -e; (echo why >&2; exit 2); true'))).rejects.toMatchObject({
      kind: 'commandFailed',
      exitCode: 2,
      stderr: 'why\n',
    }));

  it('receives stdin, and streams binary output unchanged', async () => {
    const stdoutTo = new PassThrough();
    await runRemoteScript(host(), reading({ command: sh`cat; printf '\\377\\000'`, stdin: 'a' }), { stdoutTo });
    expect([...(await buffer(stdoutTo))]).toEqual([97, 255, 0]);
  });

  it('does nothing if it arrives truncated, and the error shows none of its text', async () => {
    for (const bytes of [0, 21, 50, 60, 75, 80, 120, 170]) {
      const cutting = host((shell) => `dd bs=1 count=${bytes} 2>/dev/null | ${shell}`);
      const error = await runRemoteScript(cutting, changing("touch one\necho 'secret' >two")).catch(
        (one: unknown) => one,
      );
      expect(error).toMatchObject({ kind: 'outcomeUnknown', host: 'db1', command: 'sh -s (steps)' });
      expect(String(error)).not.toContain('secret');
    }
    expect(readdirSync(folder)).toEqual([]);
  });

  it('fails with scriptCutOff if the end of its output is lost', async () => {
    const losing = host((shell) => `${shell} | sed -n 1p`);
    for (const shell of ['echo a; echo b', { command: sh`echo a; echo b` }])
      await expect(runRemoteScript(losing, reading(shell))).rejects.toMatchObject({ kind: 'scriptCutOff' });
  });

  it('is reported as having an unknown outcome if it is killed', async () => {
    const error = await runRemoteScript(host(), changing(": secret; sh -c 'kill -9 $PPID'; :")).catch(
      (one: unknown) => one,
    );
    expect(error).toMatchObject({ kind: 'outcomeUnknown', stderr: expect.not.stringContaining('secret') });
  });

  it('receives SIGTERM when it is cancelled', async () => {
    const [stdoutTo, cancel] = [new PassThrough(), new AbortController()];
    stdoutTo.once('data', () => cancel.abort());
    const script = changing('trap \'touch told; exit 1\' TERM; echo; while [ -d "$PWD" ]; do :; done');
    const ran = runRemoteScript(host(), script, { stdoutTo, signal: cancel.signal });
    await Promise.all([expect(ran).rejects.toMatchObject({ kind: 'aborted' }), once(stdoutTo, 'end')]);
    expect(readdirSync(folder)).toEqual(['told']);
  });
});
