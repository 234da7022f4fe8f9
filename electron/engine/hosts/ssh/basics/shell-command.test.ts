import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { LOG_OWN_LOGIN } from './own-marks.ts';
import { outputAfterMarker } from './own-output.ts';
import { ShellFragment, scriptFromStdin, sh, shellQuote, wrapForLoginShell } from './shell-command.ts';

const nasty = [
  '',
  ' ',
  "it's",
  '"',
  '$(id)',
  '`id`',
  '$HOME',
  '\\',
  "\\'",
  '*',
  'a\nb',
  '-n',
  '!x',
  '~',
  'ä €',
  "''",
  'a;b|c&d>e',
];

describe('shell quoting', () => {
  it('passes every word to a real shell unchanged', () => {
    for (const word of nasty) {
      const command = sh`printf %s ${word}`;
      expect(execFileSync('/bin/sh', ['-c', command], { encoding: 'utf8' })).toBe(word);
    }
  });

  const logins = ['/bin/sh', '/bin/bash', '/usr/bin/zsh', '/usr/bin/tcsh', '/usr/bin/fish'].filter(existsSync);
  it.each(logins)('passes commands unchanged through the login shell %s', (login) => {
    for (const word of nasty) {
      const output = execFileSync(login, ['-c', wrapForLoginShell(sh`printf %s ${word}`)]);
      expect(outputAfterMarker(output).toString('utf8')).toBe(word);
    }
    const script = { input: 'echo "!$((1 + 1))"\n' };
    expect(
      outputAfterMarker(execFileSync(login, ['-c', wrapForLoginShell(scriptFromStdin)], script)).toString('utf8'),
    ).toBe('!2\n');
  });

  it.each(logins)(
    "prints only the command's output for a connection's first command in %s, without logger",
    (login) => {
      const env = { SSH_CLIENT: '192.0.2.1 50001 22', PATH: '/nonexistent' };
      const { stdout } = spawnSync(login, ['-c', wrapForLoginShell(sh`printf a`, { isFirst: true })], { env });
      expect(outputAfterMarker(stdout).toString('utf8')).toBe('a');
    },
  );

  it.each(['/bin/sh', '/bin/bash'].filter(existsSync))("ends a session's output in %s while logger hangs", (shell) => {
    const folder = mkdtempSync(join(tmpdir(), 'synod-logger-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    writeFileSync(join(folder, 'logger'), '#!/bin/sh\nwhile [ -e "$0" ]; do sleep 0.1; done\n', { mode: 0o755 });
    const env = { SSH_CLIENT: '192.0.2.1 50001 22', PATH: `${folder}:${process.env['PATH']}` };
    expect(spawnSync(shell, ['-c', LOG_OWN_LOGIN], { env, timeout: 3000 }).error).toBeUndefined();
  });

  it('produces no characters that csh or fish would interpret', () => {
    for (const word of nasty) {
      const quoted = wrapForLoginShell(sh`printf %s ${word}`).split("'");
      expect(quoted.length % 2).toBe(1);
      // Text between quotes. A backslash only occurs before the 0 of an octal number.
      for (const text of quoted.filter((_, at) => at % 2 === 1)) expect(text).not.toMatch(/[!\n\r]|\\(?!0[0-7]{3})/);
    }
  });

  it('passes each element of an array as one word', () => {
    const output = execFileSync('/bin/sh', ['-c', sh`printf '<%s>' ${nasty}`], { encoding: 'utf8' });
    expect(output).toBe(nasty.map((word) => `<${word}>`).join(''));
  });

  it('inserts a ShellFragment as code, and quotes every other value', () => {
    const fragment = new ShellFragment(sh`echo ${'a b'}`);
    expect(sh`${fragment}; echo ${'; rm -rf /'}`).toBe("echo 'a b'; echo '; rm -rf /'");
  });

  it('throws for a NUL character', () => {
    expect(() => shellQuote('a\0b')).toThrow(TypeError);
    expect(() => sh`a\0b`).toThrow(TypeError);
  });
});
