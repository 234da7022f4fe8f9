/** Synod's upload and download beside plain ssh, with the same bytes on the same line. Each includes its login. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { createWriteStream, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { sh } from '../../../electron/engine/hosts/ssh/basics/shell-command.ts';
import type { HostConnection } from '../../../electron/engine/hosts/ssh/connection.ts';
import { SshPool } from '../../../electron/engine/hosts/ssh/pool.ts';
import { uploadOverSsh } from '../../../electron/engine/hosts/ssh/upload.ts';
import { run } from '../../lab/command.ts';
import { nobody } from '../../fixtures/ssh/places.ts';
import type { Site } from './jobs.ts';

const MOST_RATIO = 1.3;

export async function compareTransfers({ lab, folder, job }: Pick<Site, 'lab' | 'folder' | 'job'>, bytes: number) {
  const host = lab.host(4);
  const path = join(folder, 'random');
  writeFileSync(path, randomBytes(bytes));
  const { address, sshPort: port, keyPath } = host;
  const auth = { kind: 'key', path: keyPath } as const;
  const transports = { builtin: {}, openssh: { openSsh: { alias: address, configPaths: [], auth, secrets: nobody } } };
  const ssh = (redirection: string, command: string) =>
    run(['sh', '-c', `ssh "$@" ${redirection} "$0"`, path, ...host.sshArguments('ops'), command], {
      timeoutMs: 600_000,
    });
  const directions = {
    up: {
      plain: () => ssh('<', 'cat > plain'),
      own: (connection: HostConnection, remotePath: string) =>
        uploadOverSsh(connection, { localPath: path, remotePath, mode: 0o600 }),
    },
    down: {
      plain: () => ssh('>', 'cat plain'),
      own: (connection: HostConnection) => connection.exec(sh`cat plain`, { stdoutTo: createWriteStream(path) }),
    },
  };
  for (const [direction, { plain, own }] of Object.entries(directions)) {
    let plainMs = 0;
    await job(`ssh ${direction}`, async () => (plainMs = await timeOf(plain)));
    for (const [name, transport] of Object.entries(transports))
      await job(name, async () => {
        const pool = new SshPool({ knownHostsPaths: [] });
        const login = { address, port, user: 'ops', auth: [auth], knownHostsPath: lab.knownHostsPath, ...transport };
        const ratio =
          (await timeOf(async () => own(await pool.connection(login), name)).finally(() => pool.close())) / plainMs;
        assert(ratio <= MOST_RATIO, `it took ${ratio.toFixed(2)} times as long as plain ssh`);
      });
  }
}

async function timeOf(work: () => Promise<unknown>): Promise<number> {
  const beganAtMs = performance.now();
  await work();
  return performance.now() - beganAtMs;
}
