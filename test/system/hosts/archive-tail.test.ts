/** Under systemd, a separate unit writes to the backup directory. It must still work while the node stops. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { runChange } from '../../../electron/contract/change-kinds.ts';
import { accepting, destroyCluster, INTERRUPTION } from '../../fixtures/engine/changes.ts';
import { makeStateDir, startEngine, succeeded } from '../../fixtures/engine/engine-under-test.ts';
import { buildLightResources } from '../../fixtures/hosts/lab-fleet.ts';
import { until } from '../../fixtures/until.ts';
import { startLab } from '../../lab/lab.ts';
import { labObstacle } from '../../lab/obstacle.ts';

const obstacle = labObstacle();

it.skipIf(obstacle !== null)(
  `under systemd, the last write is archived when a node is stopped or destroyed (skipped: ${obstacle})`,
  { timeout: 400_000 },
  async () => {
    const [stateDir, lab] = [makeStateDir(), await startLab({ hosts: 1 })];
    onTestFinished(() => lab.down().finally(() => rmSync(stateDir, { recursive: true, force: true })), 60_000);
    const { client, engine } = await startEngine(stateDir, await buildLightResources(join(stateDir, 'dist')));
    onTestFinished(() => engine.close());
    const finish = async (started: Promise<{ operationId: string }>) => succeeded(client, (await started).operationId);
    const host = lab.host(1);
    const login = {
      address: host.address,
      port: host.sshPort,
      user: 'root',
      auth: { kind: 'key', path: host.keyPath },
    } as const;
    const { hostId, reachability } = await client.hosts.add({ name: 'db1', ...login });
    const fingerprint = reachability.offeredKey?.fingerprint ?? '';
    expect(host.fingerprints).toContain(fingerprint);
    await client.hosts.trustKey({ hostId, fingerprint });
    const creating = runChange(client, {
      kind: 'clusterCreate',
      name: 'orders',
      hostIds: [hostId],
      peerPort: null,
      clientPort: null,
      place: 'system',
    });
    await finish(creating);
    const { clusterId } = await creating;
    await host.root('mkdir /mnt/share && mount -t tmpfs share /mnt/share && chown synod /mnt/share');
    await finish(
      runChange(client, { kind: 'backupSettings', clusterId, store: { kind: 'folder', path: '/mnt/share' } }),
    );
    await finish(client.backups.test({ clusterId }));
    const put = async (key: string) => {
      const { revision } = await client.keys.put({ clusterId, key, value: '', seenRevision: 0, why: null });
      return `.r${revision}.piece`;
    };
    const archive = () => host.root('find /mnt/share -type f');
    const first = await put('first');
    await until('the first segment', async () => (await archive()).includes(first), 120_000);

    const nodeId = (await client.fleet.get()).clusters[0]?.nodes[0]?.nodeId ?? '';
    const second = await put('second');
    await finish(runChange(client, { kind: 'nodeStop', clusterId, nodeId }, accepting(INTERRUPTION)));
    expect(await archive()).toContain(second);

    await finish(runChange(client, { kind: 'nodeStart', clusterId, nodeId }));
    const last = await put('last');
    await finish(destroyCluster(client, { clusterId, name: 'orders' }));
    expect(await archive()).toContain(last);
  },
);
