/**
 * The engine is killed at seeded moments of an apply and of a destroy, on a host with OpenSSH's sshd. A second run
 * always reaches the desired state. SYNOD_KILLS sets the number of kills, and SYNOD_KILL_SEED replays a run.
 */
import { randomInt } from 'node:crypto';
import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { previewChange, runChange } from '../../../electron/contract/change-kinds.ts';
import { Random } from '../../../cluster-node/shared/basics/random.ts';
import type { EngineResources } from '../../../electron/engine/engine.ts';
import { freePort, hasSshd, type SshServer, startOpenSsh } from '../../fixtures/ssh/places.ts';
import { accepting, destroyCluster, INTERRUPTION } from '../../fixtures/engine/changes.ts';
import {
  buildResources,
  type Client,
  makeStateDir,
  startEngine,
  succeeded,
  withSmallRuntime,
} from '../../fixtures/engine/engine-under-test.ts';
import { killAfter, killAtStep } from '../../fixtures/engine/kill-engine.ts';

const kills = Number(process.env['SYNOD_KILLS'] ?? 4);
const seed = Number(process.env['SYNOD_KILL_SEED'] ?? randomInt(1, 2 ** 31));

describe.skipIf(!hasSshd)(
  `creating or destroying a cluster while the console is killed at random (seed ${seed})`,
  { timeout: 60_000 + 20_000 * kills },
  () => {
    const stateDir = makeStateDir();
    const home = join(tmpdir(), `sy-home-${process.pid}`);
    const random = new Random(seed);
    let place: SshServer;
    let resources: EngineResources;

    beforeAll(async () => {
      mkdirSync(home);
      place = await startOpenSsh(`SetEnv HOME=${home} SHLVL=1`);
      const dist = join(stateDir, 'dist');
      resources = withSmallRuntime(await buildResources(dist), dist);
    });
    afterAll(async () => {
      await place.stop();
      for (const folder of [home, stateDir]) rmSync(folder, { recursive: true, force: true });
    });

    const inEngine = async <T>(work: (client: Client) => Promise<T>): Promise<T> => {
      const { client, engine } = await startEngine(stateDir, resources);
      return work(client).finally(() => engine.close());
    };

    it('is completed by the next run, with nothing left over', async () => {
      const plan = await inEngine(async (client) => {
        const { address, port, user } = place.target;
        const key = join(place.folder, 'client');
        const added = await client.hosts.add({ name: 'alpha', address, port, user, auth: { kind: 'key', path: key } });
        const fingerprint = added.reachability.offeredKey?.fingerprint ?? '';
        const { hostId } = await client.hosts.trustKey({ hostId: added.hostId, fingerprint });
        const ports = { peerPort: await freePort(), clientPort: await freePort() };
        return previewChange(client, {
          kind: 'clusterCreate',
          name: 'solo',
          hostIds: [hostId],
          place: 'home',
          ...ports,
        });
      });
      const warnings = [expect.stringContaining('tolerates no failure'), expect.stringContaining('after a reboot')];
      expect(plan).toMatchObject({ refusals: [], warnings });
      const clusterId = async (client: Client) => (await client.fleet.get()).clusters[0]?.clusterId ?? '';

      const apply = { stateDir, resources, work: ['apply', 'solo'] };
      await killAtStep(apply, 'Runtime');
      const nodeIds = await inEngine(async (client) => {
        const { clusters, operations } = await client.fleet.get();
        expect(clusters).toMatchObject([{ lifecycle: 'incomplete' }]);
        expect(operations).toMatchObject([{ state: 'unknown', outcome: expect.stringContaining('is unknown') }]);
        expect(await client.audit.list({ limit: 1 })).toMatchObject([{ result: 'unknown', endedAtUnixMs: null }]);
        return clusters[0]?.nodes.map(({ nodeId }) => nodeId);
      });
      for (let kill = 0; kill < kills; kill++) await killAfter(apply, random.integer(0, 1500));
      await inEngine(async (client) => {
        const { operationId } = await runChange(
          client,
          { kind: 'clusterApply', cluster: 'solo' },
          accepting(INTERRUPTION),
        );
        await succeeded(client, operationId);
        const again = await previewChange(client, { kind: 'clusterApply', cluster: await clusterId(client) });
        expect(again).toMatchObject({ changes: 0, refusals: [] });
        expect(readdirSync(join(home, '.synod/nodes'))).toEqual(nodeIds);
      });

      const destroy = { stateDir, resources, work: ['destroy', 'solo'] };
      for (let kill = 0; kill < kills; kill++) {
        if ((await killAfter(destroy, random.integer(0, 1200))).startsWith('ended succeeded')) break;
      }
      await inEngine(async (client) => {
        const [cluster] = (await client.fleet.get()).clusters;
        if (!cluster) return;
        const { operationId } = await destroyCluster(client, { clusterId: cluster.clusterId, name: 'solo' });
        const { outcome } = await succeeded(client, operationId);
        expect(outcome).toContain('alpha matches its state');
      });
      expect(readdirSync(home)).toEqual([]);
    });
  },
);
