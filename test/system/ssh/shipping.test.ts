/** Uploads the node program to a host on which several clusters are installed at once. */
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { HostRuntimes } from '../../../electron/engine/changes/install/host/runtimes.ts';
import { ProgramUploader } from '../../../electron/engine/changes/install/host/program-uploader.ts';
import { sshSession } from '../../../electron/engine/hosts/port/ssh-transport.ts';
import type { FileUpload } from '../../../electron/engine/hosts/port/transport.ts';
import { SshPool } from '../../../electron/engine/hosts/ssh/pool.ts';
import type { EngineResources } from '../../../electron/engine/state/computer/resources.ts';
import { startEmbedded } from '../../fixtures/ssh/places.ts';

it('the node program is uploaded once when several clusters need it at the same time', async () => {
  const place = await startEmbedded();
  const pool = new SshPool({ knownHostsPaths: [] });
  try {
    const nodeBundlePath = join(place.folder, 'bundle');
    const content = randomBytes(12_000_000);
    writeFileSync(nodeBundlePath, content);
    const resources: EngineResources = {
      runtimeVersion: 'node-test',
      runtimes: { x64: process.execPath, arm64: process.execPath },
      runtimePackages: {},
      runtimeCacheDir: place.folder,
      nodeBundlePath,
      nodeBundleVersion: '0',
      labServerPath: null,
      historyThreadPath: null,
      simulatorPath: '/nowhere',
      nodeExecutable: process.execPath,
    };
    const shipping = new ProgramUploader({ resources, runtimes: new HostRuntimes(resources) });
    const architecture = process.arch === 'x64' ? 'x86_64' : 'aarch64';
    const { digest, bytes } = (await shipping.describe(architecture, 'here')).release;
    const session = sshSession(await pool.connection(place.target));
    const port = { upload: (file: FileUpload) => session.upload(file) };
    const at = { host: 'here', login: { hostId: 'h-1', asRoot: false } };
    const path = join(place.folder, 'releases/0/synod-node.cjs');
    const access = { owner: null, group: null, mode: 0o755 };
    const sent = await Promise.all(
      [1, 2, 3].map(async () => {
        let steps = 0;
        const options = { architecture, seedPath: null, consoleId: 'k-1', signal: new AbortController().signal };
        const file = {
          phase: 'Node program',
          kind: 'shipped',
          source: 'release',
          path,
          access,
          digest,
          bytes,
        } as const;
        await shipping.ship(port, file, { ...at, ...options, onProgress: () => steps++ });
        return steps > 0;
      }),
    );
    expect(sent).toEqual([true, false, false]);
    expect(readFileSync(path).equals(content)).toBe(true);
  } finally {
    pool.close();
    await place.stop();
  }
});
