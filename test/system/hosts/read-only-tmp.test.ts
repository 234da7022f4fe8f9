/** PrivateTmp needs a writable /tmp only before systemd 246. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { hostProbeScript } from '../../../electron/engine/changes/preflight/probes/probe.ts';
import { makeStateDir, startEngine, succeeded } from '../../fixtures/engine/engine-under-test.ts';
import { addLabHost, buildLightResources } from '../../fixtures/hosts/lab-fleet.ts';
import { startLab } from '../../lab/lab.ts';
import { labObstacle } from '../../lab/obstacle.ts';

const obstacle = labObstacle();

it.skipIf(obstacle !== null)(
  `a node starts with a read-only /tmp, which the host check reports only for an older systemd (skipped: ${obstacle})`,
  { timeout: 900_000 },
  async () => {
    const dir = makeStateDir();
    const lab = await startLab({ hosts: 1 });
    const { engine, client } = await startEngine(dir, await buildLightResources(join(dir, 'dist')));
    onTestFinished(async () => {
      await engine.close();
      await lab.down();
      rmSync(dir, { recursive: true, force: true });
    }, 120_000);
    const host = lab.host(1);
    await host.root('for folder in /tmp /var/tmp; do mount -t tmpfs -o ro tmpfs $folder; done');
    const hostIds = [await addLabHost(client, host, { name: 'db', user: 'ops' })];
    const request = { name: 'solo', hostIds, peerPort: null, clientPort: null, place: 'system' } as const;
    await succeeded(client, (await client.clusters.create(request)).operationId);

    expect(await host.root(hostProbeScript(null))).not.toContain('readOnlyTmp');
    const older = `systemctl() { [ "$1" = --version ] && echo 'systemd 245 (245.4-4ubuntu3)'; }\n`;
    expect(await host.root(older + hostProbeScript(null))).toContain('readOnlyTmp=/tmp\n');
  },
);
