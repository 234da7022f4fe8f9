/** Synod's upload beside plain ssh, with the same bytes on the same line. Each includes its login. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { SshPool } from '../../../electron/engine/ssh/pool.ts';
import { upload } from '../../../electron/engine/ssh/upload.ts';
import { run } from '../../lab/command.ts';
import { nobody } from '../../ssh/places.ts';
import type { Site } from './jobs.ts';

const MOST_RATIO = 1.3;

export async function compareUploads({ lab, folder, job }: Pick<Site, 'lab' | 'folder' | 'job'>, bytes: number) {
  const host = lab.host(4);
  const [content, path] = [randomBytes(bytes), join(folder, 'random')];
  writeFileSync(path, content);
  let plainMs = 0;
  const plain = ['sh', '-c', 'ssh "$@" < "$0"', path, ...host.sshArguments('ops'), 'cat > plain'] as const;
  await job('plain ssh', async () => (plainMs = await timeOf(() => run(plain, { timeoutMs: 600_000 }))));
  const { address, sshPort: port, keyPath } = host;
  const auth = { kind: 'key', path: keyPath } as const;
  const transports = { builtin: {}, openssh: { openSsh: { alias: address, configPaths: [], auth, secrets: nobody } } };
  for (const [name, transport] of Object.entries(transports))
    await job(name, async () => {
      const pool = new SshPool({ knownHostsPaths: [] });
      const login = { address, port, user: 'ops', auth: [auth], knownHostsPath: lab.knownHostsPath, ...transport };
      const send = async () =>
        upload(await pool.connection(login), { source: { content }, remotePath: name, mode: 0o600 });
      const ratio = (await timeOf(send).finally(() => pool.close())) / plainMs;
      assert(ratio <= MOST_RATIO, `it took ${ratio.toFixed(2)} times as long as plain ssh`);
    });
}

async function timeOf(work: () => Promise<unknown>): Promise<number> {
  const beganAtMs = performance.now();
  await work();
  return performance.now() - beganAtMs;
}
