/** Settings and programs that other distributions have by default, on a real host. */
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { previewChange, runChange } from '../../../electron/contract/change-kinds.ts';
import { destroyCluster } from '../../fixtures/engine/changes.ts';
import {
  cleanUp,
  type EngineUnderTest,
  makeStateDir,
  startEngine,
  succeeded,
} from '../../fixtures/engine/engine-under-test.ts';
import { addLabHost, buildLightResources } from '../../fixtures/hosts/lab-fleet.ts';
import type { LabHost } from '../../lab/host.ts';
import { type Lab, startLab } from '../../lab/lab.ts';
import { labObstacle } from '../../lab/obstacle.ts';
import { installPackages } from '../../lab/packages.ts';

const obstacle = labObstacle();

describe.skipIf(obstacle !== null)(`on a host (skipped: ${obstacle})`, { timeout: 300_000 }, () => {
  const stateDir = makeStateDir();
  let lab: Lab;
  let host: LabHost;
  let under: EngineUnderTest;
  let hostIds: Record<'home' | 'system', string>;

  beforeAll(async () => {
    lab = await startLab({ hosts: 1 });
    host = lab.host(1);
    // As on RHEL and SUSE, with a sudo that reads all input.
    await host.root('ln -sf bash /bin/sh; echo "Defaults log_input, use_pty" > /etc/sudoers.d/io');
    under = await startEngine(stateDir, await buildLightResources(join(stateDir, 'dist')));
    await host.root('loginctl enable-linger plain');
    hostIds = {
      system: await addLabHost(under.client, host, { name: 'db1', user: 'ops' }),
      home: await addLabHost(under.client, host, { name: 'db1-plain', user: 'plain' }),
    };
  }, 15 * 60_000);
  afterAll(async () => {
    await under.engine.close();
    await lab.down();
    await cleanUp(stateDir);
  }, 60_000);

  const request = (place: 'home' | 'system', peerPort = 2380) => ({
    name: place,
    hostIds: [hostIds[place]],
    peerPort,
    clientPort: peerPort - 1,
    place,
  });

  /** Returns the function that destroys the cluster. */
  async function create(place: 'home' | 'system', peerPort?: number) {
    const { client } = under;
    const { operationId, clusterId } = await runChange(client, { kind: 'clusterCreate', ...request(place, peerPort) });
    await succeeded(client, operationId);
    return async () =>
      void (await succeeded(client, (await destroyCluster(client, { clusterId, name: place })).operationId));
  }

  const group = async () => (await host.tryRoot('getent group synod')).stdout;
  const setUserGroups = (value: 'yes' | 'no') =>
    host.root(`sed -i 's/^USERGROUPS_ENAB.*/USERGROUPS_ENAB ${value}/' /etc/login.defs`);

  it('the Unix group synod is deleted when the last node is uninstalled, even if userdel keeps groups', async () => {
    await setUserGroups('no');
    const destroy = await create('system');
    expect(await group()).toMatch(/^synod:/);
    await destroy();
    expect(await group()).toBe('');
  });

  it('an installation refuses an existing Unix group synod that has members, and destroying the cluster keeps that group', async () => {
    await setUserGroups('yes');
    await host.root('groupadd --gid 777 --users plain synod');
    onTestFinished(async () => void (await host.tryRoot('groupdel synod')));
    const { refusals } = await previewChange(under.client, { kind: 'clusterCreate', ...request('system') });
    expect(refusals).toEqual([expect.stringContaining("its members (plain) could read the node's keys")]);
    await host.root('gpasswd --delete plain synod');
    const destroy = await create('system');
    await destroy();
    expect(await group()).toBe('synod:x:777:\n');
  });

  it('needrestart does not restart nodes after a library upgrade', async ({ skip }) => {
    const missing = await installPackages(host, ['needrestart']);
    if (missing !== null) skip(missing);
    const destroys = [await create('system'), await create('home', 2480)];
    const pidOf = (user: string) => host.root(`pgrep -u ${user} -f 'synod-node.cjs [r]un'`);
    const nodes = async () => ({ system: await pidOf('synod'), home: await pidOf('plain') });
    const nodesAfterUpgrade = async () => {
      // needrestart writes to its notification scripts, which may already have exited without reading.
      await host.root(`trap '' PIPE; cd /usr/lib/*-linux-gnu; library=$(readlink -f libstdc++.so.6)
        cp -p $library new; mv new $library; needrestart -r a -l`);
      return nodes();
    };
    const before = await nodes();
    expect(await nodesAfterUpgrade()).toEqual(before);

    await host.root('mv /etc/needrestart/conf.d/synod-* /root/');
    const unprotected = await nodesAfterUpgrade();
    expect(unprotected.system).not.toBe(before.system);
    expect(unprotected.home).toBe(before.home);

    await host.root('mv /root/synod-* /etc/needrestart/conf.d/');
    for (const destroy of destroys) await destroy();
    expect(await host.root('ls /etc/needrestart/conf.d')).toBe('README.needrestart\n');
  });
});
