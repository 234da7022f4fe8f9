/** systemd 252 cannot set up the unit's sandbox if /tmp is read-only. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { runChange } from '../../../electron/contract/change-kinds.ts';
import { makeStateDir, startEngine, succeeded } from '../../fixtures/engine/engine-under-test.ts';
import { addLabHost, buildLightResources } from '../../fixtures/hosts/lab-fleet.ts';
import { startLab } from '../../lab/lab.ts';
import { labObstacle } from '../../lab/obstacle.ts';

const obstacle = labObstacle();

it.skipIf(obstacle !== null)(
  `the host readiness check reports a read-only /tmp, and a node starts once its advice is followed (skipped: ${obstacle})`,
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
    const usual = { dataDir: null, peerPort: null, clientPort: null, heartbeatMs: null, electionTimeoutMs: null };
    const itemOnTmp = async () =>
      (await client.hosts.preflight({ hostIds, ...usual })).hosts[0]?.items.find(
        ({ check }) => check === 'temporary directory',
      );
    expect(await itemOnTmp()).toMatchObject({
      verdict: 'warn',
      nextStep: expect.stringContaining('Mount /tmp read-write'),
    });

    await host.root('mount -o remount,rw /tmp');
    expect(await itemOnTmp()).toBeUndefined();
    const request = { name: 'solo', hostIds, peerPort: null, clientPort: null, place: 'system' } as const;
    await succeeded(client, (await runChange(client, { kind: 'clusterCreate', ...request })).operationId);
  },
);
