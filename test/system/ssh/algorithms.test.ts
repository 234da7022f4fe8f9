/** The built-in client obeys the algorithm settings of ssh_config. The server's log shows what was used. */
import { execFileSync } from 'node:child_process';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { SshError } from '../../../electron/engine/hosts/ssh/basics/ssh-error.ts';
import { SshPool } from '../../../electron/engine/hosts/ssh/pool.ts';
import {
  eventually,
  hasRecentSshd,
  makeFolder,
  type SshServer,
  startRecentOpenSsh,
} from '../../fixtures/ssh/places.ts';
import { configuredHome, knownLines } from './configured-place.ts';

it.for(hasRecentSshd ? [] : ['skipped: OpenSSH 10 is not installed'])('%s', (_reason, { skip }) => skip());

describe.runIf(hasRecentSshd)('the built-in SSH client, with ssh_config algorithm settings', () => {
  let host: SshServer;
  let folder: string;

  beforeAll(async () => {
    folder = await makeFolder();
    const rsa = join(folder, 'rsa');
    execFileSync('ssh-keygen', ['-q', '-t', 'rsa', '-b', '2048', '-N', '', '-f', rsa]);
    const publicKey = readFileSync(`${rsa}.pub`, 'utf8');
    const settings = `PerSourcePenalties no\nHostKey ${rsa}\nCiphers -aes192-ctr`;
    host = await startRecentOpenSsh(settings, (at) => appendFileSync(join(at, 'client.pub'), publicKey));
    writeFileSync(join(folder, 'known_hosts'), `${knownLines(host)}[127.0.0.1]:${host.target.port} ${publicKey}`);
  });
  afterAll(async () => {
    await host.stop();
    await rm(folder, { recursive: true });
  });

  /** Returns the server's log of the login. */
  async function logIn(lines: string, transport: 'builtin' | 'openssh' = 'builtin'): Promise<string> {
    const home = configuredHome(folder);
    const key = lines.includes('IdentityFile') ? '' : `IdentityFile ${join(host.folder, 'client')}`;
    home.write(`Port ${host.target.port}\n${lines}\n${key}`);
    const pool = new SshPool({ knownHostsPaths: [], connectTimeoutMs: 60_000 });
    const before = host.log().length;
    try {
      await pool.connection(await home.target('127.0.0.1', { wish: { transport } }));
      // sshd logs "Accepted publickey" before the last lines of its unprivileged process, which name the key's algorithm.
      await eventually('the login is logged', () => host.log().includes('Entering interactive session', before));
      return host.log().slice(before);
    } finally {
      pool.close();
    }
  }

  it.each([
    ['', 'kex: algorithm: mlkem768x25519-sha256'],
    ['', 'cipher: aes128-gcm@openssh.com'],
    ['KexAlgorithms sntrup761x25519-sha512,ecdh-sha2-nistp384', 'kex: algorithm: ecdh-sha2-nistp384'],
    ['KexAlgorithms -mlkem*,curve25519*', 'kex: algorithm: ecdh-sha2-nistp256'],
    ['KexAlgorithms diffie-hellman-group-exchange-sha256,curve25519-sha256', 'kex: algorithm: curve25519-sha256'],
    ['Ciphers -aes128-*', 'cipher: aes256-gcm@openssh.com'],
    ['Ciphers chacha20-poly1305@openssh.com,aes128-ctr', 'cipher: chacha20-poly1305@openssh.com'],
    ['Ciphers ^aes256-ctr\nMACs hmac-sha2-512', 'cipher: aes256-ctr MAC: hmac-sha2-512 '],
    ['Ciphers ^aes256-ctr\nMACs umac-128-etm@openssh.com', 'cipher: aes128-gcm@openssh.com MAC: <implicit>'],
    ['HostKeyAlgorithms rsa-sha2-256\nRequiredRSASize 2048', 'kex: host key algorithm: rsa-sha2-256'],
    ['IdentityFile ~/rsa\nPubkeyAcceptedAlgorithms -rsa-sha2-256', 'authenticated 1 pkalg rsa-sha2-512'],
    ['IdentityFile ~/rsa\nPubkeyAcceptedKeyTypes +ssh-rsa', 'authenticated 1 pkalg rsa-sha2-256'],
  ])('%j uses %s', async (lines, used) => {
    expect(await logIn(lines)).toContain(used);
  });

  it.each([
    [
      'KexAlgorithms sntrup761x25519-sha512',
      /"KexAlgorithms sntrup761x25519-sha512" .* allows no algorithm.*system's ssh/,
    ],
    ['KexAlgorithms diffie-hellman-group-exchange-sha256', /allows no algorithm.*system's ssh/],
    ['HostKeyAlgorithms ssh-ed25519-cert-v01@openssh.com', /"HostKeyAlgorithms .* allows no algorithm/],
    ['Ciphers aes128-ctr\nMACs umac-128@openssh.com', /"MACs umac-128@openssh.com" .* allows no algorithm/],
    ['Ciphers aes192-ctr', /accepts no cipher .* Ciphers in the SSH configuration allows/],
    ['PubkeyAcceptedAlgorithms ecdsa-*', /PubkeyAcceptedAlgorithms excludes its type ssh-ed25519.*Specify a key/],
    ['IdentityFile ~/rsa\nRequiredRSASize 3072', /not offered, because it has 2048 bits/],
    ['HostKeyAlgorithms rsa-sha2-512\nRequiredRSASize 3072', /forbids its RSA host key: it has 2048 bits/],
  ])('%j is refused with the reason', async (lines, reason) => {
    expect(await logIn(lines).catch((error: SshError) => error.message)).toMatch(reason);
  });

  // The host also has an ECDSA key, which is not known.
  describe.each(['builtin', 'openssh'] as const)('the %s client', (transport) => {
    it.each(['ecdsa-sha2-nistp256,ssh-ed25519', '^ecdsa-sha2-nistp256'])(
      'negotiates the type of the known host key with HostKeyAlgorithms %s',
      async (list) => {
        expect(await logIn(`HostKeyAlgorithms ${list}`, transport)).toContain('kex: host key algorithm: ssh-ed25519');
      },
    );

    it('suggests rsa-sha2-512 if only the RSA host key is known and the setting allows only SHA-1 for it', async () => {
      const onlyRsa = join(folder, 'known_rsa');
      writeFileSync(onlyRsa, `[127.0.0.1]:${host.target.port} ${readFileSync(join(folder, 'rsa.pub'), 'utf8')}`);
      const using = (list: string) => logIn(`UserKnownHostsFile ${onlyRsa}\nHostKeyAlgorithms ${list}`, transport);
      await expect(using('ssh-rsa,ssh-ed25519')).rejects.toMatchObject({
        kind: 'badConfiguration',
        nextStep: expect.stringMatching(/^Allow rsa-sha2-512 /),
      });
      expect(await using('ssh-rsa,ssh-ed25519,rsa-sha2-512')).toContain('kex: host key algorithm: rsa-sha2-512');
    });

    it('names HostKeyAlgorithms as the cause if it allows no known host key', async () => {
      await expect(logIn('HostKeyAlgorithms ecdsa-sha2-nistp256', transport)).rejects.toMatchObject({
        kind: 'badConfiguration',
        problem: expect.stringMatching(/^HostKeyAlgorithms .* does not allow its known key \(ssh-ed25519/),
      });
    });
  });
});
