/** Runs the script on logs in the formats of sudo 1.8 and 1.9, OpenSSH, rsyslog, systemd, dpkg, dnf and apk-tools 3. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { readHostChanges } from './host-changes.ts';

const NOON = Date.UTC(2026, 2, 1, 12) / 1000;
let folder: string;

const program = (name: string, script: string) =>
  writeFileSync(join(folder, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
const log = (name: string, text: string) => writeFileSync(join(folder, name), `${text}\n`);
/** Each line has its seconds after noon, its sender's UID unless that is root, and its program. */
function journal(text: string): void {
  const entries = Array.from(
    text.matchAll(/^(-?\d+) (?:(\d+) )?([\w-]+)\S*: (.*)$/gm),
    ([, second, uid, name, line]) => ({
      MESSAGE: line,
      __REALTIME_TIMESTAMP: `${NOON + Number(second)}000000`,
      SYSLOG_IDENTIFIER: name,
      _UID: uid ?? '0',
    }),
  );
  log(
    'journal',
    entries
      .toReversed()
      .map((entry) => JSON.stringify(entry))
      .join('\n'),
  );
  const first = `${NOON + Number.parseInt(text)}.000000 db1`;
  program('journalctl', `case "$*" in *json*) cat ${folder}/journal ;; *) echo ${first} ;; esac`);
}

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'synod-changes-'));
  for (const name of ['journalctl', 'nft', 'rpm', 'iptables-legacy-save']) program(name, 'exit 1');
  program('getent', 'case $2 in 1000) echo ops:x:1000 ;; 1001) echo eve:x:1001 ;; esac');
});
afterEach(() => rmSync(folder, { recursive: true }));

/** The host's time zone is two hours ahead of UTC. */
async function read({ usesSudo = false } = {}) {
  const request = {
    place: 'home',
    nodeId: 'n-aaaaaaaa',
    fromUnixMs: NOON * 1000,
    toUnixMs: (NOON + 3600) * 1000,
    expectedSinceUnixMs: NOON * 1000,
    usesSudo,
    endpointWords: ['192.0.2.11', '2380'],
    logFolder: folder,
  } as const;
  const env = { PATH: `${folder}:${process.env['PATH']}`, HOME: folder, TZ: 'EET-2' };
  const input = (await readHostChanges.shell(request)) as string;
  const stdout = execFileSync('/bin/sh', ['-s'], { input, env, encoding: 'utf8' });
  const { changes, unread } = readHostChanges.read(stdout, request);
  return { stdout, unread, lines: changes.map(({ atUnixMs, text }) => `${atUnixMs / 1000 - NOON} ${text}`) };
}

test('the list of changes on a host shows sudo commands by program name, and their arguments never leave the host', async () => {
  journal(`-5 sudo[1]:      ann : TTY=pts/0 ; PWD=/home/ann ; USER=root ; COMMAND=/usr/bin/early
1 sudo[2]:      ann : TTY=pts/0 ; PWD=/home/ann ; USER=root ; COMMAND=/usr/bin/mysql -phunter2
2 sudo[3]:      ann : PWD=/home/ann ; USER=root ; ENV=PASS=hunter2 ; COMMAND=/usr/bin/chattr +i /srv/data
3 sudo[4]:      ann : PWD=/home/ann ; USER=root ; COMMAND=/usr/bin/env PASS=hunter2 nft flush ruleset
4 sudo[5]:      ann : TTY=unknown ; PWD=/home/ann ; USER=root ; COMMAND=/bin/env PASS=my hunter2 nft flush ruleset
5 sudo[6]:      ann : PWD=/home/ann ; USER=root ; COMMAND=/usr/bin/sh -c 'mount -o password=hunter2 //nas/a /mnt'
6 sudo[7]:      ann : PWD=/home/ann ; USER=root ; COMMAND=/bin/sh -c 'hunter2 ; COMMAND=/hunter2'
6 sudo[7]:      ann : (command continued) hunter2 ; COMMAND=/hunter2
7 sudo[8]:      bob : user NOT in sudoers ; TTY=pts/1 ; PWD=/home/bob ; USER=root ; COMMAND=/usr/bin/hunter2
8 sudo[8]: pam_unix(sudo:session): session opened for user root(uid=0) by ann(uid=1000)`);
  const { lines, stdout } = await read();
  expect(lines).toEqual([
    '1 ann used sudo to run mysql',
    '2 ann used sudo to run chattr',
    '3 ann used sudo to run nft (through env)',
    '4 ann used sudo to run env',
    '5 ann used sudo to run mount (through sh)',
    '6 ann used sudo to run sh',
  ]);
  expect(stdout).not.toContain('hunter2');
});

test("the list of changes on a host omits Synod's own logins and sudo calls, but not those of a person with the same account and address", async () => {
  journal(`0 sshd[9]: Accepted publickey for ops from 192.0.2.1 port 50001 ssh2: ED25519 SHA256:abc
1 sshd-session[10]: Accepted publickey for ops from 192.0.2.1 port 50002 ssh2: ED25519 SHA256:abc
1 1000 synod-console[11]: login from 192.0.2.1 50001 22
2 sudo[12]:      ops : PWD=/home/ops ; USER=root ; COMMAND=/usr/bin/true
2 sudo[13]:      ops : PWD=/home/ops ; USER=root ; COMMAND=/usr/bin/env SYNOD_CONSOLE=1 /bin/sh -s
3 1000 sudo[14]:      ops : PWD=/home/ops ; USER=root ; COMMAND=/bin/sh -s
4 sshd[15]: Invalid user Accepted publickey for root from 192.0.2.66 port 1 from 192.0.2.9 port 4
5 login[16]: pam_unix(login:session): session opened for user root(uid=0) by LOGIN(uid=0)
6 systemd-logind[17]: System is rebooting.
40 systemd[1]: Startup finished in 1.2s (kernel) + 3.1s (userspace) = 4.3s.`);
  expect((await read()).lines).toEqual([
    '1 ops logged in from 192.0.2.1',
    '3 ops used sudo to run sh',
    '5 root logged in locally',
    '6 the host began to reboot',
    '40 the host booted',
  ]);
});

test('by forging systemd journal entries, a user cannot implicate another user, invent a login or reboot, or hide a login in the list of host changes', async () => {
  journal(`0 sshd[9]: Accepted publickey for ops from 192.0.2.1 port 50001 ssh2
1 1001 synod-console[10]: login from 192.0.2.1 50001 22
2 1001 sudo[11]:      ops : PWD=/ ; USER=root ; COMMAND=/usr/bin/rm
3 1001 sudo[11]:      ops : PWD=/ ; USER=root ; COMMAND=/usr/bin/rm ","_UID":"0"
4 1001 sshd[12]: Accepted publickey for root from 192.0.2.66 port 1 ssh2
5 1001 systemd-logind[13]: System is rebooting.
6 sshd[14]: Invalid user x : PWD=/ ; COMMAND=/usr/bin/rm from 192.0.2.66 port 4
7 1002 sudo[15]:      ops : PWD=/ ; USER=root ; COMMAND=/usr/bin/\x1b[2Jrm`);
  expect((await read()).lines).toEqual([
    '0 ops logged in from 192.0.2.1',
    String.raw`7 UID 1002 used sudo to run \u001b[2Jrm`,
  ]);
});

test('the list of changes on a host warns of an overlong auth.log only if a part of the requested period was cut off', async () => {
  const flood = (time: string) => `Mar  1 ${time} db1 sshd[9]: Invalid user ${'x'.repeat(8000)}\n`.repeat(1100);
  log('auth.log', flood('14:10:00'));
  expect((await read()).unread.join()).toContain('Only the last 8 MiB');
  log('auth.log', flood('13:10:00'));
  expect((await read()).unread.join()).not.toContain('Only the last 8 MiB');
});

test("a host's package logs are read as the SSH user, without sudo, if sudo's rules allow only certain commands", async () => {
  program('sudo', '[ "$*" = "-n true" ]');
  log('dpkg.log', '2026-03-01 14:00:05 remove chrony:amd64 4.3-2 <none>');
  expect((await read({ usesSudo: true })).lines).toEqual(['5 the package chrony 4.3-2 was removed']);
});

test('the list of changes on a host uses auth.log and its rotated file, in both formats, for the time before the systemd journal begins', async () => {
  log('auth.log.1', 'Mar  1 14:00:10 db1 sshd[9]: Accepted password for ann from 2001:db8::7 port 50001 ssh2');
  const sudo = 'sudo:      ann : TTY=pts/0 ; PWD=/ ; USER=root ; COMMAND=/usr/sbin';
  log('auth.log', `2026-03-01T13:00:20.123456+01:00 db1 ${sudo}/nft -f a\nMar  1 14:00:30 db1 ${sudo}/tc qdisc`);
  journal(`30 ${sudo}/tc qdisc`);
  expect((await read()).lines).toEqual([
    '10 ann logged in from 2001:db8::7',
    '20 ann used sudo to run nft',
    '30 ann used sudo to run tc',
  ]);
});

test('the list of changes on a host has one entry for each batch of packages in the logs of dpkg, dnf and apk', async () => {
  log(
    'dpkg.log',
    `2026-03-01 13:59:00 install early:amd64 <none> 1.0
2026-03-01 14:00:01 startup archives unpack
2026-03-01 14:00:01 upgrade libssl3:amd64 3.0.15-1~deb12u1 3.0.17-1~deb12u2
2026-03-01 14:00:01 status half-configured libssl3:amd64 3.0.15-1~deb12u1
2026-03-01 14:00:03 upgrade openssl:amd64 3.0.15-1~deb12u1 3.0.17-1~deb12u2
2026-03-01 14:00:05 remove chrony:amd64 4.3-2 <none>`,
  );
  log(
    'dnf.rpm.log',
    `2026-03-01T05:10:00-0700 INFO --- logging initialized ---
2026-03-01T05:10:00-0700 SUBDEBUG Upgrade: bash-5.1.8-9.el9.x86_64
2026-03-01T05:10:01-0700 SUBDEBUG Upgraded: bash-5.1.8-6.el9.x86_64
2026-03-01T12:10:02Z SUBDEBUG Installed: jq-1.6-17.el9.x86_64`,
  );
  log(
    'apk.log',
    'Running `apk del curl` at 2026-03-01 12:20:00\n( 1/10) Purging curl (8.17.0-r1)\nOK: 8 MiB in 16 packages',
  );
  expect((await read()).lines).toEqual([
    '1 2 packages were upgraded: libssl3 3.0.17-1~deb12u2, openssl 3.0.17-1~deb12u2',
    '5 the package chrony 4.3-2 was removed',
    '600 the package bash-5.1.8-9.el9.x86_64 was upgraded',
    '602 the package jq-1.6-17.el9.x86_64 was installed',
    '1200 the package curl 8.17.0-r1 was removed',
  ]);
});

test('the list of changes on a host names unreadable logs, and undated firewall rules that block the cluster unless Synod injected them', async () => {
  program(
    'nft',
    `printf '%s\\n' 'table inet synod_n-aaaaaaaa_f {' ' tcp dport 2380 reject' 'table inet filter {' ' tcp dport 23800 drop' ' tcp dport 2380 drop comment "hunter2"'`,
  );
  const { unread } = await read();
  expect(unread.filter((text) => text.includes('rule was added'))).toEqual([
    'It is not known when this firewall rule was added: tcp dport 2380 drop',
  ]);
  for (const start of [/^Logins and sudo commands are not listed/m, /ackages are not listed/, /^Firewall changes are/m])
    expect(unread.join('\n')).toMatch(start);
  journal('30 sshd[1]: Server listening on :: port 22.');
  expect((await read()).unread.join()).toContain('The journal does not reach back far enough');
});
