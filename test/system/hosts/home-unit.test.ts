/** A host kills a user's processes at logout. Synod enables lingering, so that the node starts with the host. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { previewChange, runChange } from '../../../electron/contract/change-kinds.ts';
import { destroyCluster } from '../../fixtures/engine/changes.ts';
import {
  type EngineUnderTest,
  makeStateDir,
  snapshotWhere,
  startEngine,
  succeeded,
} from '../../fixtures/engine/engine-under-test.ts';
import { type Lab, startLab } from '../../lab/lab.ts';
import { labObstacle } from '../../lab/obstacle.ts';
import { addLabHost, buildLightResources } from '../../fixtures/hosts/lab-fleet.ts';

const obstacle = labObstacle();

describe.skipIf(obstacle !== null)(`with KillUserProcesses=yes (skipped: ${obstacle})`, { timeout: 240_000 }, () => {
  const stateDir = makeStateDir();
  let lab: Lab;
  let under: EngineUnderTest;

  beforeAll(async () => {
    lab = await startLab({ hosts: [{ prepare: 'echo KillUserProcesses=yes >> /etc/systemd/logind.conf' }] });
    under = await startEngine(stateDir, await buildLightResources(join(stateDir, 'dist')));
  }, 15 * 60_000);
  afterAll(async () => {
    await under.engine.close();
    await lab.down();
    rmSync(stateDir, { recursive: true, force: true });
  });

  const solo = { name: 'solo', peerPort: null, clientPort: null };

  it('an installation is refused for a user who cannot enable systemd lingering', async () => {
    const hostId = await addLabHost(under.client, lab.host(1), { name: 'plain', user: 'plain' });
    const { refusals } = await previewChange(under.client, { kind: 'clusterCreate', ...solo, hostIds: [hostId] });
    expect(refusals).toEqual([expect.stringMatching(/KillUserProcesses.*enable-linger plain/)]);
    await under.client.hosts.remove({ hostId });
  });

  it('a system-wide installation refuses only a data directory that is under /home or too small', async () => {
    const host = lab.host(1);
    const hostId = await addLabHost(under.client, host, { name: 'root', user: 'root' });
    const refusals = async (dataFolders: Record<string, string>) =>
      (
        await previewChange(under.client, {
          kind: 'clusterCreate',
          ...solo,
          hostIds: [hostId],
          place: 'system',
          allowUnsafeDisk: true,
          dataFolders,
        })
      ).refusals;
    expect(await refusals({ [hostId]: '/home/ops' })).toEqual([
      expect.stringContaining('its systemd unit hides /home'),
    ]);
    await host.root('mkdir /var/lib/synod; mount -t tmpfs -o size=8m tmpfs /var/lib/synod');
    const small = await refusals({});
    await host.root('umount /var/lib/synod; rmdir /var/lib/synod');
    expect(small).toEqual([expect.stringContaining('/var/lib/synod has 8 MiB free')]);
    await under.client.hosts.remove({ hostId });
  });

  it('a systemd user unit starts the node at boot, and is removed with the cluster', async () => {
    const host = lab.host(1);
    const { client } = under;
    const hostId = await addLabHost(client, host, { name: 'alpha', user: 'ops' });
    const capture = () =>
      host.root(`find /home/ops -printf '%p %y %m %u:%g\\n' | sort; find /var/lib/systemd -path '*/linger/*'`);
    const before = await capture();
    const request = { ...solo, hostIds: [hostId] };
    const plan = await previewChange(client, { kind: 'clusterCreate', ...request });
    const unit = /^\/home\/ops\/\.config\/systemd\/user\/synod-n-\w{8}\.service$/;
    expect(plan.hosts[0]?.steps.map((step) => step.target)).toContainEqual(expect.stringMatching(unit));
    const { operationId, clusterId } = await runChange(client, { kind: 'clusterCreate', ...request });
    await succeeded(client, operationId);
    expect(await previewChange(client, { kind: 'clusterApply', cluster: clusterId })).toMatchObject({
      changes: 0,
      refusals: [],
    });
    const asOps = 'runuser -u ops -- env XDG_RUNTIME_DIR=/run/user/$(id -u ops) systemctl --user';
    expect(await host.root(`${asOps} is-active 'synod-*'`)).toBe('active\n');

    expect((await client.fleet.get()).clusters[0]?.cautions).toBeUndefined();

    await host.root('loginctl disable-linger ops');
    await snapshotWhere(client, ({ clusters }) => clusters[0]?.cautions?.[0]?.kind === 'endsAtLogout');
    await succeeded(client, (await runChange(client, { kind: 'clusterApply', cluster: clusterId })).operationId);
    await snapshotWhere(client, ({ clusters }) => clusters[0]?.cautions === undefined);

    await host.kill();
    await snapshotWhere(client, ({ clusters }) => clusters[0]?.nodes[0]?.condition === 'unknown');
    await host.boot();
    await snapshotWhere(client, ({ clusters }) => clusters[0]?.health.level === 'ok');

    const { outcome } = await succeeded(
      client,
      (await destroyCluster(client, { clusterId, name: 'solo' })).operationId,
    );
    expect(outcome).toContain('alpha matches its state');
    expect(await capture()).toBe(before);
  });
});
