import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  ownAddressCheckScript,
  parseUnusableHostNames,
  parseOwnAddressCheck,
  resolvePeersScript,
} from '../../../hosts/registry/own-address.ts';
import { addressFindings } from '../plan/address-fitness.ts';

/** Runs shell lines with only these programs. */
function shell(lines: string, programs: readonly string[], reachedAt = '192.0.2.11'): string {
  const PATH = mkdtempSync(join(tmpdir(), 'synod-path-'));
  onTestFinished(() => rmSync(PATH, { recursive: true }));
  for (const program of programs) symlinkSync(join('/usr/bin', program), join(PATH, program));
  const input = `say() { printf '%s=%s\\n' "$1" "$2"; }\n${lines}\nexit 0`;
  const env = { PATH, SSH_CONNECTION: `192.0.2.1 50000 ${reachedAt} 22` };
  return execFileSync('/bin/sh', ['-s'], { input, env, encoding: 'utf8', stdio: 'pipe' });
}

// The resolver reads 0x7f000101 as 127.0.1.1 and refuses a..b, both without asking a server.
describe.skipIf(process.platform !== 'linux')("the address that a host's node will listen on", () => {
  it.for(['python3', 'perl'])('is resolved and checked by binding to it with %s', (program) => {
    const tried = (address: string, reachedAt?: string) =>
      parseOwnAddressCheck(shell(ownAddressCheckScript(address), [program], reachedAt));
    expect(tried('0x7f000101')).toMatchObject({ state: 'local', resolved: '127.0.1.1' });
    expect(tried('0x7f000101', '127.0.1.1').state).toBe('usable');
    expect(tried('203.0.113.77').state).toBe('foreign');
    expect(tried('a..b')).toMatchObject({ state: 'unresolved', resolved: null });
  });

  it('is still resolved on a host without Python or Perl', () => {
    const lines = ownAddressCheckScript('0x7f000101');
    expect(parseOwnAddressCheck(shell(lines, ['timeout', 'getent', 'awk'])).state).toBe('local');
    expect(parseOwnAddressCheck(shell(lines, [])).state).toBe('untried');
  });

  it.for([
    ['fe80::1%2 192.0.2.11 192.0.2.12', '192.0.2.11', []],
    ['fe80::1%2 fe80::2%3', 'fe80::1%2', ['db1']],
  ] as const)('resolves to a link-local address only if there is no other among %s', ([results, resolved, bad]) => {
    const resolver = `timeout() { printf '%s STREAM db1\\n' ${results}; }\n`;
    expect(parseOwnAddressCheck(shell(resolver + ownAddressCheckScript('db1'), [])).resolved).toBe(resolved);
    expect(parseUnusableHostNames(shell(resolver + resolvePeersScript(['db1']), [])).map(({ name }) => name)).toEqual(
      bad,
    );
  });

  it.for(['192.0.2.11', '127.0.0.21', 'localhost'])('needs no helper program to be checked if it is %s', (address) => {
    expect(parseOwnAddressCheck(shell(ownAddressCheckScript(address), []))).toMatchObject({
      state: 'usable',
      resolved: address,
    });
  });

  it('is refused if it resolves to loopback, naming the line of /etc/hosts', () => {
    const own = parseOwnAddressCheck(
      'reachedAt=192.0.2.11\nbind=bound 127.0.1.1\nhostsLine=2 127.0.1.1\nhostsLine=5 192.0.2.11\n',
    );
    expect(addressFindings({ address: 'db1' }, { ownAddress: own })[0]).toMatchObject({
      refusal: 'wrongAddress',
      found: expect.stringContaining('db1 resolves to 127.0.1.1 (line 2 of /etc/hosts)'),
      nextStep: expect.stringContaining('Map db1 to 192.0.2.11'),
    });
  });

  it('is unusable for a peer if the peer cannot resolve it, or resolves it to loopback', () => {
    const lines = resolvePeersScript(['0x7f000101', '0xc000020c', 'a..b', '127.0.0.1', '2001:db8::1']);
    expect(parseUnusableHostNames(shell(lines, ['timeout', 'getent']))).toEqual([
      { name: '0x7f000101', resolved: '127.0.1.1' },
      { name: 'a..b', resolved: null },
    ]);
  });
});
