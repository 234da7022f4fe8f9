/** Clusters with default settings return after a power cut, whatever rights their login has. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { previewChange, runChange } from '../../../electron/contract/change-kinds.ts';
import { destroyCluster } from '../../fixtures/engine/changes.ts';
import { admitted, copyClientFiles } from '../../fixtures/engine/client-files.ts';
import {
  type EngineUnderTest,
  makeStateDir,
  snapshotWhere,
  startEngine,
  succeeded,
} from '../../fixtures/engine/engine-under-test.ts';
import { addLabHost, buildLightResources } from '../../fixtures/hosts/lab-fleet.ts';
import { until } from '../../fixtures/until.ts';
import { PASSWORD } from '../../lab/host-options.ts';
import { type Lab, startLab } from '../../lab/lab.ts';
import { labObstacle } from '../../lab/obstacle.ts';

const obstacle = labObstacle();
const USERS = ['plain', 'deploy', 'ops'] as const;
const OWN_JOB = '17 3 * * * echo "100\\% mine"';

describe.skipIf(obstacle !== null)(`installing in a user's home (skipped: ${obstacle})`, { timeout: 240_000 }, () => {
  const stateDir = makeStateDir();
  const hostIds = new Map<string, string>();
  let lab: Lab;
  let under: EngineUnderTest;
  let before: string;

  const startsAtBoot = () =>
    lab.host(1).root(`find /var/lib/systemd -path '*/linger/*' | sort; grep -rv '^#' /var/spool/cron || true`);
  const requestFor = (user: (typeof USERS)[number]) => {
    const peerPort = 2380 + 10 * USERS.indexOf(user);
    const ports = { peerPort, clientPort: peerPort - 1 };
    return { kind: 'clusterCreate' as const, name: user, hostIds: [hostIds.get(user) ?? ''], ...ports };
  };

  beforeAll(async () => {
    lab = await startLab({ hosts: [{}] });
    under = await startEngine(stateDir, await buildLightResources(join(stateDir, 'dist')));
    for (const user of USERS) hostIds.set(user, await addLabHost(under.client, lab.host(1), { name: user, user }));
    await lab.host(1).root('crontab -u plain -', { input: `${OWN_JOB}\n` });
    before = await startsAtBoot();
  }, 15 * 60_000);
  afterAll(async () => {
    await under.engine.close();
    await lab.down();
    rmSync(stateDir, { recursive: true, force: true });
  });

  it('refuses a data directory on tmpfs unless that is explicitly allowed', async () => {
    await lab.host(1).root('mkdir /mnt/ram; mount -t tmpfs -o mode=1777 tmpfs /mnt/ram');
    const request = { ...requestFor('ops'), dataFolders: { [hostIds.get('ops') ?? '']: '/mnt/ram' } };
    expect(await previewChange(under.client, request)).toMatchObject({
      refusals: [expect.stringContaining('tmpfs at /mnt/ram')],
      remedies: [{ kind: 'allowUnsafeDisk' }],
    });
    await expect(runChange(under.client, request)).rejects.toThrow('lost at a reboot');
    expect((await previewChange(under.client, { ...request, allowUnsafeDisk: true })).refusals).toEqual([]);
  });

  it('refuses a node that would not start at boot unless this installation mode was chosen explicitly, and sets up its start at boot later', async () => {
    const { client } = under;
    await lab.host(1).root('echo plain > /etc/cron.deny');
    expect(await previewChange(client, requestFor('plain'))).toMatchObject({
      refusals: [expect.stringMatching(/stay down after a reboot.*enable-linger plain/)],
      remedies: [{ kind: 'allowStayingDown' }],
    });
    await succeeded(client, (await runChange(client, { ...requestFor('plain'), place: 'home' })).operationId);
    const { clusters } = await snapshotWhere(
      client,
      (now) => now.clusters[0]?.cautions?.[0]?.kind === 'downAfterReboot',
    );

    await lab.host(1).root('rm /etc/cron.deny');
    await succeeded(client, (await runChange(client, { kind: 'clusterApply', cluster: 'plain' })).operationId);
    const repaired = await snapshotWhere(client, (now) => now.clusters[0]?.cautions === undefined);
    expect(repaired.clusters[0]?.nodes[0]?.sample?.pid).toBe(clusters[0]?.nodes[0]?.sample?.pid);
    expect((await previewChange(client, { kind: 'clusterApply', cluster: 'plain' })).changes).toBe(0);
  });

  it('serves clients after a power cut, for users with no sudo, a sudo password or passwordless sudo', async () => {
    const { client } = under;
    await client.hosts.provideSecret({ hostId: hostIds.get('deploy') ?? '', secret: PASSWORD, purpose: 'sudo' });
    for (const user of ['deploy', 'ops'] as const)
      await succeeded(client, (await runChange(client, requestFor(user))).operationId);
    expect((await startsAtBoot()).trim().split('\n')).toEqual([
      '/var/lib/systemd/linger/deploy',
      '/var/lib/systemd/linger/ops',
      `/var/spool/cron/crontabs/plain:${OWN_JOB}`,
      expect.stringMatching(/plain:@reboot /),
    ]);
    const { clusters } = await client.fleet.get();
    const files = await Promise.all(clusters.map(({ clusterId }) => copyClientFiles(client, clusterId)));

    // No console logs in, because a login would start the user's systemd.
    await under.engine.close();
    await lab.host(1).cut();
    await lab.host(1).boot();
    const isServed = async () => (await Promise.all(files.map((one) => admitted(one, { serializable: false })))).flat();
    await until('all three clusters', async () => (await isServed()).every(Boolean), 90_000);
    under = await startEngine(stateDir, await buildLightResources(join(stateDir, 'dist')));
  });

  it('removes its crontab and lingering entries when the clusters are destroyed', async () => {
    const { client } = under;
    await client.hosts.provideSecret({ hostId: hostIds.get('deploy') ?? '', secret: PASSWORD, purpose: 'sudo' });
    for (const cluster of (await client.fleet.get()).clusters)
      await succeeded(client, (await destroyCluster(client, cluster)).operationId);
    expect(await startsAtBoot()).toBe(before);
  });
});
