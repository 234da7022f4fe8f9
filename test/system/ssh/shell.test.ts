/** The login's shell in a terminal, by both transports and on both kinds of hosts. */
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { HostShell } from '../../../electron/engine/hosts/ssh/host-channel.ts';
import { SshPool } from '../../../electron/engine/hosts/ssh/pool.ts';
import {
  eventually,
  hasSsh,
  hasSshd,
  type SshServer,
  startEmbedded,
  startOpenSsh,
  withSystemSsh,
} from '../../fixtures/ssh/places.ts';

/** Without the start files of whoever runs this. */
const startBare = () => startOpenSsh('SetEnv SHLVL=1 HOME=/');
/** Without a group for terminals in the mount's options, only a root's sshd can hand one over. */
const hasTerminals =
  process.getuid?.() === 0 || /^devpts \/dev\/pts .*\bgid=/m.test(readFileSync('/proc/mounts', 'utf8'));
const kinds = [
  ['an embedded host', true, startEmbedded],
  ['sshd', hasSshd && hasTerminals, startBare],
  ["sshd by the system's ssh", hasSshd && hasSsh && hasTerminals, async () => withSystemSsh(await startBare())],
] as const;

for (const [name, isHere, start] of kinds)
  describe.skipIf(!isHere)(`an interactive SSH shell on ${name}`, { timeout: 60_000 }, () => {
    const pool = new SshPool({ knownHostsPaths: [] });
    let place: SshServer;
    let shell: HostShell;
    let printed = '';
    const says = (text: string) => eventually(`it prints ${text}`, () => printed.includes(text));
    beforeAll(async () => {
      place = await start();
      shell = await (await pool.connection(place.target)).shell({ columns: 91, rows: 31 });
      shell.stderr.resume();
      shell.stdout.setEncoding('utf8').on('data', (text: string) => (printed += text));
    });
    afterAll(async () => {
      pool.close();
      await place.stop();
    });

    it('has a terminal of the requested size, and follows a resize', async () => {
      // What is typed is printed too, so what is waited for must not stand in it.
      shell.stdin.write('echo "[$(stty size)] $TERM"\n');
      await says('[31 91] xterm-256color');
      shell.resize({ columns: 120, rows: 40 });
      await eventually('the new size', () => {
        shell.stdin.write('echo "[$(stty size)]"\n');
        return printed.includes('[40 120]');
      });
    });

    it('interrupts endless output with Ctrl-C, and returns its exit code', async () => {
      shell.stdin.write('yes flood\n');
      await says('flood\r\nflood\r\nflood');
      shell.stdin.write('\u0003');
      shell.stdin.write('echo "still $((40 + 2))"\n');
      await says('still 42');
      shell.stdin.write('exit 7\n');
      expect(await shell.exited).toEqual({ exitCode: 7, signal: null, error: null });
    });

    it('reports a lost connection', async () => {
      const connection = await pool.connection(place.target);
      const other = await connection.shell({ columns: 80, rows: 24 });
      for (const stream of [other.stdout, other.stderr]) stream.on('error', () => {}).resume();
      connection.close();
      expect(await other.exited).toMatchObject({ exitCode: null, error: { kind: 'connectionLost' } });
    });
  });

const obstacles = [
  ...(hasSshd && hasSsh ? [] : ['skipped: no sshd or no ssh here']),
  ...(hasTerminals ? [] : ['skipped: /dev/pts is mounted so that only root can run an sshd with terminals']),
];
it.for(obstacles)('%s', (_reason, { skip }) => skip());
