/** Commands, channels and uploads, the same against OpenSSH's sshd and the embedded hosts, and with either transport. */
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import {
  closeSync,
  existsSync,
  mkdtempSync,
  openSync,
  readFileSync,
  renameSync,
  statSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { scriptFromStdin, sh } from '../../../electron/engine/hosts/ssh/basics/shell-command.ts';
import type { HostConnection } from '../../../electron/engine/hosts/ssh/connection.ts';
import { SshPool } from '../../../electron/engine/hosts/ssh/pool.ts';
import { type UploadRequest, uploadOverSsh } from '../../../electron/engine/hosts/ssh/upload.ts';
import {
  eventually,
  hasSsh,
  hasSshd,
  SSHD,
  type SshServer,
  startEmbedded,
  startOpenSsh,
  withSystemSsh,
} from '../../fixtures/ssh/places.ts';

const PRINT = 'echo line';
/** Uses 12 ticks of CPU time, however long that takes. */
const COMPUTE = '(while read -r stat < /proc/self/stat; set -- $stat; shift 13; [ $(($1 + $2)) -lt 12 ]; do :; done)';

const servers = [
  { name: 'the embedded hosts', start: startEmbedded, here: true },
  { name: "OpenSSH's sshd", start: startOpenSsh, here: hasSshd },
  {
    name: "OpenSSH's sshd, with the system's ssh",
    start: async () => withSystemSsh(await startOpenSsh()),
    here: hasSshd && hasSsh,
  },
];

it.for(hasSshd ? [] : [`skipped: no ${SSHD} here to test against`])('%s', (_reason, { skip }) => skip());

describe.each(servers.filter(({ here }) => here))('an SSH connection over $name', ({ start }) => {
  let place: SshServer;
  let connection: HostConnection;
  const pool = new SshPool({ knownHostsPaths: [] });
  beforeAll(async () => {
    place = await start();
    connection = await pool.connection(place.target);
  });
  afterAll(async () => {
    pool.close();
    await place.stop();
  });

  it('returns stdout, stderr and the exit code separately', async () => {
    const result = await connection.exec(sh`echo out; echo err >&2; exit 3`, { expectedExitCodes: [0, 3] });
    expect(result).toEqual({ exitCode: 3, stdout: 'out\n', stderr: 'err\n' });
  });

  it('throws for an unexpected exit code, with host, command, stderr and next step', async () => {
    const running = connection.exec(sh`echo ${'no such thing'} >&2; exit 7`);
    await expect(running).rejects.toMatchObject({
      kind: 'commandFailed',
      exitCode: 7,
      stderr: 'no such thing\n',
      command: "echo 'no such thing' >&2; exit 7",
      host: connection.label,
      nextStep: expect.stringMatching(/\.$/) as string,
    });
  });

  it('distinguishes death by a signal from an exit code', async () => {
    await expect(connection.exec(sh`kill -KILL $$`)).rejects.toMatchObject({ kind: 'commandFailed', exitCode: null });
  });

  it('sends stdin and closes it', async () => {
    const sent = randomBytes(3_000_000).toString('hex');
    const { stdout } = await connection.exec(sh`cat`, { stdin: sent, maxOutputBytes: 8 << 20 });
    expect(stdout === sent).toBe(true);
  });

  it('takes large stdout and stderr at the same time without losing a byte', async () => {
    const command = sh`(yes out | head -c 9000000) & yes err | head -c 9000000 >&2; wait`;
    const { stdout, stderr } = await connection.exec(command, { maxOutputBytes: 10_000_000 });
    expect([stdout.length, stderr.length]).toEqual([9_000_000, 9_000_000]);
    expect([stdout.replaceAll('out\n', ''), stderr.replaceAll('err\n', '')]).toEqual(['', '']);
  });

  it('fails a command whose output exceeds the limit', async () => {
    await expect(connection.exec(sh`yes`, { maxOutputBytes: 1000 })).rejects.toMatchObject({ kind: 'outputTooLarge' });
  });

  it('reports an unknown outcome after a timeout, and stays usable', async () => {
    await expect(connection.exec(sh`sleep 15`, { timeoutMs: 400 })).rejects.toMatchObject({ kind: 'outcomeUnknown' });
    expect((await connection.exec(sh`echo still`)).stdout).toBe('still\n');
  });

  describe('a script with a 4 s inactivity timeout', () => {
    /** The test advances the clock, because a busy host needs any time to compute and to report its use of the CPU. */
    async function runForSixSeconds(eachSecond: string) {
      const folder = mkdtempSync(join(place.folder, 'patience-'));
      await connection.exec(sh`mkfifo ${folder}/next`);
      const next = openSync(join(folder, 'next'), 'r+');
      vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
      const stdoutTo = new PassThrough();
      const stdin = `cd '${folder}'; (echo; while read -r n; do ${eachSecond}; : > $n; done) < next | cat`;
      const ended = Promise.allSettled([connection.exec(scriptFromStdin, { stdin, stdoutTo, patienceMs: 4000 })]);
      let isOver = false;
      void ended.then(() => (isOver = true));
      const measurements = vi.spyOn(connection, 'exec');
      onTestFinished(() => {
        measurements.mockRestore();
        vi.useRealTimers();
      });
      await once(stdoutTo, 'data');
      for (const second of [1, 2, 3, 4, 5, 6]) {
        const printed = eachSecond === PRINT ? once(stdoutTo, 'data') : Promise.resolve();
        writeSync(next, `${second}\n`);
        await printed;
        await eventually('the step of the script', () => existsSync(join(folder, `${second}`)));
        await vi.advanceTimersByTimeAsync(1000);
        await Promise.allSettled(measurements.mock.results.map(({ value }) => value as Promise<unknown>));
        if (isOver) break;
      }
      closeSync(next);
      return (await ended)[0];
    }

    it.each([
      ['prints', PRINT],
      ['computes', COMPUTE],
    ])('keeps running as long as it %s', async (_, eachSecond) => {
      expect(await runForSixSeconds(eachSecond)).toMatchObject({ value: { exitCode: 0 } });
    });

    it('times out if it neither prints nor computes', async () => {
      expect(await runForSixSeconds(':')).toMatchObject({
        reason: {
          kind: 'outcomeUnknown',
          problem: expect.stringContaining('the command printed nothing and showed no activity for 4 s') as string,
        },
      });
    });
  });

  it("aborts a command when the caller's signal fires", async () => {
    const controller = new AbortController();
    const running = connection.exec(sh`sleep 15`, { signal: controller.signal });
    controller.abort();
    await expect(running).rejects.toMatchObject({ kind: 'aborted' });
  });

  it('runs 100 commands at once', async () => {
    const numbers = Array.from({ length: 100 }, (_, number) => number);
    const results = await Promise.all(
      numbers.map((number) => connection.exec(sh`echo ${number}`, { timeoutMs: 110_000 })),
    );
    expect(results.map(({ stdout }) => Number(stdout))).toEqual(numbers);
  }, 120_000);

  it('keeps a long-lived channel open in both directions until it exits', async () => {
    const channel = await connection.channel(sh`while read -r line; do echo "got $line"; done; exit 5`);
    const lines: string[] = [];
    channel.stdout.setEncoding('utf8').on('data', (text: string) => lines.push(text));
    channel.stderr.resume();
    channel.stdin.write('one\n');
    await eventually('the line comes back', () => lines.join('') === 'got one\n');
    channel.stdin.end();
    expect(await channel.exited).toEqual({ exitCode: 5, signal: null, error: null });
  });

  describe('an upload', () => {
    const content = randomBytes(12_000_000);
    const request = (name: string, bytes: Buffer = content): UploadRequest => {
      const localPath = join(place.folder, `source-${name}-${bytes === content ? 'usual' : 'own'}`);
      if (!existsSync(localPath)) writeFileSync(localPath, bytes);
      return { localPath, remotePath: join(place.folder, 'up', name, 'file'), mode: 0o750 };
    };

    it('writes a file with its mode, and does nothing the second time', async () => {
      const first = await uploadOverSsh(connection, request('plain'));
      expect(first).toMatchObject({ outcome: 'uploaded', totalBytes: content.length, resumedFromBytes: 0 });
      const path = request('plain').remotePath;
      expect(readFileSync(path).equals(content)).toBe(true);
      expect(statSync(path).mode & 0o777).toBe(0o750);
      expect(existsSync(`${path}.part`)).toBe(false);
      const { dev, ino, size } = statSync(path);
      expect(first.identity).toMatch(new RegExp(`^${dev}:${ino}:${size}:.* \\+0000$`));
      expect(await uploadOverSsh(connection, request('plain'))).toMatchObject({ outcome: 'unchanged' });
    });

    it('replaces a different file of the same size', async () => {
      await uploadOverSsh(connection, request('other', Buffer.alloc(content.length)));
      expect(await uploadOverSsh(connection, request('other'))).toMatchObject({ outcome: 'uploaded' });
      expect(readFileSync(request('other').remotePath).equals(content)).toBe(true);
    });

    it.for([
      ['sent', {}],
      ['compressed', { compress: true }],
      ['copied on the host', {}],
    ] as const)('patches a file that is %s, and leaves the local file alone', async ([name, options]) => {
      const patch = { offset: 2 ** 20 - 2, bytes: Buffer.from("\0%s'\\\n") };
      const expected = Buffer.from(content);
      patch.bytes.copy(expected, patch.offset);
      const sha256 = createHash('sha256').update(expected).digest('hex');
      const { localPath, remotePath } = request(`patched ${name}`);
      const result = await uploadOverSsh(connection, {
        ...request(`patched ${name}`),
        ...options,
        alsoAt: name === 'copied on the host' ? localPath : undefined,
        patches: [patch],
        sha256,
      });
      expect(result.resumedFromBytes).toBe(name === 'copied on the host' ? content.length : 0);
      expect(readFileSync(remotePath).equals(expected)).toBe(true);
      expect(readFileSync(localPath).equals(content)).toBe(true);
    });

    it('writes an empty file', async () => {
      await uploadOverSsh(connection, request('empty', Buffer.alloc(0)));
      expect(statSync(request('empty').remotePath).size).toBe(0);
    });

    it('resumes where an interrupted one stopped', async () => {
      const other = new SshPool({ knownHostsPaths: [] });
      const doomed = await other.connection(place.target);
      const cut = uploadOverSsh(doomed, {
        ...request('resumed'),
        onProgress: ({ sentBytes }) => sentBytes > 6_000_000 && other.close(),
      });
      await expect(cut).rejects.toMatchObject({ kind: 'outcomeUnknown' });
      const part = `${request('resumed').remotePath}.part`;
      const writers = sh`find /proc/[0-9]*/fd/1 -lname ${part} 2>/dev/null || true`;
      await eventually(
        'the part is no longer written',
        async () => existsSync(part) && statSync(part).size > 0 && (await connection.exec(writers)).stdout === '',
      );
      const before = statSync(part).size;
      const progress: number[] = [];
      const resumed = await uploadOverSsh(connection, {
        ...request('resumed'),
        onProgress: ({ sentBytes }) => progress.push(sentBytes),
      });
      expect(resumed).toMatchObject({ outcome: 'uploaded', resumedFromBytes: before });
      expect([progress[0], progress.at(-1)]).toEqual([before, content.length]);
      expect(readFileSync(request('resumed').remotePath).equals(content)).toBe(true);
    });

    it('resumes an interrupted compressed upload', async () => {
      // Shrinks only by half, so that the rest cannot be under way when the connection is cut.
      const text = Buffer.from(content.toString('hex'));
      const order: UploadRequest = { ...request('shortened', text), compress: true };
      const other = new SshPool({ knownHostsPaths: [] });
      const doomed = await other.connection(place.target);
      const cut = uploadOverSsh(doomed, {
        ...order,
        onProgress: ({ sentBytes }) => sentBytes > 6_000_000 && other.close(),
      });
      await expect(cut).rejects.toMatchObject({ kind: 'outcomeUnknown' });
      expect(await uploadOverSsh(connection, order)).toMatchObject({ outcome: 'uploaded' });
      expect(readFileSync(order.remotePath).equals(text)).toBe(true);
    });

    it.each(['before', 'while'])('keeps the file intact if another upload finishes %s it sends', async (when) => {
      const order = request(`overtaken-${when}`);
      const part = `${order.remotePath}.part`;
      await connection.exec(sh`mkdir -p ${join(part, '..')}`);
      writeFileSync(part, content.subarray(0, 1000));
      const finishEarlier = ({ sentBytes }: { sentBytes: number }) => {
        if (existsSync(order.remotePath) || (when === 'while' && sentBytes < 9_000_000)) return;
        writeFileSync(part, content, { flag: 'r+' });
        renameSync(part, order.remotePath);
      };
      expect(await uploadOverSsh(connection, { ...order, onProgress: finishEarlier })).toMatchObject({
        resumedFromBytes: 1000,
      });
      expect(readFileSync(order.remotePath).equals(content)).toBe(true);
      expect(existsSync(part)).toBe(false);
    });

    it('copies an identical file that the host already has, instead of sending it', async () => {
      const alsoAt = join(place.folder, 'up/elsewhere');
      for (const [there, resumedFromBytes] of [
        [content, content.length],
        [Buffer.alloc(content.length), 0],
      ] as const) {
        writeFileSync(alsoAt, there);
        const order = { ...request(`from-${resumedFromBytes}`), alsoAt };
        expect(await uploadOverSsh(connection, order)).toMatchObject({ outcome: 'uploaded', resumedFromBytes });
        expect(readFileSync(order.remotePath).equals(content)).toBe(true);
      }
    });

    it('discards a corrupted partial file on the host, and sends the whole file again', async () => {
      const { remotePath } = request('corrupted');
      await connection.exec(sh`mkdir -p ${join(remotePath, '..')}`);
      writeFileSync(`${remotePath}.part`, randomBytes(1000));
      expect(await uploadOverSsh(connection, request('corrupted'))).toMatchObject({
        outcome: 'uploaded',
        resumedFromBytes: 0,
      });
      expect(readFileSync(remotePath).equals(content)).toBe(true);
    });

    it('leaves no file if the digest is wrong', async () => {
      const wrong = uploadOverSsh(connection, { ...request('wrong'), sha256: '0'.repeat(64) });
      await expect(wrong).rejects.toMatchObject({ kind: 'uploadCorrupted' });
      const { remotePath } = request('wrong');
      expect([existsSync(remotePath), existsSync(`${remotePath}.part`)]).toEqual([false, false]);
    });

    it('reports a full disk on the host, and removes the partial file', async ({ skip }) => {
      const disk = join(place.folder, 'disk');
      const mount = sh`mkdir -p ${disk} && mount -t tmpfs -o size=1m tmpfs ${disk}`;
      const mounted = await connection.exec(mount, { expectedExitCodes: [0, 1, 32] });
      if (mounted.exitCode !== 0) return skip('skipped: no right to mount a small disk to fill');
      try {
        const remotePath = join(disk, 'file');
        await expect(uploadOverSsh(connection, { ...request('full'), remotePath })).rejects.toMatchObject({
          kind: 'diskFull',
        });
        expect(existsSync(`${remotePath}.part`)).toBe(false);
      } finally {
        await connection.exec(sh`umount ${disk}`);
      }
    });

    it('reports a missing local file', async () => {
      const missing = uploadOverSsh(connection, {
        ...request('missing'),
        localPath: join(place.folder, 'nowhere'),
      });
      await expect(missing).rejects.toMatchObject({ kind: 'localFile' });
    });
  });
});
