/**
 * Short trials of a busy host, and of a database that is large for its link. `npm run bench -- far` has the full size.
 */
import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { runChange } from '../../../electron/contract/change-kinds.ts';
import { progressTimeoutsMs } from '../../../electron/engine/state/failures/limits.ts';
import { type EngineUnderTest, makeStateDir, startEngine, succeeded } from '../../fixtures/engine/engine-under-test.ts';
import { slowTimeouts } from '../../fixtures/light.ts';
import { type Lab, startLab } from '../../lab/lab.ts';
import { labObstacle } from '../../lab/obstacle.ts';
import { addLabHost, buildLightResources } from '../../fixtures/hosts/lab-fleet.ts';

const obstacle = labObstacle();
/** Too few for a snapshot, so the new node gets the log. Each value takes longer than an election timeout. */
const KEYS = 7;
const VALUE_BYTES = 1e6;

describe.skipIf(obstacle !== null)(`slow hosts (skipped: ${obstacle})`, { timeout: 600_000 }, () => {
  const stateDir = makeStateDir();
  let lab: Lab;
  let under: EngineUnderTest;
  let hostIds: string[];
  let clusterId = '';

  beforeAll(async () => {
    lab = await startLab({ hosts: 2 });
    under = await startEngine(stateDir, await buildLightResources(join(stateDir, 'dist')), slowTimeouts);
    const { client } = under;
    hostIds = await Promise.all(lab.hosts.map((host) => addLabHost(client, host, { name: host.name, user: 'ops' })));
    const ports = { peerPort: 2380, clientPort: 2379 };
    const created = await runChange(client, {
      kind: 'clusterCreate',
      name: 'slow',
      hostIds: hostIds.slice(0, 1),
      ...ports,
    });
    clusterId = created.clusterId;
    await succeeded(client, created.operationId);
    const value = randomBytes(VALUE_BYTES).toString('base64');
    for (let at = 0; at < KEYS; at++)
      await client.keys.put({ clusterId, key: `k/${at}`, value, seenRevision: 0, why: null });
  }, 15 * 60_000);
  afterAll(async () => {
    await under.engine.close();
    await lab.down();
    rmSync(stateDir, { recursive: true, force: true });
  });

  it('listing keys and taking a backup succeed with a tenth of a CPU core', async () => {
    const { client } = under;
    await lab.host(1).limits.limitCpu(10);
    onTestFinished(() => lab.host(1).limits.limitCpu(null));
    const path = join(stateDir, 'backup');
    const { operationId } = await client.backups.take({ clusterId, path, force: false, why: null });
    const now = { clusterId, asKnownBy: null, revision: null };
    expect(await client.keys.list({ ...now, prefix: 'k/', delimiter: '/', from: null, limit: 5 })).toMatchObject({
      keys: KEYS,
    });
    await succeeded(client, operationId);
    expect((await client.backups.verify({ path })).snapshotBytes).toBeGreaterThan(KEYS * VALUE_BYTES);
  });

  it('adding a node succeeds when its slow snapshot transfer outlasts the no-progress timeout', async () => {
    const { client } = under;
    const usual = { ...progressTimeoutsMs };
    onTestFinished(() => void Object.assign(progressTimeoutsMs, usual));
    progressTimeoutsMs.catchUp = 30_000;
    // The copy takes 40 s.
    await lab.host(2).limitRate(1500);
    const places = { peerPort: null, clientPort: null, dataFolder: null };
    const change = { kind: 'add', clusterId, hostId: hostIds[1] ?? '', ...places } as const;
    const { operationId } = await runChange(client, { kind: 'membersChange', change });
    const shown: string[] = [];
    for await (const one of await client.operations.watch({ operationId })) shown.push(JSON.stringify(one));
    await succeeded(client, operationId);
    expect(shown.join()).toMatch(/node-2 has applied [1-9]\d* of/);
  });
});
