/** An upload and other commands share one connection, on a link whose router buffers many seconds of data. */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { sh } from '../../../electron/engine/hosts/ssh/basics/shell-command.ts';
import { SshPool } from '../../../electron/engine/hosts/ssh/pool.ts';
import { uploadOverSsh } from '../../../electron/engine/hosts/ssh/upload.ts';
import { until } from '../../fixtures/until.ts';
import { type Lab, startLab } from '../../lab/lab.ts';
import { labObstacle } from '../../lab/obstacle.ts';
import { nobody } from '../../fixtures/ssh/places.ts';

const obstacle = labObstacle();

describe.skipIf(obstacle !== null)(`an SSH connection over a 600 kbit/s link (skipped: ${obstacle})`, () => {
  let lab: Lab;
  beforeAll(async () => {
    lab = await startLab({ hosts: [{ kind: 'light' }] });
    await lab.linkMachine({ out: { kbitPerSecond: 600, delayMs: 50 } });
  }, 15 * 60_000);
  afterAll(() => lab.down());

  it.each(['builtin', 'openssh'])(
    'runs a command during an upload, whose progress counts only delivered bytes (%s)',
    async (name) => {
      const { address, sshPort: port, keyPath } = lab.host(1);
      const auth = { kind: 'key', path: keyPath } as const;
      const openSsh = name === 'openssh' && { openSsh: { alias: address, configPaths: [], auth, secrets: nobody } };
      const pool = new SshPool({ knownHostsPaths: [] });
      onTestFinished(() => pool.close());
      const login = { address, port, user: 'root', auth: [auth], knownHostsPath: lab.knownHostsPath };
      const connection = await pool.connection({ ...login, ...openSsh });
      const stop = new AbortController();
      let told = 0;
      const localPath = join(mkdtempSync(join(tmpdir(), 'upload-')), 'random');
      writeFileSync(localPath, randomBytes(4_000_000));
      const sending = uploadOverSsh(connection, {
        localPath,
        remotePath: name,
        mode: 0o600,
        onProgress: ({ sentBytes }) => (told = sentBytes),
        signal: stop.signal,
      }).catch((error: unknown) => error);
      const toldBefore = await until('the upload is under way', () => told > 100_000 && told);
      const stored = Number((await connection.exec(sh`wc -c < ${name}.part`)).stdout);
      expect(stored).toBeGreaterThanOrEqual(toldBefore);
      // Without pacing, the command waits behind SSH's whole window of 2 MiB.
      expect(stored).toBeLessThan(1_500_000);
      stop.abort();
      expect(await sending).toMatchObject({ kind: 'aborted', command: `upload ${name}` });
    },
  );
});
