/** A console that has adopted nothing finds a node installed in system mode, with and without root. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { runChange } from '../../../electron/contract/change-kinds.ts';
import { ended, makeStateDir, startEngine, succeeded } from '../../fixtures/engine/engine-under-test.ts';
import { addLabHost, buildLightResources } from '../../fixtures/hosts/lab-fleet.ts';
import { startLab } from '../../lab/lab.ts';
import { labObstacle } from '../../lab/obstacle.ts';

const obstacle = labObstacle();

it.skipIf(obstacle !== null)(
  `a host is refused maintenance if it runs a system-wide node of a cluster that this console does not manage (skipped: ${obstacle})`,
  { timeout: 900_000 },
  async () => {
    const dirs = [makeStateDir(), makeStateDir()] as const;
    const lab = await startLab({ hosts: 1 });
    const resources = await buildLightResources(join(dirs[0], 'dist'));
    const [ann, bob] = [await startEngine(dirs[0], resources), await startEngine(dirs[1], resources)];
    onTestFinished(async () => {
      await Promise.all([ann.engine.close(), bob.engine.close()]);
      await lab.down();
      for (const dir of dirs) rmSync(dir, { recursive: true, force: true });
    }, 120_000);
    const hostIds = [await addLabHost(ann.client, lab.host(1), { name: 'db', user: 'ops' })];
    const request = { name: 'solo', hostIds, peerPort: null, clientPort: null, place: 'system' } as const;
    await succeeded(ann.client, (await runChange(ann.client, { kind: 'clusterCreate', ...request })).operationId);

    const withSudo = await addLabHost(bob.client, lab.host(1), { name: 'db', user: 'ops' });
    const { operationId } = await runChange(bob.client, { kind: 'maintenanceEnter', hostId: withSudo });
    expect((await ended(bob.client, operationId)).failure).toMatchObject({
      kind: 'wouldLoseQuorum',
      message: expect.stringContaining('solo would lose its quorum without node-1'),
    });

    const plain = await addLabHost(bob.client, lab.host(1), { name: 'plain', user: 'plain' });
    await expect(runChange(bob.client, { kind: 'maintenanceEnter', hostId: plain })).rejects.toThrow(
      /system installation mode.*unknown/,
    );
    await expect(bob.client.hosts.remove({ hostId: plain })).rejects.toThrow(/system installation mode/);
  },
);
