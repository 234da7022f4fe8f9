import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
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
